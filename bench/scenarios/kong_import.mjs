// dgate-cli import: the CPU time for Kong files of 10,000 routes.
import assert from 'node:assert/strict';
import { spawnSync } from 'node:child_process';
import { CLI } from '../../tests/e2e/lib/cli.mjs';
import { median, RUNS, spread } from '../lib/measure.mjs';
import { addValue } from '../lib/report.mjs';

export const names = ['kong-import'];

const url = 'http://127.0.0.1:8888';
const list = (n, make) => Array.from({ length: n }, (_, i) => make(i));

// Each returns a file with n routes.
const SHAPES = {
    'a service each': (n) => ({ services: list(n, (i) => ({ name: `s${i}`, url, routes: [{ name: `r${i}`, paths: [`/p${i}`] }] })) }),
    'a host each': (n) => ({ services: [{ name: 's', url, routes: list(n, (i) => ({ name: `r${i}`, hosts: [`h${i}.example`], paths: ['/'] })) }] }),
    'guarded expressions': (n) => ({
        services: [{ name: 's', url, routes: list(n, (i) => ({ name: `r${i}`, paths: [`~/api/t${i}/(?<id>[^#?/]+)$`], strip_path: false, plugins: i % 2 ? [{ name: 'key-auth' }] : [] })) }],
    }),
    'top-level references': (n) => ({
        services: list(n, (i) => ({ name: `s${i}`, url })),
        routes: list(n, (i) => ({ name: `r${i}`, service: { name: `s${i}` }, paths: [`/p${i}`] })),
        plugins: list(n, (i) => ({ name: 'rate-limiting', route: `r${i}`, config: { minute: 5 } })),
    }),
};

function importSeconds(file) {
    const { status, stderr } = spawnSync('bash', ['-c', 'TIMEFORMAT="%U %S"; time "$0" import - >/dev/null', CLI], {
        input: JSON.stringify({ _format_version: '3.0', ...file }),
        env: { PATH: process.env.PATH, HOME: '/nonexistent', DGATE_ADMIN_API: 'http://127.0.0.1:1' },
        encoding: 'utf8',
    });
    assert.equal(status, 0, stderr);
    const [user, system] = stderr.trim().split('\n').at(-1).split(' ').map(Number);
    return user + system;
}

export function run() {
    for (const [name, shape] of Object.entries(SHAPES)) {
        const file = shape(10000);
        const times = Array.from({ length: RUNS }, () => importSeconds(file));
        addValue('kong-import', `Kong import of 10,000 routes, ${name}: CPU`, median(times), 's', { target: 2, note: spread(times).map((n) => n.toFixed(2)).join('–') });
    }
}
