// Counts the requests to outside services that keep failing: docs/guides/security/sandbox.md.
// Each bound follows from the time that has passed, so it holds on any machine.
import assert from 'node:assert/strict';
import test from 'node:test';
import { ExternalEtcd } from '../lib/external_etcd.mjs';
import { Gateway, until } from '../lib/gateway.mjs';
import { jobFails } from '../lib/jobs.mjs';
import { problem } from '../lib/mock_acme.mjs';
import { failingResolver, mockApi, MockDns01, SERVFAIL } from '../lib/mock_dns01.mjs';
import { addGuardedRoute, beginLogin, logIn, mockProvider, signToken } from '../lib/mock_provider.mjs';

// Returns the most calls that fit into that time: some at once, then pauses that double.
function allowed(seconds, [atOnce, first, max]) {
    let calls = atOnce;
    for (let pause = first, at = first; at <= seconds; pause = Math.min(2 * pause, max), at += pause) calls++;
    return calls;
}

function assertBackoff(t, name, calls, seconds, rule) {
    const text = `${name}: ${calls} calls in ${Math.round(seconds)} s`;
    t.diagnostic(text);
    assert.ok(calls > 0 && calls <= allowed(seconds, rule), text);
}

const THROTTLED = [429, '{"error":"too_many_requests"}', { 'Retry-After': 3600 }];
const client = { clientId: 'gateway', clientSecret: 'client' };
const oauth = (type) => (tokenUrl) => ({ upstreamModifier: { name: 'dgate:upstream-auth', options: { type, service: 'api', tokenUrl, ...client } } });
const llm = (tokenUrl) => ({ llm: { models: { m: [{ service: 'api', oauth: { tokenUrl, ...client } }] } } });
const introspection = (url) => ({ auth: { module: { name: 'dgate:introspection', options: { url, audience: 'app', ...client } } } });
const discovery = (issuer) => ({ auth: { jwt: { issuer, audience: 'app' } } });
const jwks = (issuer) => ({ auth: { jwt: { issuer, jwksUri: issuer, audience: 'app' } } });
const TOKEN = [200, '{"access_token":"t","expires_in":86400}'];

// Route name -> [its policies, the provider's response, the rule for allowed()].
const PROVIDERS = {
    'token-rejected': [oauth('client_credentials'), TOKEN, [2, 1, 3600]],
    'llm-token-rejected': [llm, TOKEN, [2, 1, 3600]],
    'token-down': [oauth('client_credentials'), [500], [3, 1, 30]],
    'token-throttled': [oauth('client_credentials'), THROTTLED, [1, 3600, 3600]],
    'subject-rejected': [oauth('token_exchange'), [400, '{"error":"invalid_grant"}'], [3, 1, 30]],
    'introspection-down': [introspection, [500], [3, 1, 30]],
    'introspection-throttled': [introspection, THROTTLED, [1, 3600, 3600]],
    'discovery-down': [discovery, [500], [1, 30, 30]],
    'discovery-throttled': [discovery, THROTTLED, [1, 300, 300]],
    'jwks-down': [jwks, [500], [1, 30, 30]],
    'jwks-throttled': [jwks, THROTTLED, [1, 300, 300]],
};

async function identityProviders(t) {
    const world = await MockDns01.create(t);
    const service = await mockApi(t, () => [401, '{}']);
    const gateway = await world.start({ secrets: [{ name: 'client', data: 'secret' }], services: [{ name: 'api', urls: [service.url] }] });
    const rows = [];
    for (const [name, [policies, response, rule]] of Object.entries(PROVIDERS)) {
        const { url, paths } = await mockApi(t, () => response);
        const target = policies === llm ? {} : { service: 'api' };
        await gateway.put('route', { name, paths: [`/${name}/**`], methods: ['POST'], stripPath: true, tags: ['public'], ...target, policies: policies(url) });
        const headers = { Authorization: `Bearer ${signToken({ iss: url })}`, 'Content-Type': 'application/json' };
        const options = { method: 'POST', headers, body: '{"model":"m","messages":[]}' };
        rows.push({ name, rule, calls: paths, send: () => gateway.proxy(`/${name}/v1/chat/completions`, options) });
    }
    for (const [name, response, rule] of [['refresh-down', [500, ''], [1, 30, 300]], ['refresh-throttled', THROTTLED, [1, 300, 300]]]) {
        const provider = await mockProvider(t);
        provider.refresh = () => response;
        await addGuardedRoute(gateway, name, { login: { issuer: provider.url, clientId: 'app', refresh: '1m', callback: `/${name}-login` } }, service.url);
        const session = await logIn(gateway, `/${name}`);
        rows.push({ name, rule, calls: provider.refreshTokens, send: () => gateway.proxy(`/${name}`, session) });
    }
    const began = Date.now();
    for (let i = 0; i < 60; i++) {
        await Promise.all(rows.map((row) => row.send()));
        world.clock.advance(10);
    }
    for (const { name, calls, rule } of rows) assertBackoff(t, name, calls.length, 600 + (Date.now() - began) / 1000, rule);

    const reported = async () => {
        const { data } = (await gateway.admin('GET', '/api/v1/attention')).json;
        return data.filter((f) => f.check === 'token_rejected').map((f) => f.name).sort();
    };
    assert.deepEqual(await reported(), ['llm-token-rejected', 'token-rejected']);
    world.clock.advance(301);
    await until('the findings end', async () => (await reported()).length === 0);
}

