// "dgate docker" with a mock of the engine. tests/docker has the tests with a real one.
import assert from 'node:assert/strict';
import { once } from 'node:events';
import { closeSync, openSync, readFileSync, rmSync } from 'node:fs';
import http from 'node:http';
import { join } from 'node:path';
import test, { after, before } from 'node:test';
import { driveChromium, missing } from '../lib/chromium.mjs';
import { Clock } from '../lib/clock.mjs';
import { close, openConsole } from '../lib/console.mjs';
import { dgate } from '../lib/dgate.mjs';
import { ADMIN, ADMIN_KEY, MockDocker, startProvider } from '../lib/docker.mjs';
import { freePort, Gateway, until, withGateway } from '../lib/gateway.mjs';

const HASH = '$apr1$H6uskkkW$IgXLP6ewTrSuBkTrqE8wj/';
const LOGIN = { authorization: `Basic ${btoa('admin:test')}` };
const TAGS = ['traefik.entrypoints.web.address=:80', 'traefik.certificatesresolvers.le', `traefik.http.middlewares.login.basicauth.users=admin:${HASH}`];
const upstream = http.createServer(({ socket, url, headers }, response) => response.end(JSON.stringify({ address: socket.localAddress, url, headers })));
const clock = new Clock();
const socket = join(clock.dir, 'docker.sock');
const docker = new MockDocker();
let gateway, provider, port;
let count = 1;

before(async () => {
    await once(upstream.listen(0, '0.0.0.0'), 'listening');
    port = upstream.address().port;
    await docker.listen(socket);
    gateway = await new Gateway({
        workers: 1, admin: { ...ADMIN, port: await freePort() }, proxy: { tls: { port: 0 } }, acme: { directory: `https://127.0.0.1:${port}/` },
        namespaces: [{ name: 'docker', tags: TAGS }],
        sites: { 'http://file.test': { respond: 202 }, 'http://near.test': { namespace: 'docker', respond: 202, '/admin': { access: '192.0.2.1' } } },
    }, { env: clock.env }).start();
    provider = startProvider(docker, gateway, clock.env);
});
after(async () => {
    await provider?.stop();
    await gateway?.remove();
    docker.close();
    upstream.close().closeAllConnections();
    clock.remove();
});

const admin = async (path, method = 'GET', body = undefined) => (await gateway.admin(method, `/api/v1/${path}`, body, { headers: { 'X-DGate-Key': ADMIN_KEY } })).json.data;
const visit = (url, headers) => gateway.proxy(url.replace(/^[^/]*\/?/, '/'), { headers: { host: url.split('/')[0], ...headers } });
const eventually = (what, check) => until(what, check, undefined, 50).catch((error) => assert.fail(`${error.message}\n${provider.log.slice(-1000)}`));
const responds = (url, status) => eventually(`${url} responds ${status}`, async () => (await visit(url)).status === status);
const findings = async () => (await admin('attention')).map((f) => `${f.check} ${f.name}: ${f.message}`).join('\n');
const reports = (pattern) => eventually(`a finding matches ${pattern}`, async () => pattern.test(await findings()));
const run = (name, labels, more) => docker.run(name, labels, { address: `127.0.0.${++count}`, port, ...more });
const addressOf = (container) => Object.values(container.NetworkSettings.Networks)[0].IPAddress;
const prefixed = (prefix, labels) => Object.fromEntries(Object.entries(labels).map(([key, value]) => [prefix + key, value]));
const router = (name, rule, options = {}, middleware = {}) => ({
    'traefik.enable': 'true', ...prefixed(`traefik.http.routers.${name}.`, { rule, ...options }), ...prefixed('traefik.http.middlewares.m.', middleware),
});
const ofCompose = (project, service) => prefixed('com.docker.compose.', { project, service, 'container-number': '1' });

// Returns once the provider has applied all earlier events.
async function settle() {
    const host = `mark${count}.test`;
    run(host, { 'dgate.site': `http://${host}` });
    await responds(host, 200);
}

async function statusesOf(...urls) {
    const statuses = [];
    await settle();
    for (const url of urls) statuses.push((await visit(url)).status);
    return statuses;
}

