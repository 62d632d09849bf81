// Route and domain lookup: a choice among header conditions, a path among expressions, and a host among wildcard domains.
import { writeFileSync } from 'node:fs';
import { join } from 'node:path';
import tls from 'node:tls';
import { compare, cpuOf, median, RUNS, wrk, wrkListed } from '../lib/measure.mjs';
import { addDifference, addRatio, addValue } from '../lib/report.mjs';
import { startGateway } from '../lib/sides.mjs';
import { TestCa } from '../../tests/e2e/lib/certificates.mjs';

export const names = ['conditions', 'regex-routes', 'wildcard-domains'];

const CONDITIONS = 100;
const DOMAINS = 10000;
const HANDSHAKES = 200;
const HEADERS = ['User-Agent: wrk', 'Accept: */*', 'Accept-Language: en', 'Cookie: a=1; b=2', `X-Tenant: tenant-${CONDITIONS - 1}`];

const list = (n, make) => Array.from({ length: n }, (_, i) => make(i));

async function apply({ gateway }, body) {
    const { status, text } = await gateway.admin('POST', '/api/v1/apply', body, { timeout: 300000 });
    if (status !== 200) throw new Error(`apply: ${status} ${text}`);
}

// All sides are one worker that gets the same headers. The plain route is in a namespace without conditions.
async function conditions(side, upstream) {
    const namespaces = ['plain', 'exact', 'regex'];
    const route = (namespace, name, more) => ({ namespace, name, paths: ['/small'], methods: ['GET'], service: 'up', ...more });
    const tenant = (namespace, condition) => list(CONDITIONS, (i) => route(namespace, `r${i}`, { when: { headers: { 'X-Tenant': condition(i) } } }));
    await apply(side, {
        namespaces: namespaces.map((name) => ({ name })),
        domains: namespaces.map((namespace) => ({ namespace, name: 'd', patterns: [`${namespace}.bench.test`] })),
        services: namespaces.map((namespace) => ({ namespace, name: 'up', urls: [upstream.url] })),
        routes: [route('plain', 'r99'), ...tenant('exact', (i) => `tenant-${i}`), ...tenant('regex', (i) => ({ regex: `tenant-${i}(-[a-z]+)?` }))],
    });
    const by = (name, load, seconds) => wrk(`${side.url}/small`, { ...load, args: [`Host: ${name}.bench.test`, ...HEADERS].flatMap((header) => ['-H', header]) }, seconds);
    const rows = await compare(namespaces.map((name) => ({ name, url: name, pids: side.pids })), { by }, 'plain');
    for (const row of rows.slice(1)) addDifference('conditions', `a route among ${CONDITIONS} header conditions (${row.side}): CPU more than a plain route`, row, 'plain', 2);
}

// The paths are those that the Ingress controller writes for use-regex.
async function regexRoutes(sides, dir) {
    for (const side of sides) {
        const count = Number(side.name);
        await apply(side, { routes: list(count, (i) => ({ name: `r${i}`, paths: [`~(?i)(?:/api/v[0-9]+/r${i}(/|$)(.*)).*`], methods: ['GET'], service: 'up', policies: { rewrite: { path: '/small' } } })) });
        writeFileSync(join(dir, `regex-${count}`), list(count, (i) => `/api/v1/r${i}/77`).join('\n'));
    }
    const rows = await compare(sides.map((side) => ({ ...side, url: `${side.url}#${join(dir, `regex-${side.name}`)}` })), { by: wrkListed, warmSeconds: 3 }, '10');
    for (const row of rows.slice(1)) addRatio('regex-routes', `CPU of a request among ${row.side} expressions, relative to ten`, row, '10', 1.5);
}

// Returns the CPU time of a full handshake, in microseconds. Each has another server name.
async function handshakeCost(side) {
    const handshake = (servername) => new Promise((done, fail) => {
        const socket = tls.connect({ host: '127.0.0.1', port: new URL(side.tlsUrl).port, servername, rejectUnauthorized: false }, () => socket.end());
        socket.on('error', fail).on('close', done).resume();
    });
    return await cpuOf(side.pids, async () => {
        for (let i = 0; i < HANDSHAKES; i++) await handshake(`h${i}.zone9.bench.test`);
    }) / HANDSHAKES;
}

async function wildcards(few, many) {
    const ca = new TestCa();
    const { cert, key } = ca.issue(['*.zone9.bench.test']);
    for (const [side, count] of [[few, 10], [many, DOMAINS]]) {
        // The requested domain sorts last. A client CA elsewhere makes each request look for one.
        const domains = list(count, (i) => ({ name: i === 9 ? 'z' : `d${i}`, patterns: [`*.zone${i}.bench.test`], ...(i === 9 && { cert, key }), ...(i === 0 && { clientCa: ca.cert }) }));
        await apply(side, { domains });
    }
    const rows = await compare([few, many].map((side) => ({ ...side, url: `${side.url}/up/small` })), { args: ['-H', 'Host: www.zone9.bench.test'] }, few.name);
    addRatio('wildcard-domains', 'CPU of a request among 10,000 wildcard domains, relative to ten', rows[1], few.name, 1.05);
    const ratios = [];
    for (let run = 0; run < RUNS; run++) ratios.push(await handshakeCost(many) / await handshakeCost(few));
    addValue('wildcard-domains', 'the same for a TLS handshake', median(ratios), '', { target: 1.1, note: `${HANDSHAKES} server names, ${RUNS} rounds` });
}

export async function run({ dir, upstream, wanted }) {
    const start = (name) => startGateway(join(dir, name), upstream, name, { workers: 1 });
    if (wanted('conditions')) {
        const side = await start('conditions');
        await conditions(side, upstream).finally(side.stop);
    }
    if (wanted('regex-routes')) {
        const sides = [await start('10'), await start('1000'), await start('10000')];
        await regexRoutes(sides, dir).finally(() => Promise.all(sides.map((side) => side.stop())));
    }
    if (wanted('wildcard-domains')) {
        const sides = [await start('ten-domains'), await start('many-domains')];
        await wildcards(...sides).finally(() => Promise.all(sides.map((side) => side.stop())));
    }
}
