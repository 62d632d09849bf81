// An Ingress with the chart's settings behaves as under ingress-nginx: SNI, paths, uploads, shapes and timeouts.
import assert from 'node:assert/strict';
import { createHash } from 'node:crypto';
import { once } from 'node:events';
import { rmSync, writeFileSync } from 'node:fs';
import http from 'node:http';
import http2 from 'node:http2';
import { join } from 'node:path';
import { after, before, test } from 'node:test';
import { TestCa } from '../lib/certificates.mjs';
import { freePort, request, until } from '../lib/gateway.mjs';
import { echoServer, ingress, policy } from '../lib/ingress.mjs';
import { endpointSlice, httpRoute, MockCluster, namespace, object, secret, service } from '../lib/kubernetes.mjs';
import { shown } from '../lib/tls_client.mjs';

const IDLE_MS = 1000;
const cluster = new MockCluster();
const { api } = cluster;
const ca = new TestCa();
const servers = {};
const guard = { 'allowlist-source-range': '192.0.2.0/24' };

const tlsSecret = (path, { cert, key }) => secret(path, { 'tls.crt': cert, 'tls.key': key }, 'kubernetes.io/tls');
const withTls = (host, secretName = 'tls') => ({ tls: [{ hosts: [host], secretName }] });
const backend = (name, port = { number: 80 }) => ({ service: { name, port } });
const rules = (host, paths) => ({ rules: [{ host, http: { paths: Object.entries(paths).map(([path, to]) => ({ path, pathType: 'Prefix', backend: to })) } }] });
const event = (name, reason) => until(`${name} has the Event ${reason}`, () => api.list('Event').find((e) => e.involvedObject.name === name && e.reason === reason), 30000);

function send(url, { headers, ...options } = {}) {
    const [, scheme, host, path] = /^(\w+):\/\/([^/]+)(.*)/.exec(url);
    const port = scheme === 'https' ? cluster.httpsPort : cluster.httpPort;
    return request(`${scheme}://127.0.0.1:${port}`, { path, servername: host, rejectUnauthorized: false, headers: { Host: host, ...headers }, ...options });
}

// Each row is [url, "BACKEND TARGET" or "STATUS [LOCATION]", options].
async function check(...rows) {
    for (const [url, expected, options] of rows) {
        const { status, headers, text } = await send(url, options);
        assert.equal(status === 200 ? `${JSON.parse(text).backend} ${JSON.parse(text).url}` : `${status} ${headers.location ?? ''}`.trim(), expected, url);
    }
}

// Each kind has its own watch, so the marker has an object of each.
let markers = 0;
async function apply(...objects) {
    const name = `marker-${++markers}`;
    api.put(objects, service(`shop/${name}`), endpointSlice(`shop/${name}`, name, servers.a.port), ingress(`shop/${name}`, `${name}.test`, { '/': name }));
    await until(`${name} is served`, async () => (await send(`http://${name}.test/`)).status === 200, 30000);
}

before(async () => {
    await cluster.start();
    for (const name of ['a', 'b']) {
        servers[name] = await echoServer(name);
        api.put(service(`shop/${name}`), endpointSlice(`shop/${name}-1`, name, servers[name].port));
    }
    api.put(
        namespace('certs'), tlsSecret('shop/tls', ca.issue(['*.tls.test'])), secret('shop/ca', { 'ca.crt': ca.cert }));
    await cluster.startPod({
        proxy: { merge_slashes: true, allow_encoded_backslash: true },
        limits: { upstream_idle_timeout_ms: IDLE_MS, tunnel_idle_timeout_ms: IDLE_MS },
        kubernetes: { ingress_default_certificate: 'dgate/missing', ingress_ssl_passthrough: false, external_names: true },
    });
});
after(async () => {
    await cluster.remove();
    for (const server of Object.values(servers)) server.close();
    rmSync(ca.dir, { recursive: true });
});

test('Host decides unless mTLS applies, and there is always a certificate', async () => {
    await apply(
        ingress('shop/one', 'one.tls.test', { '/': 'a' }, {}, withTls('one.tls.test')), ingress('shop/plain', 'plain.test', { '/': 'b' }),
        ingress('shop/pending', 'pending.test', { '/': 'b' }, {}, withTls('pending.test', 'later')),
        ingress('shop/mtls', 'm.tls.test', { '/': 'a' }, { 'auth-tls-secret': 'shop/ca' }, withTls('m.tls.test')),
        ingress('shop/other-mtls', 'n.tls.test', { '/': 'a' }, { 'auth-tls-secret': 'shop/ca', 'auth-tls-verify-client': 'optional' }));
    const ada = ca.issue(['ada']);
    for (const servername of ['', 'balancer.test', 'one.tls.test', 'n.tls.test']) {
        const options = { servername, ...ada };
        await check(['https://one.tls.test/', 'a /', options], ['https://plain.test/', 'b /', options], ['https://m.tls.test/', '421', options], ['https://none.test/', '404', options]);
    }
    await check(['https://pending.test/', 'b /'], ['https://m.tls.test/', 'a /', ada], ['https://n.tls.test/', 'a /']);
    assert.equal((await shown(cluster.httpsPort, 'pending.test')).subjectaltname, 'DNS:ingress.local');
});

