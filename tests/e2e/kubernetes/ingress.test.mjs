// Ingresses with the annotations of ingress-nginx, against the mock API server.
import assert from 'node:assert/strict';
import { readFileSync, rmSync, writeFileSync } from 'node:fs';
import { join } from 'node:path';
import { after, before, test } from 'node:test';
import { TestCa } from '../lib/certificates.mjs';
import { request, until } from '../lib/gateway.mjs';
import { echoServer, ingress } from '../lib/ingress.mjs';
import { CONTROLLER, endpointSlice, MockCluster, namespace, object, secret, service } from '../lib/kubernetes.mjs';
import { shown } from '../lib/tls_client.mjs';

const cluster = new MockCluster();
const { api } = cluster;
const ca = new TestCa();
const servers = {};
const fallback = ca.issue(['fallback.test']);
const wildcard = ca.issue(['*.tls.test']);

const tlsSecret = (path, { cert, key }) => secret(path, { 'tls.crt': cert, 'tls.key': key }, 'kubernetes.io/tls');
const withTls = (host) => ({ tls: [{ hosts: [host], secretName: 'wildcard' }] });

function send(url, { headers, ...options } = {}) {
    const { protocol, host } = new URL(url);
    const port = protocol === 'https:' ? cluster.httpsPort : cluster.httpPort;
    const path = url.slice(`${protocol}//${host}`.length);
    return request(`${protocol}//127.0.0.1:${port}`, { path, servername: host, ca: ca.cert, headers: { Host: host, ...headers }, ...options });
}

// "BACKEND URL", "STATUS LOCATION" or "STATUS".
async function outcome(url, options) {
    const { status, headers, text } = await send(url, options);
    return status === 200 ? `${JSON.parse(text).backend} ${JSON.parse(text).url}` : `${status} ${headers.location ?? ''}`.trim();
}

// Each row is [url, outcome, options].
async function check(...rows) {
    for (const [url, expected, options] of rows) assert.equal(await outcome(url, options), expected, url);
}

// Waits until the pod serves the objects, whose fetches come before the marker's status.
let markers = 0;
async function apply(...objects) {
    const name = `marker-${++markers}`;
    api.put(objects, ingress(`shop/${name}`, `${name}.test`, { '/': 'a' }));
    await api.until('Ingress', 'shop', name, (each) => each.status?.loadBalancer);
}

const becomes = (url, expected, options) => until(`${url} gives ${expected}`, async () => (await outcome(url, options)) === expected, 30000);
const event = (name, reason) => until(`${name} has the Event ${reason}`, () => api.list('Event').find((e) => e.involvedObject.name === name && e.reason === reason), 30000);

before(async () => {
    await cluster.start();
    const tls = { ...ca.issue(['secure.shop.svc', 'pass.test']), ca: ca.cert, requestCert: true, rejectUnauthorized: false };
    for (const name of ['a', 'b', 'secure']) {
        servers[name] = await echoServer(name, name === 'secure' ? tls : undefined);
        api.put(service(`shop/${name}`), endpointSlice(`shop/${name}-1`, name, servers[name].port));
    }
    api.put(
        namespace('other'), service('other/a'), endpointSlice('other/a-1', 'a', servers.b.port),
        object('networking.k8s.io/v1', 'IngressClass', 'dgate', { spec: { controller: CONTROLLER } }),
        object('v1', 'Service', 'dgate/dgate', { spec: { type: 'LoadBalancer' }, status: { loadBalancer: { ingress: [{ ip: '192.0.2.7' }] } } }),
        tlsSecret('dgate/fallback', fallback), tlsSecret('shop/wildcard', wildcard), secret('shop/ca', { 'ca.crt': ca.cert }));
    await cluster.startPod({ proxy: { x_forwarded_for_depth: 1 }, kubernetes: { ingress_default_certificate: 'dgate/fallback' } });
});
after(async () => {
    await cluster.remove();
    for (const server of Object.values(servers)) server.close();
    rmSync(ca.dir, { recursive: true });
});

