// Standard aliases of public names: accepted on input and shown by the CLI. The store and the API have the original name.
import assert from 'node:assert/strict';
import { spawnSync } from 'node:child_process';
import { writeFileSync } from 'node:fs';
import { join } from 'node:path';
import test, { after, before } from 'node:test';
import Ajv2020 from 'ajv/dist/2020.js';
import { cli } from '../lib/cli.mjs';
import { dgate } from '../lib/dgate.mjs';
import { Gateway, SERVER, withGateway } from '../lib/gateway.mjs';

const SOURCE = 'export const requestHandler = () => new Response("x");';
const ROUTE = { paths: ['/a'], methods: ['GET'], service: 's' };
const IDP = 'http://127.0.0.1:1';
const OIDC = { issuer: IDP, clientId: 'c' };
const JWT = { issuer: IDP, audience: 'a' };

// Path of the section, its other fields, alias, stored name, and two values.
const POLICY_ALIASES = [
    ['auth', {}, 'oidc', 'login', OIDC, { ...OIDC, clientId: 'd' }],
    ['auth.login', OIDC, 'clientSecret', 'secret', 'one', 'two'],
    ['auth.login', OIDC, 'sessionTtl', 'session', '1h', '2h'],
    ['auth.forward', { url: IDP }, 'requestHeaders', 'send', ['X-A'], ['X-B']],
    ['auth.forward', { url: IDP }, 'responseHeaders', 'take', ['X-A'], ['X-B']],
    ['auth.jwt', JWT, 'clockTolerance', 'tolerance', '1s', '2s'],
    ['auth.jwt', JWT, 'jwksUri', 'jwks', `${IDP}/a`, `${IDP}/b`],
    ['cors', { origins: ['*'] }, 'exposeHeaders', 'expose', ['X-A'], ['X-B']],
    ['compress', {}, 'minSize', 'min', 1, 2],
    ['split', { service: 'canary' }, 'percent', 'share', 1, 2],
    ['mirror', { service: 'canary' }, 'percent', 'share', 1, 2],
];

let gateway;
let openapi;
before(async () => {
    gateway = await new Gateway({ workers: 1 }, { startMs: 60000 }).start();
    openapi = (await gateway.admin('GET', '/api/v1/openapi.json')).json;
    for (const name of ['s', 'canary']) await gateway.put('service', { name, urls: [IDP] });
    for (const name of ['one', 'two']) await gateway.put('secret', { name, data: 'x' });
    await gateway.put('module', { name: 'stable', payloadRaw: SOURCE });
});
after(() => gateway?.remove());

const ajv = new Ajv2020({ strict: false, inlineRefs: false, code: { optimize: false }, validateFormats: false });
const nest = (path, value) => path.split('.').reduceRight((inner, key) => ({ [key]: inner }), value);
const run = (args, options) => cli(gateway.adminUrl, args, { cwd: gateway.dir, ...options });
const write = (name, value) => writeFileSync(join(gateway.dir, name), JSON.stringify(value));

async function ok(method, path, body) {
    const response = await gateway.admin(method, `/api/v1/${path}`, body);
    assert.ok(response.status < 300, response.text);
    return response.json.data;
}

async function rejected(method, path, body, pattern) {
    const response = await gateway.admin(method, `/api/v1/${path}`, body);
    assert.equal(response.status, 400, response.text);
    assert.match(response.text, pattern);
}

async function exits(args, status, pattern = /^/) {
    const result = await run(args);
    assert.equal(result.status, status, result.stdout + result.stderr);
    assert.match(result.stdout + result.stderr, pattern);
}

