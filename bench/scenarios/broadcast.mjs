// One message to 10,000 WebSocket subscribers, beside Bun's publish(). DGate has two workers, so the message
// crosses between them, and a limit of 20,000 descriptors per process is enough.
import { mkdirSync, writeFileSync } from 'node:fs';
import net from 'node:net';
import { join } from 'node:path';
import { freePort, request } from '../../tests/e2e/lib/gateway.mjs';
import { RUNS, cpuOf, median, spread } from '../lib/measure.mjs';
import { addValue } from '../lib/report.mjs';
import { SMALL, bunProgram, start, startGateway } from '../lib/sides.mjs';

export const names = ['broadcast'];

const SUBSCRIBERS = Number(process.env.SUBSCRIBERS ?? 10000);
const MESSAGES = 60; // per round
const WARM_MESSAGES = 30;
const FRAME_BYTES = 2 + SMALL.length;
const HANDSHAKE = 'GET /topic HTTP/1.1\r\nHost: bench.test\r\nConnection: Upgrade\r\nUpgrade: websocket\r\nSec-WebSocket-Version: 13\r\nSec-WebSocket-Key: dGhlIHNhbXBsZSBub25jZQ==\r\n\r\n';

const MODULE = `import { publish, subscribe } from "dgate/pubsub";
    export default { fetch(request) {
        if (!request.headers.has("upgrade")) return publish("all", "${SMALL}"), new Response("ok");
        const { 0: client, 1: server } = new WebSocketPair();
        server.accept();
        subscribe(server, "all");
        return new Response(null, { status: 101, webSocket: client });
    } };`;

const bunSource = (port) => `Bun.serve({
    hostname: "127.0.0.1", port: ${port}, development: false,
    fetch: (request, server) => server.upgrade(request) ? undefined : (server.publish("all", "${SMALL}"), new Response("ok")),
    websocket: { idleTimeout: 0, sendPings: false, open: (socket) => socket.subscribe("all"), message() {} },
});`;

// The clients only count bytes.
async function subscribeAll(side) {
    const sockets = [];
    let missing = 0;
    let waiting;
    const connect = () => new Promise((done, fail) => {
        const socket = net.connect(Number(new URL(side.url).port), '127.0.0.1').on('error', fail).once('data', (head) => {
            if (!String(head).startsWith('HTTP/1.1 101')) fail(new Error(`${side.name}: ${head}`));
            socket.on('data', (data) => (missing -= data.length) === 0 && waiting.resolve());
            socket.on('close', () => waiting?.reject(new Error(`${side.name} closed a subscriber`)));
            done();
        });
        socket.write(HANDSHAKE);
        sockets.push(socket);
    });
    while (sockets.length < SUBSCRIBERS) await Promise.all(Array.from({ length: Math.min(100, SUBSCRIBERS - sockets.length) }, connect));
    return {
        // Each message has arrived before the next is published, so neither side can combine them.
        async round(count = MESSAGES) {
            for (let i = 0; i < count; i++) {
                missing = SUBSCRIBERS * FRAME_BYTES;
                await Promise.all([new Promise((resolve, reject) => (waiting = { resolve, reject })), request(`${side.url}/topic`)]);
            }
        },
        close: () => sockets.forEach((socket) => socket.resetAndDestroy()),
    };
}

// Returns the CPU time per message in milliseconds. The sides take turns, so that the clients need 10,000 descriptors at most.
async function measure(side) {
    const clients = await subscribeAll(side);
    await clients.round(WARM_MESSAGES);
    const us = await cpuOf(side.pids, clients.round);
    clients.close();
    return us / MESSAGES / 1000;
}

export async function run({ dir, upstream }) {
    const dgate = await startGateway(join(dir, 'broadcast'), upstream, 'dgate', { workers: 2 });
    await dgate.gateway.module('broadcast', MODULE, { moduleType: 'javascript' });
    await dgate.gateway.put('route', { name: 'broadcast', paths: ['/topic'], methods: ['GET'], modules: ['broadcast'] });
    const [port, bunDir] = [await freePort(), join(dir, 'broadcast-bun')];
    mkdirSync(bunDir);
    writeFileSync(join(bunDir, 'main.mjs'), bunSource(port));
    const bun = await start('bun', 'env', ['DO_NOT_TRACK=1', 'NODE_ENV=production', bunProgram(), 'main.mjs'], { port, path: '/topic', dir: bunDir });
    const rounds = [];
    for (let i = 0; i < RUNS; i++) // the order alternates, as in compare()
        rounds.push(i % 2 === 0 ? [await measure(dgate), await measure(bun)] : [await measure(bun), await measure(dgate)].reverse());
    const ratios = rounds.map(([ours, theirs]) => ours / theirs);
    const [ours, theirs] = [0, 1].map((side) => median(rounds.map((round) => round[side])).toFixed(1));
    const note = `${spread(ratios).map((ratio) => ratio.toFixed(2)).join('–')}, ${RUNS} rounds; ${ours} ms, ${theirs} ms`;
    addValue('broadcast', `one message of 100 B to ${SUBSCRIBERS} WebSocket subscribers: CPU, dgate / bun`, median(ratios), '', { target: 1.2, note });
    await dgate.stop();
    await bun.stop();
}