test('path types, default backends and the status', async () => {
    const backend = (name) => ({ defaultBackend: { service: { name, port: { name: 'http' } } } });
    await apply(
        ingress('shop/paths', 'paths.test', { '/p/': 'a', '/p/x': ['b', 'Exact'], '/s': ['b', 'ImplementationSpecific'], '/gone': 'none' }),
        ingress('shop/own-default', 'default.test', { '/p': 'a' }, {}, backend('b')),
        ingress('shop/catch-all', undefined, {}, {}, backend('a')),
        ingress('shop/foreign', 'foreign.test', { '/': 'b' }, {}, { ingressClassName: 'nginx' }));
    await check(
        ['http://paths.test/p', 'a /p'], ['http://paths.test/p/x', 'b /p/x'], ['http://paths.test/p/x/', 'a /p/x/'], ['http://paths.test/sx', 'b /sx'],
        ['http://paths.test/px', '404'], ['http://paths.test/gone', '503'], ['http://default.test/else', 'b /else'], ['http://foreign.test/', 'a /']);
    assert.equal((await send('http://paths.test/p')).json.headers.host, 'paths.test');
    assert.deepEqual(api.get('Ingress', 'shop', 'paths').status, { loadBalancer: { ingress: [{ ip: '192.0.2.7' }] } });
    assert.equal(api.get('Ingress', 'shop', 'foreign').status, undefined);
    await event('paths', 'BackendNotFound');
    api.delete('Ingress', 'shop', 'catch-all');
    await becomes('http://foreign.test/', '404');
});

test('TLS: certificates, renewal and redirects', async () => {
    const own = ca.issue(['own.test']);
    await apply(
        ingress('shop/tls', 'a.tls.test', { '/': 'a' }, {}, withTls('*.tls.test')),
        ingress('shop/solver', 'a.tls.test', { '/.well-known/acme-challenge/t': ['b', 'Exact'] }),
        ingress('shop/both', 'b.tls.test', { '/': 'a' }, { 'ssl-redirect': 'false' }, { tls: [{ secretName: 'wildcard' }] }),
        ingress('shop/forced', 'forced.test', { '/': 'a' }, { 'force-ssl-redirect': 'true' }),
        ingress('shop/late', 'own.test', { '/': 'a' }, {}, { tls: [{ hosts: ['own.test'], secretName: 'own' }] }));
    await check(
        ['https://a.tls.test/x', 'a /x'], ['http://a.tls.test/x?q=1', '308 https://a.tls.test/x?q=1'],
        ['http://a.tls.test/.well-known/acme-challenge/t', 'b /.well-known/acme-challenge/t'],
        ['https://b.tls.test/', 'a /'], ['http://b.tls.test/', 'a /'], ['http://forced.test/', '308 https://forced.test/'],
        ['http://forced.test/', 'a /', { headers: { 'X-Forwarded-Proto': 'https' } }]);
    await event('late', 'InvalidCertificate');
    api.put(tlsSecret('shop/own', own));
    await becomes('https://own.test/', 'a /');
    const { serialNumber } = await shown(cluster.httpsPort, 'own.test');
    api.put(tlsSecret('shop/own', ca.issue(['own.test'])));
    await until('the renewed certificate', async () => (await shown(cluster.httpsPort, 'own.test')).serialNumber !== serialNumber, 30000);
    assert.equal((await shown(cluster.httpsPort, 'unknown.test')).subject.CN, 'fallback.test');
});

test('rewrites and redirects', async () => {
    await apply(
        ingress('shop/strip', 'r.test', { '/api(/|$)(.*)': 'a' }, { 'rewrite-target': '/$2', 'upstream-vhost': '$service_name.$namespace', 'x-forwarded-prefix': '/api' }),
        ingress('shop/group', 'r.test', { '/g(/.*)?': 'a' }, { 'rewrite-target': '$1' }),
        ingress('shop/query', 'r.test', { '/q/(\\d+)': 'a' }, { 'rewrite-target': '/item?id=$1' }),
        ingress('shop/no-query', 'r.test', { '/n': 'a' }, { 'rewrite-target': '/m?' }),
        ingress('shop/moved', 'r.test', { '/old': 'none' }, { 'permanent-redirect': 'https://new.test$request_uri', 'permanent-redirect-code': '308', 'auth-url': 'http://127.0.0.1:1/' }),
        ingress('shop/below', 'r.test', { '/doc': 'none' }, { 'permanent-redirect': 'https://new.test/v1$request_uri' }),
        ingress('shop/away', 'r.test', { '/away': 'none' }, { 'temporal-redirect': 'https://new.test/', 'app-root': '/app' }));
    await check(
        ['http://r.test/API/x/y?z=1', 'a /x/y?z=1'], ['http://r.test/api', 'a /'], ['http://r.test/apix', '404'], ['http://r.test/g/h', 'a /h'],
        ['http://r.test/g', 'a /'], ['http://r.test/q/7?x=1', 'a /item?x=1&id=7'], ['http://r.test/n?x=1', 'a /m'],
        ['http://r.test/old/a?b', '308 https://new.test/old/a?b'], ['http://r.test/doc/a?b', '301 https://new.test/v1/doc/a?b'],
        ['http://r.test/away?b', '302 https://new.test/'], ['http://r.test/?b', '302 /app']);
    const { headers } = (await send('http://r.test/api')).json;
    assert.deepEqual([headers.host, headers['x-forwarded-prefix']], ['a.shop', '/api']);
});

