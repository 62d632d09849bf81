// Service discovery: 1,000 endpoint changes in DNS while all services are under load. The services
// have no retries, and no request may fail.
import { once } from 'node:events';
import http from 'node:http';
import { Dnsmasq, srv } from '../../tests/e2e/lib/dnsmasq.mjs';
import { freePort, until, withGateway } from '../../tests/e2e/lib/gateway.mjs';
import { Load } from '../../tests/e2e/lib/load.mjs';
import { metrics } from '../../tests/e2e/lib/metrics.mjs';
import { addValue } from '../lib/report.mjs';
import { WORKERS } from '../lib/sides.mjs';

const CHANGES = Number(process.env.CHANGES ?? 1000);
const SERVICES = 50; // a TTL is at least a second, so the services change side by side
const ADDRESSES = ['127.0.0.1', '127.0.0.2', '127.0.0.3', '127.0.0.4', '127.0.0.5'];

export const names = ['discovery'];

const services = Array.from({ length: SERVICES }, (_, i) => `s${i}`);

// Each round removes one address of every service, and adds another.
const hostsOf = (round) => Object.fromEntries(services.map((name, i) => [`${name}.test`, [0, 1].map((k) => ADDRESSES[(round + i + k) % ADDRESSES.length])]));

async function measure(gateway, dns) {
    const changes = async () => (await metrics(gateway)).value('dgate_discovery_changes_total') - SERVICES;
    for (const name of services) {
        await gateway.put('service', { name, discover: { srv: `_http._tcp.${name}.test` }, retries: 0 });
        await gateway.put('route', { name, paths: [`/${name}`], methods: ['POST'], service: name });
    }
    await until('all services have endpoints', async () => (await changes()) === 0);
    const load = new Load((i) => `${gateway.proxyUrl}/${services[i]}`, { kept: SERVICES, fresh: 0, options: { method: 'POST' } });
    try {
        for (let round = 1; (round - 1) * SERVICES < CHANGES; round++) {
            dns.setHosts(hostsOf(round));
            await until('the round is discovered', async () => (await changes()) >= round * SERVICES, 30000, 200);
        }
    } finally {
        await load.stop();
    }
    addValue('discovery', `requests that failed during ${await changes()} endpoint changes`, load.failures.length, '', { target: 0, note: `${load.count} requests` });
    if (load.failures.length > 0) throw new Error(`discovery: ${load.failures[0]}`);
}

export async function run({ wanted }) {
    if (!wanted('discovery')) return;
    const port = await freePort();
    const servers = ADDRESSES.map((host) => http.createServer({ keepAliveTimeout: 0 }, (req, res) => res.end(host)).listen(port, host));
    const dns = new Dnsmasq();
    try {
        await Promise.all(servers.map((server) => once(server, 'listening')));
        await dns.start(services.map((name) => srv(`_http._tcp.${name}.test`, `${name}.test`, port)), hostsOf(0));
        await withGateway({ workers: WORKERS, proxy: { client_transport: { dns_server: dns.address } } }, (gateway) => measure(gateway, dns));
    } finally {
        await dns.remove();
        for (const server of servers) server.close();
    }
}
