// Pods that share state through an external etcd.
import assert from 'node:assert/strict';
import { spawn } from 'node:child_process';
import { readFileSync, rmSync, writeFileSync } from 'node:fs';
import { after, before, test } from 'node:test';
import { driveChromium, missing } from '../lib/chromium.mjs';
import { cli } from '../lib/cli.mjs';
import { close, openConsole } from '../lib/console.mjs';
import { filesWith, newKey } from '../lib/encryption.mjs';
import { freePort, request, temporaryDirectory, until } from '../lib/gateway.mjs';
import { filter, moduleObject, policy } from '../lib/ingress.mjs';
import { gateway, httpRoute, MockCluster, namespace, secret, verdict } from '../lib/kubernetes.mjs';
import { logIn, MockProvider } from '../lib/mock_provider.mjs';
import { endings, openStream } from '../lib/revocation.mjs';
import { withTimetable } from '../lib/schedules.mjs';
import { hasState, routeWith, statefulPod, storageObjects } from '../lib/shared_state.mjs';

const cluster = new MockCluster();
const { api } = cluster;
const provider = new MockProvider();
const etcdDir = temporaryDirectory();
const key = newKey();
let etcd;
let endpoints;
let pods = [];

// Only shared state allows read_only: false.
const config = () => ({ cluster: { enabled: true, endpoints }, storage: { encryption_key: key.text }, admin: { read_only: false } });
const askAll = (name, path) => Promise.all(pods.map((pod) => cluster.ask(name, pod, path)));
const allRespond = (name, path, expected) => until(`all pods respond ${expected} to ${name}.test${path}`, async () => (await askAll(name, path)).every((each) => each === expected), 30000);
const login = (pod) => logIn({ proxy: (path, { headers }) => pod.gateway('login', path, headers) }, '/');

async function replacePods(options) {
    await Promise.all(pods.map((pod) => pod.remove()));
    pods = [];
    while (pods.length < 3) pods.push(await statefulPod(cluster, config(), options));
    await Promise.all(pods.map((pod) => pod.start()));
    await hasState(...pods);
}

before(async () => {
    const peer = `http://127.0.0.1:${await freePort()}`;
    endpoints = `http://127.0.0.1:${await freePort()}`;
    etcd = spawn('etcd', ['--name', 'one', '--data-dir', etcdDir, '--listen-client-urls', endpoints, '--advertise-client-urls', endpoints,
        '--listen-peer-urls', peer, '--initial-advertise-peer-urls', peer, '--initial-cluster', `one=${peer}`, '--logger', 'zap', '--log-level', 'error'], { stdio: 'ignore' });
    await Promise.all([cluster.start(), provider.start()]);
    api.put(namespace('kube-system'), namespace('team'), gateway('shop/main', [{ name: 'http', port: 80, protocol: 'HTTP', allowedRoutes: { namespaces: { from: 'All' } } }]));
    for (const path of ['shop/blue', 'shop/green', 'team/blue']) await cluster.addBackend(path);
    api.put(
        ...storageObjects('shop/kv'), secret('shop/client', { secret: 'hidden' }),
        policy('shop/login', { auth: { oidc: { issuer: provider.url, clientId: 'app', secret: 'client/secret' } } }), routeWith('shop/login', filter('Policy', 'login')),
        policy('shop/quota', { quota: { name: 'calls', limit: 5, per: 'month' } }), routeWith('shop/quota', filter('Policy', 'quota')),
        policy('shop/rate', { limits: { rateLimit: 4, ratePeriod: '1h', rateScope: 'cluster', rateBlock: 4 } }), routeWith('shop/rate', filter('Policy', 'rate')));
    await until('etcd is healthy', async () => (await request(`${endpoints}/health`)).status === 200);
    await replacePods();
});

after(async () => {
    await Promise.all([cluster.remove(), provider.stop()]);
    etcd?.kill('SIGKILL');
    rmSync(etcdDir, { recursive: true, force: true, maxRetries: 5 });
});

test('one pod wins a compareAndSet, and all read its value', async () => {
    const outcomes = await Promise.all(pods.map((pod, i) => cluster.ask('kv', pod, `/set/race/${i}`)));
    assert.deepEqual(outcomes.toSorted(), ['false', 'false', 'true']);
    assert.deepEqual(await askAll('kv', '/read/race'), Array(3).fill(String(outcomes.indexOf('true'))));
    await allRespond('kv', '/get/race', String(outcomes.indexOf('true')));
    await api.until('Module', 'shop', 'kv', (m) => verdict(m.status?.conditions, 'StorageShared') === 'True');
});

