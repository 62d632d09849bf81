// Trusted proxies by address, behind HAProxy. It connects from PROXY, and clients from CLIENT.
import assert from 'node:assert/strict';
import { writeFileSync } from 'node:fs';
import http from 'node:http';
import net from 'node:net';
import { join } from 'node:path';
import { after, before, test } from 'node:test';
import { TestCa } from '../lib/certificates.mjs';
import { assertError, invalid } from '../lib/errors.mjs';
import { freePort, Gateway, request, withGateway } from '../lib/gateway.mjs';
import { startProgram } from '../lib/programs.mjs';
import { Raw } from '../lib/raw.mjs';
import { addListener, expose, greeter, listen, startTcpGateway, tcpConfig } from '../lib/tcp_routes.mjs';

const [PROXY, CLIENT, FORGED] = ['127.0.0.2', '127.0.0.3', '10.9.9.9'];
const FORGERIES = {
    'X-Forwarded-For': FORGED, 'X-Real-IP': FORGED, 'CF-Connecting-IP': FORGED, CF_Connecting_IP: FORGED,
    Forwarded: `for=${FORGED};proto=https;host="forged.test`,
};
const ORIGIN_FORGERIES = { 'X-Forwarded-Proto': 'https', 'X-Forwarded-Host': 'forged.test', 'X-Forwarded-Port': '1' };
const trustedProxies = ['127.0.0.2/32'];
const LISTENERS = {
    forwarded: { protocol: 'http', trustedProxies, clientIpHeader: 'Forwarded' },
    vendor: { protocol: 'http', trustedProxies, clientIpHeader: 'CF-Connecting-IP' },
    real: { protocol: 'http', trustedProxies, clientIpHeader: 'X-Real-IP' },
    layer4: { protocol: 'http', proxyProtocol: 'on', clientIpHeader: 'none' },
};

const ca = new TestCa();
const ports = {};
const fronts = {};
let gateway, stopHaproxy, echoUrl;

const get = (port, path, headers, scheme = 'http') =>
    request(`${scheme}://127.0.0.1:${port}${path}`, { localAddress: CLIENT, ca: ca.cert, headers });

async function putEcho(to, route = {}) {
    await to.put('service', { name: 'echo', urls: [echoUrl] });
    await to.put('route', { name: 'echo', paths: ['/**'], service: 'echo', ...route });
}

before(async () => {
    echoUrl = (await listen(http.createServer((req, res) => res.end(JSON.stringify(req.headers))))).url.replace('tcp', 'http');
    gateway = await startTcpGateway({ proxy: { trusted_proxies: trustedProxies } });
    ports.plain = gateway.proxyPort;
    for (const [name, fields] of Object.entries(LISTENERS)) ports[name] = await addListener(gateway, name, fields);
    const everywhere = { listeners: Object.keys(LISTENERS), defaultPorts: true };
    await putEcho(gateway, everywhere);
    await gateway.put('route', { name: 'inner', paths: ['/inner'], service: 'echo', ...everywhere, policies: { access: { allow: ['10.0.0.0/8'] } } });
    ports.tcp = await expose(gateway, 'tcp', { urls: [(await greeter('hello')).url] }, { policies: { access: { allow: [CLIENT] } } }, { proxyProtocol: 'on' });

    for (const name of Object.keys(ports)) fronts[name] = await freePort();
    const { cert, key } = ca.issue(['127.0.0.1']);
    writeFileSync(join(ca.dir, 'both.pem'), cert + key);
    const section = (name, rules, bind = '', server = '') => `listen ${name}
    bind 127.0.0.1:${fronts[name]} ${bind}
    ${rules.join('\n    ')}
    server dgate 127.0.0.1:${ports[name]} source ${PROXY} ${server}
`;
    writeFileSync(join(ca.dir, 'haproxy.cfg'), `global
    maxconn 200
    nbthread 1
defaults
    mode http
    timeout client 5m
    timeout server 5m
    timeout connect 5m
${section('plain', ['option forwardfor', 'http-request set-header X-Forwarded-Proto https'], `ssl crt ${ca.dir}/both.pem`)}
${section('forwarded', ['http-request add-header Forwarded for=%[src];proto=http;host=public.test'])}
${section('vendor', ['http-request set-header CF-Connecting-IP %[src]'])}
${section('real', ['http-request set-header X-Real-IP %[src]'])}
${section('layer4', ['mode tcp'], '', 'send-proxy-v2')}
${section('tcp', ['mode tcp'], '', 'send-proxy')}`);
    stopHaproxy = await startProgram('haproxy', ['-db', '-f', join(ca.dir, 'haproxy.cfg')], fronts.vendor);
});

