// Request variables: one name works in every setting, and each setting escapes the values.
import assert from 'node:assert/strict';
import test from 'node:test';
import { assertError, coded } from '../lib/errors.mjs';
import { withGateway, withUpstream } from '../lib/gateway.mjs';

const HTML = { accept: 'text/html' };
// A variable, and the request that gives it a value.
const SOURCES = {
    '{request.query.v}': (value) => [`/?vv=0&v=${value}&v=last`, {}],
    '{request.cookie.v}': (value) => ['/', { cookie: `vv=0; v=${value}; v=last` }],
    '{request.header.X-V}': (value) => ['/', { 'x-v': value }],
};

let served = 0;
const echo = (req, res) => res.writeHead(200, { 'x-served': ++served, 'x-got': req.headers['x-value'] ?? '' }).end(req.url);

const withRoute = (fn) => withUpstream(echo, (url) => withGateway({ workers: 1 }, async (gateway) => {
    await gateway.put('service', { name: 's', urls: [url] });
    const put = (more) => gateway.put('route', { name: 'r', paths: ['/**'], methods: ['GET'], service: 's', ...more });
    const get = (path, headers = {}) => gateway.proxy('', { path, headers });
    await fn({ gateway, url, put, get });
}));

test('headers, rewrites, redirects and error pages know the same names', () => withRoute(async ({ put, get }) => {
    for (const [name, requestOf] of Object.entries(SOURCES)) {
        const [path, headers] = requestOf('gold');
        const template = `/${name}/{request.client}/{request.method}`;
        const expected = '/gold/127.0.0.1/GET';
        const set = { 'X-Value': template };
        await put({ policies: { headers: { request: { set }, response: { set } }, rewrite: { path: template } } });
        const response = await get(path, headers);
        assert.deepEqual([response.headers['x-got'], response.headers['x-value'], response.text.split('?')[0]], Array(3).fill(expected));
        await put({ policies: { redirect: { to: template, dropQuery: true } } });
        assert.equal((await get(path, headers)).headers.location, expected);
        await put({ policies: { respond: { status: 503 }, errorPages: { html: { 503: template }, json: { template } } } });
        assert.equal((await get(path, { ...headers, ...HTML })).text, expected);
        assert.equal((await get(path, headers)).json.template, expected);
        assert.equal((await get('/', HTML)).text, '//127.0.0.1/GET');
    }
}));

test('a value stays within its header, segment or parameter', () => withRoute(async ({ put, get }) => {
    await put({ policies: { headers: { response: { set: { 'Set-Cookie': 'v={request.query.v}; Secure' } } } } });
    for (const [sent, value] of [['a%0d%0aX:1', 'a%0D%0AX%3A1'], ['a;Path=/', 'a%3BPath%3D%2F'], ['%61+%00%', 'a%20%00%25']])
        assert.deepEqual((await get(`/?%76=${sent}`)).headers['set-cookie'], [`v=${value}; Secure`]);
    for (const [name, requestOf] of Object.entries(SOURCES)) {
        await put({ policies: { rewrite: { path: `/files/${name}/x`, query: { set: { v: name }, remove: ['vv'] } } } });
        assert.equal((await get(...requestOf('a/b?c=d'))).text, '/files/a%2Fb%3Fc%3Dd/x?v=a%2Fb%3Fc%3Dd');
        for (const value of ['..', '.', '../a', 'a/../..', ...(name.includes('query') ? ['%2e%2e', '..%5Ca', 'a%00'] : ['..\\a'])])
            assertError(await get(...requestOf(value)), coded('invalid_path'));
        await put({ policies: { redirect: { to: `/${name}/other.example`, dropQuery: true } } });
        assert.equal((await get(...requestOf('/a.example'))).headers.location, '/%2Fa.example/other.example');
        assert.equal((await get('/')).headers.location, '/other.example');
        for (const to of [name, `https://${name}/`, `https://a.example${name}`]) await assert.rejects(put({ policies: { redirect: { to } } }), /host has no variable/);
    }
}));

test('a page escapes values, and keeps other braces', () => withRoute(async ({ put, get }) => {
    const literal = '{client} {caller} {claims.sub} {brace.open} ${request.method} a{color:red}';
    const page = `{request.cookie.v} {request.query.v} ${literal}`;
    await put({ policies: { respond: { status: 503 }, errorPages: { html: { 503: page }, json: { page } } } });
    const cookie = 'v=<b>"{error.status}';
    assert.equal((await get('/?v=javascript:%3C', { cookie, ...HTML })).text, `&#60;b&#62;&#34;{error.status} javascript%3A%3C ${literal}`);
    assert.equal((await get('/', { cookie })).json.page, `<b>"{error.status}  ${literal}`);
}));