async function reached(url, headers) {
    const addresses = new Set();
    for (let i = 0; i < 4; i++) addresses.add((await visit(url, headers)).json.address);
    return addresses;
}

async function restartProvider(meanwhile, env) {
    assert.deepEqual(await provider.stop(), [0, null]);
    await meanwhile();
    provider = startProvider(docker, gateway, { ...clock.env, ...env });
    await settle();
}

test('recorded events: a container has traffic only while it is ready', async () => {
    const text = readFileSync('tests/vectors/docker_events.json', 'utf8').replaceAll('172.17.0.', '127.0.1.').replaceAll('"PrivatePort":80', `"PrivatePort":${port}`);
    const statuses = {};
    for (const { name, events, containers } of JSON.parse(text)) {
        docker.containers = containers;
        for (const event of events) docker.emit(event);
        await settle();
        statuses[name] = (await visit('web.test')).status;
    }
    assert.deepEqual(statuses, {
        create: 503, start: 503, healthy: 200, reload: 200, pause: 503, unpause: 200, disconnect: 503, connect: 200, 'stop signal': 503, restart: 200, unhealthy: 503, remove: 503,
    });
    clock.advance(31);
    await responds('web.test', 404);
});

test('replicas share a service, the newest labels win, and a stopping container stays out', async () => {
    const labels = { ...ofCompose('shop', 'web'), 'dgate.site': 'http://shop.test' };
    const [a, b] = [run('shop-1', labels), run('shop-2', labels)];
    run('shop-run', { ...labels, 'com.docker.compose.oneoff': 'True' });
    run('rival', { ...labels, ...ofCompose('rival', 'web') });
    await reports(/rival: site http:..shop.test gets no requests/);
    assert.deepEqual(await reached('shop.test'), new Set([a, b].map(addressOf)));
    await restartProvider(() => docker.announce('kill', a, { signal: '15' }));
    assert.deepEqual(await reached('shop.test'), new Set([addressOf(b)]));
    const c = run('shop-3', { ...labels, 'dgate.auth.users.admin': HASH, 'dgate.headers.X-Note': "a: 'b' #c", 'dgate.rateLimit': '[50/1s, 500/1m]' });
    await responds('shop.test', 401);
    assert.deepEqual(await reached('shop.test', LOGIN), new Set([addressOf(c)]));
    assert.equal((await visit('shop.test', LOGIN)).headers['x-note'], "a: 'b' #c");
    docker.remove(c);
    await responds('shop.test', 200);
});

test('a new version takes the requests before the old one stops, once it has as many containers', async () => {
    const start = (name, version, more) => run(name, { ...ofCompose('roll', 'web'), 'com.docker.compose.config-hash': version, 'dgate.site': 'http://roll.test' }, more);
    const all = [start('roll-1', 'a'), start('roll-2', 'a'), start('roll-3', 'b')];
    await settle();
    assert.deepEqual(await reached('roll.test'), new Set(all.map(addressOf)));
    all.push(start('roll-4', 'b'));
    await reports(/roll-1: .*a newer version has replaced it/);
    assert.deepEqual(await reached('roll.test'), new Set(all.slice(2).map(addressOf)));
    for (const container of all.splice(0, 3)) docker.remove(container);
    all.push(start('roll-5', 'b', { ImageID: 'next', port: await freePort() }));
    await reports(/roll-4: .*replaced/);
    assert.deepEqual(await reached('roll.test'), new Set([addressOf(all[0])]), 'the old one serves until the new one listens');
    for (const container of all) docker.remove(container);
});

