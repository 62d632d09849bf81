// Static files: CPU per request compared with nginx.
import { mkdirSync, writeFileSync } from 'node:fs';
import { join } from 'node:path';
import { Gateway } from '../../tests/e2e/lib/gateway.mjs';
import { compare } from '../lib/measure.mjs';
import { addLoad } from '../lib/report.mjs';
import { certificate, pidsOf, startProxyNginx, tlsPort, WORKERS } from '../lib/sides.mjs';

const FILES = [
    { name: 'static-file', title: 'static file of 10 KB', path: '/static/10k.txt', size: 10 * 1024, target: 1 },
    ...[['200k', '200 KB', 2e5], ['1m', '1 MB', 1e6], ['20m', '20 MB', 2e7]].flatMap(([id, text, size]) => [false, true].map((tls) => ({
        name: `static-${id}${tls ? '-tls' : ''}`, title: `static file of ${text}${tls ? ' over TLS' : ''}`, path: `/static/large/${id}.bin`, size, tls, load: { connections: size > 1e6 ? 2 : 16 }, target: 1.2,
    }))),
];

export const names = FILES.map((file) => file.name);

export async function run({ dir, upstream, wanted }) {
    const root = join(dir, 'nginx-static', 'www');
    mkdirSync(join(root, 'static', 'large'), { recursive: true });
    for (const { path, size } of FILES) writeFileSync(join(root, path), 'y'.repeat(size));
    const tls = { port: 0, cert_file: certificate().certFile, key_file: certificate().keyFile };
    const nginx = await startProxyNginx(join(dir, 'nginx-static'), upstream);
    const gateway = await new Gateway({ workers: WORKERS, proxy: { tls, static_dirs: [`default:${root}`] } }).start();
    await gateway.put('route', { name: 'files', paths: ['/static/**'], methods: ['GET'], policies: { static: { root } } });
    const dgate = { name: 'dgate', url: gateway.proxyUrl, tlsUrl: `https://127.0.0.1:${tlsPort(gateway)}`, pids: () => pidsOf(gateway), workers: () => gateway.children('worker').map((c) => c.pid) };
    for (const file of FILES.filter(({ name }) => wanted(name))) {
        const sides = [dgate, nginx].map((side) => ({ ...side, url: (file.tls ? side.tlsUrl : side.url) + file.path }));
        addLoad(file.name, file.title, await compare(sides, file.load ?? {}, 'nginx'), file.target);
    }
    await Promise.all([nginx.stop(), gateway.remove()]);
}
