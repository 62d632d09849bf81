// The console stores what it shows and keeps what was typed, for every field of the server's schema.
// The admin API is the reference: a form must store what a PUT of the same values stores.
import assert from 'node:assert/strict';
import { rmSync } from 'node:fs';
import { after, before, test } from 'node:test';
import { describe } from '../../../tools/reference/sources.mjs';
import { TestCa } from '../lib/certificates.mjs';
import { driveChromium, missing as skip } from '../lib/chromium.mjs';
import { openConsole } from '../lib/console.mjs';
import { installFormDriver } from '../lib/console_forms.mjs';
import { freePort, Gateway, until } from '../lib/gateway.mjs';
import { LISTENER_PORTS } from '../lib/listeners.mjs';
import { BIG, fieldsOf, fromText, groupsOf, toText, valueAt, withValues } from '../lib/schema_samples.mjs';

const NAME = 'sample';
const URL = 'http://127.0.0.1:1';
const SOURCE = 'export const requestModifier = () => {}; export const scheduled = () => {}, authenticate = () => null, upstreamModifier = () => {}, present = () => {}, cleanup = () => {};';
let gateway, browser, page, schemas, ca, pem, port;

const api = async (method, path, body) => {
    const response = await gateway.admin(method, `/api/v1/${path}`, body && toText(body));
    const { data, error } = fromText(response.text || '{}');
    for (const name of ['createdAt', 'updatedAt', 'token']) delete data?.[name];
    return response.status < 300 ? { data } : { error };
};
const form = (action, argument) => page.evaluate(([name, value]) => globalThis.form[name](value), [action, argument]);

before(async () => {
    if (skip) return;
    ca = new TestCa();
    pem = ca.issue(['sample.example']);
    port = await freePort();
    gateway = new Gateway({ workers: 1, storage: { type: 'memory' } });
    Object.assign(gateway.config.proxy, { listener_ports: LISTENER_PORTS, static_dirs: [`*:${ca.dir}`] });
    [browser] = await Promise.all([driveChromium(), gateway.start()]);
    schemas = (await gateway.admin('GET', '/api/v1/openapi.json')).json.components.schemas;
    await gateway.put('namespace', { name: 'default', rateLimits: { plan: { windows: ['5/1h'] } } });
    await gateway.put('namespace', { name: 'other' });
    await gateway.put('listener', { name: 'other', port: await freePort(), namespaces: ['default'] });
    await gateway.put('listener', { name: 'secure', port: await freePort(), namespaces: ['default'], protocol: 'https', cert: pem.cert, key: pem.key });
    await gateway.put('service', { name: 'other', urls: [URL], sharedWith: [NAME] });
    await gateway.put('route', { name: 'tool', paths: ['/tool'], methods: ['GET'], service: 'other' });
    await gateway.put('secret', { name: 'other', data: 'x'.repeat(64) });
    await gateway.put('collection', { name: 'keys', visibility: 'private' });
    for (const name of ['other', 'guard']) await gateway.module(name, SOURCE, { moduleType: 'javascript' });
    page = await openConsole(browser, gateway, '#/none');
    await page.getByText('Page not found').waitFor();
    await page.evaluate(installFormDriver);
});
after(async () => {
    await browser?.close();
    await gateway?.remove();
    if (ca) rmSync(ca.dir, { recursive: true });
});