test('a second container takes no guard from the first', async () => {
    const guarded = (name) => router(name, `Host(\`two.test\`) && Path(\`/${name}\`)`, { middlewares: name });
    const login = (name) => ({ 'traefik.enable': 'true', [`traefik.http.middlewares.${name}.basicauth.users`]: `admin:${HASH}` });
    const open = (name) => ({ 'traefik.enable': 'true', [`traefik.http.middlewares.${name}.compress`]: 'true' });
    const all = [
        run('two', router('two', 'Host(`two.test`)')),
        run('copied', { ...guarded('copied'), ...login('copied') }),
        run('shadowed', guarded('shadowed')),
        run('definer', { ...ofCompose('proxy', 'gateway'), ...login('shadowed') }),
        run('built', { ...ofCompose('two', 'built'), ...guarded('built'), ...login('built') }),
    ];
    const statuses = () => settle().then(() => Promise.all(['copied', 'shadowed', 'built'].map(async (name) => (await visit(`two.test/${name}`)).status)));
    assert.deepEqual(await statuses(), [401, 401, 401]);
    all.push(run('copy', { ...guarded('copied'), ...open('copied') }), run('shadow', open('shadowed')));
    all.push(run('same-image', prefixed('com.docker.compose.', { project: 'two', service: 'built' })));
    assert.deepEqual(await statuses(), [401, 503, 401]);
    for (const container of all) docker.remove(container);
});

test('a route that uses the resources of a removed container blocks no update', async () => {
    const labels = { 'dgate.site': 'http://lent.test', 'dgate.auth.users.admin': HASH };
    const lent = run('lent', labels);
    await settle();
    const { service, policies } = await admin('route/docker/site@lent.test');
    for (const [name, more] of [['plain', {}], ['login', { policies }]])
        await admin('route', 'PUT', { name, namespace: 'docker', hosts: ['near.test'], paths: [`/${name}`], methods: ['*'], service, ...more });
    const statuses = () => settle().then(() => Promise.all(['near.test/plain', 'near.test/login', 'lent.test'].map(async (url) => (await visit(url, LOGIN)).status)));
    docker.remove(lent);
    assert.deepEqual(await statuses(), [502, 401, 503]);
    await reports(/lent.test@docker has no container, but is still used by route/);
    const again = run('lent', labels);
    assert.deepEqual(await statuses(), [200, 200, 200]);
    await restartProvider(() => docker.remove(again));
    for (const name of ['plain', 'login']) await admin(`route/docker/${name}`, 'DELETE');
    clock.advance(31);
    await eventually('the service is deleted', async () => !(await admin(`service/docker/${service}`)));
});

test('middlewares apply, and their values are literal', async () => {
    run('strip', router('strip', 'Host(`m.test`) && PathPrefix(`/api`)', { middlewares: 'login@file,m' }, { 'stripPrefix.prefixes': '/api' }));
    run('text', router('text', 'Host(`m.test`)', { middlewares: 'm' }, prefixed('headers.customRequestHeaders.', { 'X-Text': '${HOME} {secret.a}', 'X-Api-Key': 'hidden' })));
    await settle();
    assert.equal((await visit('m.test/api/a')).status, 401);
    assert.equal((await visit('m.test/API/a')).status, 400);
    assert.equal((await visit('m.test/api/a?b', LOGIN)).json.url, '/a?b');
    const { headers } = (await visit('m.test')).json;
    assert.deepEqual([headers['x-text'], headers['x-api-key'], headers.host], ['${HOME} {secret.a}', 'hidden', 'm.test']);
    assert.doesNotMatch(JSON.stringify(await admin('route?namespace=docker')), /hidden/);
});

test('the inspection has the health and the network mode, as on Podman', async () => {
    const cases = [{ health: 'healthy' }, { health: 'starting' }, { health: 'unhealthy' }, { mode: 'host', address: '' }];
    const all = cases.map((more, i) => run(`pod${i}`, { 'dgate.site': `http://pod${i}.test` }, { HostConfig: undefined, ...more }));
    assert.deepEqual(await statusesOf(...all.map((_, i) => `pod${i}.test`)), [200, 503, 503, 200]);
    for (const container of all) docker.remove(container);
});