test('a regular expression does not take the requests of a guarded path', async () => {
    const guard = { 'whitelist-source-range': '10.0.0.0/8, 192.0.2.1' };
    await apply(
        ingress('shop/wide', 'g.test', { '/(.*)': 'a' }, { 'rewrite-target': '/$1' }),
        ingress('shop/admin', 'g.test', { '/admin': 'b', '/users/[0-9]+': ['b', 'ImplementationSpecific'] }, guard),
        ingress('shop/broken', 'g.test', { '/secret/(': 'b' }, { ...guard, 'use-regex': 'true' }),
        ingress('shop/deny', 'g.test', { '/denied': 'b' }, { 'denylist-source-range': '127.0.0.0/8' }));
    await check(
        ['http://g.test/x', 'a /x'], ['http://g.test/admin/x', '403'], ['http://g.test/users/7', '403'], ['http://g.test/secret/x', '503'],
        ['http://g.test/denied', '403'], ['http://g.test/admin', 'b /admin', { headers: { 'X-Forwarded-For': '10.1.1.1' } }]);
});

test('an annotation that guards something and has no translation closes the Ingress', async () => {
    const annotations = { 'configuration-snippet': 'internal;', 'mirror-host': 'x.test' };
    await apply(ingress('shop/open', 'c.test', { '/': 'a' }), ingress('shop/snippet', 'c.test', { '/in': 'b' }, annotations));
    await check(['http://c.test/in/x', '503'], ['http://c.test/x', 'a /x']);
    assert.equal((await event('snippet', 'Closed')).type, 'Warning');
    await event('snippet', 'AnnotationIgnored');
    api.put(ingress('shop/snippet', 'c.test', { '/in': 'b' }, { ...annotations, 'dgate.io/ignore-annotations': 'configuration-snippet' }));
    await becomes('http://c.test/in/x', 'b /in/x');
});

test('basic authentication follows its Secret', async () => {
    const line = (user) => `${user}:${ca.run('passwd', '-apr1', 'secret')}`;
    await apply(ingress('shop/basic', 'basic.test', { '/': 'a' }, { 'auth-type': 'basic', 'auth-secret': 'users', 'auth-realm': 'Staff only' }));
    await check(['http://basic.test/', '503']);
    api.put(secret('shop/users', { auth: `\ufeff${line('ada')}${line('bob')}` }));
    await becomes('http://basic.test/', '401');
    assert.match((await send('http://basic.test/')).headers['www-authenticate'], /^Basic realm="Staff only"/);
    assert.equal((await send('http://basic.test/', { auth: 'ada:secret' })).json.headers.authorization, undefined);
    await check(['http://basic.test/', '401', { auth: 'ada:wrong' }], ['http://basic.test/', 'a /', { auth: 'bob:secret' }]);
    api.put(secret('shop/users', { auth: line('ada') }));
    await becomes('http://basic.test/', '401', { auth: 'bob:secret' });
    api.delete('Secret', 'shop', 'users');
    await becomes('http://basic.test/', '503', { auth: 'ada:secret' });
});

test('auth-url and auth-signin', async () => {
    const annotations = (signIn) => ({ 'auth-url': `http://127.0.0.1:${servers.b.port}/auth`, 'auth-signin': signIn, 'auth-response-headers': 'Authorization, X-User' });
    await apply(
        ingress('shop/sso', 'sso.test', { '/': 'a' }, { ...annotations('https://$host/oauth2/start?rd=$escaped_request_uri'), 'upstream-vhost': 'inner' }),
        ingress('shop/portal', 'portal.test', { '/': 'a' }, annotations('https://id.test/?a=1')));
    await check(
        ['http://sso.test/x?y=1', '302 https://sso.test/oauth2/start?rd=%2Fx%3Fy%3D1'], ['http://sso.test//else.test', '302 https://sso.test/oauth2/start?rd=%2Felse.test'],
        ['http://portal.test/x', '302 https://id.test/?a=1&rd=http%3A%2F%2Fportal.test%2Fx']);
    const { headers } = (await send('http://sso.test/', { headers: { Cookie: 'session=ada', 'X-User': 'root' } })).json;
    assert.deepEqual([headers['x-user'], headers.authorization, headers['x-dgate-caller']], ['ada', 'Bearer from-auth', 'ada']);
});

