// The clients that h2load cannot be: new connections, chunked uploads, WebSockets and event streams.
import assert from 'node:assert/strict';
import { createHash, randomBytes } from 'node:crypto';
import { once } from 'node:events';
import net from 'node:net';
import tls from 'node:tls';
import { EVENTS } from '../lib/module_workloads.mjs';
import { SMALL } from '../lib/sides.mjs';
import { BODIES } from './bodies';
import { scaled } from './settings';
import type { Side } from './side';
import { CIPHER, STORED } from './upstreams';

const TIMEOUT_MS = 60e3;
const AT_ONCE = 8;
const STREAMS = 64;
const secureContext = tls.createSecureContext({ ciphers: CIPHER, ecdhCurve: 'X25519:P-256' });
const open = new Set<net.Socket>();

export function closeAll(): void {
    for (const socket of open) socket.destroy();
}

/** Errors surface in receive(). */
function track<T extends net.Socket>(socket: T): T {
    open.add(socket);
    return socket.setNoDelay().on('error', () => {}).on('close', () => open.delete(socket));
}

const connect = (side: Side): net.Socket => track(net.connect(side.setup.ports.plain, '127.0.0.1'));

const connectTls = (side: Side, session?: Buffer): tls.TLSSocket =>
    track(tls.connect({ host: '127.0.0.1', port: side.setup.ports.tls, servername: 'localhost', rejectUnauthorized: false, secureContext, session }));

/** Reads until mark has arrived. Call it before the next turn of the event loop after the write. */
const receive = (socket: net.Socket, mark: string): Promise<void> => new Promise((resolve, reject) => {
    let text = '';
    const end = (problem?: string): void => {
        clearTimeout(timer);
        socket.off('data', onData).off('close', onClose);
        if (problem === undefined) resolve();
        else reject(new Error(`${problem} after "${text.slice(0, 200)}"`));
    };
    const onData = (chunk: Buffer): void => {
        text += chunk.toString('latin1');
        if (/^HTTP\/1.1 [45]/.test(text)) end('an error status');
        else if (text.includes(mark)) end();
    };
    const onClose = (): void => end(socket.errored?.message ?? 'closed');
    const timer = setTimeout(end, TIMEOUT_MS, 'timeout');
    socket.on('data', onData).on('close', onClose);
});

function pass(from: net.Socket, text: string, to: net.Socket, mark: string): Promise<void> {
    from.write(text, 'latin1');
    return receive(to, mark);
}

const head = (first: string, headers: string[]): string => [first, ...headers, '', ''].join('\r\n');
const requestHead = (target: string, headers: string[]): string => head(`${target} HTTP/1.1`, ['Host: localhost', ...headers]);

const get = (socket: net.Socket, headers: string[] = []): Promise<void> => pass(socket, requestHead('GET /up/small', headers), socket, SMALL);

/** Runs the steps together, again and again. Returns the CPU time of one step, without the first batch. */
async function inBatches(side: Side, count: number, steps: (() => Promise<void>)[]): Promise<number> {
    const batches = scaled(count / steps.length);
    const batch = (): Promise<void[]> => Promise.all(steps.map((step) => step()));
    await batch();
    const used = await side.cpuOf(async () => {
        for (let i = 0; i < batches; i++) await batch();
    });
    closeAll();
    return used / batches / steps.length;
}

/** One request per connection. */
export const connections = (count: number, kind: 'plain' | 'full' | 'resumed') => (side: Side): Promise<number> =>
    inBatches(side, count, Array.from({ length: AT_ONCE }, () => {
        let session: Buffer | undefined;
        let isFirst = true;
        return async () => {
            const socket = kind === 'plain' ? connect(side) : connectTls(side, session);
            if (kind === 'resumed') socket.on('session', (next: Buffer) => (session = next));
            await get(socket, ['Connection: close']);
            if (socket instanceof tls.TLSSocket) assert.deepEqual([socket.isSessionReused(), socket.getCipher().name], [kind === 'resumed' && !isFirst, CIPHER]);
            isFirst = false;
            await once(socket, 'close', { signal: AbortSignal.timeout(TIMEOUT_MS) });
        };
    }));

/** Keep-alive POSTs of 1 KB without Content-Length. */
export const chunked = (route: string, count: number) => (side: Side): Promise<number> => {
    const post = `${requestHead(`POST /${route}/1k`, ['Transfer-Encoding: chunked'])}3e8\r\n${BODIES['1k'].toString('latin1')}\r\n0\r\n\r\n`;
    return inBatches(side, count, Array.from({ length: AT_ONCE }, () => connect(side)).map((socket) => () => pass(socket, post, socket, STORED)));
};

/** Returns the client's and the upstream's end of a stream through the side. */
async function openStream(side: Side, request: string, response: string, mark = '\r\n\r\n'): Promise<[net.Socket, net.Socket]> {
    const client = connect(side);
    client.write(request);
    const [upstream] = await once(side.setup.upstreams.streams, 'connection', { signal: AbortSignal.timeout(TIMEOUT_MS) });
    await receive(track(upstream), '\r\n\r\n');
    await pass(upstream, response, client, mark);
    return [client, upstream];
}

/** Opens a connection, and returns a function that passes one message over it. */
export type Opener = (side: Side) => Promise<() => Promise<void>>;

export const openWebSocket: Opener = async (side) => {
    const key = randomBytes(16).toString('base64');
    const accept = createHash('sha1').update(`${key}258EAFA5-E914-47DA-95CA-C5AB0DC85B11`).digest('base64');
    const upgrade = ['Connection: Upgrade', 'Upgrade: websocket'];
    const request = requestHead('GET /ws/a', [...upgrade, 'Sec-WebSocket-Version: 13', `Sec-WebSocket-Key: ${key}`]);
    const [client, upstream] = await openStream(side, request, head('HTTP/1.1 101 Switching Protocols', [...upgrade, `Sec-WebSocket-Accept: ${accept}`]));
    return async () => {
        await pass(client, `\x81\xe4\0\0\0\0${SMALL}`, upstream, SMALL);
        await pass(upstream, `\x81\x64${SMALL}`, client, SMALL);
    };
};

/** Some sides hold the response head until the first event. */
const eventOpener = (path: string, event: string, mark: string): Opener => async (side) => {
    const chunk = `${event.length.toString(16)}\r\n${event}\r\n`;
    const response = head('HTTP/1.1 200 OK', ['Content-Type: text/event-stream', 'Transfer-Encoding: chunked']);
    const [client, upstream] = await openStream(side, requestHead(`GET ${path}`, ['Accept: text/event-stream']), response + chunk, mark);
    return () => pass(upstream, chunk, client, mark);
};

export const openEvents: Opener = eventOpener('/sse/a', `data: ${SMALL}\n\n`, SMALL);
export const openEditedEvents: Opener = eventOpener('/events/a', EVENTS[0], '"model":"public"');
export const openEventsEditedByPath: Opener = (side) => (side.name === 'dgate' ? eventOpener('/event-paths/a', EVENTS[0], '"model":"public"') : openEditedEvents)(side);

export const openTls: Opener = async (side) => {
    const socket = connectTls(side);
    return () => get(socket);
};

/** A stream never has two messages under way, so no side can merge them. */
export const messages = (opener: Opener, count: number) => async (side: Side): Promise<number> => {
    const steps = [];
    while (steps.length < STREAMS) steps.push(await opener(side));
    return inBatches(side, count, steps);
};
