// Ingresses with the annotations that popular applications document, and the annotations behind them.
import assert from 'node:assert/strict';
import { rmSync } from 'node:fs';
import http from 'node:http';
import { after, before, test } from 'node:test';
import { TestCa } from '../lib/certificates.mjs';
import { request, until } from '../lib/gateway.mjs';
import { echoServer, ingress } from '../lib/ingress.mjs';
import { CONTROLLER, endpointSlice, MockCluster, namespace, object, secret, service } from '../lib/kubernetes.mjs';

const cluster = new MockCluster();
const { api } = cluster;
const ca = new TestCa();
const servers = {};
const SESSION = { Cookie: 'session=ada' };
let asked; // the headers of the last auth request

function send(url, { headers, ...options } = {}) {
    const { protocol, host, hostname } = new URL(url);
    const port = protocol === 'https:' ? cluster.httpsPort : cluster.httpPort;
    const path = url.slice(`${protocol}//${host}`.length);
    return request(`${protocol}//127.0.0.1:${port}`, { path, servername: hostname, ca: ca.cert, headers: { Host: host, ...headers }, ...options });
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

const upstreamHeaders = async (url, options) => (await send(url, options)).json.headers;

// Waits until the pod serves the objects, whose fetches come before the marker's status.
let markers = 0;
async function apply(...objects) {
    const name = `marker-${++markers}`;
    api.put(objects, ingress(`shop/${name}`, `${name}.test`, { '/': 'a' }));
    await api.until('Ingress', 'shop', name, (each) => each.status?.loadBalancer);
}

async function listen(respond) {
    const server = http.createServer(respond);
    server.keepAliveTimeout = 0;
    await new Promise((done) => server.listen(0, '127.0.0.1', done));
    return { port: server.address().port, close: () => server.close().closeAllConnections() };
}

// Like Authelia and Authentik, it fails without X-Original-URL. Like oauth2-proxy, it splits its cookie.
function authService({ headers }, response) {
    asked = headers;
    const user = { 'Remote-User': 'ada', 'X-authentik-username': 'ada', 'X-Auth-Request-User': 'ada', 'X-Auth-Request-Email': 'ada@example.com', 'Set-Cookie': ['s_0=a', 's_1=b'] };
    if (!headers['x-original-url'] || !headers['x-original-method']) response.writeHead(500);
    else if (headers.cookie === SESSION.Cookie) response.writeHead(200, user);
    else response.writeHead(401);
    response.end();
}

// Responds with the status and the headers in the query.
function scripted(incoming, response) {
    const { status, ...headers } = Object.fromEntries(new URL(incoming.url, 'http://x').searchParams);
    response.writeHead(Number(status), { 'Content-Type': 'application/json', ...headers }).end('{"own":true}');
}

const authUrl = (path) => `http://127.0.0.1:${servers.auth.port}${path}`;
const withTls = (host) => ({ tls: [{ hosts: [host], secretName: 'tls' }] });

before(async () => {
    await cluster.start();
    const pair = ca.issue(['*.tls.test']);
    Object.assign(servers, {
        a: await echoServer('a'), b: await echoServer('b'), secure: await echoServer('secure', pair), auth: await listen(authService), scripted: await listen(scripted),
    });
    for (const [name, { port }] of Object.entries(servers)) api.put(service(`shop/${name}`), endpointSlice(`shop/${name}-1`, name, port));
    api.put(
        namespace('sso'), service('sso/auth'), endpointSlice('sso/auth-1', 'auth', servers.auth.port), service('shop/empty'),
        object('networking.k8s.io/v1', 'IngressClass', 'dgate', { spec: { controller: CONTROLLER } }),
        object('v1', 'Service', 'dgate/dgate', { spec: { type: 'LoadBalancer' }, status: { loadBalancer: { ingress: [{ ip: '192.0.2.7' }] } } }),
        secret('shop/tls', { 'tls.crt': pair.cert, 'tls.key': pair.key }, 'kubernetes.io/tls'),
        secret('shop/users', { team: ca.run('passwd', '-apr1', 'secret').trim() }));
    await cluster.startPod();
});
after(async () => {
    await cluster.remove();
    for (const server of Object.values(servers)) server.close();
    rmSync(ca.dir, { recursive: true });
});

test('Authelia, also behind an Ingress of another namespace', async () => {
    const annotations = (url) => ({
        'auth-method': 'GET', 'auth-url': url, 'auth-signin': 'https://auth.test?rm=$request_method', 'auth-response-headers': 'Remote-User,Remote-Name,Remote-Groups,Remote-Email',
    });
    const behind = (path) => annotations(`http://localhost:${cluster.httpPort}${path}`);
    await apply(
        ingress('shop/authelia', 'authelia.test', { '/': 'a' }, annotations(authUrl('/api/authz/auth-request'))),
        ingress('sso/portal', 'localhost', { '/': 'auth' }),
        ingress('sso/private', 'localhost', { '/api/verify': 'auth' }, { 'whitelist-source-range': '192.0.2.0/24' }),
        ingress('sso/own', 'own.test', { '/': 'auth' }, behind('/check')),
        ingress('shop/behind', 'behind.test', { '/': 'a' }, behind('/api/authz/auth-request')),
        ingress('shop/legacy', 'legacy.test', { '/': 'a' }, behind('/api/verify')),
        ingress('shop/foreign', 'foreign.test', { '/': 'a' }, behind('/admin')));
    for (const host of ['authelia.test', 'behind.test']) {
        await check([`http://${host}/p?q=1`, `302 https://auth.test?rm=PUT&rd=http%3A%2F%2F${host}%2Fp%3Fq%3D1`, { method: 'PUT' }]);
        const headers = await upstreamHeaders(`http://${host}/p`, { headers: { ...SESSION, 'Remote-Groups': 'admins', 'X-Original-URL': 'http://public.test/' } });
        assert.deepEqual([headers['remote-user'], headers['remote-groups'], asked['x-original-url']], ['ada', undefined, `http://${host}/p`]);
    }
    // The paths of auth services keep their guards. Another namespace cannot name arbitrary ones.
    await check(['http://legacy.test/', '403', { headers: SESSION }], ['http://foreign.test/', '503', { headers: SESSION }]);
    assert.equal((await send('http://own.test/')).status, 302);
    await send('http://localhost/', { headers: { 'X-Original-URL': '/admin' } });
    assert.equal(asked['x-original-url'], undefined);
});

test('Authentik', async () => {
    await apply(
        ingress('shop/authentik', 'ak.test', { '/': 'a' }, {
            'auth-url': authUrl('/outpost.goauthentik.io/auth/nginx'),
            'auth-signin': 'https://ak.test/outpost.goauthentik.io/start?rd=$scheme://$http_host$escaped_request_uri',
            'auth-response-headers': 'Set-Cookie,X-authentik-username,X-authentik-groups,X-authentik-entitlements,X-authentik-email,X-authentik-name,X-authentik-uid',
            'auth-snippet': 'proxy_set_header X-Forwarded-Host $http_host;\n',
        }),
        ingress('shop/authentik-literal', 'literal.test', { '/': 'a' }, {
            'auth-url': authUrl('/outpost.goauthentik.io/auth/nginx'),
            'auth-signin': 'https://literal.test/outpost.goauthentik.io/start?rd=$scheme://literal.test$escaped_request_uri',
            'auth-response-headers': "Set-Cookie,X-authentik-username\n# a comment, with a 'quote'\n# and another",
            'auth-snippet': "# the provider's host; with its port\nproxy_set_header X-Forwarded-Host literal.test;\n",
        }),
        ingress('shop/outpost', 'ak.test', { '/outpost.goauthentik.io': 'b' }, { affinity: 'cookie', 'proxy-buffers-number': '4', 'proxy-buffer-size': '16k' }));
    const { location } = (await send('http://ak.test:8080/a%20b?c=d&e=%26')).headers;
    assert.deepEqual([...new URL(location).searchParams], [['rd', 'http://ak.test:8080/a%20b?c=d&e=%26']]);
    assert.equal(asked['x-forwarded-host'], 'ak.test:8080');
    await check(['http://ak.test/outpost.goauthentik.io/start', 'b /outpost.goauthentik.io/start']);
    for (const host of ['ak.test', 'literal.test']) assert.equal((await upstreamHeaders(`http://${host}/`, { headers: SESSION }))['x-authentik-username'], 'ada');
    assert.equal(new URL((await send('http://literal.test/a?b')).headers.location).searchParams.get('rd'), 'http://literal.test/a?b');
    assert.equal(asked['x-forwarded-host'], 'literal.test');
});

test('oauth2-proxy', async () => {
    const snippet = `proxy_set_header X-Email $email;
auth_request_set $email $upstream_http_x_auth_request_email;
auth_request_set $user $upstream_http_x_auth_request_user;
proxy_set_header X-User $user;
auth_request_set $part $upstream_cookie_s_1;
access_by_lua_block {
  if ngx.var.part ~= "" then
    ngx.header["Set-Cookie"] = "s_1=" .. ngx.var.part .. ngx.var.auth_cookie:match("(; .*)")
  end
}`;
    const untrusted = { 'auth-url': `https://127.0.0.1:${servers.secure.port}/auth` };
    await apply(
        ingress('shop/oauth2', 'o.test', { '/': 'a' }, { 'auth-url': authUrl('/oauth2/auth'), 'auth-signin': 'https://$host/oauth2/start?rd=$escaped_request_uri', 'configuration-snippet': snippet }),
        object('v1', 'ConfigMap', 'shop/auth-headers', { data: { 'X-Group': 'staff' } }),
        ingress('shop/fixed', 'fixed.test', { '/': 'a' }, {
            'auth-url': authUrl('/oauth2/auth'), 'auth-signin': 'https://id.test/start?rd=https://home.test', 'auth-request-redirect': 'https://$host/home',
            'auth-proxy-set-headers': 'shop/auth-headers', 'auth-snippet': 'proxy_set_header X-Secret "";',
        }),
        ingress('shop/verified', 'verified.test', { '/': 'a' }, untrusted),
        ingress('shop/unverified', 'unverified.test', { '/': 'a' }, { ...untrusted, 'dgate.io/verify-auth-url': 'false' }));
    const { headers, json } = await send('http://o.test/x?y', { headers: { ...SESSION, 'X-Email': 'root', 'X-Auth-Request-Redirect': '//else.test' } });
    assert.deepEqual([headers['set-cookie'], json.headers['x-email'], json.headers['x-auth-request-email']], [['s_0=a', 's_1=b'], 'ada@example.com', undefined]);
    assert.deepEqual([json.headers['x-user'], asked['x-auth-request-redirect']], ['ada', '/x?y']);
    await check(['http://fixed.test/x', '302 https://id.test/start?rd=https://home.test', { headers: { X_Group: 'all', 'X-Secret': '1' } }]);
    assert.deepEqual([asked['x-auth-request-redirect'], asked['x-group'], asked.x_group, asked['x-secret']], ['https://fixed.test/home', 'staff', undefined, undefined]);
    await check(['http://verified.test/', '503', { headers: SESSION }], ['http://unverified.test/', 'a /', { headers: SESSION }]);
});

test('an ACME challenge passes the authentication, and nothing else does', async () => {
    const directory = '/.well-known/acme-challenge';
    const basic = { 'auth-type': 'basic', 'auth-secret': 'users', 'auth-secret-type': 'auth-map' };
    await apply(
        ingress('shop/token', 'token.tls.test', { [`${directory}/t-1`]: ['b', 'ImplementationSpecific'], '/': 'a' }, basic, withTls('token.tls.test')),
        ingress('shop/directory', 'directory.test', { [`${directory}/`]: 'b', [`${directory}-admin`]: 'b' },
            { 'auth-url': authUrl('/'), 'auth-response-headers': 'Remote-User', 'rewrite-target': '/' }),
        ingress('shop/filtered', 'filtered.test', { [`${directory}/t`]: ['b', 'Exact'] }, { ...basic, 'whitelist-source-range': '192.0.2.0/24' }));
    await check(
        [`http://token.tls.test${directory}/t-1`, `b ${directory}/t-1`], [`http://directory.test${directory}/t`, `b ${directory}/t`],
        [`https://token.tls.test${directory}/t-1`, '401', { method: 'POST' }], [`https://token.tls.test${directory}/t-1/x`, '401'], [`https://token.tls.test${directory}/other`, '401'],
        [`http://directory.test${directory}/a/b`, '401'], [`http://directory.test${directory}/a%2Fb`, '401'], [`http://directory.test${directory}-admin`, '401'],
        [`http://filtered.test${directory}/t`, '403']);
    assert.equal((await upstreamHeaders(`http://directory.test${directory}/t`, { headers: { 'Remote-User': 'root' } }))['remote-user'], undefined);
});

test('MinIO, Mattermost, Loki, GitLab and the Kubernetes Dashboard', async () => {
    const gitlab = ingress('shop/gitlab', 'gitlab.test', { '/': 'gitlab' },
        { 'service-upstream': 'true', 'proxy-body-size': '512m', 'proxy-read-timeout': '600', 'proxy-connect-timeout': '15', 'custom-http-errors': '' });
    gitlab.spec.rules[0].http.paths[0].backend.service.port.number = servers.b.port;
    await apply(
        ingress('shop/minio', 'minio.tls.test', { '/': 'secure' }, {
            'proxy-ssl-verify': 'off', 'backend-protocol': 'HTTPS', 'rewrite-target': '/', 'proxy-body-size': '5t',
            'server-snippet': 'client_max_body_size 0;\n', 'configuration-snippet': 'chunked_transfer_encoding off;\n',
        }, withTls('minio.tls.test')),
        ingress('shop/mattermost', 'chat.test', { '/': 'a' }, {
            'proxy-body-size': '50m', 'proxy-send-timeout': '600', 'proxy-read-timeout': '600', 'proxy-buffering': 'on',
            'configuration-snippet': 'proxy_cache chat;\nproxy_cache_revalidate on;\nproxy_cache_min_uses 2;\nproxy_cache_use_stale timeout;\nproxy_cache_lock on;\n',
        }),
        ingress('shop/loki', 'loki.test', { '/loki/api/v1/push': 'a' }, {
            'auth-type': 'basic', 'auth-secret': 'users', 'auth-secret-type': 'auth-map', 'configuration-snippet': 'proxy_set_header X-Scope-OrgID $remote_user;\n',
        }),
        object('v1', 'Service', 'shop/gitlab', { spec: { type: 'ClusterIP', clusterIP: '127.0.0.1', ports: [{ name: 'http', port: servers.b.port }] } }), gitlab,
        ingress('shop/dashboard', 'dashboard.tls.test', { '/': ['secure', 'ImplementationSpecific'] },
            { 'backend-protocol': 'HTTPS', 'ssl-passthrough': 'true', 'ssl-redirect': 'true' }, withTls('dashboard.tls.test')));
    await check(
        ['https://minio.tls.test/bucket/key', 'secure /bucket/key', { method: 'PUT', body: Buffer.alloc(2 << 20) }], ['http://chat.test/api', 'a /api'],
        ['http://loki.test/loki/api/v1/push', '401'], ['http://gitlab.test/users', 'b /users'],
        ['https://dashboard.tls.test/', 'secure /'], ['http://dashboard.tls.test/', '308 https://dashboard.tls.test/']);
    const headers = await upstreamHeaders('http://loki.test/loki/api/v1/push', { auth: 'team:secret', headers: { 'X-Scope-OrgID': 'other' } });
    assert.equal(headers['x-scope-orgid'], 'team');
    const event = await until('the Event', () => api.list('Event').find((e) => e.involvedObject.name === 'mattermost'), 30000);
    assert.match(event.message, /^configuration-snippet: no effect: proxy_cache, /);
});

test('snippets set headers', async () => {
    const snippet = `more_set_headers "X-Frame-Options: DENY" "X-Id: $req_id"; more_clear_headers X-Powered-By;
add_header Link "<a>; rel={x}"; add_header Link <b>; add_header X-Always $request_method always;
proxy_set_header X-Uri $scheme://$host$request_uri; proxy_set_header X-Copy $http_x_in; proxy_set_header X-In ""; proxy_set_header Connection "upgrade";`;
    await apply(ingress('shop/headers', 'headers.test', { '/': 'a', '/s': 'scripted' }, { 'configuration-snippet': snippet }));
    const { headers, json } = await send('http://headers.test:81/a?b', { headers: { 'X-In': '{client}' } });
    assert.deepEqual([headers['x-frame-options'], headers['x-id'], headers.link], ['DENY', headers['x-request-id'], '<a>; rel={x}, <b>']);
    assert.deepEqual([json.headers['x-uri'], json.headers['x-copy'], json.headers['x-in']], ['http://headers.test/a?b', '{client}', undefined]);
    const failed = (await send('http://headers.test/s?status=404&X-Powered-By=x&X-Frame-Options=x')).headers;
    assert.deepEqual([failed['x-frame-options'], failed['x-always'], failed.link, failed['x-powered-by']], ['DENY', 'GET', undefined, undefined]);
});

test('proxy-redirect and proxy-cookie', async () => {
    await apply(ingress('shop/redirects', 'redirects.test', { '/': 'scripted' }, {
        'proxy-redirect-from': 'http://inner/', 'proxy-redirect-to': 'https://$host/app/', 'proxy-cookie-path': '/ /app/', 'proxy-cookie-domain': 'inner $host',
    }));
    const query = new URLSearchParams({ status: 302, Location: 'http://inner/login', 'Set-Cookie': 'a=b; Domain=inner; Path=/x' });
    const { headers } = await send(`http://redirects.test/?${query}`);
    assert.deepEqual([headers.location, headers['set-cookie']], ['https://redirects.test/app/login', ['a=b; Domain=redirects.test; Path=/app/x']]);
});

test('an alias has the paths and guards of all Ingresses of its host', async () => {
    await apply(
        ingress('shop/site', 'site.tls.test', { '/': 'a' }, { 'server-alias': 'WWW.tls.test, site.test' }, withTls('site.tls.test')),
        ingress('shop/site-admin', 'site.tls.test', { '/admin': 'a' }, { 'whitelist-source-range': '192.0.2.0/24' }),
        ingress('sso/outsider', 'site.tls.test', { '/x': 'auth' }, { 'server-alias': 'outsider.test' }));
    await check(['https://www.tls.test/', 'a /'], ['https://www.tls.test/admin', '403'], ['http://site.test/', '308 https://site.test/'], ['http://outsider.test/', '404']);
    await apply(ingress('shop/site', 'site.tls.test', { '/': 'a' }, {}, withTls('site.tls.test')));
    await check(['http://www.tls.test/', '404'], ['http://www.tls.test/admin', '404']);
});

test('an alias yields to a host with rules, but not to an ACME challenge', async () => {
    const login = { 'auth-url': `http://127.0.0.1:${servers.a.port}/auth` };
    const token = '/.well-known/acme-challenge/token';
    const renewing = ingress('shop/first-admin', 'first.test', { '/admin': 'a' }, login);
    renewing.spec.rules.push(...ingress('shop/x', 'renewing.test', { [token]: 'b' }).spec.rules);
    await apply(ingress('shop/first', 'first.test', { '/': 'a', '/api': 'a' }, { 'server-alias': 'ruled.test renewing.test' }), renewing);
    await check(['http://renewing.test/', 'a /'], ['http://renewing.test/admin', '401'], [`http://renewing.test${token}`, `b ${token}`], ['http://ruled.test/', 'a /']);
    await apply(ingress('shop/ruled', 'ruled.test', { '/': 'a' }, login));
    await check(['http://ruled.test/', '401'], ['http://ruled.test/api', '401']);
    await apply(ingress('shop/ruled', 'moved.test', { '/': 'a' }, login));
    await check(['http://ruled.test/api', 'a /api']);
});

test('a guest follows only an alias that the owner of the host owns too', async () => {
    await apply(ingress('sso/taken', 'taken.test', { '/own': 'auth' }),
        ingress('shop/lender', 'lender.test', { '/': 'a' }, { 'server-alias': 'taken.test lent.test', 'dgate.io/share-hosts-with': 'sso' }));
    await apply(ingress('sso/borrower', 'lender.test', { '/guest': 'none' }));
    await check(['http://lent.test/guest', '503'], ['http://taken.test/guest', '404']);
});

test('a challenge cannot forge the headers of mTLS', async () => {
    await apply(secret('shop/client-ca', { 'ca.crt': String(ca.cert) }),
        ingress('shop/mutual', 'mutual.test', { '/.well-known/acme-challenge': 'a' }, { 'auth-tls-secret': 'shop/client-ca' }));
    const forged = Object.fromEntries(['verify', 'subject-dn', 'issuer-dn', 'cert'].map((name) => [`ssl-client-${name}`, 'SUCCESS']));
    const headers = await upstreamHeaders('http://mutual.test/.well-known/acme-challenge/token', { headers: forged });
    assert.deepEqual(Object.keys(headers).filter((name) => name in forged), []);
});

test('custom errors', async () => {
    await apply(
        ingress('shop/errors', 'errors.test', { '/': 'scripted', '/down': 'empty', '/gone': 'none' }, { 'custom-http-errors': '404,500', 'default-backend': 'b' }),
        ingress('shop/hidden', 'hidden.test', { '/': 'scripted' }, { 'custom-http-errors': '500' }));
    const { status, text } = await send('http://errors.test/x?status=404', { headers: { Accept: 'application/json' } });
    const { headers } = JSON.parse(text);
    assert.deepEqual([status, ...['code', 'format', 'original-uri', 'namespace', 'ingress-name', 'service-name', 'service-port'].map((name) => headers[`x-${name}`])],
        [404, '404', 'application/json', '/x', 'shop', 'errors', 'scripted', '80']);
    for (const path of ['/down', '/gone']) assert.equal(JSON.parse((await send(`http://errors.test${path}`)).text).headers?.['x-code'], '503', path);
    assert.deepEqual((await send('http://errors.test/?status=503')).json, { own: true });
    assert.equal((await send('http://hidden.test/?status=500')).json.code, 'upstream_status');
});