test('with the switch off, ssl-passthrough is ignored', async () => {
    await apply(ingress('shop/pass', 'pass.tls.test', { '/': 'a' }, { 'ssl-passthrough': 'true' }, withTls('pass.tls.test')));
    await check(['https://pass.tls.test/x', 'a /x']);
    assert.match((await event('pass', 'AnnotationIgnored')).message, /ingress_ssl_passthrough/);
});

test('a backend gets the path as it was sent', async () => {
    await apply(
        ingress('shop/files', 'files.tls.test', { '/': 'a' }, {}, withTls('files.tls.test')),
        ingress('shop/regex', 'regex.test', { '/f/(.*)': 'a' }, { 'use-regex': 'true', 'upstream-vhost': 'inner' }),
        ingress('shop/rewrite', 'regex.test', { '/r/(.*)': 'a' }, { 'rewrite-target': '/$1' }));
    const paths = ['/b/a//b', '//a', '/300x/https://img.test/a.png', '/a%2Erb', '/CORP%5Cada', '/%7e%2f%c3%a9', '/a[0]|^', '/a/../b', '/a;v=1?q=%7e//'];
    await check(
        ...paths.flatMap((path) => [[`https://files.tls.test${path}`, `a ${path}`], [`http://files.tls.test${path}`, `308 https://files.tls.test${path}`]]),
        ['http://regex.test/f/a//%7e', 'a /f/a//%7e'], ['http://regex.test/r/a//%7e', 'a /a/~']);
});

test('a spelling that could pass a guard is normalized or rejected', async () => {
    await apply(
        ingress('shop/site', 'site.test', { '/': 'a', '/api': 'b', '/admin/public': 'a' }), ingress('shop/admin', 'site.test', { '/admin': 'a' }, guard),
        ingress('shop/sso', 'sso.test', { '/': 'a' }, { 'auth-url': `http://127.0.0.1:${servers.b.port}/auth` }));
    const session = { headers: { Cookie: 'session=ada' } };
    await check(
        ...['//admin', '/%61dmin', '/x/../admin', '/x//../admin', '/admin/public/../x', '/x/%2e%2e/admin'].map((path) => [`http://site.test${path}`, '403']),
        ...['/admin%2Fx', '/admin%5Cx', '/admin;a/x', '/x/..%2Fadmin', '/x/..;/admin'].map((path) => [`http://site.test${path}`, '400']),
        ['http://site.test//host/admin/x', 'a /host/admin/x'], ['http://site.test/admin/../x', 'a /x'], ['http://site.test/admin/%70ublic', 'a /admin/public'],
        ['http://site.test//api/x', 'b /api/x'], ['http://site.test/internal/../api', 'b /api'], ['http://site.test/api//x', 'b /api//x'],
        ['http://sso.test//public/x', 'a /public/x', session], ['http://sso.test/a/../x', 'a /x', session], ['http://sso.test/a//x', 'a /a//x', session]);
});

test('a chunked upload gets a Content-Length, unless buffering is off', async () => {
    await apply(
        service('shop/tuned'), endpointSlice('shop/tuned-1', 'tuned', servers.b.port),
        policy('shop/tuned', { targetRefs: [{ group: '', kind: 'Service', name: 'tuned' }], balancing: { balance: 'least_conn' } }),
        ingress('shop/upload', 'up.test', { '/': 'a', '/tuned': 'tuned' }), ingress('shop/stream', 'up.test', { '/off': 'a' }, { 'proxy-request-buffering': 'off' }));
    // Without an end, the response proves that the body streams.
    const upload = async (path, headers, ends) => {
        const sent = http.request({ port: cluster.httpPort, host: '127.0.0.1', path, method: 'PUT', agent: false, headers: { Host: 'up.test', ...headers } });
        sent.write('x'.repeat(ends ? 400000 : 5));
        if (ends) sent.end();
        const [response] = await once(sent, 'response');
        const seen = JSON.parse(Buffer.concat(await response.toArray())).headers;
        sent.destroy();
        return seen['content-length'] ?? seen['transfer-encoding'];
    };
    assert.deepEqual(
        [await upload('/', {}, true), await upload('/tuned', {}, true), await upload('/off', {}, false), await upload('/', { 'Content-Length': 5e9 }, false)],
        ['400000', '400000', 'chunked', '5000000000']);
});