// Returns a client certificate below that many intermediate CAs.
function deepCertificate(name, count) {
    const chain = [];
    let issuer = 'ca';
    for (let i = 0; i <= count; i++) {
        const file = `deep${count}-${i}`;
        writeFileSync(join(ca.dir, 'deep.ext'), `basicConstraints=CA:${i < count}\n`);
        ca.run('req', '-new', '-newkey', 'ec', '-pkeyopt', 'ec_paramgen_curve:P-256', '-nodes', '-keyout', `${file}.key`, '-out', 'deep.csr', '-subj', `/CN=${i < count ? file : name}`);
        chain.unshift(ca.run('x509', '-req', '-in', 'deep.csr', '-CA', `${issuer}.pem`, '-CAkey', `${issuer}.key`, '-set_serial', String(900 + i), '-extfile', 'deep.ext'));
        writeFileSync(join(ca.dir, `${file}.pem`), chain[0]);
        issuer = file;
    }
    return { cert: chain.join(''), key: readFileSync(join(ca.dir, `${issuer}.key`)) };
}

test('mTLS guards the whole host', async () => {
    const [ada, eve] = [ca.issue(['ada']), ca.issue(['eve'])];
    const annotations = { 'auth-tls-secret': 'shop/ca', 'auth-tls-match-cn': 'CN=(ada|bob)', 'auth-tls-pass-certificate-to-upstream': 'true', 'ssl-redirect': 'false' };
    await apply(
        ingress('shop/mtls', 'm.tls.test', { '/a': 'a' }, annotations, withTls('m.tls.test')),
        ingress('shop/mtls-b', 'm.tls.test', { '/b': 'b' }, { 'ssl-redirect': 'false' }),
        ingress('shop/optional', 'o.tls.test', { '/': 'a' }, { 'auth-tls-secret': 'shop/ca', 'auth-tls-verify-client': 'optional' }, withTls('o.tls.test')),
        ingress('shop/no-ca', 'n.tls.test', { '/': 'a' }, { 'auth-tls-secret': 'shop/none' }, withTls('n.tls.test')));
    await assert.rejects(send('https://m.tls.test/b'));
    await check(
        ['https://m.tls.test/b', 'b /b', ada], ['https://m.tls.test/b', '403', eve], ['http://m.tls.test/b', '308 https://m.tls.test/b'],
        ['http://m.tls.test/a', '308 https://m.tls.test/a', { headers: { 'X-Forwarded-Proto': 'https' } }],
        ['https://m.tls.test/a', 'a /a', deepCertificate('bob', 1)], ['https://m.tls.test/a', '403', deepCertificate('bob', 2)],
        ['https://m.tls.test/a', '421', { servername: 'o.tls.test' }], ['https://n.tls.test/', '503']);
    const { headers } = (await send('https://m.tls.test/a', ada)).json;
    assert.deepEqual(
        [headers['ssl-client-verify'], headers['ssl-client-subject-dn'], headers['ssl-client-issuer-dn'], decodeURIComponent(headers['ssl-client-cert'])],
        ['SUCCESS', 'CN=ada', 'CN=test authority', ada.cert]);
    const forged = (await send('https://o.tls.test/', { headers: { 'ssl-client-verify': 'SUCCESS', 'ssl-client-subject-dn': 'CN=ada', 'ssl-client-cert': 'x' } })).json.headers;
    assert.deepEqual(Object.entries(forged).filter(([name]) => name.startsWith('ssl-')), [['ssl-client-verify', 'NONE']]);
});