test('a stopped router holds requests for a guard, and for 30 s against a wider router', async () => {
    const start = (project, path, ...options) => run(`${project}-${path}`, { ...ofCompose(project, path), ...router(path, `Host(\`s.test\`) && PathPrefix(\`/${path}\`)`, ...options) });
    const guard = { middlewares: 'login@file' };
    const first = [start('blue', 'same'), start('blue', 'login', guard), start('blue', 'weaker', guard), start('blue', 'other', guard), start('blue', 'api'), start('blue', 'admin', guard),
        run('maintenance', router('maintenance', 'Host(`t.test`) || Host(`u.test`)'))];
    await settle();
    const others = [start('green', 'same'), start('green', 'login', guard), start('green', 'weaker'), start('green', 'other', { middlewares: 'm' }, { 'ipallowlist.sourcerange': '127.0.0.0/8' }),
        run('s', router('s', 'Host(`s.test`)')), run('t', router('t', 'Host(`t.test`)')),
        run('old', router('old', 'Host(`v.test`) || Host(`s.test`) && Path(`/old`)'), { State: 'exited' })];
    for (const container of first) docker.setState(container, 'exited');
    docker.remove(first[1]);
    assert.deepEqual(await statusesOf('s.test/same', 's.test/login', 't.test', 's.test/old'), [200, 401, 200, 200]);
    assert.deepEqual(await statusesOf('s.test/weaker', 's.test/api', 's.test/admin', 'u.test'), [503, 503, 503, 503]);
    clock.advance(31);
    await responds('s.test/api', 200);
    await restartProvider(() => {});
    assert.deepEqual(await statusesOf('s.test/api', 's.test/old', 's.test/admin', 's.test/weaker', 's.test/other'), [200, 200, 503, 503, 503]);
    for (const container of first) docker.remove(container);
    assert.deepEqual(await statusesOf('s.test/weaker', 's.test/other'), [503, 200], 'a removed router yields to another guard, but not to none');
    for (const container of others) docker.remove(container);
});

test('a removed router keeps its guard against a wider one of equal priority', async () => {
    const guarded = run('tie-admin', router('tie-admin', 'Host(`tie.test`) && PathPrefix(`/admin`)', { priority: '5', middlewares: 'login@file' }));
    const open = run('tie', router('tie', 'Host(`tie.test`)', { priority: '5' }));
    assert.deepEqual(await statusesOf('tie.test/admin', 'tie.test'), [401, 200]);
    docker.remove(guarded);
    assert.deepEqual(await statusesOf('tie.test/admin', 'tie.test'), [503, 200]);
    await restartProvider(() => {});
    assert.deepEqual(await statusesOf('tie.test/admin', 'tie.test'), [503, 200]);
    docker.remove(open);
});

test("a stopped container's middleware yields, but its guard not to another project", async () => {
    const define = (project, name, labels, State) => run(name, { ...ofCompose(project, name), 'traefik.enable': 'true', ...prefixed('traefik.http.middlewares.', labels) }, { State });
    const all = [
        define('a', 'a-old', { 'plain.headers.framedeny': 'true', 'guard.ipallowlist.sourcerange': '192.0.2.1', 'only.ipallowlist.sourcerange': '192.0.2.1' }, 'exited'),
        define('b', 'b-old', { 'own.ipallowlist.sourcerange': '192.0.2.1' }, 'exited'),
        define('b', 'b-new', { 'plain.compress': 'true', 'guard.compress': 'true', 'own.basicauth.users': `admin:${HASH}` }, 'running'),
        ...['plain', 'guard', 'own', 'only'].map((name) => run(name, router(name, `Host(\`${name}.test\`)`, { middlewares: name }))),
    ];
    assert.deepEqual(await statusesOf('plain.test', 'guard.test', 'own.test', 'only.test'), [200, 503, 401, 403]);
    for (const container of all) docker.remove(container);
});

test('a label sets the status of the HTTPS redirect, and its removal restores 307', async () => {
    const labels = { ...ofCompose('moved', 'web'), 'dgate.site': 'moved.localhost' };
    for (const [more, status] of [[{ 'dgate.redirectHttps': '308' }, 308], [{}, 307]]) {
        const container = run(`moved${status}`, { ...labels, ...more });
        await responds('moved.localhost', status);
        docker.remove(container);
    }
});