test('over HTTP/2, an upload gets a Content-Length too, and a WebSocket is not buffered', async (t) => {
    const echo = http.createServer().on('upgrade', ({ headers }, socket) => {
        const accept = createHash('sha1').update(`${headers['sec-websocket-key']}258EAFA5-E914-47DA-95CA-C5AB0DC85B11`).digest('base64');
        socket.on('error', () => {}).pipe(socket).write(`HTTP/1.1 101 \r\nConnection: Upgrade\r\nUpgrade: websocket\r\nSec-WebSocket-Accept: ${accept}\r\n\r\n`);
    });
    await once(echo.listen(0, '127.0.0.1'), 'listening');
    await apply(service('shop/echo'), endpointSlice('shop/echo-1', 'echo', echo.address().port), ingress('shop/h2', 'h2.test', { '/': 'a', '/ws': 'echo' }));
    const session = http2.connect(`https://127.0.0.1:${cluster.httpsPort}`, { rejectUnauthorized: false });
    t.after(() => { session.destroy(); echo.close(); });
    await once(session, 'remoteSettings');
    const upload = session.request({ ':method': 'POST', ':authority': 'h2.test', ':path': '/' }).end('12345');
    assert.equal(JSON.parse(Buffer.concat(await upload.toArray())).headers['content-length'], '5');
    const socket = session.request({ ':method': 'CONNECT', ':protocol': 'websocket', ':authority': 'h2.test', ':path': '/ws', 'sec-websocket-version': '13' });
    assert.equal((await once(socket, 'response'))[0][':status'], 200);
    socket.write('ping');
    assert.equal(String((await once(socket, 'data'))[0]), 'ping');
});

test('a rule without paths supplies a certificate, but takes no host from another namespace', async () => {
    const bare = (path, host, spec) => ingress(path, host, {}, {}, { rules: [{ host }], ...spec });
    await apply(
        bare('certs/a-holder', 'kept.test'), bare('shop/holder', 'bare.tls.test', withTls('bare.tls.test')), bare('shop/empty', 'empty.test'),
        ingress('shop/bare-app', 'bare.tls.test', { '/': 'a' }), ingress('shop/kept', 'kept.test', { '/': 'a' }), ingress('shop/any', undefined, { '/any': 'b' }));
    assert.equal((await shown(cluster.httpsPort, 'bare.tls.test')).subject.CN, '*.tls.test');
    await check(['http://bare.tls.test/', '308 https://bare.tls.test/'], ['http://kept.test/', 'a /'], ['http://empty.test/any', '404'], ['http://else.test/any', 'b /any']);
    await event('a-holder', 'HostConflict');
});

test('backends by targetPort, ExternalName and resource', async () => {
    const ported = (name, spec) => object('v1', 'Service', `shop/${name}`, { spec });
    const bucket = { resource: { apiGroup: 'k8s.example', kind: 'Bucket', name: 'icons' } };
    await apply(
        ported('ports', { ports: [{ name: 'http', port: 80, targetPort: 8080 }] }), endpointSlice('shop/ports-1', 'ports', servers.b.port),
        ported('named', { ports: [{ name: 'http', port: 80, targetPort: 'web' }] }), endpointSlice('shop/named-1', 'named', servers.b.port),
        ported('outside', { type: 'ExternalName', externalName: '127.0.0.1', ports: [{ port: 80, targetPort: servers.b.port }] }),
        ingress('shop/shapes', '', {}, {}, rules('shapes.test', {
            '/': backend('a'), '/number': backend('ports', { number: 8080 }), '/name': backend('named', { name: 'web' }), '/wrong': backend('ports', { number: 81 }),
            '/outside': backend('outside'), '/icons': bucket })),
        ingress('shop/guarded-bucket', '', {}, guard, rules('shapes.test', { '/private': bucket })));
    await check(
        ...['/number', '/name', '/outside'].map((path) => [`http://shapes.test${path}`, `b ${path}`]),
        ['http://shapes.test/wrong', '503'], ['http://shapes.test/icons', 'a /icons'], ['http://shapes.test/private', '503']);
    await event('shapes', 'PathIgnored');
});

test('an EndpointSlice needs no name for its port', async () => {
    const { port } = servers.b;
    const manual = (name, own, ports) => [object('v1', 'Service', `shop/${name}`, { spec: { ports: [{ port: 80, ...own }] } }), { ...endpointSlice(`shop/${name}-1`, name, port), ports }];
    await apply(
        ...manual('other-name', { name: 'http', targetPort: port }, [{ name: 'web', port: 1 }]), ...manual('no-ports', { name: 'http', targetPort: port }, []),
        ...manual('unnamed', { targetPort: 'web' }, [{ name: 'web', port }]), ...manual('unknown', { name: 'http', targetPort: 'web' }, [{ name: 'web', port }]),
        ingress('shop/manual', 'manual.test', Object.fromEntries(['other-name', 'no-ports', 'unnamed', 'unknown'].map((name) => [`/${name}`, name]))));
    await check(...['/other-name', '/no-ports', '/unnamed'].map((path) => [`http://manual.test${path}`, `b ${path}`]), ['http://manual.test/unknown', '503']);
});

