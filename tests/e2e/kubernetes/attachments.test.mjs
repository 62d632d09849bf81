// Policies and Modules on Ingresses, counts per rule, credential documents and outdated CRDs, against the mock API server.
import assert from 'node:assert/strict';
import { after, before, test } from 'node:test';
import { cli } from '../lib/cli.mjs';
import { request, until } from '../lib/gateway.mjs';
import { echoServer, filter, ingress, moduleObject, policy } from '../lib/ingress.mjs';
import { CONTROLLER, endpointSlice, httpRoute, MockCluster, object, secret, service, verdict } from '../lib/kubernetes.mjs';

const cluster = new MockCluster();
const { api } = cluster;
const crds = {};
let echo, pod;

const ingressClass = (name, annotations = {}) => object('networking.k8s.io/v1', 'IngressClass', name, { metadata: { annotations }, spec: { controller: CONTROLLER } });
const on = (kind, name) => ({ targetRefs: [{ group: 'networking.k8s.io', kind, name }] });
const get = (name, headers = {}, path = '/') => request(`http://127.0.0.1:${cluster.httpPort}${path}`, { headers: { Host: `${name}.test`, ...headers } });
const status = async (...args) => (await get(...args)).status;
const becomes = (expected, ...args) => until(`${args[0]} responds ${expected}`, async () => (await status(...args)) === expected, 30000);
const event = (name, pattern) => until(`${name} has the Event ${pattern}`, () => api.list('Event').find((e) => e.involvedObject.name === name && pattern.test(`${e.reason}: ${e.message}`)), 30000);
const key = (text) => ({ 'X-Api-Key': text });
const schemaOf = async (kind) => JSON.parse((await cli('http://127.0.0.1:1', `schema ${kind} -o json`)).stdout);

before(async () => {
    await cluster.start();
    echo = await echoServer('app');
    crds['modules.dgate.io'] = await schemaOf('Module');
    crds['policies.dgate.io'] = await schemaOf('Policy');
    delete crds['policies.dgate.io'].spec.versions[0].schema.openAPIV3Schema.properties.spec.properties.compress;
    api.intercept = ({ resource, name }, response) => resource === 'customresourcedefinitions' && response.end(JSON.stringify(crds[name]));
    api.put(object('v1', 'Service', 'dgate/dgate', { spec: { type: 'LoadBalancer' } }), service('shop/app'), endpointSlice('shop/app-1', 'app', echo.port), ingressClass('dgate'));
    pod = await cluster.startPod({ kubernetes: { module_namespaces: ['dgate', 'shop'] } });
});
after(async () => {
    await cluster.remove();
    echo.close();
});

test('doctor names an outdated CRD and its fix, until it is applied', async () => {
    const findings = async () => (await pod.admin('GET', '/api/v1/attention')).json.data.filter((f) => f.job === 'kubernetes_crds');
    const [finding, ...others] = await until('the CRD is reported', async () => (await findings()).length > 0 && findings());
    assert.match(JSON.stringify(finding), /policies\.dgate\.io is older .* spec\.compress; run: dgate schema Policy \| kubectl apply/);
    assert.deepEqual(others, []);
    crds['policies.dgate.io'] = await schemaOf('Policy');
    await until('the finding ends', async () => (await findings()).length === 0, 70000);
});

test("a class's Policy and Module guard its Ingresses, which need consent to weaken them", async () => {
    const staff = (annotations) => ingress('shop/staff', 'staff.test', { '/': 'app' }, annotations, { ingressClassName: 'staff' });
    const appending = (text) => ({ source: `export const requestModifier = (ctx) => ctx.request().headers.append("X-Seen", "${text}");` });
    const guard = { ...on('IngressClass', 'staff'), auth: { credentials: 'keys', key: {} } };
    api.put(
        secret('dgate/keys', { ada: 'key-of-ada' }), policy('dgate/staff', guard), ingressClass('staff', { 'dgate.io/modules': 'mark' }),
        moduleObject('shop/mark', appending('own')), staff({ 'dgate.io/modules': 'mark' }));
    await event('staff', /^Closed: IngressClass staff: Module dgate\/mark not found/);
    assert.equal(await status('staff', key('key-of-ada')), 503);

    api.put(moduleObject('dgate/mark', appending('class')));
    await becomes(401, 'staff');
    assert.equal(JSON.parse((await get('staff', key('key-of-ada'))).text).headers['x-seen'], 'class, own');
    await api.until('Policy', 'dgate', 'staff', (p) => verdict(p.status?.conditions, 'Accepted') === 'True');

    api.put(staff({ 'auth-url': `http://127.0.0.1:${echo.port}/auth` }));
    await event('staff', /^Closed: OverrideNotAllowed: .*auth of Policy dgate\/staff/);
    assert.equal(await status('staff', { Cookie: 'session=ada' }), 503);
    api.put(policy('dgate/staff', { ...guard, allowOverride: ['auth'] }));
    await becomes(200, 'staff', { Cookie: 'session=ada' });
});

