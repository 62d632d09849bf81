// SRV and TXT lookups of node:dns, against dnsmasq.
import assert from 'node:assert/strict';
import { createSocket } from 'node:dgram';
import { once } from 'node:events';
import test, { after, before } from 'node:test';
import { Dnsmasq, srv } from '../lib/dnsmasq.mjs';
import { Gateway } from '../lib/gateway.mjs';
import { callCase, caseModule, echo, startTcpServer } from '../lib/tcp_servers.mjs';

const CASES = {
    resolve: '([name, type]) => dns.promises.resolve(name, type)',
    callback: '() => new Promise((done) => new dns.Resolver().resolveTxt("db.shop.test", (...args) => done(args)))',
    many: `async () => [...new Set(await Promise.all(Array.from({ length: 140 }, () => dns.promises.resolveSrv("_db._tcp.shop.test").then(() => "ok", (error) => error.code))))]`,
    family: 'async (options) => textOf(net.connect({ host: "db.shop.test", ...options }).end("ping"))',
    patient: '(options) => new dns.promises.Resolver(options).resolveSrv("_db._tcp.shop.test")',
    failures: `(name) => Promise.all(["lookup", "resolve4", "resolve6"].map((f) => dns.promises[f](name).catch(({ syscall, code }) => syscall + " " + code)))`,
    options: `async () => [
        (await dns.promises.lookup("localhost", { all: true, order: "ipv6first" })).map(({ family }) => family),
        ...[() => dns.promises.resolve4("localhost", { ttl: true }), () => dns.promises.lookup("localhost", 5)].map((f) => { try { f(); } catch (error) { return error.code; } }),
    ]`,
};
const SERVICE = [{ name: 'db.shop.test', port: 27017, priority: 1, weight: 2 }];
const TEXT = [['a=1', 'b=\xc3\xa9']];

let gateway, dnsmasq;
const call = (name, args) => callCase(gateway, '/', name, args);

async function startWith(dnsServer) {
    const started = await new Gateway({ workers: 1, proxy: { client_transport: { dns_server: dnsServer } } }).start();
    await started.put('namespace', { name: 'default', allowedSockets: ['*.shop.test:*', 'localhost:1'] });
    await started.module('cases', caseModule(CASES), { moduleType: 'javascript' });
    await started.put('route', { name: 'cases', paths: ['/'], methods: ['POST'], modules: ['cases'] });
    return started;
}

before(async () => {
    dnsmasq = await new Dnsmasq().start([srv('_db._tcp.shop.test', 'db.shop.test', 27017, 1, 2), 'txt-record=db.shop.test,a=1,b=é', 'txt-record=other.test,a',
        'cname=alias.shop.test,db.shop.test'], { 'db.shop.test': '127.0.0.1' });
    gateway = await startWith(dnsmasq.address);
});
after(async () => {
    await gateway?.remove();
    await dnsmasq?.remove();
});

test('records have the form of Node.js, also behind a CNAME', async () => {
    assert.deepEqual(await call('resolve', ['_db._tcp.shop.test', 'SRV']), SERVICE);
    assert.deepEqual(await call('resolve', ['alias.shop.test', 'TXT']), TEXT);
    assert.deepEqual(await call('callback'), [null, TEXT]);
});

test('errors tell a missing name from missing records, and a name needs a rule', async () => {
    assert.equal((await call('resolve', ['none.shop.test', 'TXT'])).code, 'ENOTFOUND');
    assert.equal((await call('resolve', ['db.shop.test', 'SRV'])).code, 'ENODATA');
    assert.match((await call('resolve', ['other.test', 'TXT'])).message, /^queryTxt EACCES other.test: .*allowedSockets/);
});

test('pending queries are bounded, and free their slots', async () => {
    assert.deepEqual(await call('many'), ['ok', 'EBUSY']);
    assert.deepEqual(await call('resolve', ['_db._tcp.shop.test', 'SRV']), SERVICE);
});

test('the options of address lookups take effect or throw', async () => {
    assert.deepEqual(await call('options'), [[6, 4], 'ERR_METHOD_NOT_IMPLEMENTED', 'ERR_INVALID_ARG_VALUE']);
});

test('the option family chooses among the addresses of a name', async (t) => {
    const { port, stop } = await startTcpServer(echo);
    t.after(stop);
    assert.equal(await call('family', { port, family: 4 }), 'ping');
    assert.deepEqual(await call('family', { port, family: 6 }), { code: 'ENOTFOUND', message: `getaddrinfo ENOTFOUND db.shop.test:${port}: no IPv6 address` });
    assert.equal((await call('family', { port, family: 5 })).code, 'ERR_INVALID_ARG_VALUE');
    assert.equal((await call('resolve', ['db.shop.test', 'AAAA'])).code, 'ENODATA');
});

test('a failing DNS server is not taken for a missing name', async (t) => {
    assert.deepEqual(await call('failures', 'none.shop.test'), ['getaddrinfo ENOTFOUND', 'queryA ENOTFOUND', 'queryAaaa ENOTFOUND']);
    const failing = createSocket('udp4').on('message', (query, { port, address }) => {
        query.writeUInt16BE(0x8182, 2); // a response with SERVFAIL
        failing.send(query, port, address);
    });
    await once(failing.bind(0, '127.0.0.1'), 'listening');
    const own = await startWith(`127.0.0.1:${failing.address().port}`);
    t.after(() => (failing.close(), own.remove()));
    // The code depends on the version of c-ares.
    assert.match(String(await callCase(own, '/', 'failures', 'db.shop.test')), /^getaddrinfo EAI_AGAIN,queryA (ESERVFAIL|ECONNREFUSED),queryAaaa \1$/);
});

test('a Resolver gives up after its timeout for each try', async (t) => {
    const mute = createSocket('udp4');
    await once(mute.bind(0, '127.0.0.1'), 'listening');
    const own = await startWith(`127.0.0.1:${mute.address().port}`);
    t.after(() => (mute.close(), own.remove()));
    assert.deepEqual(await callCase(own, '/', 'patient', { timeout: 10, tries: 2 }), { code: 'ETIMEOUT', message: 'querySrv ETIMEOUT _db._tcp.shop.test: no response after 20 ms' });
    assert.deepEqual(await call('patient', { timeout: 60000 }), SERVICE);
    assert.equal((await call('patient', { tries: 0 })).code, 'ERR_OUT_OF_RANGE');
});