test('TLS to backends, and passthrough', async () => {
    const client = ca.issue(['gateway']);
    const verified = { 'backend-protocol': 'HTTPS', 'proxy-ssl-secret': 'shop/upstream', 'proxy-ssl-verify': 'on' };
    await apply(
        secret('shop/upstream', { 'ca.crt': ca.cert, 'tls.crt': client.cert, 'tls.key': client.key }),
        ingress('shop/unverified', 'up.test', { '/any': 'secure' }, { 'backend-protocol': 'https' }),
        ingress('shop/verified', 'up.test', { '/right': 'secure' }, verified),
        ingress('shop/wrong-name', 'up.test', { '/wrong': 'secure' }, { ...verified, 'proxy-ssl-name': 'else.test' }),
        ingress('shop/pass', 'pass.test', { '/': 'secure' }, { 'ssl-passthrough': 'true' }));
    await check(['http://up.test/any', 'secure /any'], ['http://up.test/wrong', '502'], ['http://pass.test/x', '308 https://pass.test/x']);
    assert.equal((await send('http://up.test/right')).json.client, 'gateway');
    assert.equal((await send('https://pass.test/', ca.issue(['direct']))).json.client, 'direct');
});

test('limits and CORS', async () => {
    await apply(
        ingress('shop/rate', 'l.test', { '/one': 'a', '/two': 'b' }, { 'limit-rpm': '1', 'limit-burst-multiplier': '1' }),
        ingress('shop/size', 'l.test', { '/size': 'a' }, { 'proxy-body-size': '1k', 'enable-cors': 'true' }),
        ingress('shop/cors', 'l.test', { '/cors': 'a' }, { 'enable-cors': 'true', 'cors-allow-origin': 'https://*.app.test, nonsense' }));
    await check(
        ['http://l.test/one', 'a /one'], ['http://l.test/one', 'a /one'], ['http://l.test/two', '429'],
        ['http://l.test/size', 'a /size', { method: 'POST', body: 'x'.repeat(1024) }], ['http://l.test/size', '413', { method: 'POST', body: 'x'.repeat(1025) }]);
    const preflight = async (path) => {
        const { headers } = await send(`http://l.test${path}`, { method: 'OPTIONS', headers: { Origin: 'https://x.app.test', 'Access-Control-Request-Method': 'PUT' } });
        return ['allow-origin', 'allow-credentials', 'max-age'].map((name) => headers[`access-control-${name}`]);
    };
    assert.deepEqual(await preflight('/size'), ['*', undefined, '1728000']);
    assert.deepEqual(await preflight('/cors'), ['https://x.app.test', 'true', '1728000']);
    api.delete('Ingress', 'shop', 'rate');
    await becomes('http://l.test/two', '404');
});

test('a canary has the guards and rewrites of its main Ingress', async () => {
    const canary = (weight) => ingress('shop/canary', 'can.test', { '/v/(.*)': 'b' }, { canary: 'true', 'canary-by-header': 'X-Beta', 'canary-by-cookie': 'beta', 'canary-weight': weight });
    await apply(
        ingress('other/thief', 'can.test', { '/v/(.*)': 'a' }, { canary: 'true', 'canary-weight': '100' }), canary('0'),
        ingress('shop/main', 'can.test', { '/v/(.*)': 'a' }, { 'rewrite-target': '/$1', 'denylist-source-range': '10.0.0.1', affinity: 'cookie' }));
    const url = 'http://can.test/v/x';
    await check(
        [url, 'a /x'], [url, 'b /x', { headers: { 'X-Beta': 'always' } }], [url, 'b /x', { headers: { Cookie: 'beta=always' } }],
        [url, 'a /x', { headers: { 'X-Beta': 'never', Cookie: 'beta=always' } }], [url, '403', { headers: { 'X-Beta': 'always', 'X-Forwarded-For': '10.0.0.1' } }]);
    await event('thief', 'CanaryIgnored');
    await apply(canary('50'));
    const cookies = {};
    await until('both backends respond', async () => {
        const { json, headers } = await send(url);
        [cookies[json.backend]] = headers['set-cookie'][0].split(';');
        return cookies.a && cookies.b;
    });
    assert.match(cookies.a, /^INGRESSCOOKIE=/);
    for (let i = 0; i < 10; i++) await check([url, 'a /x', { headers: { Cookie: cookies.a } }], [url, 'b /x', { headers: { Cookie: cookies.b } }]);
});

test('a wildcard host matches one label', async () => {
    const canary = { canary: 'true', 'canary-by-header': 'X-Beta', 'canary-by-cookie': 'beta' };
    await apply(
        ingress('shop/wild', '*.wild.test', { '/p': 'a' }), ingress('shop/wild-canary', '*.wild.test', { '/p': 'b' }, canary),
        ingress('shop/rest', undefined, { '/rest': 'b' }));
    const beta = { headers: { 'X-Beta': 'always' } };
    await check(
        ['http://x.wild.test/p', 'a /p'], ['http://x.wild.test/p', 'a /p', { headers: { Host: 'X.Wild.Test.:80' } }], ['http://x.wild.test/p', 'b /p', beta],
        ['http://y.x.wild.test/p', '404'], ['http://y.x.wild.test/p', '404', beta], ['http://wild.test/p', '404'],
        ['http://x.wild.test/rest', '404'], ['http://y.x.wild.test/rest', 'b /rest']);
});