const jwt = { 'auth.jwt.issuer': URL, 'auth.jwt.audience': 'api' };
const forward = { 'auth.forward.url': URL, 'auth.forward.take': ['X-Sample'], 'auth.forward.signInUrl': '/login' };
const policyNeeds = () => [
    [/^access/, { 'access.deny': ['10.1.0.0/16'] }],
    [/^access\.clientIntermediates/, { 'access.clientSubject': 'CN=ada' }],
    [/^auth/, jwt],
    [/^auth\.(credentials|key|failures)/, { 'auth.key.header': 'X-Key', 'auth.credentials': 'keys' }],
    [/^auth\.(basic|failures)/, { 'auth.basic.realm': 'shop', 'auth.credentials': 'keys' }],
    [/^auth\.jwt\.(secret|secretIsBase64)$/, { ...jwt, 'auth.jwt.secret': 'other' }],
    [/^auth\.jwt\.keyClaim/, { ...jwt, 'auth.jwt.keyClaim': 'kid', 'auth.credentials': 'keys' }],
    [/^auth\.jwt\.cookie/, { ...jwt, 'auth.jwt.cookie': 'token' }],
    [/^auth\.jwt\.allowAnyAudience/, { 'auth.jwt.issuer': URL, 'auth.jwt.allowAnyAudience': true }],
    [/^auth\.forward/, forward],
    [/^auth\.forward\.groupSeparator/, { ...forward, 'auth.forward.groups': 'X-Sample' }],
    [/^auth\.login/, { 'auth.login.issuer': URL, 'auth.login.clientId': 'gateway' }],
    [/^auth\.module/, { 'auth.module.name': 'other' }],
    [/^cors/, { 'cors.origins': ['https://app.example'] }],
    [/^cors\.anyOrigin/, { 'cors.origins': ['*'], 'cors.credentials': true, 'cors.anyOriginWithCredentials': true }],
    [/^errorPages/, { 'errorPages.upstream': '5xx' }],
    [/^errorPages\.(root|files|timeout)/, { 'errorPages.root': ca.dir, 'errorPages.files': { 404: '/404.html' } }],
    [/^errorPages\.(service|paths)/, { 'errorPages.service': 'other', 'errorPages.paths': { 404: '/404' } }],
    [/^headers/, { 'headers.request.remove': ['X-Old'], 'headers.response.remove': ['X-Old'] }],
    [/^headers\.request\.secrets/, { 'headers.request.secrets[0].name': 'X-Account', 'headers.request.secrets[0].secret': 'other' }],
    [/^headers\.response\.byStatus/, { 'headers.response.byStatus[0].status': [404], 'headers.response.byStatus[0].remove': ['X-Old'] }],
    [/^llm/, { 'llm.models': { fast: [{ service: 'other', model: 'm' }] } }],
    [/^mcp/, { 'mcp.tools': ['tool'] }],
    [/^mirror/, { 'mirror.service': 'other' }],
    [/^mirror\.targets/, { 'mirror.targets[0].service': 'other' }],
    [/^quota/, { ...jwt, 'quota.name': 'calls', 'quota.unit': 'cost', 'quota.limit': 9 }],
    [/^quota\.limitBy/, { ...jwt, 'quota.name': 'calls', 'quota.limit': 9, 'quota.groups': { team: 7 } }],
    [/^redirect/, { 'redirect.host': 'new.example' }],
    [/^redirect\.to/, { 'redirect.to': '/new' }],
    [/^respond/, { 'respond.status': 503 }],
    [/^respond\.contentType/, { 'respond.text': 'closed' }],
    [/^rewrite/, { 'rewrite.host': 'new.example', 'rewrite.query.remove': ['old'] }],
    [/^split/, { 'split.service': 'other', 'split.share': 5 }],
    [/^static/, { 'static.root': ca.dir, 'static.fallback': '/index.html' }],
    [/^upstreamModifier/, { 'upstreamModifier.name': 'other' }],
    [/^validate/, { 'validate.body': { type: 'object' } }],
    [/^validate\.separators/, { 'validate.query': { type: 'object' } }],
];

