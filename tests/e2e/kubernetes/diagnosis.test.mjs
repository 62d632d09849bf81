// Tracing, failures, doctor and the console on a pod's read-only admin API, and the policies quota, llm and mcp.
import assert from 'node:assert/strict';
import http from 'node:http';
import { text } from 'node:stream/consumers';
import { after, before, test } from 'node:test';
import { driveChromium, missing } from '../lib/chromium.mjs';
import { cli } from '../lib/cli.mjs';
import { request, until } from '../lib/gateway.mjs';
import { filter, policy } from '../lib/ingress.mjs';
import { endpointSlice, httpRoute, MockCluster, secret, service, verdict } from '../lib/kubernetes.mjs';

const SOURCE = 'HTTPRoute/shop/empty';
const ROUTE = 'http:empty:0:0';
const cluster = new MockCluster();
const { api } = cluster;
let pod;

const echo = http.createServer(async (incoming, response) => {
    const body = JSON.parse(await text(incoming) || '{}');
    response.setHeader('Content-Type', 'application/json');
    response.end(JSON.stringify({ id: 'resp_1', object: 'response', output: [], got: body, key: incoming.headers.authorization }));
});

const run = async (line) => (await cli(pod.adminUrl, `${line} -o table`)).stdout;
const guarded = (name, rule = {}) => httpRoute(`shop/${name}`, 'echo', { rule: { filters: [filter('Policy', name)], ...rule } });
const accepted = (name, expected) => api.until('Policy', 'shop', name, (p) => verdict(p.status?.conditions, 'Accepted') === expected);
const resolved = (name, expected) => api.until('HTTPRoute', 'shop', name, (r) => verdict(r.status?.parents[0].conditions, 'ResolvedRefs') === expected);

async function post(name, path, body) {
    const headers = { Host: `${name}.test`, 'Content-Type': 'application/json', Accept: 'application/json, text/event-stream' };
    const response = await request(`http://127.0.0.1:${await cluster.targetPort()}${path}`, { method: 'POST', headers, body: JSON.stringify(body) });
    return JSON.parse(response.text);
}

before(async () => {
    await cluster.start();
    echo.keepAliveTimeout = 0;
    await new Promise((done) => echo.listen(0, '127.0.0.1', done));
    for (const name of ['echo', 'twin']) api.put(service(`shop/${name}`), endpointSlice(`shop/${name}-1`, name, echo.address().port));
    api.put(service('shop/empty'), httpRoute('shop/empty', 'empty'));
    pod = await cluster.startPod();
    await cluster.serves('empty', 503);
    for (let i = 0; i < 20; i++) await cluster.ask('empty');
});
after(async () => {
    await cluster.remove();
    echo.close().closeAllConnections();
});

test('get, failures, doctor and trace name the source object', async () => {
    assert.ok((await run('get routes -A')).includes(`kubernetes:${SOURCE}`));
    assert.ok((await run('failures')).includes(`source: ${SOURCE}`));
    await until('doctor reports the route', async () => (await run('doctor')).includes(`source: ${SOURCE}`));
    const findings = (await pod.admin('GET', '/api/v1/doctor')).json.data;
    assert.equal(findings.find((f) => f.check === 'route_failing').sourceObject, SOURCE);

    let output;
    const tracing = run(`trace ${ROUTE} --namespace shop --count 1`).then((stdout) => (output = stdout));
    await until('the trace ends', async () => await cluster.ask('empty') && output !== undefined, 60000);
    await tracing;
    assert.ok(output.includes(`source: ${SOURCE}`), output);
});

test('a closed rule points to its object, and an open one is no warning', async () => {
    const internal = policy('shop/internal', { access: { allow: ['127.0.0.0/8'] } });
    api.put(httpRoute('shop/closed', 'absent'), httpRoute('shop/open', 'echo'), internal, guarded('internal'));
    await resolved('internal', 'True');
    await cluster.serves('closed', 500);
    await until('the failure is listed', async () => (await run('failures')).includes('kubectl describe'));
    const findings = (await pod.admin('GET', '/api/v1/doctor')).json.data;
    assert.equal(findings.find((f) => f.check === 'route_open' && f.sourceObject === 'HTTPRoute/shop/open').severity, 'info');
});