test('the first certificate waits for a running container, and outlasts it', async () => {
    const container = run('late', { 'dgate.site': 'late.example.com' }, { State: 'created' });
    const seen = [];
    for (const state of ['created', 'running', 'exited']) {
        docker.setState(container, state);
        await settle();
        seen.push(Boolean((await admin('domain/docker/late.example.com@docker')).acme));
    }
    assert.deepEqual(seen, [false, true, true]);
    docker.remove(container);
});

test('matchers keep the priority of their routers', async () => {
    const rules = ['Header(`X-A`, `1`)', 'Method(`GET`) && Path(`/get`)', 'Query(`a=1`)', 'ClientIP(`192.0.2.0/24`)', 'Method(`OPTIONS`)', 'ClientIP(`127.0.0.0/8`) && Path(`/near`)'];
    const all = rules.map((rule, i) => run(`when${i}`, router(`when${i}`, `Host(\`w.test\`) && ${rule}`, { priority: `${100 - i}` })));
    all.push(run('else', router('else', 'Host(`w.test`)', { middlewares: 'login@file' })));
    await settle();
    for (const [method, path, headers, expected] of [['OPTIONS', '/', { 'x-a': '1' }, 0], ['GET', '/get?a=1', {}, 1], ['OPTIONS', '/?a=1', {}, 2], ['OPTIONS', '/near', {}, 4],
        ['GET', '/near', {}, 5], ['HEAD', '/get', {}, 401], ['POST', '/get', {}, 401], ['GET', '/?a=2', {}, 401]]) {
        const response = await gateway.proxy(path, { method, headers: { host: 'w.test', ...headers } });
        assert.equal(response.status === 200 ? all.map(addressOf).indexOf(response.json.address) : response.status, expected, `${method} ${path}`);
    }
    for (const container of all) docker.remove(container);
});

test('redirects, prefixes and limits apply, and ignored options get a message', async () => {
    const redirect = { 'redirectregex.regex': '^https?://(.*)/old/(.*)', 'redirectregex.replacement': 'https://${1}/new/$2' };
    const cases = [['m,login@file', redirect], ['login@file,m', redirect], ['m', { 'addprefix.prefix': '/app' }], ['m', { 'ratelimit.average': '1', 'ratelimit.period': '1h30m500ms' }],
        ['m', { 'buffering.maxrequestbodybytes': '3' }], ['m', { 'retry.attempts': '2' }], ['m', { 'headers.sslProxyHeaders.X-Forwarded-Proto': 'https' }]];
    const all = cases.map(([middlewares, middleware], i) => run(`use${i}`, router(`use${i}`, `Host(\`use${i}.test\`)`, { middlewares }, middleware)));
    all.push(run('noop', router('noop', 'Host(`noop.test`)', { middlewares: 'm', service: 'noop@internal' }, redirect)));
    assert.deepEqual(await statusesOf('noop.test/old/a', 'noop.test'), [307, 503]);
    assert.deepEqual(await statusesOf('use0.test/a', 'use1.test/old/a', 'use3.test', 'use3.test', 'use6.test'), [401, 401, 200, 429, 200]);
    assert.equal((await visit('use0.test/old/a/b?c')).headers.location, 'https://use0.test/new/a/b?c');
    assert.equal((await visit('use1.test/x/old/a', LOGIN)).headers.location, 'https://use1.test/x/new/a');
    assert.equal((await visit('use2.test/a?b')).json.url, '/app/a?b');
    assert.equal((await gateway.proxy('/', { method: 'POST', body: 'four', headers: { host: 'use4.test' } })).status, 413);
    assert.deepEqual((await admin('route/docker/use3@use3.test')).rateWindows, ['2/10801s burst 1']);
    assert.equal((await admin('route/docker/use5@use5.test')).retries, 1);
    await reports(/use6: it is served without sslProxyHeaders/);
    for (const container of all) docker.remove(container);
});