// For each kind: the fields that it always needs, and those that some of its fields need.
const kinds = {
    route: () => [{ paths: ['/sample/**'], methods: ['GET'] }, [
        [/^(retr|attemptTimeout|idleTimeout|policies\.(split|mirror|mcp\.(sessionSalt|rejectUnknownTasks)))/, { service: 'other' }],
        [/^policies\.quota/, { modules: ['other'] }],
        [/^rawPathFallback/, { rawPath: true }],
        [/^backends/, { 'backends[0].service': 'other' }],
        [/^backends\[0\]\.status/, { 'backends[0].status': 503 }],
        [/^module/, { modules: ['other'] }],
        [/^parameters/, { 'parameters[0].name': 'q', 'parameters[0].in': 'query' }],
        [/^(rate|limit|maxConcurrent|sharedLimits)/, { rateLimit: 100, ratePeriod: '1m' }],
        [/^rateBlock/, { rateLimit: 100, ratePeriod: '1m', rateScope: 'cluster' }],
    ]],
    service: () => [{ urls: ['https://127.0.0.1:1'] }, [
        [/^hashOn/, { balance: 'hash' }],
        [/^healthGrpcService/, { healthGrpc: true }],
        [/^(health(Statuses|Interval|Timeout|Host|Port|Headers)|(un)?healthyThreshold)/, { healthPath: '/health' }],
        [/^discover/, { urls: undefined, 'discover.srv': '_http._tcp.sample.invalid' }],
        [/^sticky/, { 'sticky.cookie': 'server' }],
        [/^tls(Cert|Key|SubjectNames)/, { tlsCert: pem.cert, tlsKey: pem.key }],
    ]],
    module: () => [{}, [[/^(versionOf|share|header|cookie|max|on[A-Z])/, { versionOf: 'other', share: 5 }], [/^bindings/, { workersMode: true }]]],
    domain: () => [{ patterns: ['sample.example'] }, [[/^(cert|key)$/, { cert: pem.cert, key: pem.key }], [/^client/, { clientCa: ca.cert }], [/^dns01/, { acme: true, 'dns01.name': 'other' }]]],
    listener: () => [{ port, namespaces: ['default'] }, [
        [/^(cert|key|client)/, { protocol: 'https', cert: pem.cert, key: pem.key, clientCa: ca.cert }],
        [/^(tlsMode|alpn)/, { protocol: 'tls', cert: pem.cert, key: pem.key, tlsMode: 'terminate' }],
        [/^(anySni|certFrom)/, { protocol: 'https' }],
        [/^clientIpHeader/, { trustedProxies: ['10.1.0.0/16'] }],
    ]],
    collection: () => [{}, []],
    secret: () => [{ data: 'one\ntwo' }, []],
    namespace: () => [{}, []],
    user: () => [{ password: 'a long password', roles: { default: 'editor' } }, []],
    token: () => [{ roles: { default: 'editor' } }, []],
};
const samples = () => [
    [/(tls|client)Ca$/, ca.cert],
    [/^moduleOptions/, { other: { id: BIG, none: null } }],
    [/^guards/, [{ name: 'guard', options: { id: BIG } }]],
    [/^bindings/, { LIMIT: { value: BIG } }],
    [/^rateLimits/, { plan: { windows: ['5/1h'] } }],
    [/^when\.(?!clients)/, { sample: 'yes' }],
    [/^certFrom/, 'secure'],
    [/^trustedProxies/, ['10.2.0.0/16']],
    [/^allowedSockets/, ['db.example:5432']],
    [/Countries$/, ['DE']],
    [/^redirectHttpsStatus/, 308],
    [/^retryMethods/, ['POST']],
    [/quota\.limitBy/, 'group'],
    [/llm\.fallbackOn/, ['timeout', 429]],
    [/mcp\.groups/, { admins: ['tool'] }],
    [/mcp\.sessionSalt/, 'a sample of random text'],
    [/separators$/, { 'query.ids': ';' }],
    [/groupSeparator$/, ';'],
    [/Rewrites$/, ['/inner /outer']],
    [/errorPages\.(html|files|paths)$/, { 404: '/sample.html' }],
    [/errorPages\.upstream$/, '404, 5xx'],
    [/static\.accelRedirect$/, { '/files/': ca.dir }],
    [/^draining/, ['https://127.0.0.1:1']],
];
// The address of a page holds the name and the namespace, and the module editor has its own tests.
const NOT_IN_FORMS = ['name', 'namespace', 'payload'];

function defaultOf(kind, path) {
    const { fields, policies } = describe('dgate-server');
    const policy = /policies\.(.*)/.exec(path)?.[1].replace('[0]', '');
    const row = policy ? policies.find((p) => p.name === policy) : fields.find((f) => f.kind === kind && f.name === path);
    return row?.default ?? undefined;
}

const UNITS = { h: 3600e9, m: 60e9, s: 1e9, ms: 1e6, us: 1e3, ns: 1 };
const nanoseconds = (text) => [...text.matchAll(/(\d+)([a-z]+)/g)].reduce((sum, [, n, unit]) => sum + Number(n) * UNITS[unit], 0);

function checkDefault(what, schema, { text, hint, isCheckbox }, byDefault) {
    if (isCheckbox) return assert.equal(text, String(byDefault ?? false), what);
    if (text !== '') return assert.equal(text, String(byDefault), what);
    if (schema.anyOf?.[1].type === 'integer') return assert.equal(nanoseconds(/^default: (\S+)/.exec(hint)[1]), byDefault, what);
    return assert.ok(byDefault === undefined || hint.includes(`efault: ${byDefault}`) || hint.includes(`Default (${byDefault})`), `${what}: ${hint}`);
}