for (const [section, others, alias, name, first, second] of POLICY_ALIASES) {
    test(`policies.${section}.${alias} is ${name}`, async () => {
        const policies = (fields) => nest(section, { ...others, ...fields });
        const route = { ...ROUTE, policies: policies({ [alias]: first }) };
        const path = 'route/default/r';
        assert.deepEqual((await ok('PUT', path, route)).policies, policies({ [name]: first }));
        assert.equal((await ok('POST', 'plan', { routes: [{ name: 'r', ...route }] })).unchanged, 1);
        assert.ok(ajv.validate(openapi.components.schemas.RouteInput, route), ajv.errorsText());
        assert.ok(!ajv.validate(openapi.components.schemas.Route.properties.policies, route.policies));

        const patched = await ok('PATCH', path, { policies: nest(section, { [alias]: second }) });
        assert.deepEqual(patched.policies, policies({ [name]: second }));

        for (const [a, b] of [[alias, name], [name, alias]]) {
            const both = { ...ROUTE, policies: policies({ [a]: first, [b]: first }) };
            await rejected('PUT', path, both, new RegExp(`${b}: is given twice, also as ${a}`));
            await rejected('PATCH', path, both, /is given twice/);
        }
        assert.deepEqual(await ok('GET', path), patched);
    });
}

test('a patch merges into a section, and removes a field, by their aliases', async () => {
    await ok('PUT', 'route/default/r', { ...ROUTE, policies: { auth: { oidc: { ...OIDC, sessionTtl: '1h' } } } });
    const patch = { policies: { auth: { oidc: { client_secret: 'one', sessionTtl: null } } } };
    assert.deepEqual((await ok('PATCH', 'route/default/r', patch)).policies, { auth: { login: { ...OIDC, secret: 'one' } } });
    await rejected('PATCH', 'route/default/r', { policies: { auth: { oicd: {} } } }, /did you mean oidc/);
});

test('canaryOf and percent of a module', async () => {
    const path = 'module/default/next';
    const module = { payloadRaw: SOURCE, canaryOf: 'stable', percent: 10 };
    const stored = await ok('PUT', path, module);
    assert.deepEqual([stored.versionOf, stored.share, stored.canaryOf, stored.percent], ['stable', 10, undefined, undefined]);
    assert.equal((await ok('POST', 'plan', { modules: [{ name: 'next', ...module }] })).unchanged, 1);
    assert.ok(ajv.validate(openapi.components.schemas.ModuleInput, module), ajv.errorsText());
    assert.equal((await ok('PATCH', path, { percent: 20 })).share, 20);
    for (const method of ['PUT', 'PATCH']) {
        await rejected(method, path, { ...module, share: 5 }, /share: is given twice, also as percent/);
        await rejected(method, path, { ...module, versionOf: 'stable' }, /versionOf: is given twice, also as canaryOf/);
    }

    await exits('module patch next canaryOf=stable --percent 30', 0);
    await exits('module patch next percent=1 share:=2', 2, /share is given twice, also as percent/);
    await exits('module patch next --versionOf stable canary_of=stable', 2, /canary_of is given twice, also as versionOf/);
    assert.equal((await ok('GET', path)).share, 30);
    await exits('--complete module create next can', 0, /^canaryOf=\t/);
    await exits('--complete module create next --perc', 0, /^--percent\t/);
});

for (const [kind, others, alias, name] of [
    ['service', { urls: [IDP] }, 'retryDelay', 'retryTimeout'],
    ['service', { urls: [IDP] }, 'attemptTimeout', 'requestTimeout'],
    ['route', { ...ROUTE, paths: ['/timed'] }, 'retryDelay', 'retryTimeout'],
]) {
    test(`${alias} of a ${kind} is ${name}`, async () => {
        const path = `${kind}/default/timed`;
        const stored = await ok('PUT', path, { ...others, [alias]: '2s' });
        assert.deepEqual([stored[name], stored[alias]], [2e9, undefined]);
        assert.equal((await ok('PATCH', path, { [alias]: '3s' }))[name], 3e9);
        await exits(`${kind} patch timed ${alias}=4s`, 0);
        assert.equal((await ok('GET', path))[name], 4e9);
        await rejected('PUT', path, { ...others, [alias]: '1s', [name]: '1s' }, /is given twice/);
    });
}

