// A WebSocket echo in a module beside Bun's own server: one process on each side.
import { readFileSync } from 'node:fs';
import { join } from 'node:path';
import { compare, websocket } from '../lib/measure.mjs';
import { addLoad, addRatio } from '../lib/report.mjs';
import { CONFIGS, startBun, startGateway } from '../lib/sides.mjs';

const SCENARIOS = [
    { name: 'module-websocket', title: 'text message of 100 B to a module and back, 64 connections', isText: true },
    { name: 'module-websocket-binary', title: 'binary message of 100 B to a module and back, 64 connections', isText: false },
];
const TARGET = 1.5;
const BUN = `export default {
    fetch: (request, server) => (server.upgrade(request) ? undefined : new Response("ready")),
    websocket: { message: (socket, data) => void socket.send(data) },
};`;

export const names = SCENARIOS.map((s) => s.name);

export async function run({ dir, upstream, wanted }) {
    const dgate = await startGateway(join(dir, 'module-websocket'), upstream, 'dgate', { workers: 1 });
    await dgate.gateway.module('websocket', readFileSync(join(CONFIGS, 'modules', 'websocket.ts'), 'utf8'));
    await dgate.gateway.put('route', { name: 'websocket', paths: ['/websocket'], methods: ['GET'], modules: ['websocket'] });
    const bun = await startBun(join(dir, 'module-websocket-bun'), BUN, '/websocket');
    for (const { name, title, isText } of SCENARIOS.filter((s) => wanted(s.name))) {
        const sides = [dgate, bun].map((side) => ({ ...side, url: `${side.url}/websocket` }));
        const rows = await compare(sides, { by: websocket, isText, warmSeconds: 3 }, 'bun');
        addLoad(name, title, rows, TARGET);
        addRatio(name, `${title}: CPU, dgate / bun`, rows[0], 'bun', TARGET);
    }
    await dgate.stop();
    await bun.stop();
}
