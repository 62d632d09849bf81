// The UDP ports: which ones are bound, what a failed bind does, and how Alt-Svc announces them.
import assert from 'node:assert/strict';
import { readFileSync } from 'node:fs';
import test from 'node:test';
import { freePort, until } from '../e2e/lib/gateway.mjs';
import { jobFails, jobRecovers } from '../e2e/lib/jobs.mjs';
import { altSvc, bindUdp, curl, isUdpFree, withSite } from './site.mjs';

const UPSTREAMS = 'h3=":1"';
const announcement = (port) => `h3=":${port}"; ma=3600`;
const announces = (port) => until(`port ${port} announces HTTP/3`, async () => (await altSvc(port)) === announcement(port));
const statusOf = async (site, name) => (await site.gateway.admin('GET', '/api/v1/listener-status')).json.data.find((row) => row.name === name);
const hasIpv6 = /^0{31}1 /m.test(readFileSync('/proc/net/if_inet6', 'utf8'));

test('each address of proxy.host serves HTTP/3', async () => {
    const rows = [[['127.0.0.1', '127.0.0.2'], ['127.0.0.1', '127.0.0.2']]];
    if (hasIpv6) rows.push([['127.0.0.1', '::1'], ['127.0.0.1', '[::1]']], ['::', ['127.0.0.1', '127.0.0.2', '[::1]']]);
    for (const [host, addresses] of rows) {
        await withSite({ proxy: { host } }, async (site) => {
            const port = await freePort();
            await site.listen('l', port);
            await site.route('on-l', { listeners: ['l'] });
            for (const address of addresses)
                for (const each of [site.port, port]) assert.equal(await curl(`https://${address}:${each}/`), 'ok 3', `${address}:${each} of ${host}`);
        });
    }
});

test('Alt-Svc names the public port, and replaces that of the upstream', () => withSite({}, async (site) => {
    await announces(site.port);
    assert.equal(await altSvc(site.port, { Host: 'localhost' }), announcement(443));
    assert.equal(await altSvc(site.port, { Host: 'localhost:8443' }), announcement(8443));
    assert.equal((await site.gateway.proxy('/')).headers['alt-svc'], UPSTREAMS, 'plain HTTP');

    await site.route('local', { paths: ['/local'], service: undefined, policies: { respond: { status: 403, text: 'no' } } });
    await site.route('hidden', { paths: ['/hidden'], policies: { headers: { response: { remove: ['Alt-Svc'] } } } });
    assert.equal(await altSvc(site.port, {}, '/local'), announcement(site.port));
    assert.equal(await altSvc(site.port, {}, '/hidden'), undefined);

    const port = await freePort();
    await site.listen('l', port, { publicPort: 444 });
    await site.route('on-l', { listeners: ['l'] });
    await until('the listener announces its publicPort', async () => (await altSvc(port)) === announcement(444));

    await site.reload({ global_headers: { 'Alt-Svc': 'clear' } });
    await until('the global header takes precedence', async () => (await altSvc(site.port)) === 'clear');
}));

test('only https listeners without the PROXY protocol get a UDP port', () => withSite({}, async (site) => {
    const ports = { https: await freePort(), http: await freePort(), proxied: await freePort() };
    await site.listen('https', ports.https);
    await site.listen('http', ports.http, { protocol: 'http', cert: undefined, key: undefined });
    await site.listen('proxied', ports.proxied, { proxyProtocol: 'on', trustedProxies: ['127.0.0.1'] });
    await until('the UDP port is bound', async () => (await statusOf(site, 'https')).http3 === 'listening');
    for (const [name, port] of Object.entries(ports)) {
        assert.equal(await isUdpFree(port), name !== 'https', name);
        assert.equal((await statusOf(site, name)).http3, name === 'https' ? 'listening' : 'off', name);
    }

    await site.listen('stream', ports.https, { protocol: 'tls', tlsMode: 'terminate', hosts: ['stream.localhost'] });
    await site.route('on-https', { listeners: ['https'] });
    assert.equal(await curl(`https://localhost:${ports.https}/`, '-4'), 'ok 3');
    assert.match(await curl(`https://stream.localhost:${ports.https}/`, '-4'), /^curl: /, 'the name of a tls listener');
}));