test('apply and diff take aliases and --adopt', async () => {
    write('a.json', { routes: [{ name: 'applied', ...ROUTE, paths: ['/b'], policies: { compress: { minSize: 5 } } }] });
    await exits('apply -f a.json --set first', 0, /1 to create/);
    await exits('diff -f a.json --set first', 0, /1 unchanged/);
    await exits('apply -y -f a.json --set second', 1, /first/);
    await exits('apply -y -f a.json --set second --adopt --take-over', 2, /given twice/);
    await exits('apply -y -f a.json --set second --adopt', 0);
    await exits('diff -f a.json --set second', 0, /1 unchanged/);
    await exits('--complete apply --ado', 0, /^--adopt\t/);

    const body = { set: 'third', routes: [await ok('GET', 'route/default/applied')] };
    await rejected('POST', 'apply', { ...body, adopt: true, takeOver: true }, /adopt: is given twice, also as takeOver/);
    await ok('POST', 'apply', { ...body, adopt: true });
    await exits('diff -f a.json --set third', 0, /1 unchanged/);
});

test("export, expand, diffs and the history show every alias, and keep the user's own keys", () => withGateway({ workers: 1 }, async (own) => {
    const output = async (args, input, status = 0) => {
        const result = await cli(own.adminUrl, args, { input: input && JSON.stringify(input) });
        assert.equal(result.status, status, result.stdout + result.stderr);
        return result.stdout;
    };
    const mine = { share: 'a', min: 'b', retryTimeout: 'c', policies: 'd' };
    const policiesOf = (i) => POLICY_ALIASES.map(([section, others, , name, ...values]) => nest(section, { ...others, [name]: values[i] }));
    const file = (i) => ({
        secrets: ['one', 'two'].map((name) => ({ name, data: 'x' })),
        services: ['s', 'canary'].map((name) => ({ name, urls: [IDP], retryTimeout: `${i + 1}s`, requestTimeout: `${i + 1}s` })),
        modules: [{ name: 'a', payloadRaw: SOURCE }, { name: 'b', payloadRaw: SOURCE }, { name: 'next', payloadRaw: SOURCE, versionOf: 'ab'[i], share: i + 1 }],
        routes: policiesOf(i).map((policies, k) => ({ ...ROUTE, name: `r${k}`, paths: [`/${k}`], policies })),
    });
    const names = [...POLICY_ALIASES.map((row) => row.slice(2, 4)), ['retryDelay', 'retryTimeout'], ['attemptTimeout', 'requestTimeout']];
    const ofModules = [['canaryOf', 'versionOf'], ['percent', 'share']];
    const assertShown = (text, pairs = [...names, ...ofModules]) => {
        for (const [alias, name] of pairs) {
            assert.match(text, new RegExp(`^[-+ ]*${alias}:`, 'm'));
            assert.doesNotMatch(text, new RegExp(`^[-+ ]*${name}:`, 'm'));
        }
    };
    await output('apply -f -', file(0));
    assertShown(await output('diff -f -', file(1), 1));
    assertShown(await output('apply -f -', file(1)));
    assertShown(await output('history -o table'));
    assertShown(await output('export'));
    const paths = Object.fromEntries(policiesOf(0).map((policies, k) => [`/${k}/**`, { policies }]));
    const site = { upstream: IDP, retryTimeout: '1s', requestTimeout: '1s', ...paths };
    assertShown(await output('expand -f -', { sites: { 'http://a.localhost': site } }), names);

    await own.put('collection', { name: 'docs' });
    await own.put('document', { collection: 'docs', id: 'd', data: mine });
    const policies = { headers: { response: { set: mine } }, respond: { json: mine } };
    await own.put('route', { name: 'mine', paths: ['/mine'], methods: ['GET'], modules: ['b'], moduleOptions: { b: mine }, policies });
    const exported = JSON.parse(await output('export -o json'));
    const route = exported.routes.find(({ name }) => name === 'mine');
    assert.deepEqual([route.moduleOptions.b, route.policies.headers.response.set, route.policies.respond.json], [mine, mine, mine]);
    assert.match(await output('diff --exact -f -', exported), /^0 to create, 0 to change, 0 to delete/);
}));

