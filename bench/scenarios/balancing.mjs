// Load balancing and health checks with many endpoints, services and workers.
import { once } from 'node:events';
import { readdirSync } from 'node:fs';
import http from 'node:http';
import http2 from 'node:http2';
import net from 'node:net';
import { Dnsmasq, srv } from '../../tests/e2e/lib/dnsmasq.mjs';
import { until, withGateway } from '../../tests/e2e/lib/gateway.mjs';
import { healthOf, serve } from '../../tests/e2e/lib/pool.mjs';
import { compare, RUN_SECONDS, sleep, wrk } from '../lib/measure.mjs';
import { addRatio, addValue } from '../lib/report.mjs';
import { pidsOf, WORKERS } from '../lib/sides.mjs';

export const names = ['balance-many', 'balance-slow', 'health-many', 'accept-balance'];

const ENDPOINTS = 2000;
const SERVICES = 5000;
const MANY_WORKERS = 32;

async function listen(server) {
    await once(server.listen({ port: 0, host: '127.0.0.1', backlog: 4096 }), 'listening');
    return server.address().port;
}

async function manyEndpoints() {
    const servers = Array.from({ length: ENDPOINTS }, () => http.createServer({ keepAliveTimeout: 0 }, (req, res) => res.end()));
    const ports = await Promise.all(servers.map(listen));
    const algorithms = { round_robin: {}, least_conn: {}, hash: { hashOn: 'path' }, peak_ewma: {} };
    const dns = new Dnsmasq();
    try {
        await dns.start(ports.map((port) => srv('_http._tcp.many.test', 'h.test', port)), { 'h.test': ['127.0.0.1'] });
        await withGateway({ workers: WORKERS, proxy: { client_transport: { dns_server: dns.address } } }, async (gateway) => {
            for (const [balance, fields] of Object.entries(algorithms)) {
                const checked = balance === 'round_robin' ? {} : { healthConnect: true, healthInterval: '1h' };
                await serve(gateway, balance, { discover: { srv: '_http._tcp.many.test' }, balance, ...fields, ...checked });
                await until(`${balance} has its endpoints`, async () => {
                    const { urls } = await healthOf(gateway, balance);
                    return urls.length === ENDPOINTS && (balance === 'round_robin' || urls.every((u) => u.state === 'up'));
                }, 30000, 500);
            }
            const sides = Object.keys(algorithms).map((name) => ({ name, url: `${gateway.proxyUrl}/${name}/`, pids: () => pidsOf(gateway) }));
            const rows = await compare(sides, { args: ['-s', 'bench/configs/random_path.lua'] }, 'round_robin');
            for (const row of rows.slice(1)) addRatio('balance-many', `${row.side} among ${ENDPOINTS} checked endpoints / round robin`, row, 'round_robin', 1.2);
        });
    } finally {
        await dns.remove();
        for (const server of servers) server.close();
    }
}

async function slowEndpoint() {
    const counts = { slow: 0, all: 0 };
    const server = http.createServer((req, res) => {
        const isSlow = req.url.startsWith('/0/');
        counts.all++;
        counts.slow += Number(isSlow);
        setTimeout(() => res.end(), isSlow ? 100 : 5);
    });
    const port = await listen(server);
    await withGateway({ workers: WORKERS }, async (gateway) => {
        await serve(gateway, 's', { urls: [0, 1, 2, 3, 4].map((i) => `http://127.0.0.1:${port}/${i}`), balance: 'peak_ewma' });
        await wrk(`${gateway.proxyUrl}/s/`, { connections: 16 }, RUN_SECONDS);
    }).finally(() => server.close());
    addValue('balance-slow', 'requests that one slow endpoint of five gets with peak_ewma', (100 * counts.slow) / counts.all, '%', { target: 3, note: `${counts.all} requests` });
}

async function manyChecks() {
    const last = new Map();
    let longestMs = 0;
    const server = net.createServer((socket) => {
        socket.on('error', () => {});
        socket.once('data', (head) => {
            const number = Number(/\/(\d+)/.exec(head.toString())[1]);
            if (number % 10 === 0) return;
            if (last.has(number)) longestMs = Math.max(longestMs, performance.now() - last.get(number));
            last.set(number, performance.now());
            socket.end('HTTP/1.1 204 OK\r\n\r\n');
        });
    });
    const urls = [`http://127.0.0.1:${await listen(server)}`];
    const services = Array.from({ length: SERVICES }, (_, i) => ({ name: `s${i}`, namespace: 'default', urls, healthPath: `/${i}`, healthInterval: '5s' }));
    await withGateway({ workers: 1, proxy: { init_resources: { services } } }, async (gateway) => {
        const began = performance.now();
        await until('the silent services are down', () => gateway.log.split(' is down after').length > SERVICES / 10, 120000, 500);
        addValue('health-many', `longest interval of 5 s among ${SERVICES} checked services, 10% silent`, longestMs / 1000, 's', {
            target: 6,
            note: `the silent ones are down after ${Math.round((performance.now() - began) / 1000)} s`,
        });
    }).finally(() => server.close());
}

function fewConnections() {
    return withGateway({ workers: MANY_WORKERS, proxy: { enable_h2c: true } }, async (gateway) => {
        await sleep(1000);
        const pids = gateway.children('worker').map(({ pid }) => pid);
        const held = () => pids.map((pid) => readdirSync(`/proc/${pid}/fd`).length);
        const before = held();
        const sessions = pids.map(() => http2.connect(gateway.proxyUrl));
        await Promise.all(sessions.map((session) => once(session, 'remoteSettings')));
        const idle = held().filter((n, i) => n === before[i]).length;
        for (const session of sessions) session.destroy();
        addValue('accept-balance', `idle workers of ${MANY_WORKERS}, with as many HTTP/2 connections`, idle, '', { target: 0 });
    });
}

export async function run({ wanted }) {
    if (wanted('balance-many')) await manyEndpoints();
    if (wanted('balance-slow')) await slowEndpoint();
    if (wanted('health-many')) await manyChecks();
    if (wanted('accept-balance')) await fewConnections();
}