test('a UDP port that is in use leaves TCP serving, and is bound once it is free', async () => {
    const ports = [await freePort(), await freePort()];
    const [ofTls, ofListener] = await Promise.all(ports.map((port) => bindUdp(port, { reuseAddr: true })));
    await withSite({ proxy: { tls: { port: ports[0] } } }, async (site) => {
        await site.listen('l', ports[1]);
        await site.route('on-l', { listeners: ['l'] });
        await jobFails(site.gateway, 'http3', new RegExp(`UDP port ${ports[0]}: .*address already in use`));
        const { state, http3, http3Error } = await statusOf(site, 'l');
        assert.deepEqual([state, http3], ['listening', 'failed']);
        assert.match(http3Error, /address already in use/);
        for (const port of ports) assert.equal(await altSvc(port), UPSTREAMS);

        ofTls.close();
        await jobFails(site.gateway, 'http3', new RegExp(`UDP port ${ports[1]}`));
        ofListener.close();
        await jobRecovers(site.gateway, 'http3');
        await until('the status follows', async () => (await statusOf(site, 'l')).http3 === 'listening');
        for (const port of ports) {
            await announces(port);
            assert.equal(await curl(`https://127.0.0.1:${port}/`), 'ok 3');
        }
    });
});

test('an edited or deleted listener completes its requests, and then frees the port', () => withSite({}, async (site) => {
    const port = await freePort();
    await site.listen('l', port);
    await site.route('on-l', { listeners: ['l'] });
    const load = site.load({ c: 4, m: 2 }, port);
    for (const publicPort of [444, 445]) {
        await load.more(20);
        await site.listen('l', port, { publicPort });
    }
    await load.more(20);
    assert.equal((await site.assertNoLoss(load)).dials, 4);

    const responses = Array.from({ length: 6 }, () => curl(`https://127.0.0.1:${port}/held`));
    await until('the upstream has the requests', () => site.held.length === responses.length);
    await site.listen('l', await freePort());
    await until('TCP is closed', () => altSvc(port).then(() => false, (error) => error.code === 'ECONNREFUSED'));
    for (const res of site.held) res.end('late');
    assert.deepEqual(await Promise.all(responses), responses.map(() => 'late 3'));
    await until('the port is free', () => isUdpFree(port));
}));

test('a listener is deleted and created again while a worker is stopped', () => withSite({ limits: { confirm_timeout_ms: 300 } }, async (site) => {
    const port = await freePort();
    await site.listen('l', port);
    await site.route('on-l', { listeners: ['l'] });
    const serves = async () => assert.deepEqual((await site.load({ n: 12, fresh: true }, port).ended).failures, []);
    await serves();
    const [{ pid }] = site.gateway.children('worker');
    process.kill(pid, 'SIGSTOP');
    try {
        for (const path of ['route/on-l?namespace=default', 'listener/l']) assert.ok((await site.gateway.admin('DELETE', `/api/v1/${path}`)).status < 300, path);
        await site.listen('l', port);
        await site.route('on-l', { listeners: ['l'] });
        await serves(); // new connections avoid the stopped worker
    } finally {
        process.kill(pid, 'SIGCONT');
    }
    await serves();
}));

test('a reload turns HTTP/3 on and off', () => withSite({ proxy: { enable_http3: false } }, async (site) => {
    assert.equal(await altSvc(site.port), UPSTREAMS);
    await site.reload({ enable_http3: true });
    const response = curl(`https://127.0.0.1:${site.port}/held`);
    await until('the upstream has the request', () => site.held.length === 1);
    await site.reload({ enable_http3: false });
    site.held[0].end('late');
    assert.equal(await response, 'late 3');
    await site.gateway.logged(`closing UDP port ${site.port}`);
    assert.equal(await altSvc(site.port), UPSTREAMS);
}));
