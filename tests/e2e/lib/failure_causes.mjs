// A gateway whose routes fail for eight different causes, and one route that works.
import assert from 'node:assert/strict';
import { createHmac } from 'node:crypto';
import { rmSync } from 'node:fs';
import http from 'node:http';
import https from 'node:https';
import { TestCa } from './certificates.mjs';
import { freePort, Gateway, until } from './gateway.mjs';

const SECRET = 'a secret of at least thirty-two bytes';
const ISSUER = 'https://issuer.test';

/** Returns a token for the route "account" that expires in that many seconds. */
export function tokenFor(seconds) {
    const encode = (value) => Buffer.from(JSON.stringify(value)).toString('base64url');
    const claims = { iss: ISSUER, aud: 'shop', sub: 'ada', exp: Math.floor(Date.now() / 1000) + seconds };
    const signed = `${encode({ alg: 'HS256', typ: 'JWT' })}.${encode(claims)}`;
    return `${signed}.${createHmac('sha256', SECRET).update(signed).digest('base64url')}`;
}

export const causes = [
    { name: 'wrong path', path: '/helthy', status: 404, code: 'no_route', reason: /no route matches this path/ },
    { name: 'expired token', route: 'account', path: '/account', status: 401, code: 'token_expired', reason: /token expired/ },
    { name: 'rate limit', route: 'search', path: '/search', status: 429, code: 'rate_limited', reason: /rate limit is 1 per 3600 s/ },
    { name: 'dead upstream', route: 'stock', path: '/stock', status: 502, code: 'upstream_connect_failed', reason: /Connection refused/ },
    { name: 'slow upstream', route: 'reports', path: '/reports', status: 504, code: 'upstream_timeout', reason: /timed out waiting for the response/ },
    { name: 'upstream 5xx', route: 'orders', path: '/orders', status: 503, code: 'upstream_status', reason: /upstream responded with 503/ },
    { name: 'throwing module', route: 'prices', path: '/prices', status: 500, code: 'module_failed', reason: /no price list/ },
    { name: 'bad certificate', route: 'payments', path: '/payments', status: 502, code: 'upstream_tls_failed', reason: /TLS handshake failed: unable to (get local issuer|verify the first) certificate/ },
];

const listen = (server) => new Promise((done) => server.listen(0, '127.0.0.1', () => done(server.address().port)));

// /reports never responds, and /orders responds with 503. Any other path gets the status in ?status=, or 200.
function respond(request, response) {
    const url = new URL(request.url, 'http://upstream');
    if (url.pathname === '/reports') return;
    response.statusCode = url.pathname === '/orders' ? 503 : Number(url.searchParams.get('status') ?? 200);
    response.setHeader('Set-Cookie', 'session=upstream-secret');
    response.end('from the upstream');
}

async function configure(gateway, upstreamUrl, tlsUrl) {
    const route = (name, more) => gateway.put('route', { name, paths: [`/${name}`], methods: ['GET'], ...more });
    await gateway.put('service', { name: 'shop', urls: [upstreamUrl] });
    await gateway.put('service', { name: 'stock', urls: [`http://127.0.0.1:${await freePort()}`], retries: 0 });
    await gateway.put('service', { name: 'reports', urls: [upstreamUrl], requestTimeout: '100ms', retries: 0 });
    await gateway.put('service', { name: 'payments', urls: [tlsUrl], retries: 0 });
    await gateway.put('secret', { name: 'signing', data: SECRET });
    await gateway.module('pricing', `export function requestHandler() { throw new Error('no price list'); }`, { limits: { cpu: '1s' } });
    await route('healthy', { service: 'shop' });
    await route('account', { service: 'shop', policies: { auth: { jwt: { secret: 'signing', issuer: ISSUER, audience: 'shop' } } } });
    await route('search', { service: 'shop', rateLimit: 1, ratePeriod: '1h' });
    await route('stock', { service: 'stock' });
    await route('reports', { service: 'reports' });
    await route('orders', { service: 'shop' });
    await route('prices', { modules: ['pricing'] });
    await route('payments', { service: 'payments' });
    assert.equal((await gateway.proxy('/search')).status, 200); // uses up the rate limit
}

/** Returns {gateway, causes, upstreamUrl, ca, provoke(cause), provokeAll(), stop()}. */
export async function startFailingGateway(config = {}) {
    const ca = new TestCa(); // which the gateway does not trust
    const { cert, key } = ca.issue(['127.0.0.1']);
    const servers = [http.createServer(respond), https.createServer({ cert, key }, respond)];
    const [port, tlsPort] = await Promise.all(servers.map(listen));
    const upstreamUrl = `http://127.0.0.1:${port}`;
    const gateway = new Gateway(config);
    async function stop() {
        if (gateway.child) await gateway.remove();
        for (const server of servers) server.close().closeAllConnections();
        rmSync(ca.dir, { recursive: true, force: true });
    }

    // Sends a request that fails for that cause, and waits until the gateway has recorded it.
    async function provoke(cause) {
        const headers = cause.route === 'account' ? { Authorization: `Bearer ${tokenFor(-3600)}` } : {};
        const response = await gateway.proxy(`${cause.path}?email=ada@example.com`, { headers });
        assert.equal(response.status, cause.status, `${cause.name}: ${response.text}`);
        await until(`the failure of ${cause.name} is recorded`, async () =>
            (await gateway.admin('GET', '/api/v1/failures')).json.data.some((f) => f.path === cause.path && f.code === cause.code));
        return response;
    }

    async function provokeAll() {
        for (const cause of causes) await provoke(cause);
    }

    try {
        await gateway.start();
        await configure(gateway, upstreamUrl, `https://127.0.0.1:${tlsPort}`);
    } catch (error) {
        await stop();
        throw error;
    }
    return { gateway, causes, upstreamUrl, ca, provoke, provokeAll, stop };
}