after(async () => {
    await stopHaproxy?.();
    await gateway?.remove();
});

test('a client keeps its address through each kind of proxy, and cannot forge another', async () => {
    for (const name of ['plain', ...Object.keys(LISTENERS)]) {
        const scheme = name === 'plain' ? 'https' : 'http';
        const seen = (await get(fronts[name], '/', FORGERIES, scheme)).json;
        assert.deepEqual([seen['x-forwarded-for'], seen['x-real-ip'], seen['x-forwarded-proto']], [CLIENT, CLIENT, scheme], name);
        assert.equal((await get(fronts[name], '/inner', FORGERIES, scheme)).status, 403, name);
    }
});

test('the forwarding headers of a direct client count for nothing', async () => {
    for (const name of ['plain', ...Object.keys(LISTENERS)]) {
        const seen = (await get(ports[name], '/', { ...FORGERIES, ...ORIGIN_FORGERIES })).json;
        assert.deepEqual(
            ['for', 'proto', 'host', 'port'].map((part) => seen[`x-forwarded-${part}`]),
            [CLIENT, 'http', `127.0.0.1:${ports[name]}`, name === 'plain' ? undefined : String(ports[name])], name);
        assert.equal((await get(ports[name], '/inner', FORGERIES)).status, 403, name);
    }
    await gateway.logged(`ignoring X-Forwarded-For from ${CLIENT}`);
    assert.equal((await request(`${gateway.proxyUrl}/inner`, { localAddress: PROXY, headers: FORGERIES })).status, 200);
});

const [NEAR, OUTSIDE] = ['127.0.0.9', '203.0.113.7'];
const LOCAL = ['127.0.0.0/8'];

test('an unlisted proxy passes an allow list only with all clients that it names', async () => {
    const put = (name, fields) => gateway.put('route', { name, paths: [`/${name.split('-')[0]}`], service: 'echo', listeners: ['layer4'], defaultPorts: true, ...fields });
    await put('allow', { policies: { access: { allow: LOCAL } } });
    await put('deny', { policies: { access: { deny: [OUTSIDE] } } });
    await put('unless', { policies: { respond: { status: 503, unless: LOCAL } } });
    await put('when-local', { when: { clients: LOCAL } });
    await put('when-other', { policies: { respond: { status: 401 } } });
    await put('blocked-local', { when: { clients: [CLIENT] }, policies: { respond: { status: 403 } } });
    const statuses = (port, localAddress, claim) => Promise.all(['allow', 'deny', 'unless', 'when'].map(async (path) =>
        (await request(`http://127.0.0.1:${port}/${path}`, { localAddress, headers: { 'X-Forwarded-For': claim } })).status));
    const [ADMITTED, REJECTED] = [[200, 200, 200, 200], [403, 403, 503, 401]];
    assert.deepEqual(await statuses(ports.plain, CLIENT, NEAR), ADMITTED);
    for (const claim of [OUTSIDE, `${NEAR}, ${OUTSIDE}`, `${OUTSIDE}, ${NEAR}`]) assert.deepEqual(await statuses(ports.plain, CLIENT, claim), REJECTED, claim);
    assert.deepEqual(await statuses(ports.plain, CLIENT, 'unknown'), [403, 200, 503, 401]);
    assert.deepEqual(await statuses(ports.plain, PROXY, NEAR), ADMITTED);
    assert.deepEqual(await statuses(ports.plain, PROXY, `${OUTSIDE}, ${NEAR}`), REJECTED);
    assert.deepEqual(await statuses(ports.layer4, CLIENT, OUTSIDE), ADMITTED, 'clientIpHeader: none');
    assert.equal((await get(ports.plain, '/blocked', { 'X-Forwarded-For': OUTSIDE })).status, 403);

    const allow = async (localAddress, headers) => (await request(`http://127.0.0.1:${ports.plain}/allow`, { localAddress, headers })).status;
    for (const [name, valueOf] of [['X-Real-IP', (client) => client], ['Forwarded', (client) => `for=${client};proto=https`]]) {
        for (const peer of [CLIENT, PROXY]) assert.deepEqual([await allow(peer, { [name]: valueOf(NEAR) }), await allow(peer, { [name]: valueOf(OUTSIDE) })], [200, 403], name);
        const both = { [name]: valueOf(OUTSIDE), 'X-Forwarded-For': NEAR };
        assert.deepEqual([await allow(CLIENT, both), await allow(PROXY, both)], [403, 200], name);
    }
    assert.equal(await allow(CLIENT, { Forwarded: 'proto=https' }), 200);
});

