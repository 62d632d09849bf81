// Docker forwards the ID of a stopped container to the host's name server. No result of that may keep the old address.
import assert from 'node:assert/strict';
import dgram from 'node:dgram';
import { once } from 'node:events';
import test from 'node:test';
import { until, withGateway, withUpstream } from '../lib/gateway.mjs';

const HOSTS = { id: '4f1c9a2b7e30.', network: '4f1c9a2b7e30.app_default.', other: 'app.test' };
const RCODES = { 'no data': 0, SERVFAIL: 2, NXDOMAIN: 3, REFUSED: 5 };
const TYPE_A = 1;
const ANSWER = [0xc0, 12, 0, TYPE_A, 0, 1, 0, 0, 2, 0, 0, 4, 127, 0, 0, 1];
const closing = (_, response) => response.setHeader('Connection', 'close').end();

for (const [failure, rcode] of Object.entries(RCODES)) test(`a container's ID loses its address after ${failure}`, (t) => withUpstream(closing, async (url) => {
    let isRunning = true;
    const dns = dgram.createSocket('udp4').on('message', (query, from) => {
        const end = query.indexOf(0, 12) + 5;
        const exists = isRunning || query.includes('wildcard');
        const hasAnswer = exists && query[end - 3] === TYPE_A;
        const header = [query[0], query[1], 0x81, 0x80 | (exists ? 0 : rcode), 0, 1, 0, Number(hasAnswer), 0, 0, 0, 0];
        dns.send(Buffer.from([...header, ...query.subarray(12, end), ...(hasAnswer ? ANSWER : [])]), from.port, from.address);
    });
    await once(dns.bind(0, '127.0.0.1'), 'listening');
    t.after(() => dns.close());
    const services = Object.entries(HOSTS).map(([name, host]) => ({ name, urls: [url.replace('127.0.0.1', host)] }));
    const routes = services.map(({ name }) => ({ name, paths: [`/${name}`], service: name }));
    await withGateway({ workers: 1, proxy: { client_transport: { dns_server: `127.0.0.1:${dns.address().port}` } }, services, routes }, async (gateway) => {
        const statuses = async () => (await Promise.all(services.map(({ name }) => gateway.proxy(`/${name}`)))).map(({ status }) => status).join();
        assert.equal(await statuses(), '200,200,200');
        isRunning = false;
        await until('only the other name has an address', async () => await statuses() === '502,502,200');
    }, { env: { LOCALDOMAIN: 'wildcard.test' } });
}));
