// The Kong import translates plugins to built-in modules, and closes the routes whose options they do not cover.
import assert from 'node:assert/strict';
import { mkdirSync, writeFileSync } from 'node:fs';
import { join } from 'node:path';
import { text } from 'node:stream/consumers';
import test from 'node:test';
import { cli } from '../lib/cli.mjs';
import { withGateway, withUpstream } from '../lib/gateway.mjs';

const SECRET = 'hush-hush-4711';
const BASIC = `Basic ${btoa(`my%20gateway:${SECRET}`)}`;
const plugin = (name, config) => ({ name, config });
const introspection = (url, more) => plugin('oauth2-introspection', { introspection_url: `${url}/introspect`, authorization_value: BASIC, ...more });
const upstreamOauth = (url, oauth, more) => plugin('upstream-oauth', { oauth: { token_endpoint: `${url}/token`, client_id: 'gateway', client_secret: SECRET, ...oauth }, ...more });

// The identity provider, and an upstream that returns its request's body.
async function respond(req, res) {
    const body = await text(req);
    const form = Object.fromEntries(new URLSearchParams(body));
    res.setHeader('Content-Type', 'application/json').setHeader('X-Headers', JSON.stringify(req.headers));
    if (req.url === '/introspect')
        res.end(JSON.stringify({ active: req.headers.authorization === BASIC && form.token === 'good', sub: 'u1', username: 'ada', scope: 'a b', team: 'red' }));
    else if (req.url === '/token') res.end(JSON.stringify({ access_token: btoa(JSON.stringify({ ...form, authorization: req.headers.authorization })) }));
    else res.end(body);
}

// fn gets {url, gateway, load, post}. load(routes, more) serves each list of plugins at /NAME, and returns the import's result.
const withImport = (fn) => withUpstream(respond, (url) => withGateway({ workers: 1 }, (gateway) => fn({
    url,
    gateway,
    post: (path, body, type = 'application/json') => gateway.proxy(path, { method: 'POST', headers: { 'Content-Type': type }, body }),
    async load(routes, more) {
        const listed = Object.entries(routes).map(([name, plugins]) => ({ name, paths: [`/${name}/`], ...Array.isArray(plugins) ? { plugins } : plugins }));
        const imported = await cli(gateway.adminUrl, 'import -', { input: JSON.stringify({ _format_version: '3.0', services: [{ name: 's', url, routes: listed }], ...more }) });
        for (const hidden of [SECRET, BASIC.slice(6)]) assert.ok(!(imported.stdout + imported.stderr).includes(hidden), imported.stdout + imported.stderr);
        mkdirSync(join(gateway.dir, 'kong-secrets'), { recursive: true });
        for (const [, file] of imported.stderr.matchAll(/to the file (\S+)/g)) writeFileSync(join(gateway.dir, file), `${SECRET}\n`);
        writeFileSync(join(gateway.dir, 'imported.yaml'), imported.stdout);
        const applied = await cli(gateway.adminUrl, `-y apply -f ${gateway.dir}/imported.yaml --set kong --prune --max-deletes 9999`);
        assert.equal(applied.status, 0, `${applied.stderr}${imported.stdout}${imported.stderr}`);
        return imported;
    },
})));

test('transformers change JSON bodies', () => withImport(async ({ load, post }) => {
    const response = plugin('response-transformer', {
        remove: { json: ['password', 'a.b', '*'] },
        rename: { json: ['zip:post.code'] },
        replace: { json: ['via:gate'] },
        add: { json: ['n:1.5', 'on:true', 'url::http://a/"b"', 'id:0', 'via:gate'], json_types: ['number', 'boolean', 'string'], headers: ['X-A:1'] },
    });
    const nested = plugin('response-transformer-advanced', { dots_in_keys: false, remove: { json: ['a.b', 'list[*].cost'] } });
    const first = await load({ out: [response], nested: [nested] });
    assert.equal(first.status, 0, first.stderr);
    const changed = await post('/out/', '{"id":9007199254740993,"password":"x","a.b":1,"a":{"b":2},"*":3,"zip":"4","via":"me"}');
    assert.equal(changed.text, '{"id":9007199254740993,"a":{"b":2},"post.code":"4","via":"gate","n":1.5,"on":true,"url":"http://a/\\"b\\""}');
    assert.equal(changed.headers['x-a'], '1');
    assert.deepEqual((await post('/nested/', '{"a.b":1,"a":{"b":2},"list":[{"cost":1,"n":2}]}')).json, { 'a.b': 1, a: {}, list: [{ n: 2 }] });

    const request = plugin('request-transformer', { remove: { body: ['isAdmin'] }, rename: { body: ['old:new'] }, add: { body: ['source:kong'] } });
    const second = await load({ both: [request, plugin('response-transformer', { rename: { json: ['new:newer'] } })], out: [] });
    assert.equal(second.status, 1);
    assert.match(second.stderr, /route both: plugin request-transformer: body: only JSON is changed/);
    assert.deepEqual((await post('/both/', '{"isAdmin":true,"old":1}')).json, { newer: 1, source: 'kong' });
    assert.equal((await post('/both/', 'isAdmin=true', 'application/x-www-form-urlencoded')).status, 415);
    assert.deepEqual((await post('/out/', '{"password":"x"}')).json, { password: 'x' }, 'the removed plugin has no effect');
}));