test('proxy.allow_list checks the clients of an unlisted proxy, unless client_ip_header is none', async () => {
    for (const [header, expected] of [[{}, 403], [{ client_ip_header: 'none' }, 404]]) {
        await withGateway({ workers: 1, proxy: { allow_list: LOCAL, ...header } }, async (own) => {
            assert.equal((await get(own.proxyPort, '/', { 'X-Forwarded-For': NEAR })).status, 404);
            assert.equal((await get(own.proxyPort, '/', { 'X-Forwarded-For': OUTSIDE })).status, expected);
        });
    }
});

test('with Forwarded, the scheme and host come from that header alone', async () => {
    const seen = (await get(fronts.forwarded, '/', ORIGIN_FORGERIES)).json;
    assert.deepEqual([seen['x-forwarded-proto'], seen['x-forwarded-host']], ['http', 'public.test']);
});

test('neither a client nor a module can set the vendor header', async () => {
    const spellings = ({ json }) => [json['cf-connecting-ip'], json.cf_connecting_ip];
    assert.deepEqual(spellings(await get(fronts.vendor, '/', FORGERIES)), [CLIENT, undefined]);
    assert.deepEqual(spellings(await get(ports.vendor, '/', FORGERIES)), [undefined, undefined]);

    await gateway.module('ask', `export const requestHandler = (ctx) => ctx.fetchRoute('/', { headers: { 'CF-Connecting-IP': '${FORGED}' } });`);
    await gateway.put('route', { name: 'ask', paths: ['/ask'], modules: ['ask'], listeners: ['vendor'] });
    assert.equal((await get(fronts.vendor, '/ask')).json['x-forwarded-for'], CLIENT);
});

function sendFrom(localAddress, port, text) {
    return new Raw(net.connect({ host: '127.0.0.1', port, localAddress })).send(text);
}

const GET = 'GET / HTTP/1.1\r\nHost: a\r\nConnection: close\r\n\r\n';
const preface = (source) => `PROXY TCP4 ${source} 127.0.0.1 1000 80\r\n`;

test('only trusted proxies send a PROXY header, and they must', async () => {
    assert.match((await sendFrom(CLIENT, ports.layer4, preface(FORGED) + GET).end()).text, /^HTTP\/1.1 400 /);
    assert.equal((await sendFrom(PROXY, ports.layer4, GET).end()).text, '');
    await gateway.logged(`unexpected PROXY header from ${CLIENT} on port ${ports.layer4}`);
    await gateway.logged(`from ${PROXY} on port ${ports.layer4}: the connection does not begin with a PROXY header`);

    (await sendFrom(CLIENT, fronts.tcp, '').see(/hello/)).close();
    assert.equal((await sendFrom('127.0.0.4', ports.tcp, preface(CLIENT)).end()).text, '');
});

test('the log explains a missing header on a tcp listener, and an unexpected one on proxy.port', () => withGateway(tcpConfig(), async (own) => {
    const port = await expose(own, 'tcp', { urls: [(await greeter('hello')).url] }, {}, { proxyProtocol: 'on', trustedProxies: [CLIENT] });
    assertError(await own.admin('PUT', '/api/v1/listener', { name: 'any', port: await freePort(), protocol: 'tcp', namespaces: ['default'], proxyProtocol: 'on' }), invalid('proxyProtocol', 'invalid_value'));
    await sendFrom(CLIENT, port, GET).end();
    await own.logged(`from ${CLIENT} on port ${port}: the connection does not begin with a PROXY header`);
    await sendFrom(CLIENT, own.proxyPort, Buffer.from(`\r\n\r\n\0\r\nQUIT\n\x20\0\0\0${GET}`)).end();
    await own.logged(`unexpected PROXY header from ${CLIENT}; if it is your proxy, check proxy.proxy_protocol`);
}));

