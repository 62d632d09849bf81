// Programs (`export default { fetch }`) beside Bun: the same bundle, one process on each side.
import { join } from 'node:path';
import { build } from 'esbuild';
import { compare } from '../lib/measure.mjs';
import { addLoad, addRatio } from '../lib/report.mjs';
import { CONFIGS, startBun, startGateway } from '../lib/sides.mjs';

const SCENARIOS = [
    { name: 'program-fetch', title: 'export default { fetch }, small JSON', file: 'program', path: '/program', target: 1.2 },
    { name: 'program-hono', title: 'Hono with middleware, a parameter, a query and a header', file: 'hono', path: '/hono/items/7?q=x', target: 1.4 },
];
const LOAD = { warmSeconds: 5, args: ['-s', join(CONFIGS, 'vary-id.lua'), '-H', 'Accept: */*', '-H', 'User-Agent: wrk'] };

export const names = SCENARIOS.map((s) => s.name);

async function bundle(file) {
    const { outputFiles } = await build({ entryPoints: [join(CONFIGS, 'modules', `${file}.ts`)], bundle: true, write: false, format: 'esm' });
    return outputFiles[0].text;
}

export async function run({ dir, upstream, wanted }) {
    for (const { name, title, file, path, target } of SCENARIOS.filter((s) => wanted(s.name))) {
        const source = await bundle(file);
        const dgate = await startGateway(join(dir, name), upstream, 'dgate', { workers: 1 });
        await dgate.gateway.module(file, source, { moduleType: 'javascript' });
        await dgate.gateway.put('route', { name: file, paths: [`/${file}`, `/${file}/**`], methods: ['GET'], modules: [file] });
        const bun = await startBun(join(dir, `${name}-bun`), source, path);
        const rows = await compare([dgate, bun].map((side) => ({ ...side, url: side.url + path })), LOAD, 'bun');
        addLoad(name, title, rows, target);
        addRatio(name, `${title}: CPU, dgate / bun`, rows[0], 'bun', target);
        await dgate.stop();
        await bun.stop();
    }
}