test('a credential document has groups and an expiry, and a mistake in it locks out only its key', async () => {
    const entries = {
        'ada.yaml': 'key: key-of-ada\ngroups: [admins]\nexpires: 2999-01-01\n',
        'bob.json': JSON.stringify({ key: 'key-of-bob', groups: ['guests'] }),
        'cy.yaml': 'key: key-of-cy\ngroups: [admins]\nexpires: 2020-01-01T00:00:00Z',
        cy: 'key-of-cy',
        'di.yaml': 'key: key-of-di\ngroups: [admins]\nexpire: 2020-01-01',
        'ed.yaml': 'key: key-of-ed\ngroups: [admins]\nexpires: 90d',
        'flo.yaml': 'password: "{SHA}qUqP5cyxm6YcTAhz05Hph5gvu9M="\ngroups: [admins]',
        'gus.json': '{"key": "key-of-gus"',
    };
    api.put(
        secret('shop/callers', entries), policy('shop/admins', { auth: { credentials: 'callers', key: {}, basic: {}, groups: ['admins'] } }),
        ingress('shop/admin', 'admin.test', { '/': 'app' }, { 'dgate.io/policies': 'admins' }));
    await becomes(200, 'admin', key('key-of-ada'));
    assert.equal(JSON.parse((await get('admin', key('key-of-ada'))).text).headers['x-dgate-caller'], 'ada');
    assert.equal(await status('admin', { Authorization: `Basic ${btoa('flo:test')}` }), 200);
    assert.equal(await status('admin', key('key-of-bob')), 403);
    for (const text of ['key-of-cy', 'key-of-di', 'key-of-ed', 'key-of-gus', entries['gus.json'], entries['bob.json']]) assert.equal(await status('admin', key(text)), 401, text);
    const { message } = await event('admins', /^CredentialsIgnored: Secret shop\/callers: the entry (di|ed|gus)\.\w+ is left out/);
    assert.doesNotMatch(message, /key-of/);
});

test('the paths of an Ingress share its count, and two Ingresses do not', async () => {
    api.put(
        ingressClass('slow'), policy('dgate/slow', { ...on('IngressClass', 'slow'), limits: { rateLimit: 2, ratePeriod: '1h' } }),
        ...['one', 'two'].map((name) => ingress(`shop/${name}`, `${name}.test`, { '/a': 'app', '/b': 'app' }, {}, { ingressClassName: 'slow' })));
    await api.until('Policy', 'dgate', 'slow', (p) => p.status);
    await api.until('Ingress', 'shop', 'two', (each) => each.status);
    const statuses = [];
    for (const [name, path] of [['one', '/a'], ['one', '/b'], ['one', '/a'], ['two', '/b']]) statuses.push(await status(name, {}, path));
    assert.deepEqual(statuses, [200, 200, 429, 200]);
});

test("a class's defaults fit an Ingress that only redirects, and a Policy can redirect or respond", async () => {
    const of = (name, annotations) => ingress(`shop/${name}`, `${name}.test`, { '/': 'app' }, annotations, { ingressClassName: 'all' });
    api.put(
        ingressClass('all', { 'dgate.io/modules': 'pass' }), moduleObject('dgate/pass', { source: 'export const requestModifier = () => {};' }),
        policy('dgate/all', {
            ...on('IngressClass', 'all'), cache: {}, compress: {}, rewrite: { host: 'inner.test' }, limits: { maxRequestBody: 100 }, balancing: { balance: 'least_conn' },
            headers: { request: { remove: ['X-User'] }, response: { set: { 'X-Class': 'all' } } },
        }),
        policy('shop/away', { redirect: { to: '/elsewhere', status: 307 } }), policy('shop/down', { respond: { status: 418 } }),
        of('plain', {}), of('moved', { 'permanent-redirect': 'https://new.test/' }), of('away', { 'dgate.io/policies': 'away' }), of('down', { 'dgate.io/policies': 'down' }));
    await until('the Policy applies', async () => (await get('plain')).headers['x-class'] === 'all', 30000);
    for (const [name, expected] of [['plain', 200], ['moved', 301], ['away', 307], ['down', 418]]) await becomes(expected, name);
});

test('a rule has one count for all its matches, and keeps it when rules and matches are reordered', async () => {
    const rule = (paths, more) => ({ ...more, matches: paths.map((value) => ({ path: { value } })), filters: [filter('Policy', 'limit')], backendRefs: [{ name: 'app', port: 80 }] });
    const apply = async (...rules) => {
        const route = httpRoute('shop/r', 'app');
        api.put({ ...route, spec: { ...route.spec, rules } });
        await api.until('HTTPRoute', 'shop', 'r', (r) => r.status?.parents[0].conditions.every((c) => c.observedGeneration === r.metadata.generation && c.status === 'True'));
    };
    const passes = async (...paths) => {
        let count = 0;
        for (const path of paths) count += (await cluster.ask('r', pod, path)) === 429 ? 0 : 1;
        return count;
    };
    api.put(policy('shop/limit', { limits: { rateLimit: 2, ratePeriod: '1h' } }));
    await apply(rule(['/a', '/b', '/c']), rule(['/x']), rule(['/n'], { name: 'named' }));
    assert.deepEqual([await passes('/a', '/b', '/c', '/a'), await passes('/n')], [2, 1]);
    await apply(rule(['/x']), rule(['/m', '/n'], { name: 'named' }), rule(['/c', '/b', '/a']));
    assert.deepEqual([await passes('/x', '/x', '/x'), await passes('/m', '/n'), await passes('/a', '/b', '/c')], [2, 1, 0]);
});