test('a certificate that lacks its host is used, with an Event', async () => {
    await apply(ingress('shop/mismatch', 'a.b.tls.test', { '/': 'a' }, {}, withTls('a.b.tls.test')));
    assert.equal((await shown(cluster.httpsPort, 'a.b.tls.test')).subject.CN, '*.tls.test');
    assert.match((await event('mismatch', 'CertificateMismatch')).message, /^Secret shop\/tls: the certificate lacks the name a\.b\.tls\.test;/);
    assert.deepEqual(api.list('Event').filter((e) => e.reason === 'CertificateMismatch').map((e) => e.involvedObject.name), ['mismatch']);
    await apply(ingress('shop/listed', 'a.c.tls.test', { '/': 'a' }, {}, withTls('*.c.tls.test')));
    assert.match((await event('listed', 'CertificateMismatch')).message, /lacks the name a\.c\.tls\.test;/);
});

test('a path without the final slash of a prefix is redirected', async () => {
    const own = (name) => [name, 'ImplementationSpecific'];
    await apply(ingress('shop/slash', 'slash.test', { '/': own('a'), '/app/': own('b'), '/both/': own('b'), '/both': ['a', 'Exact'] }));
    await check(['http://slash.test/app?q', '301 /app/?q'], ['http://slash.test/app/', 'b /app/'], ['http://slash.test/apps', 'a /apps'], ['http://slash.test/both', 'a /both']);
});

test('the timeouts of an Ingress or an HTTPRoute cover quiet streams', async (t) => {
    const open = [];
    const quiet = http.createServer((_, response) => open.push(response.writeHead(200, { 'Content-Type': 'text/event-stream' })) && response.write(':\n\n'));
    quiet.on('upgrade', (_, socket) => open.push(socket.on('error', () => {})) && socket.write('HTTP/1.1 101 \r\nConnection: Upgrade\r\nUpgrade: websocket\r\n\r\n'));
    await once(quiet.listen(0, '127.0.0.1'), 'listening');
    t.after(() => quiet.close().closeAllConnections());
    await cluster.addBackend('shop/ready');
    await apply(
        service('shop/quiet'), endpointSlice('shop/quiet-1', 'quiet', quiet.address().port),
        ingress('shop/long', 'long.test', { '/': 'quiet' }, { 'proxy-read-timeout': '86400' }), ingress('shop/usual', 'usual.test', { '/': 'quiet' }),
        httpRoute('shop/hour', 'quiet', { rule: { timeouts: { request: '1h' } } }), httpRoute('shop/zero', 'quiet', { rule: { timeouts: { request: '0s' } } }),
        httpRoute('shop/ready', 'ready'));
    const gatewayPort = await cluster.targetPort();
    await cluster.serves('ready', 'ready');
    // Returns {text}, a promise of all that the stream delivers.
    const begin = async (host, port, upgrades) => {
        const sent = http.get({ host: '127.0.0.1', port, agent: false, headers: { Host: host, ...(upgrades && { Connection: 'Upgrade', Upgrade: 'websocket' }) } });
        sent.on('error', () => {});
        const stream = (await once(sent, upgrades ? 'upgrade' : 'response'))[upgrades ? 1 : 0];
        return { text: stream.toArray().then((chunks) => Buffer.concat(chunks).toString().replace(':\n\n', ''), () => '') };
    };
    const both = (host, port) => [begin(host, port, false), begin(host, port, true)];
    const kept = await Promise.all([...both('long.test', cluster.httpPort), ...both('hour.test', gatewayPort), ...both('zero.test', gatewayPort)]);
    for (const { text } of await Promise.all(both('usual.test', cluster.httpPort))) assert.equal(await text, '');
    for (const each of open) each.end('last');
    assert.deepEqual(await Promise.all(kept.map(({ text }) => text)), Array(6).fill('last'));
});

test('the certificate of proxy.tls comes before the self-signed one', async () => {
    const own = ca.issue(['configured.test']);
    const [cert, key] = ['cert', 'key'].map((part) => join(ca.dir, `configured.${part}`));
    writeFileSync(cert, own.cert);
    writeFileSync(key, own.key, { mode: 0o600 });
    const pod = await cluster.startPod({ proxy: { tls: { port: await freePort(), cert_file: cert, key_file: key } } });
    const certificate = await until('the port is open', () => shown(cluster.httpsPort, 'unknown.test', { host: pod.address }), 30000);
    assert.equal(certificate.subject.CN, 'configured.test');
});
