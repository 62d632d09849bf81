// A module that exposes dgate/pubsub, and clients for it.
import http from 'node:http';
import { WebSocket } from 'ws';
import { until } from './gateway.mjs';

// Each response names the module's instance, and so its worker, in X-Instance.
export const SOURCE = `import { eventStream, publish, subscribe, unsubscribe } from "dgate/pubsub";
    const instance = crypto.randomUUID();
    const headers = { "X-Instance": instance };
    export default { async fetch(request) {
        const url = new URL(request.url), topics = url.searchParams.getAll("topic");
        if (url.pathname === "/events") return eventStream(topics, { headers, ...JSON.parse(url.searchParams.get("options")) });
        if (url.pathname === "/wrapped") return new Response(eventStream(topics).body, { headers });
        if (url.pathname === "/cloned") return eventStream(topics, { headers }).clone();
        if (url.pathname === "/piped") return new Response(eventStream(topics).body.pipeThrough(new TransformStream()), { headers });
        if (url.pathname === "/socket") {
            const { 0: client, 1: server } = new WebSocketPair();
            server.accept();
            for (const topic of topics) subscribe(server, topic);
            server.addEventListener("message", ({ data }) => {
                const [verb, topic, text] = data.split(" ");
                if (verb === "say") publish(topic, text, { except: server });
                else if (verb === "quit") publish(topic, text), server.close(4000);
                else (verb === "join" ? subscribe : unsubscribe)(server, topic), server.send("done");
            });
            if (url.searchParams.has("bye")) server.addEventListener("close", () => publish(topics[0], "bye " + server.readyState, { except: server }));
            if (url.searchParams.has("full")) server.send("sorry"), publish(topics[0], "full"), server.close(4001), publish(topics[0], "late");
            if (url.searchParams.has("early")) publish(topics[0], "early"), await new Promise((done) => setTimeout(done, 5));
            return new Response(null, { status: 101, webSocket: client, headers });
        }
        try {
            for (const { topic, data, bytes, size, options } of await request.json())
                publish(topic, bytes ? new Uint8Array(bytes) : size ? "x".repeat(size) : data, options);
            return new Response(instance);
        } catch (error) {
            return new Response(String(error), { status: 400 });
        }
    } };`;

export const publish = (gateway, messages, namespace = 'a') =>
    gateway.proxy('/publish', { method: 'POST', body: JSON.stringify([messages].flat()), headers: { Host: `${namespace}.test` } });

// Resolves with the head. The client has the raw text, and the data of single-line events as messages.
export function listen(gateway, path, namespace = 'a') {
    return new Promise((done, fail) => {
        const req = http.get(gateway.proxyUrl + path, { agent: false, headers: { Host: `${namespace}.test` } }, (res) => {
            const client = {
                res,
                instance: res.headers['x-instance'],
                text: '',
                get messages() {
                    return [...this.text.matchAll(/^data: (.*)\n\n/gm)].map((match) => match[1]);
                },
                close: () => req.destroy(),
            };
            res.setEncoding('utf8').on('data', (chunk) => (client.text += chunk));
            res.on('error', () => (client.ended = 'aborted')).on('end', () => (client.ended = 'ended'));
            done(client);
        }).on('error', fail);
    });
}

export function connect(gateway, path, namespace = 'a') {
    return new Promise((done, fail) => {
        const socket = new WebSocket(`ws://127.0.0.1:${gateway.proxyPort}${path}`, { headers: { Host: `${namespace}.test` } });
        const client = { socket, messages: [], close: () => socket.terminate() };
        socket.on('upgrade', (res) => (client.instance = res.headers['x-instance']));
        socket.on('message', (data, isBinary) => client.messages.push(isBinary ? [...data] : String(data)));
        socket.on('close', (code) => (client.ended = code)).on('error', fail).on('open', () => done(client));
    });
}

// Returns one client on each of count workers.
export async function onEachWorker(count, open) {
    const clients = new Map();
    await until('a client on each worker', async () => {
        const client = await open();
        if (clients.has(client.instance)) client.close();
        else clients.set(client.instance, client);
        return clients.size === count;
    }, 30000, 0);
    return [...clients.values()];
}

export const received = (clients, count) => until(`${count} messages`, () => [clients].flat().every((client) => client.messages.length >= count));
