// Rules and ListenerSets that take requests from another namespace: the reports, and kubernetes.reject_host_takeovers.
import assert from 'node:assert/strict';
import { after, before, test } from 'node:test';
import { cli } from '../lib/cli.mjs';
import { request, until } from '../lib/gateway.mjs';
import { ingress } from '../lib/ingress.mjs';
import { gateway, httpRoute, MockCluster, namespace, object } from '../lib/kubernetes.mjs';

const cluster = new MockCluster();
const { api } = cluster;
let pod;

const since = (year, each) => ({ ...each, metadata: { ...each.metadata, creationTimestamp: `${year}-01-01T00:00:00Z` } });
const rule = (year, name, host, path = '/', annotations = {}) => since(year, ingress(name, host, { [path]: name.split('/')[0] }, annotations));

function listenerSet(year, ns, ...hosts) {
    const listeners = hosts.map((hostname, i) => ({ name: `l${i}`, port: 80, protocol: 'HTTP', hostname }));
    const route = httpRoute(`${ns}/route`, ns, { parentRefs: [{ kind: 'ListenerSet', name: 'set' }] });
    delete route.spec.hostnames;
    return [since(year, object(route.apiVersion, 'ListenerSet', `${ns}/set`, { spec: { parentRef: { namespace: 'shop', name: 'main' }, listeners } })), route];
}

const ask = async (host, path = '/') => (await request(`http://${pod.address}:${cluster.httpPort}${path}`, { headers: { Host: host } })).text;
const serves = (host, expected, path) => until(`${expected} serves ${host}`, async () => (await ask(host, path)) === expected, 30000);
const hasEvent = (name, reason, text = /./) => until(`${name} has ${reason}`,
    () => api.list('Event').some((e) => e.involvedObject.name === name && e.reason === reason && text.test(e.message)), 30000);
const recordOf = (line) => api.list('ConfigMap').find((each) => each.data.owners.split('\n').includes(line))?.metadata.name;
const isRecorded = (line) => until(`"${line}" is recorded`, () => recordOf(line), 30000);

// The record's next fetch fails, so it arrives after the others.
function delayRecord(line) {
    let failures = 0;
    api.intercept = (call, response) => call.name === recordOf(line) && failures++ === 0 && api.fail(call, response, 503, { 'Retry-After': '1' });
}

async function takers() {
    const findings = (await pod.admin('GET', '/api/v1/doctor')).json.data;
    return findings.filter(({ check }) => check === 'host_takeover').map((each) => each.sourceObject).sort();
}

async function restartRejecting(change = () => {}) {
    await pod.stop();
    change();
    pod = await cluster.startPod({ kubernetes: { reject_host_takeovers: true } });
}

before(async () => {
    await cluster.start();
    const main = gateway('shop/main');
    main.spec.allowedListeners = { namespaces: { from: 'All' } };
    api.put(main, namespace('blog'));
    for (const name of ['shop/shop', 'blog/blog']) await cluster.addBackend(name);
    api.put(
        rule(2020, 'shop/wild', '*.shop.test'), rule(2021, 'shop/own', 'own.shop.test'), rule(2021, 'blog/below', 'pay.shop.test'),
        rule(2020, 'shop/any', undefined), rule(2021, 'blog/named', 'blog.test'), rule(2021, 'blog/longer', undefined, '/login'),
        rule(2020, 'shop/shared', '*.shared.test', '/', { 'dgate.io/share-hosts-with': 'blog' }), rule(2021, 'blog/invited', 'a.shared.test'),
        listenerSet(2021, 'shop', 'set.test', '*.sets.test'), listenerSet(2020, 'blog', 'set.test'));
    pod = await cluster.startPod({ kubernetes: { reject_host_takeovers: false } });
});
after(() => cluster.remove());

test('with false, a takeover is served, with an Event and a finding', async () => {
    assert.deepEqual([await ask('pay.shop.test'), await ask('blog.test'), await ask('x.test', '/login')], ['blog', 'blog', 'blog']);
    await cluster.serves('set', 'blog', pod);
    for (const name of ['below', 'named', 'longer', 'set']) await hasEvent(name, 'HostTakeover');
    assert.deepEqual(await takers(), ['Ingress/blog/below', 'Ingress/blog/longer', 'Ingress/blog/named', 'ListenerSet/blog/set']);
    assert.match((await cli(pod.adminUrl, 'doctor -o table')).stdout, /pay.shop.test takes requests from \*.shop.test of namespace shop/);
    api.put(listenerSet(2020, 'blog', 'other.test'));
    await until('the finding ends', async () => (await takers()).length === 3, 30000);
});

test('true rejects it, until the other namespace agrees', async () => {
    for (const line of ['* shop', '*.shop.test shop', 'own.shop.test shop', 'pay.shop.test blog']) await isRecorded(line);
    await restartRejecting(() => delayRecord('*.shop.test shop'));
    assert.deepEqual([await ask('pay.shop.test'), await ask('blog.test'), await ask('x.test', '/login')], ['shop', 'shop', 'shop']);
    assert.equal(await ask('a.shared.test'), 'blog');
    await hasEvent('below', 'HostTakeoverRejected');
    api.put(rule(2020, 'shop/any', undefined, '/', { 'dgate.io/share-hosts-with': '*' }));
    await serves('blog.test', 'blog');
    await serves('x.test', 'blog', '/login');
});

test('an older object takes nothing by an edit, also on a new pod', async () => {
    api.put(rule(2022, 'shop/first', 'a.first.test'));
    for (const line of ['a.first.test shop', 'shop/main:80:set.test shop', 'shop/main:80:*.sets.test shop']) await isRecorded(line);
    const check = async () => {
        assert.deepEqual([await ask('edit.shop.test'), await ask('a.first.test'), await ask('b.first.test')], ['shop', 'shop', 'blog']);
        assert.deepEqual([await cluster.ask('set', pod), await cluster.ask('a.sets', pod), await cluster.ask('other', pod)], ['shop', 'shop', 'blog']);
    };
    await restartRejecting(() => api.put(
        rule(2010, 'blog/edited', 'edit.shop.test'), rule(2010, 'blog/cover', '*.first.test'),
        listenerSet(2020, 'blog', 'other.test', 'set.test', 'a.sets.test')));
    await check();
    await hasEvent('set', 'HostTakeoverRejected', /listener l1 is not served/);
    for (const line of ['*.first.test blog', 'a.first.test,shop,blog first']) await isRecorded(line);
    await restartRejecting();
    await check();
});

test('by default, a wildcard keeps its hosts from new rules', async () => {
    await pod.stop();
    pod = await cluster.startPod();
    api.put(rule(2020, 'shop/any', undefined), rule(2010, 'blog/new', 'new.shop.test'), rule(2030, 'blog/free', 'free.test'));
    await hasEvent('new', 'HostTakeoverRejected');
    await serves('free.test', 'blog');
    assert.equal(await ask('new.shop.test'), 'shop');
});