function shownText(schema, value) {
    if (schema.type === undefined && !schema.anyOf && !schema.enum || schema.anyOf?.[0].type === 'boolean' || schema.additionalProperties === true || schema.additionalProperties?.properties) return toText(value).replace(/\s/g, '');
    if (typeof value === 'string' && value.startsWith('-----BEGIN')) return value; // random base64 may look like a BigInt
    return (typeof value === 'object' ? Object.entries(value).flatMap((pair) => pair.slice(Array.isArray(value))) : [value]).join(' ').replace(/\b(\d+)n\b/g, '$1');
}

// Each step is compared with a new resource that has the same values.
async function exercise(kind, fields, { needed, values }, cleared) {
    const address = `${kind}/${schemas[`${kind[0].toUpperCase()}${kind.slice(1)}`].properties.namespace ? 'default/' : ''}${NAME}`;
    const all = { ...needed, ...values };
    const paths = Object.keys(values);
    const what = `${kind} with ${Object.keys(all).join(', ')}`;
    const full = withValues({}, all);
    const without = (some) => withValues(full, Object.fromEntries(some.map((path) => [path, undefined])));
    const tags = ['unrelated'];
    const alone = Object.keys(needed).filter((path) => !cleared.has(path));
    const [created, edited, emptied, ...withoutOne] = await Promise.all([full, { ...full, tags }, { ...without(paths), tags }, ...alone.map((path) => without([path]))].map((r) => dryRun(kind, r)));
    const saved = async (step, expected) => {
        const error = await form('save');
        assert.equal(error === undefined, expected.error === undefined, `${step} of ${what}: ${error ?? expected.error}`);
        if (!error) assert.deepEqual(comparable((await api('GET', address)).data), comparable(expected.data), `${step} of ${what}`);
    };
    const clear = async (some) => {
        const shown = await form('read', some);
        await form('fill', some.map((path) => (shown[path].isCheckbox ? [path, String(defaultOf(kind, path)) === 'true'] : [path])));
    };

    // A new module would have the editor's sample source, which has no scheduled().
    if (kind === 'module') await api('PUT', address, withSource(kind, {}));
    await form('open', kind === 'module' ? address : `${kind}/new`);
    await form('fill', Object.entries(kind === 'module' ? needed : { name: NAME, ...needed }));
    for (const [path, shown] of Object.entries(await form('read', paths))) checkDefault(`default of ${kind} ${path}`, fields.get(path), shown, defaultOf(kind, path));
    await form('fill', Object.entries(values));
    await saved('setting', created);

    const open = () => form('open', kind === 'route' ? `${address}/settings` : address);
    await open();
    for (const [path, { text }] of Object.entries(await form('read', Object.keys(all))))
        assert.equal(text, valueAt(created.data, path) === '**redacted**' ? '' : /salt$/i.test(path) ? '(hidden)' : shownText(fields.get(path), all[path]), `display of ${kind} ${path}`);
    await form('fill', [['tags', tags]]);
    await saved('an unrelated edit', edited);
    await clear(paths.filter((path) => path !== 'tags'));
    await saved('clearing', emptied);

    // The server rejects most of these, which the form must then say.
    for (const [i, path] of alone.entries()) {
        cleared.add(path);
        if (kind === 'route' && path === 'methods') withoutOne[i] = { error: 'only a new route may omit methods' };
        if (withoutOne[i].error && valueAt(created.data, path) === '**redacted**' && schemas[`${kind[0].toUpperCase()}${kind.slice(1)}Input`].required.includes(path)) continue;
        await api('DELETE', address);
        await api('PUT', address, withSource(kind, full));
        await open();
        await clear([path]);
        await saved(`clearing ${path}`, withoutOne[i]);
        if (withoutOne[i].error) await form('fill', [[path, all[path]]]).then(() => saved(`restoring ${path}`, created));
    }
    assert.equal((await api('DELETE', address)).error, undefined);
}

const withSource = (kind, resource) => (kind === 'module' ? { ...resource, payloadRaw: SOURCE } : resource);
const dryRun = (kind, resource) => api('PUT', `dry-run/${kind}`, { name: NAME, ...withSource(kind, resource) });
const comparable = (resource) => ({ ...resource, payload: undefined });