test("an allowlist gets a warning for the bridge's address, and closes with forwardedHeaders.insecure", async () => {
    const Networks = { bridge: { IPAddress: '127.0.0.1', Gateway: '172.18.0.1', IPv6Gateway: 'fd00::1' } };
    const all = [
        run('gateway', {}, { NetworkSettings: { Networks } }),
        run('narrow', { 'dgate.site': 'http://narrow.test', 'dgate.access': '[172.16.0.0/15]' }),
        run('four', { 'dgate.site': 'http://four.test', 'dgate.access': '[172.16.0.0/12]' }),
        run('six', router('six', 'Host(`six.test`)', { middlewares: 'm' }, { 'ipallowlist.sourcerange': 'fc00::/7' })),
    ];
    await reports(/four: .*allowlist contains 172.18.0.1/);
    await reports(/six: .*allowlist contains fd00::1/);
    assert.doesNotMatch(await findings(), /narrow: /);
    await admin('namespace', 'PUT', { name: 'docker', tags: [...TAGS, 'traefik.entrypoints.web.forwardedHeaders.insecure=true'] });
    assert.deepEqual(await statusesOf('four.test', 'six.test', 'm.test'), [503, 503, 200]);
    await admin('namespace', 'PUT', { name: 'docker', tags: TAGS });
    for (const container of all) docker.remove(container);
});

test('a broken router closes alone, and doctor says why', async () => {
    const uses = { middlewares: 'm' };
    const cases = [
        [{ middlewares: 'absent' }, {}, 'no enabled container defines it'],
        [uses, { 'plugin.x.y': '1' }, 'type plugin is not supported'],
        [uses, { 'basicauth.usersfile': '/users' }, 'usersfile is not supported'],
        [uses, { 'basicauth.users': 'admin:plain' }, 'USER:HASH'],
        [uses, { 'chain.middlewares': 'm' }, 'circular'],
        [uses, { 'ipallowlist.sourcerange': 'office' }, 'no IP address'],
        [uses, { 'compress.encodings': 'zip' }, 'encodings'],
        [uses, { 'forwardauth.address': gateway.adminUrl }, 'admin API'],
        [uses, {}, 'define it differently'],
        [{ middleware: 'm' }, {}, 'middleware is not supported'],
        [{ entrypoints: 'other' }, {}, 'not declared'],
        [{ service: 'api@internal' }, {}, 'not defined by this container'],
        [{ rule: 'Host(`bad.test`) && Path(`/12`) && !ClientIP(`192.0.2.1`)' }, {}, 'ClientIP is not supported'],
        [{ rule: 'Host(`bad.test`) && Path(`/13`) && Query(`a`, `b`)', middlewares: 'login@file' }, {}, 'repeated parameter'],
        [{ rule: 'Host(`bad.test`) && Path(`/14`) && ClientIP(`office`)' }, {}, 'IP addresses'],
        [uses, { 'ratelimit.averge': '1' }, 'averge is not supported'],
        [uses, { 'buffering.maxrequestbodybytes': '1MB' }, 'must be a number'],
        [uses, { 'redirectregex.regex': '^http://[^?]+/17', 'redirectregex.replacement': '/' }, 'both the host and the path'],
    ];
    const all = cases.map(([options, middleware], i) => run(`bad${i}`, router(`bad${i}`, `Host(\`bad.test\`) && Path(\`/${i}\`)`, options, middleware)));
    all.push(run('wide', router('wide', 'Host(`bad.test`)')), run('shy', { 'traefik.http.routers.shy.rule': 'Host(`shy.test`)' }));
    await reports(/shy: its traefik labels need traefik.enable=true/);
    for (const [i, [, , reason]] of cases.entries()) {
        assert.equal((await visit(`bad.test/${i}`)).status, 503, reason);
        assert.match(await findings(), new RegExp(`container_not_routed bad${i}: .*${reason}`));
    }
    assert.deepEqual([(await visit('bad.test')).status, (await visit('shy.test')).status], [200, 404]);
    for (const container of all) docker.remove(container);
});