test('a reload and its dry run show aliases', () => withGateway({ workers: 1, services: [{ name: 's', urls: [IDP], retryDelay: '1s', attemptTimeout: '1s' }] }, async (own) => {
    const reload = async (...options) => {
        const { stdout, stderr } = await dgate(own.dir, ['reload', '-c', own.file, ...options]);
        assert.doesNotMatch(stdout + stderr, /retryTimeout|requestTimeout/);
        return stdout + stderr;
    };
    assert.match((await own.admin('PATCH', '/api/v1/service/s', { retryDelay: '2s' })).text, /a reload will restore retryDelay/);
    assert.match(await reload(), /others changed retryDelay/);
    writeFileSync(own.file, JSON.stringify({ ...own.config, services: [{ name: 's', urls: [IDP], retryDelay: '3s' }] }));
    assert.match(await reload('--dry-run'), /retryDelay: 1s -> 3s[^]*Not compared: retryDelay, attemptTimeout of service s/);
    assert.match(await reload(), /removed from service default\/s: attemptTimeout/);
}));

test('dryRun of rollback and restore changes nothing', async () => {
    const file = (await gateway.admin('GET', '/api/v1/backup')).json;
    await gateway.put('secret', { name: 'kept', data: 'x' });
    const [{ revision }] = await ok('GET', 'history?limit=1');
    for (const [path, body] of [['rollback', { undo: revision }], ['restore', { file }]]) {
        assert.equal((await ok('POST', path, { ...body, dryRun: true })).delete, 1);
        await rejected('POST', path, { ...body, dryRun: true, onlyPlan: false }, /dryRun: is given twice, also as onlyPlan/);
        await rejected('POST', path, { ...body, dryRun: 'true' }, /dryRun: expected true or false/);
        await ok('GET', 'secret/default/kept');
    }
});

test('admin routes', async () => {
    for (const [method, alias, path, status, body] of [
        ['GET', 'disabled-routes', 'switched-off', 200],
        ['GET', 'disabled-routes/default/r', 'switched-off/default/r', 404],
        ['DELETE', 'disabled-routes/default/r', 'switched-off/default/r', 404],
        ['POST', 'cluster/recover', 'cluster/found-again', 400, { node_id: 'a' }],
    ]) {
        const response = await gateway.admin(method, `/api/v1/${alias}`, body);
        assert.equal(response.status, status);
        assert.deepEqual(response.json, (await gateway.admin(method, `/api/v1/${path}`, body)).json);
        assert.ok(openapi.paths[`/api/v1/${alias.replace('default/r', '{namespace}/{name}')}`][method.toLowerCase()]);
    }
});

test('configuration keys', async () => {
    const check = (config) => {
        write('check.json', { storage: { type: 'memory' }, ...config });
        const { status, stdout, stderr } = spawnSync(SERVER, ['--check', '-c', 'check.json'], { cwd: gateway.dir, encoding: 'utf8' });
        return `${status} ${stdout}${stderr}`;
    };
    const schemas = [(await gateway.admin('GET', '/api/v1/schema/config.json')).json, JSON.parse((await run('schema')).stdout)]
        .map((schema) => ({ ...schema, $schema: undefined }));
    for (const [map, alias, name, value] of [['limits', 'drain_timeout_ms', 'replace_grace_ms', '5s'], ['cluster', 'non_voting', 'watch_only', false]]) {
        const config = { [map]: { [alias]: value } };
        assert.match(check(config), /^0 (?!.*unknown key)/s);
        assert.match(check({ [map]: { [alias]: 'x' } }), new RegExp(`^[^0].*${map}.${name}: expected`, 's'));
        assert.match(check({ [map]: { [alias]: value, [name]: value } }), new RegExp(`^[^0].*${alias}: is given twice, also as ${map}.${name}`, 's'));
        for (const schema of schemas) assert.ok(ajv.validate(schema, config), ajv.errorsText());
    }
    assert.match(check({ limits: { drainTimeoutMs: '25h' } }), /replace_grace_ms: must be/);
    assert.match(check({ limits: { drain_timeot_ms: 1 } }), /did you mean drain_timeout_ms/);
    const modules = [{ name: 'm', payloadRaw: SOURCE, canaryOf: 'stable', percent: 1 }];
    for (const schema of schemas) assert.ok(ajv.validate(schema, { proxy: { init_resources: { modules } } }), ajv.errorsText());
});