test('a listener inherits the PROXY protocol, or turns it off', () => withGateway(tcpConfig({ proxy: { proxy_protocol: 'on', trusted_proxies: [CLIENT] } }), async (own) => {
    const inherits = await addListener(own, 'inherits', { protocol: 'http' });
    const off = await addListener(own, 'off', { protocol: 'http', proxyProtocol: 'off' });
    await putEcho(own, { listeners: ['inherits', 'off'] });
    assert.ok((await sendFrom(CLIENT, inherits, preface(FORGED) + GET).end()).text.includes(`"x-real-ip":"${FORGED}"`));
    assert.equal((await get(off, '/')).json['x-real-ip'], CLIENT);
}));

test('a change of the ranges applies to open connections', async () => {
    const port = await addListener(gateway, 'changes', { protocol: 'http', trustedProxies: [CLIENT] });
    await gateway.put('route', { name: 'changes', paths: ['/'], service: 'echo', listeners: ['changes'] });
    const agent = new http.Agent({ keepAlive: true, localAddress: CLIENT });
    const address = async () => (await request(`http://127.0.0.1:${port}/`, { agent, headers: FORGERIES })).json['x-real-ip'];
    assert.equal(await address(), FORGED);
    await gateway.put('listener', { name: 'changes', port, protocol: 'http', namespaces: ['default'] });
    assert.equal(await address(), CLIENT);
    agent.destroy();
});

test('invalid settings are rejected', async () => {
    const port = await freePort();
    const rows = [
        [{ trustedProxies: ['10.0.0.0/33'] }, 'trustedProxies[0]'],
        [{ trustedProxies, clientIpHeader: 'a b' }, 'clientIpHeader'],
        [{ trustedProxies, clientIpHeader: 'Host' }, 'clientIpHeader'],
        [{ clientIpHeader: 'X-Real-IP' }, 'clientIpHeader'],
        [{ protocol: 'tcp', trustedProxies, proxyProtocol: 'off' }, 'trustedProxies'],
        [{ proxyProtocol: 'v2' }, 'proxyProtocol'],
        [{ port: ports.real, hosts: ['a.test'] }, 'trustedProxies', 'listener_conflict'],
        [{ ...LISTENERS.real, port: ports.real, hosts: ['a.test'], proxyProtocol: 'on' }, 'proxyProtocol', 'listener_conflict'],
    ];
    for (const [fields, path, code = 'invalid_value'] of rows)
        assertError(await gateway.admin('PUT', '/api/v1/listener', { name: 'bad', port, protocol: 'http', namespaces: ['default'], ...fields }), invalid(path, code));

    for (const [proxy, message] of [
        [{ trusted_proxies: trustedProxies, x_forwarded_for_depth: 1 }, /x_forwarded_for_depth: cannot be combined/],
        [{ client_ip_header: 'X-Real-IP' }, /client_ip_header: has no effect/],
        [{ proxy_protocol: 'on' }, /proxy_protocol: would let any peer choose its address/],
    ]) {
        const own = new Gateway({ proxy });
        await assert.rejects(own.start(), message);
        await own.remove();
    }
});

test('the admin API has its own trusted proxies, and doctor warns about a depth', async () => {
    const config = { workers: 1, proxy: { x_forwarded_for_depth: 1 }, admin: { trusted_proxies: trustedProxies, allow_list: [FORGED] } };
    await withGateway(config, async (own) => {
        const doctor = (localAddress) => own.admin('GET', '/api/v1/doctor', undefined, { localAddress, headers: { 'X-Forwarded-For': FORGED } });
        assert.equal((await doctor(CLIENT)).status, 403);
        const found = (await doctor(PROXY)).json.data.filter(({ check }) => check === 'forwarded_depth');
        assert.deepEqual(found.map(({ message }) => message.split(' ')[0]), ['proxy.x_forwarded_for_depth']);
    });
    assert.ok(!(await gateway.admin('GET', '/api/v1/doctor')).text.includes('forwarded_depth'));
});
