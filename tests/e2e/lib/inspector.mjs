// A client of "dgate dev --inspect" that speaks the Chrome DevTools Protocol.
import { once } from 'node:events';
import { basename } from 'node:path';
import WebSocket from 'ws';
import { until } from './gateway.mjs';

export async function attach(t, url) {
    const socket = new WebSocket(url);
    const inbox = [];
    let count = 0;
    t.after(() => socket.terminate());
    socket.on('message', (text) => inbox.push(JSON.parse(text)));
    await once(socket, 'open');
    const take = async (what, matches) => {
        await until(what, () => inbox.some(matches), 60000, 5);
        return inbox.splice(inbox.findIndex(matches), 1)[0];
    };
    const client = {
        socket,
        event: async (method) => (await take(method, (m) => m.method === method)).params,
        async call(method, params) {
            const id = ++count;
            socket.send(JSON.stringify({ id, method, params }));
            const { result, error } = await take(`${method} returns`, (m) => m.id === id);
            if (error) throw new Error(error.message);
            return result;
        },
        breakAt: (file, line, condition) => client.call('Debugger.setBreakpointByUrl', { urlRegex: `/${file}$`, lineNumber: line - 1, condition }),
        /** Sends the command, if any. Resolves to "FILE:LINE" of the next pause. */
        async paused(command, params) {
            if (command) await client.call(`Debugger.${command}`, params);
            client.pause = await client.event('Debugger.paused');
            [client.frame] = client.pause.callFrames;
            return `${basename(client.frame.url)}:${client.frame.location.lineNumber + 1}`;
        },
        evaluate: async (expression, more) => (await client.call('Debugger.evaluateOnCallFrame', { callFrameId: client.frame.callFrameId, expression, ...more })).result,
        async variables(type) {
            const { objectId } = client.frame.scopeChain.find((scope) => scope.type === type).object;
            const { result } = await client.call('Runtime.getProperties', { objectId });
            const named = result.filter(({ name }) => name !== 'arguments'); // only newer engines list it
            return Object.fromEntries(named.map(({ name, value }) => [name, value?.value ?? value?.description]));
        },
    };
    await client.call('Runtime.enable');
    await client.call('Debugger.enable');
    return client;
}
