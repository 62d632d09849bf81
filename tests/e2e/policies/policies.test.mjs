// The "policies" field in the admin API, files and history. The other files in this folder test each policy's behavior.
import assert from 'node:assert/strict';
import { spawnSync } from 'node:child_process';
import { readFileSync, rmSync, writeFileSync } from 'node:fs';
import { join } from 'node:path';
import test from 'node:test';
import { assertError, invalid } from '../lib/errors.mjs';
import { Gateway, SERVER, temporaryDirectory, withGateway, withUpstream } from '../lib/gateway.mjs';
import { examplePages } from '../lib/manual.mjs';

const cors = { origins: ['https://app.example'] };
const route = { name: 'r', paths: ['/**'], methods: ['GET'], service: 's' };

const withService = (fn) => withUpstream((req, res) => res.end('ok'), (url) => withGateway({}, async (gateway) => {
    await gateway.put('service', { name: 's', urls: [url] });
    await fn(gateway);
}));

const stored = async (gateway, kind, name) => (await gateway.admin('GET', `/api/v1/${kind}/${name}`)).json.data.policies;

test('invalid policies are rejected with their path and the allowed values', () => withService(async (gateway) => {
    const rows = [
        [{ cros: cors }, invalid('policies.cros', 'unknown_field', 'cors')],
        [{ budget: {} }, invalid('policies.budget', 'unknown_field', 'access')],
        [{ cors: { origin: ['*'] } }, invalid('policies.cors.origin', 'unknown_field', 'origins')],
        [{ cors: {} }, invalid('policies.cors.origins', 'required', 'origins')],
        [{ cors: true }, invalid('policies.cors', 'invalid_value')],
        [{ cors: { origins: 'https://app.example' } }, invalid('policies.cors.origins', 'invalid_value')],
        [{ cors: { origins: ['https://a.example', 'https://b.example/'] } }, invalid('policies.cors.origins[1]', 'invalid_value', '"*"', 'origin')],
        [{ cors: { origins: ['*'], credentials: true } }, invalid('policies.cors.credentials', 'invalid_value', 'origin', '"*"')],
        [{ cors: { origins: ['*', 'https://a.example'] } }, invalid('policies.cors.origins', 'invalid_value', '"*"', 'origin')],
        [{ cors: { ...cors, maxAge: 600 } }, invalid('policies.cors.maxAge', 'invalid_value')],
        [{ cors: { ...cors, maxAge: '600000h' } }, invalid('policies.cors.maxAge', 'invalid_value', '0s', '2147483647s')],
        [{ access: { allow: ['10.0.0.0/99'] } }, invalid('policies.access.allow[0]', 'invalid_value', 'CIDR')],
        [{ access: {} }, invalid('policies.access', 'invalid_value', 'allow', 'deny')],
        [{ headers: { request: { set: { Host: 'x' } } } }, invalid('policies.headers.request.set.Host', 'invalid_value')],
        [{ headers: { response: { set: { 'X-A': 'a\nb' } } } }, invalid('policies.headers.response.set.X-A', 'invalid_value')],
        ['cors', invalid('policies', 'invalid_value')],
    ];
    for (const [policies, text] of rows) {
        const response = await gateway.admin('PUT', '/api/v1/route', { ...route, policies });
        assert.equal(response.status, 400, response.text);
        assertError(response, text);
    }
    const off = await gateway.admin('PUT', '/api/v1/namespace', { name: 'n', policies: { cors: false } });
    assertError(off, invalid('policies.cors', 'invalid_value', 'route'));
    const two = await gateway.admin('PUT', '/api/v1/route', { ...route, policies: { cors: {}, access: { deny: ['x'] } } });
    assert.deepEqual(two.json.errors.map((e) => e.path).sort(), ['policies.access.deny[0]', 'policies.cors.origins']);
}));