test('a cluster rate limit counts the requests of other pods', async () => {
    for (let i = 0; i < 4; i++) assert.equal(await cluster.ask('rate', pods[0]), 'blue');
    await until('the bucket is empty on another pod', async () => await cluster.ask('rate', pods[1]) === 429, 30000, 500);
    await cluster.ask('kv', pods[2], '/read/race'); // it catches up with the log
    assert.equal(await cluster.ask('rate', pods[2]), 429);
});

test('the admin API covers all pods, and changes state but no resources', async () => {
    const names = pods.map((pod) => pod.config.node_id).sort();
    const admin = (...args) => pods[0].admin(...args);
    assert.deepEqual((await admin('GET', '/api/v1/cluster/members')).json.data.map((each) => each.id).sort(), names);
    assert.equal((await admin('GET', '/api/v1/cluster/compare')).json.data.equal, true);
    const route = (await admin('GET', '/api/v1/route?namespace=shop')).json.data.find((each) => each.tags.includes('kubernetes:HTTPRoute/shop/kv'));
    const started = await admin('POST', '/api/v1/traces', { namespace: 'shop', route: route.name });
    assert.ok(started.status < 300, started.text);
    await askAll('kv', '/get/race');
    await until('the trace has a request of each pod', async () => {
        const { requests } = (await admin('GET', `/api/v1/traces/${started.json.data.id}`)).json.data;
        return requests.map((each) => each.node).sort().join() === names.join();
    });
    assert.equal((await admin('GET', '/api/v1/stats/route?nodes=all')).status, 200);
    assert.equal((await admin('PUT', '/api/v1/namespace', { name: 'other' })).json.code, 'read_only');
    assert.equal((await admin('GET', '/api/v1/whoami')).json.data.sharesState, true);
    assert.equal(await pods[0].probe('/readyz?state=perhaps'), 400);
    assert.equal(await pods[0].probe('/api/v1/cluster/status'), 404);
});

test('admin.read_only covers the shared state too', async () => {
    const pod = await (await statefulPod(cluster, { ...config(), admin: { read_only: true } })).start();
    await hasState(pod);
    assert.equal((await pod.admin('POST', '/api/v1/usage/reset', { namespace: 'shop', quota: 'calls', caller: 'ada' })).json.code, 'read_only');
    assert.equal((await pod.admin('GET', '/api/v1/whoami')).json.data.sharesState, undefined);
    await pod.remove();
});