test('another namespace gets a host or its certificate only with consent', async () => {
    // Within one second, the names decide which is older.
    const owners = (annotations) => [
        ingress('other/owner', 'owned.test', { '/': 'a' }, { 'whitelist-source-range': '10.0.0.0/8', ...annotations }),
        ingress('other/star', '*.star.test', { '/': 'a' }, annotations, { tls: [{ hosts: ['*.star.test'], secretName: 'star' }] })];
    await apply(ingress('shop/below-star', 'x.star.test', { '/': 'a' })); // before the wildcard, so it is served
    await apply(
        tlsSecret('other/star', ca.issue(['*.star.test'])), tlsSecret('shop/owned', ca.issue(['owned.test'])), ...owners({}),
        ingress('shop/guest', 'owned.test', { '/login': 'a' }, {}, { tls: [{ hosts: ['owned.test'], secretName: 'owned' }] }));
    const certificate = async (host) => (await shown(cluster.httpsPort, host)).subject.CN;
    await event('guest', 'HostConflict');
    await check(['http://owned.test/login', '403']);
    assert.deepEqual([await certificate('owned.test'), await certificate('x.star.test')], ['fallback.test', 'fallback.test']);
    await apply(...owners({ 'dgate.io/share-hosts-with': 'blog, shop' }));
    await check(['https://owned.test/login', 'a /login'], ['https://owned.test/', '403'], ['https://x.star.test/', 'a /']);
});

test("a second Ingress does not get around a server-snippet, or a guard's case", async () => {
    await apply(
        ingress('shop/server', 's.test', { '/x': 'a' }, { 'server-snippet': 'location /admin { internal; }' }), ingress('shop/server-rest', 's.test', { '/': 'a' }),
        ingress('shop/case-wide', 'case.test', { '/(.*)': 'a' }, { 'rewrite-target': '/$1' }),
        ingress('shop/case', 'case.test', { '/admin': 'a' }, { 'whitelist-source-range': '10.0.0.0/8' }));
    await check(['http://s.test/admin', '503'], ['http://case.test/ADMIN/x', '403'], ['http://case.test/x', 'a /x']);
    await event('server-rest', 'Closed');
    api.put(ingress('shop/server', 's.test', { '/x': 'a' }, { 'server-snippet': 'gzip on;', 'dgate.io/ignore-annotations': 'server-snippet' }));
    await becomes('http://s.test/admin', 'a /admin');
});

test('other spellings of a guarded path do not reach an open Ingress', async () => {
    const guard = { 'whitelist-source-range': '10.0.0.0/8' };
    await apply(
        ingress('shop/slash-open', 'slash.test', { '/': 'a', '/admin/public': 'a' }),
        ingress('shop/slash', 'slash.test', { '/admin': 'b', '/a/b': ['b', 'Exact'], '/ops': ['b', 'ImplementationSpecific'] }, guard),
        ingress('shop/regex-open', 'regex.test', { '/': 'a' }),
        ingress('shop/regex', 'regex.test', { '/v/[^/]+/admin(/|$)(.*)': 'b' }, { ...guard, 'use-regex': 'true' }));
    const inside = { headers: { 'X-Forwarded-For': '10.1.1.1' } };
    const rejected = ['slash.test//admin', 'slash.test/admin%2fx', 'slash.test/%2Fadmin', 'slash.test/a//b', 'slash.test//opsx', 'regex.test/v/1//admin', 'regex.test/v/1/admin%2Fx'];
    await check(
        ...rejected.map((url) => [`http://${url}`, '400']),
        ['http://slash.test/admin/x%2Fy', 'b /admin/x%2Fy', inside], ['http://slash.test/a/b', 'b /a/b', inside], ['http://regex.test/v/1/admin/x', 'b /v/1/admin/x', inside],
        ['http://slash.test/admin/public/x%2Fy', 'a /admin/public/x%2Fy'], ['http://slash.test//adminx', 'a //adminx'], ['http://regex.test/v//1', 'a /v//1']);
});