for (const [kind, describeKind] of Object.entries(kinds))
    test(`every field of a ${kind}: its default, setting it, an unrelated edit and clearing it`, { skip }, async (t) => {
        const setDisplay = (display) => page.evaluate((value) => { globalThis.document.body.style.display = value; }, display);
        await setDisplay('none'); // layout and painting would take most of the time
        t.after(() => Promise.all([setDisplay(''), api('DELETE', `${kind}/${NAME}`)]));
        const type = `${kind[0].toUpperCase()}${kind.slice(1)}`;
        const [base, resource] = describeKind();
        // A namespace has the policies of a route, with the same forms. Here, one of them stands for all.
        // Its modules are tested below, because a new namespace has none to list.
        const isRepeated = (path) => kind === 'namespace' && /^(module|policies\.(?!cache\.))/.test(path);
        const needsKubernetes = (path) => path === 'discover.kubernetes';
        const fields = fieldsOf(schemas[`${type}Input`], schemas[type]).filter(([path]) => !NOT_IN_FORMS.includes(path) && !isRepeated(path) && !needsKubernetes(path));
        const groups = await groupsOf(fields, base, { resource, policies: policyNeeds() }, samples(), async (r) => (await dryRun(kind, r)).error);
        const cleared = new Set();
        for (const group of groups) await exercise(kind, new Map(fields), group, cleared);
        t.diagnostic(`${fields.length} fields in ${groups.length} groups`);
        assert.deepEqual(page.problems, []);
    });

test('the tests above cover every kind with a form', { skip }, () => {
    const all = new Set(describe('dgate-server').fields.map((f) => f.kind));
    assert.deepEqual([...all].filter((kind) => !(kind in kinds)), ['document']);
});

const saveButton = () => page.getByRole('button', { name: 'Save', exact: true });
// Needs no focus, which a failed save moves.
const type = (field, text) => field.evaluate((element, value) => Object.assign(element, { value }).dispatchEvent(new Event('input')), text);
const storedText = async (path) => (await gateway.admin('GET', `/api/v1/${path}`)).text;

test('documents, their list and the history keep numbers as they are', { skip }, async () => {
    const numbers = '[1234567890123456789,-9223372036854775808,1.0,"12345678901234567890"]';
    await gateway.put('collection', { name: 'docs' });
    await gateway.admin('PUT', '/api/v1/document/default/docs/a', `{"data":{"n":${numbers},"beta":false}}`);
    await page.evaluate('location.hash = "#/collection/default/docs"');
    await page.getByText(numbers).waitFor();
    await page.getByRole('link', { name: 'a', exact: true }).click();
    await until('the document is shown', async () => (await page.inputValue('#data')).includes('beta'));
    await page.fill('#data', (await page.inputValue('#data')).replace('false', '9007199254740993'));
    await saveButton().click();
    await until('the document is saved', async () => (await storedText('document/default/docs/a')).includes(`{"n":${numbers},"beta":9007199254740993}`));

    for (const id of ['9007199254740992n', '9007199254740993n']) await api('PUT', 'collection/default/ids', { schema: { const: id } });
    await page.evaluate('location.hash = "#/history"');
    await page.locator('ins', { hasText: '9007199254740993' }).first().waitFor({ state: 'attached' });
});

test("the history, the chain and the cards show the manual's names, and the user's own keys", { skip }, async () => {
    const policies = (min) => ({ compress: { min }, headers: { response: { set: { min: `own${min}` } } } });
    for (const min of [71, 72]) await api('PUT', 'route/default/names', { paths: ['/names'], methods: ['GET'], service: 'other', retryTimeout: `${min}ms`, policies: policies(min) });
    await page.evaluate('location.hash = "#/history"');
    for (const text of ['"minSize": 72', '"min": "own72"']) await page.locator('ins', { hasText: text }).waitFor({ state: 'attached' });
    await page.locator('dt', { hasText: 'retryDelay' }).first().waitFor({ state: 'attached' });
    await page.evaluate('location.hash = "#/route/default/names"');
    for (const text of ['minSize: 72', 'min: own72']) await page.getByLabel('Chain').getByText(text).waitFor();
    await page.evaluate('location.hash = "#/route/default/names/policies"');
    await page.getByRole('group', { name: 'Compression' }).getByText('minSize: 72').waitFor();
});

test('the chain of a route shows numbers as they are', { skip }, async () => {
    await api('PUT', 'route/default/id', { paths: ['/id'], methods: ['GET'], policies: { respond: { json: { id: '9007199254740993n' } } } });
    await page.evaluate('location.hash = "#/route/default/id"');
    await page.getByLabel('Chain').getByText('9007199254740993').waitFor();
});

