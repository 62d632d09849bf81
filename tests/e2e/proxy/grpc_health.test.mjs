// Active health checks with grpc.health.v1, against the standard Node.js gRPC server.
import assert from 'node:assert/strict';
import { rmSync } from 'node:fs';
import test from 'node:test';
import { promisify } from 'node:util';
import * as grpc from '@grpc/grpc-js';
import { TestCa } from '../lib/certificates.mjs';
import { Dnsmasq, srv } from '../lib/dnsmasq.mjs';
import { until, withGateway } from '../lib/gateway.mjs';
import { healthOf, namedServers } from '../lib/pool.mjs';

const [SERVING, NOT_SERVING] = [1, 2];
const method = (path, codec) => ({ path, requestStream: false, responseStream: false, ...codec });
// Both messages of health.proto have one field: a string, and an enum.
const Health = { check: method('/grpc.health.v1.Health/Check', { requestDeserialize: (bytes) => ({ service: String(bytes.subarray(2)) }), responseSerialize: (status) => Buffer.from([8, status]) }) };
const Who = { ask: method('/test.Who/Ask', { requestSerialize: Buffer.from, requestDeserialize: String, responseSerialize: Buffer.from, responseDeserialize: String }) };
const FAST = { healthGrpc: true, healthInterval: '50ms', healthTimeout: '20s', healthyThreshold: 1, unhealthyThreshold: 1 };

// statuses: by service name; null: the server has no health service.
async function grpcServer(t, name, statuses, credentials = grpc.ServerCredentials.createInsecure()) {
    const server = new grpc.Server();
    const check = ({ request: { service } }, done) => (service in statuses ? done(null, statuses[service]) : done({ code: grpc.status.NOT_FOUND }));
    if (statuses) server.addService(Health, { check });
    server.addService(Who, { ask: (call, done) => done(null, name) });
    const port = await promisify(server.bindAsync.bind(server))('127.0.0.1:0', credentials);
    t.after(() => server.forceShutdown());
    return { port, statuses, url: `h2c://127.0.0.1:${port}` };
}

const hasStates = (gateway, name, expected) => until(`${name} has its states`, async () => {
    const { urls } = await healthOf(gateway, name);
    return Object.entries(expected).every(([url, state]) => urls.find((u) => u.url === url)?.state === state);
});

test('calls go only to discovered servers whose service is SERVING', async (t) => {
    const a = await grpcServer(t, 'a', { '': SERVING, 'test.Who': SERVING });
    const b = await grpcServer(t, 'b', { '': SERVING, 'test.Who': NOT_SERVING });
    const dns = new Dnsmasq();
    t.after(() => dns.remove());
    await dns.start([a, b].map((s) => srv('_grpc._tcp.test', 'local.test', s.port)), { 'local.test': '127.0.0.1' });
    await withGateway({ workers: 1, proxy: { enable_h2c: true, client_transport: { dns_server: dns.address } } }, async (gateway) => {
        await gateway.put('service', { name: 'who', discover: { srv: '_grpc._tcp.test', scheme: 'h2c' }, ...FAST, healthGrpcService: 'test.Who' });
        await gateway.put('route', { name: 'who', paths: ['/test.Who/*'], methods: ['POST'], service: 'who' });
        const client = new (grpc.makeGenericClientConstructor(Who))(`127.0.0.1:${gateway.proxyPort}`, grpc.credentials.createInsecure());
        t.after(() => client.close());
        const ask = async () => (await Promise.all([1, 2, 3, 4].map(() => promisify(client.ask.bind(client))('?')))).join('');

        await hasStates(gateway, 'who', { [a.url]: 'up', [b.url]: 'down' });
        await gateway.logged('NOT_SERVING');
        assert.equal(await ask(), 'aaaa');
        a.statuses['test.Who'] = NOT_SERVING;
        b.statuses['test.Who'] = SERVING;
        await hasStates(gateway, 'who', { [a.url]: 'down', [b.url]: 'up' });
        assert.equal(await ask(), 'bbbb');
    });
});

test('only SERVING is a success, also over TLS', async (t) => {
    const ca = new TestCa();
    t.after(() => rmSync(ca.dir, { recursive: true }));
    const { cert, key } = ca.issue(['127.0.0.1']);
    const secure = await grpcServer(t, 's', { '': SERVING }, grpc.ServerCredentials.createSsl(null, [{ cert_chain: Buffer.from(cert), private_key: Buffer.from(key) }]));
    const [http1] = await namedServers(t, 'h');
    const expected = {
        [`https://127.0.0.1:${secure.port}`]: 'up',
        [(await grpcServer(t, 'unknown service', {})).url]: 'down',
        [(await grpcServer(t, 'no health service', null)).url]: 'down',
        [(await grpcServer(t, 'unknown status', { '': 0 })).url]: 'down',
        [http1.url]: 'down',
    };
    await withGateway({ workers: 1 }, async (gateway) => {
        await gateway.put('service', { name: 'all', urls: Object.keys(expected), tlsCa: ca.cert, ...FAST });
        await hasStates(gateway, 'all', expected);
        await gateway.logged('grpc-status 5');
        await gateway.logged('grpc-status 12');
    });
});