async function callsOfRequests(t) {
    const REQUESTS = 20;
    const gateway = await new Gateway({ workers: 1, secrets: [{ name: 'client', data: 'secret' }] }).start();
    t.after(() => gateway.remove());
    const app = await mockApi(t, () => [404]);
    await gateway.put('service', { name: 'app', urls: [app.url] });

    // Each request has a new token. Returns the list of calls.
    async function callsOf(name, policies, response = [500]) {
        const { url, paths } = await mockApi(t, () => response);
        await gateway.put('service', { name, urls: [url] });
        await gateway.put('route', { name, paths: [`/${name}`], service: 'app', policies: policies(url) });
        for (let i = 0; i < REQUESTS; i++) await gateway.proxy(`/${name}`, { headers: { Authorization: `Bearer t${i}`, Accept: 'text/html' } });
        await until(`${name} is called`, () => paths.length > 0);
        return paths;
    }
    const calls = {
        mirror: await callsOf('mirror', () => ({ mirror: { targets: [{ service: 'mirror' }] } })),
        'forward auth': await callsOf('forward', (url) => ({ auth: { forward: { url } } })),
        'error pages': await callsOf('pages', () => ({ errorPages: { upstream: '4xx', service: 'pages', paths: { '4xx': '/page' } } })),
        introspection: await callsOf('introspection', introspection),
    };
    const began = Date.now();
    const rejected = await callsOf('wrong-secret', introspection, [401, '{"error":"invalid_client"}']);
    assertBackoff(t, 'a wrong client secret', rejected.length, (Date.now() - began) / 1000, [10, 1, 30]);

    const provider = await mockProvider(t);
    provider.code = () => [500, ''];
    await addGuardedRoute(gateway, 'login', { login: { issuer: provider.url, clientId: 'app' } }, app.url);
    for (let i = 0; i < REQUESTS; i++) await (await beginLogin(gateway, '/login'))();
    assert.equal(provider.codes, REQUESTS);
    for (const [name, { length }] of Object.entries(calls)) assert.ok(length <= REQUESTS, `${name}: ${length} calls`);
}

async function healthChecks(t) {
    const gateway = await new Gateway({ workers: 2 }).start();
    t.after(() => gateway.remove());
    const { url, paths } = await mockApi(t, () => [500]);
    const began = Date.now();
    await gateway.put('service', { name: 'app', urls: [url], healthPath: '/health', healthInterval: '300ms' });
    await until('ten checks have failed', () => paths.length >= 10, 60000);
    assertBackoff(t, 'health checks', paths.length, (Date.now() - began) / 1000, [3, 0.2, 0.2]);
}

async function clusterStore(t) {
    const etcd = new ExternalEtcd();
    await etcd.start();
    const gateway = new Gateway({ workers: 1, node_id: 'a', cluster: { enabled: true, endpoints: etcd.endpoint } });
    t.after(async () => {
        etcd.setCut(false);
        await gateway.remove();
        await etcd.remove();
    });
    await gateway.start();
    const times = [];
    etcd.relay.on('connection', () => times.push(Date.now()));
    etcd.setCut(true);
    await until('ten connections are spread over a second', () => times.at(-1) - times.at(-10) > 1000 && times.at(-10) - times[0] > 2000, 120000);
    etcd.setCut(false);
    await until('the node accepts a change', () => gateway.put('secret', { name: 'a', data: 'b' }), 60000);
}

