// TCP routes: the gateway beside nginx's stream module. Both relay HTTP as opaque bytes.
import { join } from 'node:path';
import { Gateway } from '../../tests/e2e/lib/gateway.mjs';
import { expose, tcpConfig } from '../../tests/e2e/lib/tcp_routes.mjs';
import { compare } from '../lib/measure.mjs';
import { addLoad } from '../lib/report.mjs';
import { pidsOf, startNginx, WORKERS } from '../lib/sides.mjs';

const SCENARIOS = [
    { name: 'tcp', title: 'TCP route: small messages, 64 connections', path: '/small', target: 1 },
    { name: 'tcp-1m', title: 'TCP route: 1 MB responses', path: '/1m', target: 1 },
    { name: 'tcp-close', title: 'TCP route: new connection per message', path: '/small', load: { args: ['-H', 'Connection: close'] } },
];

export const names = SCENARIOS.map((s) => s.name);

export async function run({ dir, upstream, wanted }) {
    const gateway = await new Gateway(tcpConfig({ workers: WORKERS, proxy: { access_log: 'off' } })).start();
    const port = await expose(gateway, 'up', { urls: [`tcp://127.0.0.1:${upstream.port}`] });
    const sides = [
        { name: 'dgate', url: `http://127.0.0.1:${port}`, pids: () => pidsOf(gateway), stop: () => gateway.remove() },
        await startNginx('nginx', 'nginx-stream.conf', join(dir, 'nginx-stream'), { UPSTREAM_PORT: upstream.port }, '/small'),
    ];
    for (const s of SCENARIOS.filter((each) => wanted(each.name))) {
        const rows = await compare(sides.map((side) => ({ ...side, url: side.url + s.path })), s.load ?? {}, 'nginx');
        addLoad(s.name, s.title, rows, s.target);
    }
    for (const side of sides) await side.stop();
}