test('different values share no cached response', () => withRoute(async ({ put, get }) => {
    const name = '{request.header.X-V}';
    const cache = { ttl: '1h' };
    for (const change of ['set', 'add']) {
        await put({ policies: { cache, headers: { request: { [change]: { 'X-Value': name } } } } });
        // The client sends the header that the policy writes.
        for (const value of ['a', 'b']) assert.equal((await get(`/${change}`, { 'x-v': value, 'x-value': value })).headers['x-got'].at(-1), value);
        for (const value of ['c', 'd']) assert.equal((await get(`/${change}`, { 'x-v': value })).headers['x-got'], value);
    }
    await put({ policies: { cache, rewrite: { path: `/${name}` } } });
    for (const value of ['a', 'b']) assert.equal((await get('/', { 'x-v': value })).text, `/${value}`);
    await put({ policies: { cache, headers: { response: { add: { 'X-Value': name } } } } });
    const first = await get('/hit', { 'x-v': 'a' });
    const { headers } = await get('/hit', { 'x-v': 'b' });
    assert.deepEqual([headers['x-served'], headers['x-value']], [first.headers['x-served'], 'b']);
}));

test('limitBy counts each value', () => withRoute(async ({ gateway, put, get }) => {
    let group = 0;
    const limit = (limitBy, more) => put({ rateWindows: ['1/1h'], limitGroup: `g${++group}`, limitBy, ...more });
    const statuses = async (...requests) => {
        const all = [];
        for (const [path, headers] of requests) all.push((await get(path, headers)).status);
        return all.join(' ');
    };
    for (const [name, requestOf] of Object.entries(SOURCES)) {
        await limit(name);
        assert.equal(await statuses(requestOf('a'), requestOf('b'), requestOf('a'), ['/'], ['/']), '200 200 429 200 429');
    }
    await limit('{request.host}');
    assert.equal(await statuses(...['a.test', 'A.test.:81', 'b.test'].map((host) => ['/', { host }])), '200 429 200');
    await limit('{request.client}', { limitIpv6Prefix: 48 });
    assert.equal(await statuses(['/a'], ['/b']), '200 429');

    await gateway.put('collection', { name: 'keys', visibility: 'private' });
    const callers = [];
    for (const caller of ['ada', 'bob']) callers.push(['/', { 'x-api-key': (await gateway.admin('POST', '/api/v1/credential', { collection: 'keys', caller })).json.data.key }]);
    for (const name of ['{caller}', '{claims.sub}']) {
        await limit(name, { policies: { auth: { credentials: 'keys', key: {} } } });
        assert.equal(await statuses(['/'], ...callers, callers[0]), '401 200 200 429');
    }

    await gateway.put('namespace', { name: 'default', rateLimits: { all: { windows: ['1/1h'], limitBy: '{request.query.v}' } } });
    await gateway.put('route', { name: 'shared', paths: ['/s'], tags: ['public'], methods: ['GET'], service: 's', sharedLimits: ['all'] });
    assert.equal(await statuses(['/s?v=a+b'], ['/s?%76=%61%20b'], ['/s?v=c']), '200 429 200');

    for (const key of ['{id}', '{request.cookie.}', 'request.client', 'a{client}', '{client}{caller}', '{brace.open}']) await assert.rejects(limit(key), /one variable such as/);
    await assert.rejects(limit('{request.id}'), /would limit nothing/);
}));

test('hashOn picks the same URL for a value, whatever its name', () => withRoute(async ({ gateway, url, put, get }) => {
    const picks = async (hashOn, requestOf) => {
        await gateway.put('service', { name: 's', urls: [...'abcd'].map((base) => `${url}/${base}`), balance: 'hash', hashOn });
        let all = '';
        for (let i = 0; i < 20; i++) all += (await get(...requestOf(`user${i}`))).text[1];
        return all;
    };
    await put();
    const expected = await picks('cookie:v', SOURCES['{request.cookie.v}']);
    assert.ok(new Set(expected).size > 1);
    for (const [name, requestOf] of Object.entries(SOURCES)) assert.equal(await picks(name, requestOf), expected);
    assert.equal(await picks('{request.query.v}', () => ['/']), await picks('ip', () => ['/']));
    // Only the short names see the changes of policies.
    await put({ policies: { headers: { request: { set: { 'X-Value': '{request.query.v}' } } } } });
    assert.equal(await picks('header:X-Value', SOURCES['{request.query.v}']), expected);
}));