test('labels name nothing outside their container, and take no host from the file', async () => {
    await admin('secret', 'PUT', { name: 'a', namespace: 'docker', data: 'x' });
    const cases = [
        { upstream: gateway.adminUrl }, { folder: gateway.dir }, { guard: 'a' }, { '/a': './a.ts' }, { namespace: 'default' }, { auth: '{usersFile: users}' },
        { 'auth.credentials': 'a' }, { 'auth.forward': gateway.adminUrl }, { 'headers.A': '${HOME}' }, { 'headers.request.A': '{secret.a}' },
        { 'headers.request.Secrets': '[{name: A, secret: a}]' }, { port: '80@a' }, { rateLimit: 'often' }, { 'cors.__proto__.a': 'b' },
    ];
    const all = cases.map((labels, i) => run(`label${i}`, prefixed('dgate.', { site: `http://label${i}.test`, ...labels })));
    all.push(run('host', { 'dgate.site': 'http://host.test' }, { network: 'host', port: gateway.adminPort }));
    all.push(run('self', { 'dgate.site': 'http://self.test' }, { address: '127.0.0.1', port: gateway.adminPort }));
    all.push(run('apart', { 'dgate.site': 'http://apart.test' }, { network: 'other' }));
    const closed = all.map(({ Names }) => Names[0].slice(1));
    all.push(run('thief', router('thief', 'Host(`file.test`, `near.test`) && Path(`/a`)')));
    await reports(/thief: .*near.test has routes[^]*host file.test/);
    for (const name of closed) {
        assert.equal((await visit(`${name}.test`)).status, 503, name);
        assert.match(await findings(), new RegExp(`container_not_routed ${name}: `));
    }
    for (const host of ['file.test', 'near.test']) assert.equal((await visit(`${host}/a`)).status, 202);
    for (const container of all) docker.remove(container);
});

test("no label opens a site's guarded path", async () => {
    const all = [
        run('opener', router('opener', 'Host(`near.test`) && PathPrefix(`/admin/a`)', { priority: '1000' })),
        run('hostless', router('hostless', 'PathPrefix(`/admin/b`)', { priority: '1000' })),
        run('twin', { 'dgate.site': 'http://near.test', 'dgate./admin/c.access': 'false' }),
    ];
    assert.deepEqual(await statusesOf('near.test/admin/a', 'near.test/admin/b', 'near.test/admin/c', 'near.test/a'), [403, 403, 403, 202]);
    for (const container of all) docker.remove(container);
    await settle();
});

test('a guarded router outlasts its container and the provider, until its route is deleted', async () => {
    run('site', { 'dgate.site': 'http://g.test' });
    const gone = [
        run('guarded', router('guarded', 'Host(`g.test`) && PathPrefix(`/admin`)', { middlewares: 'login@file' })),
        run('open', router('open', 'Host(`g.test`) && PathPrefix(`/open`)')),
        run('certified', { 'dgate.site': 'app.example.com' }),
    ];
    await responds('app.example.com', 307);
    await restartProvider(() => gone.forEach((container) => docker.remove(container)));
    assert.equal((await visit('g.test/open')).status, 503);
    clock.advance(31);
    await reports(/guarded: router guarded had a guard/);
    assert.deepEqual([(await visit('g.test/admin')).status, (await visit('g.test/open')).status], [503, 200]);
    assert.equal((await admin('domain/docker/app.example.com@docker')).acme, true, 'a domain keeps its certificate');
    await admin('route/docker/guarded@g.test', 'DELETE');
    clock.advance(31);
    await eventually('the router is gone', async () => !/guarded: /.test(await findings()));
    assert.equal((await visit('g.test/admin')).status, 200);
});

test('the guard of an entry point covers every router', async () => {
    await admin('namespace', 'PUT', { name: 'docker', tags: [...TAGS, 'traefik.entrypoints.web.http.middlewares=login@file'] });
    await responds('m.test', 401);
    assert.equal((await visit('g.test')).status, 503);
    await admin('namespace', 'PUT', { name: 'docker', tags: TAGS });
    await responds('m.test', 200);
});