const collector = (status) => async (t) => {
    const world = await MockDns01.create(t);
    const { url, paths } = await mockApi(t, () => [status]);
    const began = Date.now();
    const gateway = await world.start({
        otlp: { endpoint: url, logs: true, metrics_interval_ms: 1000 },
        secrets: [{ name: 'client', data: 'secret' }],
        services: [{ name: 'api', urls: [url] }],
        routes: [{ name: 'a', paths: ['/'], service: 'api', policies: oauth('client_credentials')(url) }], // each request logs its failure
    });
    const signals = ['/v1/traces', '/v1/logs', '/v1/metrics'];
    const calls = (signal) => paths.filter((path) => path === signal).length;
    await until('each signal was sent five times', () => gateway.proxy('/').then(() => signals.every((signal) => calls(signal) >= 5)), 120000, 200);
    for (const signal of signals) {
        // Metrics give up a body after five attempts, and the next one has its own.
        const longest = signal === '/v1/metrics' && status === 503 ? 1.5 : 24;
        assertBackoff(t, `${signal}, ${status}`, calls(signal), (Date.now() - began) / 1000, [2, 0.75, longest]);
    }
};

async function nameServer(t) {
    const world = await MockDns01.create(t);
    const { queries } = (world.resolver = await failingResolver(t, SERVFAIL));
    const began = Date.now();
    const gateway = await world.start({
        services: [{ name: 'srv', discover: { srv: '_http._tcp.discovered.test' } }, { name: 'host', urls: ['http://named.test.'] }],
        routes: ['srv', 'host'].map((name) => ({ name, paths: [`/${name}`], service: name })),
    });
    // c-ares repeats a query with the same ID.
    const lookups = (label) => new Set(queries.filter((q) => q.includes(label)).map((q) => q.slice(0, 2))).size;
    const send = () => Promise.all([gateway.proxy('/srv'), gateway.proxy('/host')]);
    await until('four rounds have failed', () => send().then(() => lookups('discovered') >= 4), 60000, 50);
    const seconds = (Date.now() - began) / 1000;
    assertBackoff(t, 'SRV', lookups('discovered'), seconds, [2, 1, 8]);
    assertBackoff(t, 'A and AAAA', lookups('named'), seconds, [6, 1 / 6, 1 / 6]); // three queries each, in control and the worker
}

const minutesOf = (finding) => (Date.parse(finding.nextAttemptAt) - Date.parse(finding.failedAt)) / 60000;

async function certificateAuthority(t) {
    const world = await MockDns01.create(t);
    const { acme, clock } = world;
    const failAt = (step) => (acme.intercept = ({ path }) => (path.startsWith(step) ? problem(500, 'serverInternal') : undefined));
    failAt('/directory');
    const gateway = await world.start({ domains: [{ name: 'a', patterns: ['a.test'], acme: true }] });
    assert.deepEqual([minutesOf(await jobFails(gateway, 'acme', /directory/)), acme.requests.length], [1, 4]);
    failAt('/finalize');
    clock.advance(60);
    assert.deepEqual([minutesOf(await jobFails(gateway, 'acme', /finalize/)), acme.sentTo('/finalize').length], [2, 4]);
    acme.validate = () => 'no such host';
    clock.advance(120);
    assert.equal(minutesOf(await jobFails(gateway, 'acme', /no such host/)), 20);
    acme.validate = () => undefined;
    failAt('/renewal');
    clock.advance(1200);
    await until('the poll fails', () => gateway.log.includes('cannot get renewal information'), 60000);
    assert.equal(acme.sentTo('/renewal').length, 1);
}

async function dnsProvider(t) {
    const world = await MockDns01.create(t);
    world.provider.respond = () => [500];
    const gateway = await world.start({ domains: [{ name: 'a', patterns: ['*.a.test'], acme: true, dns01: world.dns01 }] });
    assert.equal(minutesOf(await jobFails(gateway, 'acme', /present/)), 20);
    assert.equal(minutesOf(await jobFails(gateway, 'acme_cleanup', /cleanup/)), 1);
    assert.deepEqual(world.provider.paths, [...Array(3).fill('/present'), ...Array(3).fill('/cleanup')]);
}

const CASES = {
    'the CA': certificateAuthority,
    'an OTLP collector that is overloaded': collector(503),
    'an OTLP collector that rejects the key': collector(401),
    'identity providers': identityProviders,
    'a name server': nameServer,
    'a DNS provider': dnsProvider,
    'services that each request calls': callsOfRequests,
    'a service with health checks': healthChecks,
    etcd: clusterStore,
};

test('calls back off during a lasting failure of', { concurrency: 3 }, async (t) => {
    await Promise.all(Object.entries(CASES).map(([name, run]) => t.test(name, run)));
});
