// Static files: CPU per request compared with nginx.
import { mkdirSync, writeFileSync } from 'node:fs';
import { join } from 'node:path';
import { Gateway } from '../../tests/e2e/lib/gateway.mjs';
import { compare } from '../lib/measure.mjs';
import { addLoad } from '../lib/report.mjs';
import { pidsOf, startProxyNginx, WORKERS } from '../lib/sides.mjs';

export const names = ['static-file'];

const PATH = '/static/10k.txt';

export async function run({ dir, upstream }) {
    const root = join(dir, 'nginx-static', 'www');
    mkdirSync(join(root, 'static'), { recursive: true });
    writeFileSync(join(root, PATH), 'y'.repeat(10 * 1024));
    const nginx = await startProxyNginx(join(dir, 'nginx-static'), upstream);
    const gateway = await new Gateway({ workers: WORKERS, proxy: { static_dirs: [`default:${root}`] } }).start();
    await gateway.put('route', { name: 'files', paths: ['/static/**'], methods: ['GET'], policies: { static: { root } } });
    const dgate = { name: 'dgate', url: gateway.proxyUrl, pids: () => pidsOf(gateway), workers: () => gateway.children('worker').map((c) => c.pid) };
    const sides = [dgate, nginx].map((side) => ({ ...side, url: side.url + PATH }));
    addLoad('static-file', 'static file of 10 KB', await compare(sides, {}, 'nginx'), 1);
    await Promise.all([nginx.stop(), gateway.remove()]);
}
