// Telemetry: the cost of tracing every request, and of one scrape with many routes.
import http from 'node:http';
import { Gateway } from '../../tests/e2e/lib/gateway.mjs';
import { compare, cpuOf, median, RUNS } from '../lib/measure.mjs';
import { addLoad, addValue } from '../lib/report.mjs';

export const names = ['tracing', 'scrape'];

const ROUTES = 10000;
const SCRAPES = 10; // per round; /proc counts CPU time in ticks of 10 ms
const pidsOf = (gateway, role) => () => gateway.children(role).map((c) => c.pid);

async function start(config, upstream, count) {
    const gateway = await new Gateway({ workers: 1, ...config }).start();
    const routes = Array.from({ length: count }, (_, i) => ({ name: `r${i}`, paths: [`/r${i}/**`], service: 'up', stripPath: true }));
    const { status, text } = await gateway.admin('POST', '/api/v1/apply', { services: [{ name: 'up', urls: [upstream.url] }], routes });
    if (status !== 200) throw new Error(`apply: ${status} ${text.slice(0, 500)}`);
    return gateway;
}

async function measureTracing(upstream) {
    const collector = http.createServer((req, res) => req.resume().on('end', () => res.end('{}')));
    await new Promise((done) => collector.listen(0, '127.0.0.1', done));
    const traced = await start({ otlp: { endpoint: `http://127.0.0.1:${collector.address().port}` } }, upstream, 1);
    const plain = await start({}, upstream, 1);
    try {
        const sides = Object.entries({ traced, plain }).map(([name, g]) => ({ name, url: `${g.proxyUrl}/r0/small`, pids: pidsOf(g, 'worker') }));
        addLoad('tracing', 'every request traced', await compare(sides, {}, 'plain'), 1.35);
        if (/spans were dropped/.test(traced.log)) throw new Error('spans were dropped, so the figure is too low');
    } finally {
        await Promise.all([traced.remove(), plain.remove()]);
        collector.close();
    }
}

async function measureScrape(upstream) {
    const gateway = await start({}, upstream, ROUTES);
    const agent = new http.Agent({ keepAlive: true });
    try {
        for (let i = 0; i < ROUTES; i++) await gateway.proxy(`/r${i}/small`, { agent });
        let bytes = 0;
        const scrape = async () => {
            for (let i = 0; i < SCRAPES; i++) bytes = (await gateway.admin('GET', '/metrics', undefined, { headers: { 'Accept-Encoding': 'gzip' } })).bytes.length;
        };
        const rounds = [];
        for (let round = 0; round < RUNS; round++) rounds.push((await cpuOf(pidsOf(gateway, 'control'), scrape)) / SCRAPES / 1000);
        addValue('scrape', 'CPU time of /metrics with 10,000 routes and gzip', median(rounds), 'ms', { target: 60, note: `${Math.round(bytes / 1024)} KiB` });
    } finally {
        agent.destroy();
        await gateway.remove();
    }
}

export async function run({ upstream, wanted }) {
    if (wanted('tracing')) await measureTracing(upstream);
    if (wanted('scrape')) await measureScrape(upstream);
}