test("oauth2-introspection checks tokens, and sends Kong's headers", () => withImport(async ({ url, gateway, load }) => {
    const defaults = { anonymous: '', consumer_by: 'username', custom_introspection_headers: {}, introspect_request: false, keepalive: 60000, run_on_preflight: true, timeout: 10000, token_type_hint: null, ttl: 30 };
    const plugins = [introspection(url, { ...defaults, hide_credentials: true, custom_claims_forward: ['team', 'sub'] })];
    const { status, stderr } = await load({ api: plugins, other: { hosts: ['other.test'], plugins: [introspection(url, { ttl: 0, timeout: 60000 })] } });
    assert.equal(status, 0, stderr);
    const send = (token, path = '/api/', more = {}) => gateway.proxy(path, { headers: { ...token && { Authorization: `Bearer ${token}` }, 'X-Credential-Iss': 'forged', 'X-Consumer-ID': 'forged', ...more } });
    assert.deepEqual([(await send()).status, (await send('bad')).status, (await send('good', '/other/', { Host: 'other.test' })).status], [401, 401, 200]);
    const seen = Object.entries(JSON.parse((await send('good')).headers['x-headers'])).filter(([name]) => /^(x-credential|x-consumer|authorization)/.test(name));
    assert.deepEqual(Object.fromEntries(seen), { 'x-credential-scope': 'a b', 'x-credential-sub': 'u1', 'x-credential-identifier': 'ada', 'x-credential-team': 'red' });
}));

test('upstream-oauth sends a token from client credentials', () => withImport(async ({ url, gateway, load }) => {
    const own = upstreamOauth(url, { client_secret: '{vault://env/secret}', scopes: ['a b', 'c'], audience: ['shop'], grant_type: 'client_credentials' }, {
        client: { auth_method: 'client_secret_basic', timeout: 1500, ssl_verify: false, http_version: 1.1 },
        cache: { strategy: 'memory', default_ttl: 3600 },
        behavior: { upstream_access_token_header_name: 'X-Token', purge_token_on_upstream_status_codes: [401], idp_error_response_body_template: '{{status}}' },
    });
    const { status, stderr } = await load({ usual: [upstreamOauth(url)], own: [own] });
    assert.equal(status, 0, stderr);
    const grantOf = async (path, header) => JSON.parse(atob(/^Bearer (.+)/.exec(JSON.parse((await gateway.proxy(path)).headers['x-headers'])[header])[1]));
    assert.deepEqual(await grantOf('/usual/', 'authorization'), { grant_type: 'client_credentials', scope: 'openid', client_id: 'gateway', client_secret: SECRET });
    assert.deepEqual(await grantOf('/own/', 'x-token'), { grant_type: 'client_credentials', scope: 'a b c', audience: 'shop', authorization: `Basic ${btoa(`gateway:${SECRET}`)}` });
}));

