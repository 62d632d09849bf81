// SRV and TXT lookups of node:dns, against dnsmasq.
import assert from 'node:assert/strict';
import test, { after, before } from 'node:test';
import { Dnsmasq, srv } from '../lib/dnsmasq.mjs';
import { Gateway } from '../lib/gateway.mjs';
import { callCase, caseModule } from '../lib/tcp_servers.mjs';

const CASES = {
    resolve: '([name, type]) => dns.promises.resolve(name, type)',
    callback: '() => new Promise((done) => new dns.Resolver().resolveTxt("db.shop.test", (...args) => done(args)))',
    many: `async () => [...new Set(await Promise.all(Array.from({ length: 140 }, () => dns.promises.resolveSrv("_db._tcp.shop.test").then(() => "ok", (error) => error.code))))]`,
    options: `async () => [
        (await dns.promises.lookup("localhost", { all: true, order: "ipv6first" })).map(({ family }) => family),
        ...[() => dns.promises.resolve4("localhost", { ttl: true }), () => dns.promises.lookup("localhost", 5)].map((f) => { try { f(); } catch (error) { return error.code; } }),
    ]`,
};
const SERVICE = [{ name: 'db.shop.test', port: 27017, priority: 1, weight: 2 }];
const TEXT = [['a=1', 'b=\xc3\xa9']];

let gateway, dnsmasq;
const call = (name, args) => callCase(gateway, '/', name, args);

before(async () => {
    dnsmasq = await new Dnsmasq().start([srv('_db._tcp.shop.test', 'db.shop.test', 27017, 1, 2), 'txt-record=db.shop.test,a=1,b=é', 'txt-record=other.test,a',
        'cname=alias.shop.test,db.shop.test'], { 'db.shop.test': '127.0.0.1' });
    gateway = await new Gateway({ workers: 1, proxy: { client_transport: { dns_server: dnsmasq.address } } }).start();
    await gateway.put('namespace', { name: 'default', allowedSockets: ['*.shop.test:27017', 'localhost:1'] });
    await gateway.module('cases', caseModule(CASES), { moduleType: 'javascript' });
    await gateway.put('route', { name: 'cases', paths: ['/'], methods: ['POST'], modules: ['cases'] });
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