test('input without a value blocks saving, and stays in its field', { skip }, async () => {
    const route = { paths: ['/r'], methods: ['GET'], when: { query: { a: ['x', ''] } }, policies: { respond: { json: '' }, headers: { response: { set: { A: '1' } } } } };
    const { data } = await api('PUT', 'route/default/r', route);
    await form('open', 'route/default/r/settings');
    await form('fill', [['retries', '1x']]);
    assert.match(await form('save'), /expected an integer/);
    await form('fill', [['retries']]);
    await form('read', ['policies.respond.json', 'policies.headers.response.set']);
    await type(page.locator('[name="policies.respond.json"]'), '{"a":');
    assert.match(await form('save'), /JSON/);
    assert.equal((await form('read', ['tags', 'policies.respond.json']))['policies.respond.json'].text, '{"a":');
    await form('fill', [['policies.respond.json', '']]);
    await form('read', ['policies.headers.response.set']);
    await type(page.getByLabel('Set: name 2'), 'A');
    assert.match(await form('save'), /A is given twice/);
    assert.deepEqual((await api('GET', 'route/default/r')).data, data);

    await type(page.getByLabel('Set: name 2'), '');
    await form('read', ['when.query']);
    await type(page.getByLabel('Query: name 2'), 'b');
    assert.equal(await form('save'), undefined);
    assert.deepEqual((await api('GET', 'route/default/r')).data, withValues(data, { 'when.query.b': '' }));
});

test('what is typed during a save, or before "Show all settings", stays', { skip }, async () => {
    await form('open', 'service/default/other');
    await form('fill', [['retries', 1]]);
    await page.route('**/service/default/other', async (route) => {
        await form('fill', [['maxFails', 9]]);
        await route.continue();
    }, { times: 1 });
    await form('save');
    assert.equal(await form('save'), undefined);
    const { retries, maxFails } = (await api('GET', 'service/default/other')).data;
    assert.deepEqual([retries, maxFails], [1, 9]);

    await page.evaluate('location.hash = "#/route/new"');
    await page.fill('#path', '/typed');
    await page.getByRole('button', { name: 'Show all settings' }).click();
    assert.equal((await form('read', ['paths'])).paths.text, '/typed');
    assert.deepEqual(page.problems, []);
});

test('a built-in module has a form for its options', { skip }, async () => {
    await api('PUT', 'route/default/hook', { paths: ['/hook'], service: 'other', modules: [{ name: 'other', options: { a: '' } }] });
    await form('open', 'route/default/hook/settings');
    await page.fill('[name="modules[1]"]', 'dgate:webhook');
    await page.selectOption('[name="modules[1].options.format"]', 'stripe');
    await page.fill('[name="modules[1].options.secret"]', 'typo');
    assert.match(await form('save'), /secret not found: typo/);
    assert.equal(await page.getAttribute('[name="modules[1].options.secret"]', 'aria-invalid'), 'true');
    for (const [name, text] of [['secret', 'other'], ['toleranceSeconds', '60'], ['prefix', 'a'], ['prefix', '']]) await page.fill(`[name="modules[1].options.${name}"]`, text);
    assert.equal(await form('save'), undefined);
    const options = async () => (await api('GET', 'route/default/hook')).data.moduleOptions;
    assert.deepEqual(await options(), { other: { a: '' }, 'dgate:webhook': { format: 'stripe', secret: 'other', toleranceSeconds: 60 } });
    await page.getByRole('button', { name: 'Remove dgate:webhook' }).click();
    assert.equal(await form('save'), undefined);
    assert.deepEqual(await options(), { other: { a: '' } });
});

test("a namespace's modules survive an unrelated edit, and can be removed", { skip }, async () => {
    const options = { format: 'github', secret: 'other' };
    const stored = async () => (await api('GET', 'namespace/default')).data;
    await api('PUT', 'namespace/default', { modules: [{ name: 'dgate:webhook', options }] });
    await form('open', 'namespace/default');
    await form('fill', [['tags', ['unrelated']]]);
    assert.equal(await form('save'), undefined);
    assert.deepEqual((await stored()).moduleOptions, { 'dgate:webhook': options });
    await form('fill', [['modules']]);
    assert.equal(await form('save'), undefined);
    assert.equal((await stored()).modules, undefined);
});
