// dgate-cli dev: the time from saving a file of a Hono project until the route responds with the change.
import { spawn } from 'node:child_process';
import { join } from 'node:path';
import { CLI } from '../../tests/e2e/lib/cli.mjs';
import { until } from '../../tests/e2e/lib/gateway.mjs';
import { linkPackages, writeFiles } from '../../tests/e2e/lib/npm_project.mjs';
import { median, sleep } from '../lib/measure.mjs';
import { addValue } from '../lib/report.mjs';
import { startGateway } from '../lib/sides.mjs';

const SAVES = 15;

export const names = ['dev-save'];

const application = (version) => `import { Hono } from "hono";
import { cors } from "hono/cors";

const app = new Hono();
app.use(cors());
app.get("/saved/:name", (c) => c.json({ name: c.req.param("name"), version: ${version} }));

export default app;
`;

export async function run({ dir, upstream }) {
    const project = join(dir, 'dev-project');
    writeFiles(project, {
        'package.json': '{"private": true}',
        'app.ts': application(0),
        'dgate.yaml': JSON.stringify({
            modules: [{ name: 'saved', payloadFile: 'app.ts' }],
            routes: [{ name: 'saved', paths: ['/saved/**'], methods: ['GET'], modules: ['saved'] }],
        }),
    });
    linkPackages(project);
    const { gateway, stop } = await startGateway(join(dir, 'dgate-dev'), upstream);
    const env = { PATH: process.env.PATH, HOME: project, DGATE_ADMIN_API: gateway.adminUrl };
    const dev = spawn(CLI, ['dev'], { cwd: project, env, stdio: ['ignore', 'ignore', 'pipe'] });
    let shown = '';
    dev.stderr.on('data', (chunk) => (shown += chunk));
    const isLive = (version) => until(`version ${version} is live`, async () => (await gateway.proxy('/saved/ada')).json?.version === version, 60000, 2);
    try {
        await until('dgate-cli dev watches', () => shown.includes('watching for changes'), 60000);
        await isLive(0);
        const times = [];
        for (let version = 1; version <= SAVES; version++) {
            await sleep(500);
            const start = performance.now();
            writeFiles(project, { 'app.ts': application(version) });
            await isLive(version);
            times.push(performance.now() - start);
        }
        const note = `${Math.min(...times).toFixed(0)} to ${Math.max(...times).toFixed(0)} ms, ${SAVES} saves`;
        addValue('dev-save', 'from saving a Hono application to its new response, median', median(times), 'ms', { target: 300, note });
    } finally {
        dev.kill();
        await stop();
    }
}