test('the console names the source object, and offers traces', { skip: missing }, async (t) => {
    const browser = await driveChromium();
    t.after(() => browser.close());
    const page = await browser.newPage();
    page.setDefaultTimeout(60000);
    const { id } = (await pod.admin('POST', '/api/v1/traces', { namespace: 'shop', count: 1 })).json.data;
    await until('a request is traced', async () => await cluster.ask('empty') && (await pod.admin('GET', `/api/v1/traces/${id}`)).json.data.recorded > 0);
    const source = page.getByText('HTTPRoute shop/empty').first();
    for (const path of ['overview', 'failures', `route/shop/${encodeURIComponent(ROUTE)}`, `traces/${id}`]) {
        await page.goto(`${pod.adminUrl}/ui/#/${path}`);
        await source.waitFor();
        await page.goto(`${pod.adminUrl}/ui/#/usage`);
        await source.waitFor({ state: 'detached' });
    }
    await page.getByRole('navigation').getByRole('link', { name: 'Traces' }).waitFor();
});

test('quotas and stored responses are refused, because they need shared state', async () => {
    const specs = {
        quota: { quota: { name: 'plan', limit: 5 } },
        quotas: { quota: [{ name: 'plan', limit: 5 }, { name: 'budget', unit: 'tokens', limit: 5 }] },
        stored: { llm: { models: { fast: [{ service: 'echo:80' }] }, responseDays: 1 } },
    };
    for (const [name, spec] of Object.entries(specs)) {
        api.put(policy(`shop/${name}`, spec), guarded(name));
        await accepted(name, 'NeedsSharedState');
        await cluster.serves(name, 500);
    }
});

test('a section cannot be false', async () => {
    api.put(policy('shop/off', { auth: false }));
    await accepted('off', 'Invalid');
});

test('llm takes Services and Secrets, whatever the name of the model, and keeps no IDs', async () => {
    const targets = [{ service: 'echo:http', model: 'real', secret: 'provider/key' }];
    api.put(secret('shop/provider', { key: 'sk-1' }), policy('shop/llm', { llm: { models: { 'gpt-4.1': targets, 'a[': { targets } } } }), guarded('llm', { backendRefs: [] }));
    await resolved('llm', 'True');
    await until('the route is served', async () => JSON.parse(await cluster.ask('llm', pod, '/v1/models')).data?.length === 2, 30000);
    for (const model of ['gpt-4.1', 'a[']) {
        const { got, key } = await post('llm', '/v1/responses', { model, input: 'hi' });
        assert.deepEqual([got.model, key], ['real', 'Bearer sk-1']);
    }
    const { error } = await post('llm', '/v1/responses', { model: 'gpt-4.1', input: 'hi', previous_response_id: 'resp_1' });
    assert.equal(error.code, 'previous_response_not_found');
});

test('mcp guards the backends of a rule, and a rule without any is closed', async () => {
    const call = (route, name) => post(route, '/', { jsonrpc: '2.0', id: 1, method: 'tools/call', params: { name } });
    const rules = { mcp: {}, weighted: { backendRefs: ['echo', 'twin'].map((name) => ({ name, port: 80 })) }, tools: { backendRefs: [] } };
    for (const [name, rule] of Object.entries(rules)) api.put(policy(`shop/${name}`, { mcp: { tools: ['search'] } }), guarded(name, rule));
    for (const name of ['mcp', 'weighted']) {
        await resolved(name, 'True');
        assert.equal((await call(name, 'search')).got.params.name, 'search');
        assert.equal((await call(name, 'delete')).error.code, -32602);
    }
    await resolved('tools', 'InvalidExtension');
    await cluster.serves('tools', 500);
});