test('a backup fails, because it would lack the shared state, and keeps the old file', async () => {
    const file = `${pods[0].dir}/backup.json`;
    writeFileSync(file, 'old');
    for (const command of [['backup'], ['cluster', 'snapshot']]) {
        const { status, stderr } = await cli(pods[0].adminUrl, [...command, file]);
        assert.equal(status, 1);
        assert.match(stderr, /would lack the pods' shared state: back up etcd or its volumes/);
    }
    assert.equal(readFileSync(file, 'utf8'), 'old');
    assert.match((await cli(pods[0].adminUrl, 'export')).stdout, /HTTPRoute\/shop\/kv/);
});

test('a lock excludes the other pods', async () => {
    const source = `import { lock } from "dgate/storage";
export async function requestModifier(ctx) { ctx.response().send(String(await lock("report", { ttl: 600 }) !== null)); }`;
    api.put(moduleObject('shop/lock', { source }), routeWith('shop/lock', filter('Module', 'lock')));
    for (const pod of pods) await until('the pod has the route', async () => (await pod.admin('GET', '/api/v1/route?namespace=shop')).text.includes('HTTPRoute/shop/lock'));
    assert.deepEqual((await askAll('lock')).toSorted(), ['false', 'false', 'true']);
});

test('storage outlives the only route of its namespace, but not the Namespace', async () => {
    api.put(...storageObjects('team/team'));
    await allRespond('team', '/get/k', 'null');
    assert.equal(await cluster.ask('team', pods[0], '/set/k/first'), 'true');
    const deleteObjects = async () => {
        for (const kind of ['HTTPRoute', 'Module']) api.delete(kind, 'team', 'team');
        for (const pod of pods) await until('the namespace is gone', async () => (await pod.admin('GET', '/api/v1/namespace/team')).status === 404);
    };
    await deleteObjects();
    api.put(...storageObjects('team/team'));
    await allRespond('team', '/read/k', 'first');

    await deleteObjects();
    api.delete('Namespace', undefined, 'team');
    await until('a pod has deleted the state', () => pods.some((pod) => pod.log.includes('deleted the shared state of the former Namespace team')));
    api.put(namespace('team'), ...storageObjects('team/team'));
    await allRespond('team', '/read/k', 'null');
    assert.equal(await cluster.ask('team', pods[0], '/set/k/second'), 'true');

    // The pods see a new Namespace, but cannot confirm that the old one is gone.
    const { serve } = api;
    api.serve = (call, response) => (call.resource === 'namespaces' && call.name ? api.fail(call, response, 403) : serve.call(api, call, response));
    api.expire(() => {
        api.delete('Namespace', undefined, 'team');
        api.put(namespace('team'));
    });
    await allRespond('team', '/get/k', 503);
    await until('the failure is logged', () => pods.some((pod) => pod.log.includes('cannot read Namespace team')));
    assert.notEqual(await cluster.ask('kv', pods[0], '/get/race'), 503);
    api.serve = serve;
    await allRespond('team', '/get/k', 'null');
});

// It follows the test above, because a pod limits its warnings about these checks.
test('the check of a deleted Namespace obeys Retry-After', async (t) => {
    const isCheck = (r) => r.resource === 'namespaces' && r.name === 'brief';
    t.after(() => void (api.intercept = () => false));
    api.intercept = (r, response) => isCheck(r) && api.fail(r, response, 429, { 'Retry-After': '2' });
    let uid = 0;
    await until('it is checked twice', () => {
        api.put({ ...namespace('brief'), metadata: { name: 'brief', uid: `brief-${uid++}` } });
        return api.requests.filter(isCheck).length > 1;
    }, 30000, 200);
    const [rejected, repeated] = api.requests.filter(isCheck);
    assert.ok(repeated.time - rejected.time >= 2000);
});

test('pods of another Kubernetes cluster neither use nor delete the state', async () => {
    assert.equal(await cluster.ask('team', pods[0], '/set/kept/yes'), 'true');
    const own = ['kube-system', 'team'].map((name) => ({ ...namespace(name), metadata: { name, uid: api.get('Namespace', undefined, name).metadata.uid } }));
    const replace = (objects) => api.expire(() => {
        for (const { metadata } of objects) api.delete('Namespace', undefined, metadata.name);
        api.put(...objects);
    });
    replace([namespace('kube-system'), namespace('team')]);
    await allRespond('team', '/get/kept', 503);
    await allRespond('kv', '/get/race', 503);
    assert.match((await pods[0].admin('GET', '/api/v1/attention')).text, /belongs to another Kubernetes cluster/);
    replace(own);
    await allRespond('team', '/read/kept', 'yes');
});

test("a logout ends the session's stream on another pod", async () => {
    const source = 'import { eventStream } from "dgate/pubsub"; export const requestModifier = () => eventStream(["news"]);';
    api.put(moduleObject('shop/events', { source }), routeWith('shop/events', filter('Policy', 'login'), filter('Module', 'events')));
    const url = `http://${pods[1].address}:${await cluster.targetPort()}/`;
    const sessions = [await login(pods[0]), await login(pods[0])];
    const streams = await Promise.all(sessions.map(({ headers }) => until('the stream opens', () => openStream(url, { ...headers, Host: 'events.test' }), 30000)));
    for (const [i, { headers }] of sessions.entries()) {
        assert.equal(streams[i].ended, undefined);
        await pods[0].gateway('login', '/_logout', headers);
        assert.deepEqual(await endings([streams[i]]), ['aborted']);
    }
});

test('a login and a quota survive replacing every pod, and cron runs once', (t) => withTimetable(async (table) => {
    const { headers } = await login(pods[0]);
    const loggedIn = (pod) => until('the pod knows the session', async () => (await pod.gateway('login', '/', headers)).text === 'blue');
    await Promise.all(pods.map(loggedIn));
    assert.deepEqual(await askAll('quota'), Array(3).fill('blue'));
    api.put(moduleObject('shop/job', { source: table.source('job'), schedules: ['* * * * *'] }));

    await replacePods({ env: table.clock.env });
    for (const pod of pods) assert.equal((await pod.gateway('login', '/', headers)).text, 'blue');
    const statuses = [];
    for (let i = 0; i < 3; i++) statuses.push((await pods[1].gateway('quota')).status);
    assert.deepEqual(statuses, [200, 200, 429]);
    const [row] = (await pods[1].admin('GET', '/api/v1/usage?namespace=shop')).json.data;
    assert.equal(row.used, 5);
    await t.test('the console offers to reset the quota', { skip: missing }, async () => {
        const browser = await driveChromium();
        try {
            const page = await openConsole(browser, pods[1], '#/usage');
            await page.getByRole('button', { name: 'Reset calls of' }).waitFor();
            await close(page);
        } finally {
            await browser.close();
        }
    });
    assert.equal((await pods[2].admin('POST', '/api/v1/usage/reset', { namespace: 'shop', quota: 'calls', caller: row.caller })).status, 200);
    await cluster.serves('quota', 'blue', pods[1]);
    assert.deepEqual(filesWith(etcdDir, 'refreshToken').concat(filesWith(etcdDir, 'idToken')), []);

    await pods[0].gateway('login', '/_logout', headers);
    assert.equal((await pods[0].gateway('login', '/', headers)).status, 401);
    await until('another pod has ended the session', async () => (await pods[1].gateway('login', '/', headers)).status === 401);

    const schedule = async (pod) => (await pod.admin('GET', '/api/v1/schedules/shop/job')).json.data;
    await until('the schedule has a state', async () => (await pods[0].admin('POST', '/api/v1/module/shop/job/run', {})).status === 202);
    for (let i = 0; i < 2; i++) {
        await until('no run is in progress', async () => (await schedule(pods[0])).lastRun?.status === 'succeeded', 30000);
        const time = table.skip();
        for (const pod of pods) {
            await until('the pod has the run', async () => {
                const { lastRun } = await schedule(pod);
                return Date.parse(lastRun?.scheduledTime) === time && lastRun.status === 'succeeded';
            }, 30000);
        }
        assert.equal(table.calls.filter((call) => call.scheduledTime === time).length, 1);
    }
    api.delete('Module', 'shop', 'job');
}));

test('a reload keeps the state available', async () => {
    const [pod] = pods;
    const from = pod.log.length;
    const value = await cluster.ask('kv', pod, '/get/race');
    const seen = new Set();
    writeFileSync(pod.file, JSON.stringify({ ...pod.config, tags: ['reloaded'] }));
    pod.child.kill('SIGHUP');
    await until('the workers are replaced', async () => {
        for (const path of ['/get/race', '/read/race']) seen.add(await cluster.ask('kv', pod, path));
        return pod.log.includes('reloaded: control and 1 worker', from);
    }, 30000);
    assert.deepEqual([...seen], [value]);
    await hasState(pod);
});

test('without etcd, routes change, a new pod serves stateless routes, and the others respond 503', async () => {
    const { headers } = await login(pods[0]);
    const value = await cluster.ask('kv', pods[0], '/get/race');
    let late;
    const source = 'import { get } from "dgate/storage"; const race = get("race"); export const requestModifier = (ctx) => ctx.response().send(String(race));';
    api.put(moduleObject('shop/top', { source }), routeWith('shop/top', filter('Module', 'top')));
    etcd.kill('SIGSTOP');
    try {
        api.put(httpRoute('shop/plain', 'blue'));
        await allRespond('plain', '/', 'blue');
        late = await (await statefulPod(cluster, config())).start();
        pods.push(late);
        api.put(httpRoute('shop/plain', 'green'));
        await allRespond('plain', '/', 'green');
        assert.deepEqual([await late.probe('/readyz'), await late.probe('/readyz?state=required')], [200, 503]);
        for (const [name, path] of [['kv', '/get/race'], ['kv', '/read/race'], ['kv', '/set/a/b'], ['top', '/'], ['login', '/'], ['login', '/_logout'], ['quota', '/'], ['rate', '/']]) {
            const response = await late.gateway(name, path, headers);
            assert.deepEqual([response.status, response.json?.code], [503, 'state_unavailable'], name + path);
        }
        for (const path of ['usage', 'schedules']) assert.equal((await late.admin('GET', `/api/v1/${path}`)).status, 503);
        assert.match((await late.admin('GET', '/metrics')).text, /^dgate_kubernetes_state_loaded 0$/m);
        assert.equal(await cluster.ask('kv', pods[0], '/get/race'), value);
        assert.equal((await pods[0].gateway('login', '/', headers)).text, 'blue');
    } finally {
        etcd.kill('SIGCONT');
    }
    await hasState(late);
    assert.equal(await late.probe('/readyz?state=preferred'), 200);
    await allRespond('kv', '/get/race', value);
    await allRespond('top', '/', value);
    assert.equal((await late.gateway('login', '/', headers)).text, 'blue');
});

test('pods that do not have a module yet leave its schedule state alone', async () => {
    api.silence('modules');
    api.put(moduleObject('shop/yearly', { source: 'export default { scheduled() {} };', schedules: ['0 0 1 1 *'] }));
    const ahead = await (await statefulPod(cluster, config())).start();
    await hasState(ahead);
    const schedule = async () => (await ahead.admin('GET', '/api/v1/schedules/shop/yearly')).json.data;
    for (const runs of [1, 2]) {
        await until('a run starts', async () => (await ahead.admin('POST', '/api/v1/module/shop/yearly/run', {})).status === 202);
        await until(`run ${runs} has ended`, async () => (await schedule()).lastRun?.status === 'succeeded');
        await askAll('kv', '/read/race');
        assert.equal((await schedule()).runs, runs);
    }
    assert.equal((await pods[0].admin('GET', '/api/v1/module/shop/yearly')).status, 404);
});