test('an option that no module covers closes its route', () => withImport(async ({ url, gateway, load }) => {
    const response = (config) => plugin('response-transformer-advanced', config);
    const cases = [
        [response({ replace: { json: [`a:${SECRET}`] } }), 'replace.json: a: needs the same entry in add'],
        [response({ append: { json: ['a:b'] } }), "append.json: only Kong's default"],
        [response({ remove: { json: ['a'], if_status: ['200'] } }), "remove.if_status: only Kong's default"],
        [response({ rename: { json: ['a:b', 'b:c'] } }), 'b: a name occurs twice'],
        [response({ add: { json: ['a'] } }), 'expected NAME:VALUE'],
        [response({ add: { json: ['a:9007199254740993'], json_types: ['number'] } }), 'json_types: expected'],
        [response({ remove: { json: ['a[1].b'] }, dots_in_keys: false }), 'this path cannot be translated'],
        [response({ remove: { json: ['a..b'] }, dots_in_keys: false }), 'this path cannot be translated'],
        [response({ add: { json: ['a.b:c'] }, dots_in_keys: false }), 'this path cannot be translated'],
        [[response({ remove: { json: ['a'] } }), plugin('response-transformer', { remove: { json: ['b'] } })], 'only one plugin may change the response body'],
        [plugin('request-transformer', { add: { body: ['a:$(headers.b)'] } }), 'without templates'],
        [introspection(url, { authorization_value: `Bearer ${SECRET}` }), 'authorization_value: expected Basic'],
        [introspection(url, { authorization_value: '{vault://env/basic}' }), 'authorization_value: expected Basic'],
        [introspection(`http://a:${SECRET}@127.0.0.1:1`), 'introspection_url: expected'],
        [introspection(url, { token_type_hint: 'refresh_token' }), 'token_type_hint'],
        [introspection(url, { introspect_request: true }), "introspect_request: only Kong's default"],
        [introspection(url, { custom_introspection_headers: { a: SECRET } }), "custom_introspection_headers: only Kong's default"],
        [[introspection(url), plugin('acl', { allow: ['a'] })], 'maps no consumers'],
        [[introspection(url), plugin('key-auth')], 'several authentication methods'],
        [[introspection(url), plugin('jwt')], 'JWTs would not be introspected'],
        [upstreamOauth(url, { grant_type: 'password', username: 'a', password: SECRET }), "oauth.grant_type: only Kong's default"],
        [upstreamOauth(url, { audience: ['a', 'b'] }), 'only one audience'],
        [upstreamOauth(url, { scopes: ['"a"'] }), 'oauth.scopes: expected'],
        [upstreamOauth(url, { client_id: null }), 'oauth.client_id: expected'],
        [upstreamOauth(url, { token_post_args: { a: SECRET } }), "oauth.token_post_args: only Kong's default"],
        [upstreamOauth(url, {}, { client: { auth_method: 'client_secret_jwt' } }), 'client.auth_method'],
        ...['Host', 'TE', 'Trailer', 'Keep-Alive', 'Proxy-Connection', 'a b'].map((name) => [upstreamOauth(url, {}, { behavior: { upstream_access_token_header_name: name } }), 'this header cannot be set']),
        [plugin('aws-lambda', { aws_secret: SECRET }), 'dgate:aws-sigv4'],
    ];
    const statusOf = async (path) => (await gateway.proxy(path, { headers: { Authorization: 'Bearer good' } })).status;
    const { status, stderr } = await load(Object.fromEntries(cases.map(([plugins], i) => [`c${i}`, [plugins].flat()])));
    assert.equal(status, 1);
    for (const [i, [, message]] of cases.entries()) {
        assert.ok(stderr.split('\n').some((line) => line.startsWith(`route c${i}:`) && line.includes(message)), `c${i}: ${message} is not in\n${stderr}`);
        assert.equal(await statusOf(`/c${i}/`), message.startsWith('JWTs') ? 401 : 503, message);
    }

    const blocked = await load({ api: [introspection(url)] }, { consumers: [{ username: 'ada', plugins: [plugin('request-termination', { status_code: 403 })] }] });
    assert.match(blocked.stderr, /the plugins of consumers would not apply/);
    assert.equal(await statusOf('/api/'), 503);
}));

test('the note on anonymous names a header that tells it from an introspected token', () => withImport(async ({ url, gateway, load }) => {
    const { stderr } = await load({ a: [introspection(url, { anonymous: 'guest' })] }, { consumers: [{ username: 'guest' }] });
    assert.match(stderr, /no X-Anonymous-Consumer;.* no X-Credential-Sub/);
    const subject = async (headers) => JSON.parse((await gateway.proxy('/a/x', { headers })).headers['x-headers'])['x-credential-sub'];
    assert.deepEqual([await subject({ Authorization: 'Bearer good' }), await subject({ 'X-Credential-Sub': 'forged' })], ['u1', undefined]);
}));