test('a PUT without policies keeps them, {} and a PATCH with null remove them', () => withService(async (gateway) => {
    for (const [kind, resource] of [['route', route], ['namespace', { name: 'n' }]]) {
        const get = () => stored(gateway, kind, kind === 'route' ? 'default/r' : 'n');
        await gateway.put(kind, { ...resource, policies: { cors: { Origins: cors.origins, max_age: '5m' } } });
        assert.deepEqual(await get(), { cors: { ...cors, maxAge: '5m' } });
        await gateway.put(kind, { ...resource, tags: ['changed'] });
        assert.deepEqual(await get(), { cors: { ...cors, maxAge: '5m' } });
        await gateway.put(kind, { ...resource, policies: {} });
        assert.equal(await get(), undefined);
        await gateway.put(kind, { ...resource, policies: { cors } });
        const patch = (policies) => gateway.admin('PATCH', `/api/v1/${kind}/${resource.name}`, { policies });
        assert.equal((await patch({ access: { deny: ['192.0.2.1'] } })).status, 200);
        assert.deepEqual(await get(), { cors, access: { deny: ['192.0.2.1'] } });
        assert.equal((await patch({ cors: null })).status, 200);
        assert.deepEqual(await get(), { access: { deny: ['192.0.2.1'] } });
        assert.equal((await patch(null)).status, 200);
        assert.equal(await get(), undefined);
    }
}));

test('apply preserves policies that a file omits, and rollback restores them', () => withService(async (gateway) => {
    const send = async (path, body) => {
        const response = await gateway.admin(body === undefined ? 'GET' : 'POST', `/api/v1/${path}`, body);
        assert.equal(response.status, 200, response.text);
        return response.json;
    };
    await gateway.put('route', route);
    const bare = (await send('history')).data[0].revision;
    await gateway.put('route', { ...route, policies: { cors } });
    const full = (await send('history')).data[0].revision;
    assert.equal((await send('apply', { routes: [route] })).data.unchanged, 1);
    assert.deepEqual(await stored(gateway, 'route', 'default/r'), { cors });
    const { data } = await send('apply', { routes: [{ ...route, policies: {} }] });
    assert.deepEqual(data.changes[0].fields, [{ path: 'policies', before: { cors } }]);
    await send('rollback', { to: full });
    assert.deepEqual(await stored(gateway, 'route', 'default/r'), { cors });
    assert.match((await gateway.admin('GET', '/api/v1/export')).text, /https:\/\/app\.example/);
    await send('rollback', { to: bare });
    assert.equal(await stored(gateway, 'route', 'default/r'), undefined);
}));

test('only false ends the deny list of a namespace', () => withService(async (gateway) => {
    const deny = { deny: ['127.0.0.1'] };
    await gateway.put('route', route);
    await gateway.put('route', { ...route, name: 'open', paths: ['/open'], policies: { access: false } });
    await gateway.put('route', { ...route, name: 'own', paths: ['/own'], policies: { access: { deny: ['192.0.2.1'] } } });
    const statuses = async () => {
        const all = [];
        for (const path of ['/', '/open', '/own', '/']) all.push((await gateway.proxy(path)).status);
        return all;
    };
    assert.deepEqual(await statuses(), [200, 200, 200, 200]);
    await gateway.put('namespace', { name: 'default', policies: { access: deny } });
    assert.deepEqual(await statuses(), [403, 200, 403, 403]);
    await gateway.put('namespace', { name: 'default', policies: {} });
    assert.deepEqual(await statuses(), [200, 200, 200, 200]);
}));

const manual = examplePages().map((page) => readFileSync(page, 'utf8')).join('\n');

test('the examples of the manual are valid', (t) => {
    const dir = temporaryDirectory();
    t.after(() => rmSync(dir, { recursive: true }));
    const examples = [...manual.matchAll(/^```yaml example\n([\s\S]*?)^```$/gm)].map((match) => match[1]);
    assert.ok(examples.length > 0);
    for (const [i, example] of examples.entries()) {
        const file = join(dir, `${i}.yaml`);
        const lines = example.replace(/^(?=.)/gm, '    ');
        writeFileSync(file, `version: v1\nstorage: { type: memory }\nproxy:\n  init_resources:\n${lines}`);
        const { status, stdout, stderr } = spawnSync(SERVER, ['-c', file, '--check'], { encoding: 'utf8' });
        assert.equal(status, 0, `${example}${stdout}${stderr}`);
    }
});