test('errors of Docker change nothing, and its restart heals', async () => {
    const lastChange = async () => (await admin('history?resource=route&limit=1'))[0];
    const previous = await lastChange();
    assert.equal(previous.author, 'token:docker:docker');
    for (const [failure, pattern] of [[[500, []], /responds 500/], [[200, null], /not a list/]]) {
        docker.failure = failure;
        clock.advance(31);
        await reports(pattern);
    }
    docker.close();
    await reports(/docker_provider docker: .*Docker at unix:/);
    await Object.assign(docker, { failure: undefined, version: '1.41' }).listen(socket);
    docker.announce('kill', docker.containers.find(({ Names }) => Names[0] === '/shop-1'), { signal: '15' });
    await eventually('the finding ends', async () => !/docker_provider/.test(await findings()));
    assert.deepEqual(await lastChange(), previous);
    await settle();
    assert.deepEqual([...docker.methods], ['GET']);
});

test('a gateway that lost its data gets the routes again', async () => {
    await gateway.stop();
    rmSync(gateway.config.storage.dir, { recursive: true });
    await Object.assign(gateway, { exit: undefined, log: '' }).start();
    await responds('m.test', 200);
});

test('doctor names the container of a route, and a silent provider', async () => {
    run('deaf', { 'dgate.site': 'http://deaf.test' }, { port: await freePort() });
    await responds('deaf.test', 502);
    await reports(/rival: /);
    const doctor = async () => (await dgate(gateway.dir, ['doctor', '--admin', gateway.adminUrl], { env: { DGATE_ADMIN_TOKEN: ADMIN_KEY } })).stdout;
    assert.match(await doctor(), /source: Container\/deaf/);
    const { token } = await admin('token', 'PUT', { name: 'own', roles: 'docker:editor' });
    await restartProvider(async () => {
        clock.advance(31);
        assert.match(await doctor(), /dgate docker is silent/);
        docker.close();
        await docker.listen(0);
    }, { DGATE_ADMIN_TOKEN: token });
    await eventually('the finding ends', async () => !/docker_provider/.test(await findings()));
});

test('the console shows why a container has no route, and the container of each route', { skip: missing }, async (t) => {
    const browser = await driveChromium();
    t.after(() => browser.close());
    const page = await openConsole(browser, gateway);
    await page.getByRole('button', { name: /key or/i }).click();
    await page.getByLabel('Key or token').fill(ADMIN_KEY);
    await page.keyboard.press('Enter');
    await page.getByText('gets no requests').waitFor();
    await page.getByRole('link', { name: 'Container rival' }).click();
    await page.getByText('Container strip').first().waitFor();
    await close(page);
});

test('it rejects an unknown kind of DOCKER_HOST, and uses a token also without a login', async () => {
    const { status, stderr } = await dgate(gateway.dir, ['docker', '--admin', gateway.adminUrl], { env: { DOCKER_HOST: docker.host.replace(/^\w+/, 'ssh') } });
    assert.deepEqual([status, /unix:..PATH/.test(stderr)], [2, true]);
    await provider.stop();
    await withGateway({ workers: 1, namespaces: [{ name: 'docker' }] }, async (open) => {
        provider = startProvider(docker, open);
        await eventually('the token is used', async () => (await open.admin('GET', '/api/v1/token/docker:docker')).json.data?.lastUsedAt);
    });
});

test('it exits when Docker deletes a mounted socket, so that its container gets the new one', async (t) => {
    const O_PATH = 0o10000000; // holds on to the file, as a mount does
    const engine = await new MockDocker().listen(`${socket}2`);
    const fd = openSync(`${socket}2`, O_PATH);
    t.after(() => closeSync(fd));
    engine.close();
    const env = { DGATE_ADMIN_TOKEN: ADMIN_KEY, DOCKER_HOST: `unix:///proc/${process.pid}/fd/${fd}` };
    const { status, stderr } = await dgate(gateway.dir, ['docker', '--admin', gateway.adminUrl], { env });
    assert.deepEqual([status, /deleted the mounted socket/.test(stderr)], [1, true]);
});

test('the guide shows the files that tests/docker runs', () => {
    const guide = readFileSync('docs/guides/operations/docker.md', 'utf8');
    for (const name of ['compose.yaml', 'config.yaml']) assert.ok(guide.includes(readFileSync(`packaging/docker/${name}`, 'utf8')), name);
});
