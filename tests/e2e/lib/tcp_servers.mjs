// Small TCP and TLS servers for the sockets of modules, and a module that runs named cases against them.
import assert from 'node:assert/strict';
import { once } from 'node:events';
import net from 'node:net';
import tls from 'node:tls';

/** Starts a server on loopback: { port, open, accepted, stop() }. With options it speaks TLS. */
export async function startTcpServer(handler, options) {
    const open = new Set();
    const server = options ? tls.createServer({ allowHalfOpen: true, ...options }, handler) : net.createServer({ allowHalfOpen: true }, handler);
    const state = { open, accepted: 0 };
    server.on(options ? 'secureConnection' : 'listening', (socket) => socket?.on('error', () => {}));
    server.on('connection', (socket) => {
        state.accepted++;
        open.add(socket);
        socket.on('error', () => {}).on('close', () => open.delete(socket));
    });
    await once(server.listen(0, '127.0.0.1'), 'listening');
    const stop = () => {
        for (const socket of open) socket.destroy();
        server.close();
    };
    return Object.assign(state, { port: server.address().port, stop });
}

export const echo = (socket) => socket.pipe(socket);

// Functions for the cases. They run in the module.
const PRELUDE = `
    import net from "node:net";
    import tls from "node:tls";
    import dns from "node:dns";
    import { once } from "node:events";
    import { AsyncLocalStorage } from "node:async_hooks";
    import { connect } from "cloudflare:sockets";
    const state = {};
    const textOf = async (stream) => {
        let text = "";
        for await (const chunk of stream) text += Buffer.from(chunk).toString();
        return text;
    };`;

/** The source of a module that runs one of cases for each request. A case gets the arguments of callCase(), and ctx. */
export const caseModule = (cases, topLevel = '') => `${PRELUDE}
    ${topLevel}
    const cases = { ${Object.entries(cases).map(([name, source]) => `${name}: ${source}`).join(',\n')} };
    export default { async fetch(request, env, ctx) {
        const [name, args] = await request.json();
        try {
            return Response.json({ value: await cases[name](args, ctx) });
        } catch (error) {
            return Response.json({ value: { code: error.code, message: error.message } });
        }
    } };`;

export async function callCase(gateway, path, name, args = {}, options = {}) {
    const response = await gateway.proxy(path, { method: 'POST', body: JSON.stringify([name, args]), ...options });
    assert.equal(response.status, 200, `${name}: ${response.text}\n${gateway.log.slice(-2000)}`);
    return response.json.value;
}

/** Opens a connection, sends "ping" and returns the reply. */
export const PING = `async ({ port, host = "127.0.0.1" }) => textOf(net.connect(port, host).end("ping"))`;