// Runs the examples verbatim, except for upstream addresses. docs/guides.test.mjs runs the guides' main configurations.
test('the examples of the manual serve', () => withUpstream((req, res) => res.end(`upstream: ${req.url}`), async (url) => {
    const preflight = { method: 'OPTIONS', headers: { Origin: 'https://app.example', 'Access-Control-Request-Method': 'POST' } };
    const examples = [
        // text in the example; path, options, response status and body
        ['cors: false', ['/orders/1', preflight, 204], ['/orders/1', {}, 200, 'upstream: /orders/1'], ['/reports/1', {}, 403]],
    ];
    const texts = [...manual.matchAll(/^```yaml example\n([\s\S]*?)^```$/gm)].map((match) => match[1]);
    for (const [mark, ...requests] of examples) {
        const text = texts.find((each) => each.includes(mark)).replace(/http:\/\/10\.[\d.:]+/g, url);
        const gateway = new Gateway();
        gateway.file = join(gateway.dir, 'dgate.yaml');
        writeFileSync(gateway.file, `version: v1
workers: 1
storage: { type: memory }
admin: { host: 127.0.0.1, port: 0 }
proxy:
  host: 127.0.0.1
  port: 0
  init_resources:
${text.replace(/^(?=.)/gm, '    ')}`);
        try {
            await gateway.startFile();
            for (const [path, options, status, body = ''] of requests) {
                const response = await gateway.proxy(path, options);
                assert.equal(response.status, status, `${mark} ${path}: ${response.text}`);
                assert.ok(response.text.startsWith(body), `${mark} ${path}: ${response.text}`);
            }
        } finally {
            await gateway.remove();
        }
    }
}));

test("the recipes for Kong's plugins and the examples of policies are valid", (t) => {
    const dir = temporaryDirectory();
    t.after(() => rmSync(dir, { recursive: true }));
    const rows = [...readFileSync('docs/guides/migration/from-kong.md', 'utf8').matchAll(/^\| `[^|]*\| `([^`|]*)` \| [^|]*\|$/gm)].map((match) => match[1]).filter((fields) => /^\w+: /.test(fields));
    assert.ok(rows.length >= 19, `${rows.length} recipes`);
    const examples = [...manual.matchAll(/^```yaml policies\n([\s\S]*?)^```$/gm)].map((match) => match[1]);
    const exampleRoutes = examples.map((text, i) => `- name: p${i}\n  paths: [/p${i}/**]\n  methods: [GET]\n  service: s\n  tags: [accept:quota_not_booked]\n  policies:\n${text.replace(/^(?=.)/gm, '    ')}`);
    const file = join(dir, 'kong.yaml');
    writeFileSync(file, `version: v1
storage: { type: memory }
proxy:
  init_resources:
    collections: [{ name: consumers, visibility: private }]
    secrets: [{ name: signer, data: a secret that is long enough }]
    services: [{ name: s, urls: ["http://10.0.0.1"] }, { name: next, urls: ["http://10.0.0.2"] }]
    modules: [{ name: greet, payloadRaw: "export const requestModifier = () => {};" }]
    routes:
${rows.map((fields, i) => `      - { name: r${i}, paths: [/r${i}/**], methods: [GET], service: ${fields.includes('dgate:upstream-auth') ? 'next' : 's'}, ${fields} }`).join('\n')}
${exampleRoutes.join('').replace(/^(?=.)/gm, '      ')}`);
    const { status, stdout, stderr } = spawnSync(SERVER, ['-c', file, '--check'], { encoding: 'utf8' });
    assert.equal(status, 0, stdout + stderr);
});

// Compares the manual's tables with the API's own description, section by section.
test('the manual has every section and field', () => withGateway({}, async (gateway) => {
    const api = (await gateway.admin('GET', '/api/v1/openapi.json')).json;
    const policies = api.components.schemas.RouteInput?.properties.policies ?? api.components.schemas.Route.properties.policies;
    const paths = (schema, path) => Object.entries(schema.properties ?? {}).flatMap(([name, inner]) =>
        inner.properties ? paths(inner, [...path, name]) : [[...path, name].join('.')]);
    // A row begins with `section.field`, or with `section.alias` (or `field`).
    const rows = [...manual.matchAll(/<!-- generated: settings -->.*?<!-- end generated -->/gs)].join('\n');
    const names = [...rows.matchAll(/^\| `([\w.]+\.)(\w+)`(?: \(or `(\w+)`\))?/gm)].flatMap(([, parent, name, stored = name]) => [parent + name, parent + stored]);
    for (const [section, either] of Object.entries(policies.properties))
        for (const path of paths(either.anyOf[0], [section])) assert.ok(names.includes(path.replace('auth.login.', 'auth.oidc.')), `${path} is missing`);
}));
