// API key and basic authentication. See policy_jwt.test.mjs for JWTs.
import assert from 'node:assert/strict';
import test from 'node:test';
import { assertError, coded, invalid } from '../lib/errors.mjs';
import { withGateway, withUpstream } from '../lib/gateway.mjs';
import { Raw } from '../lib/raw.mjs';

const echo = (req, res) => res.end(JSON.stringify({ headers: req.headers, url: req.url, trailers: req.trailers }));
const basic = (user, password) => ({ Authorization: `Basic ${Buffer.from(`${user}:${password}`).toString('base64')}` });

const withPartners = (auth, fn, config = {}) => withUpstream((req, res) => {
    req.resume().on('end', () => echo(req, res));
}, (url) => withGateway(config, async (gateway) => {
    await gateway.put('service', { name: 's', urls: [url] });
    await gateway.put('collection', { name: 'partners', visibility: 'private' });
    await gateway.put('route', { name: 'r', paths: ['/**'], methods: ['*'], service: 's', policies: { auth: { credentials: 'partners', ...auth } } });
    await fn(gateway);
}));

async function credential(gateway, body) {
    const response = await gateway.admin('POST', '/api/v1/credential', { collection: 'partners', ...body });
    assert.equal(response.status, 201, response.text);
    return response.json.data;
}

test('a key is generated once, and creation and deletion take effect immediately', () => withPartners({ key: {}, headers: { 'X-User': 'name', 'X-Plan': 'plan' } }, async (gateway) => {
    const made = await credential(gateway, { caller: 'acme', groups: ['gold', 'eu'] });
    assert.match(made.key, /^dg_[\w-]{43}$/);
    assert.match(made.id, /^key:[\w-]{43}$/);
    assert.equal((await gateway.admin('GET', `/api/v1/document/default/partners/${encodeURIComponent(made.id)}`)).status, 403);
    const none = await gateway.proxy('/');
    assert.equal(none.status, 401);
    assert.equal(none.json.code, 'credential_required');
    assert.equal(none.headers['www-authenticate'], 'ApiKey realm="dgate", header="X-Api-Key"');
    const spoofed = { 'X-User': 'root', x_user: 'root', 'X.User': 'root', 'X-DGate-Caller': 'root', X_DGate_Caller: 'root', 'X-Plan': 'best' };
    const response = await gateway.proxy('/', { headers: { 'X-Api-Key': made.key, ...spoofed } });
    assert.equal(response.status, 200);
    const { headers } = response.json;
    assert.equal(headers['x-user'], 'acme');
    assert.equal(headers['x-dgate-caller'], 'acme');
    assert.equal(headers['x-dgate-caller-groups'], 'gold,eu');
    assert.equal(JSON.stringify(headers).includes('root'), false);
    assert.equal('x-plan' in headers, false);
    assert.equal((await gateway.proxy('/', { headers: { 'X-Api-Key': `${made.key}x` } })).status, 401);
    assert.equal((await gateway.admin('DELETE', '/api/v1/document', { collection: 'partners', id: made.id })).status, 200);
    assert.equal((await gateway.proxy('/', { headers: { 'X-Api-Key': made.key } })).status, 401);
}));

test('identity headers cannot be spoofed in trailers', () => withPartners({ key: {}, headers: { 'X-User': 'name' } }, async (gateway) => {
    const { key } = await credential(gateway, { caller: 'acme' });
    const raw = await Raw.connect(gateway.proxyPort);
    raw.send(`POST / HTTP/1.1\r\nHost: a\r\nX-Api-Key: ${key}\r\nTransfer-Encoding: chunked\r\n\r\n1\r\na\r\n0\r\nX-User: root\r\nX_USER: root\r\nX-Kept: yes\r\n\r\n`);
    await raw.see(/\}\}$/);
    const seen = JSON.parse(raw.text.slice(raw.text.indexOf('\r\n\r\n')));
    assert.equal(seen.headers['x-user'], 'acme');
    assert.deepEqual(seen.trailers, { 'x-kept': 'yes' });
    raw.close();
}));

test('keys in the query are not in the access log', () => withPartners({ key: { query: 'api_key' } }, async (gateway) => {
    const { key } = await credential(gateway, { caller: 'acme' });
    const response = await gateway.proxy(`/a?x=1&api_key=${key}&y=2`);
    assert.equal(response.status, 200);
    await gateway.logged('/a?x=1&api_key=***&y=2');
    await gateway.logged('caller="acme"');
    assert.equal(gateway.log.includes(key), false);
    await gateway.put('route', { name: 'open', paths: ['/open'], methods: ['GET'], service: 's', policies: { auth: false } });
    const Referer = `http://a/?api_key=${key}`;
    assert.equal((await gateway.proxy(`/open?k=${key}`, { headers: { Referer } })).status, 200);
    await gateway.admin('DELETE', '/api/v1/route/r');
    assert.equal((await gateway.proxy(`/gone?api_key=${key}`)).status, 404);
    assert.equal((await gateway.proxy(`/open?api_key=${key}`, { method: 'PUT' })).status, 405);
    await gateway.logged('/open?k=***');
    await gateway.logged('http://a/?api_key=***');
    await gateway.logged('/gone?api_key=***');
    await gateway.logged('/open?api_key=***');
    assert.equal(gateway.log.includes(key), false);
}, { proxy: { access_log: 'text' } }));

test('a request with two credentials is rejected', () => withPartners({ key: { query: 'api_key' } }, async (gateway) => {
    const { key } = await credential(gateway, { caller: 'acme' });
    assert.equal((await gateway.proxy(`/?api_key=${key}`, { headers: { 'X-Api-Key': key } })).status, 200);
    const other = await credential(gateway, { caller: 'acme' });
    const both = await gateway.proxy(`/?api_key=${key}`, { headers: { 'X-Api-Key': other.key } });
    assert.equal(both.status, 401);
    assert.equal(both.json.code, 'credential_ambiguous');
}));

test('passwords: correct, incorrect, unknown user, and group membership', () => withPartners({ basic: { realm: 'Partners' }, groups: ['gold'], failures: 3 }, async (gateway) => {
    const made = await credential(gateway, { user: 'ada', password: 'correct horse', groups: ['gold'] });
    assert.equal(made.id, 'user:ada');
    assert.match(made.data.password, /^\$y\$/);
    await credential(gateway, { user: 'bob', password: 'battery staple', caller: 'Bob' });
    const send = async (user, password) => (await gateway.proxy('/', { headers: basic(user, password) })).status;
    assert.equal((await gateway.proxy('/')).headers['www-authenticate'], 'Basic realm="Partners", charset="UTF-8"');
    assert.equal(await send('ada', 'correct horse'), 200);
    assert.equal(await send('bob', 'battery staple'), 403);
    assert.equal(await send('ada', 'wrong'), 401);
    assert.equal(await send('eve', 'correct horse'), 401);
    assert.equal(await send('ada', ''), 401);
    const rejected = await gateway.proxy('/', { headers: basic('ada', 'guess') });
    assert.equal(rejected.status, 429);
    assert.ok(rejected.headers['retry-after'] > 0);
    assert.equal((await gateway.proxy('/', { headers: basic('ada', 'guess'), localAddress: '127.0.0.2' })).status, 401);
}));

// Modules and files write documents, too.
test('manually written credential documents', () => withPartners({ key: {}, basic: {}, failures: 1000 }, async (gateway) => {
    const put = (id, data) => gateway.put('document', { collection: 'partners', id, data });
    await gateway.put('route', { name: 'r', paths: ['/**'], methods: ['*'], service: 's', rateLimit: 5, ratePeriod: '1h', limitBy: 'caller' });
    const { data } = await credential(gateway, { user: 'ada', password: 'secret' });
    const { id, key } = await credential(gateway, { caller: 'a' });
    const send = async (headers) => (await gateway.proxy('/', { headers })).status;
    await put('user:plain', { password: 'secret' });
    await put('user:none', {});
    for (const user of ['plain', 'none']) {
        assert.equal(await send(basic(user, 'secret')), 401);
        assert.equal(await send(basic(user, '')), 401);
    }
    await put('user:late', { ...data, expires: '90d' });
    assert.equal(await send(basic('late', 'secret')), 401);
    await put('user:many', { ...data, rateLimit: 2000000 });
    assert.equal(await send(basic('many', 'secret')), 200);
    await put(id, { rateLimit: 2 ** 40 });
    for (let i = 0; i < 7; i++) assert.equal(await send({ 'X-Api-Key': key }), 200);
}));

test('concurrent guesses get the same budget as sequential ones, and do not lock out others', () => withPartners({ basic: {}, failures: 5 }, async (gateway) => {
    await credential(gateway, { user: 'ada', password: 'correct horse' });
    const send = async (password, localAddress) => (await gateway.proxy('/', { headers: basic('ada', password), localAddress })).status;
    const valid = await Promise.all(Array.from({ length: 40 }, () => send('correct horse')));
    assert.deepEqual(valid, Array(40).fill(200));
    const invalid = await Promise.all(Array.from({ length: 80 }, (_, i) => send(`guess ${i}`, '127.0.0.2')));
    assert.deepEqual([...new Set(invalid)].sort(), [401, 429]);
    const verified = invalid.filter((status) => status === 401).length;
    assert.ok(verified >= 5 && verified < 20, `${verified}`); // one more for each 12 s elapsed
    assert.equal(await send('correct horse', '127.0.0.3'), 200);
}, { workers: 1 }));

test('invalid keys do not use the password budget', () => withPartners({ key: {}, basic: {}, failures: 1 }, async (gateway) => {
    for (let i = 0; i < 5; i++) assert.equal((await gateway.proxy('/', { headers: { 'X-Api-Key': 'old' } })).status, 401);
    assert.equal((await gateway.proxy('/', { headers: basic('ada', 'guess') })).status, 401);
    assert.equal((await gateway.proxy('/', { headers: basic('ada', 'guess') })).status, 429);
}));

test('an IPv6 client gets no separate guess budget per address', () => withPartners({ basic: {}, failures: 1 }, async (gateway) => {
    const guess = async (address) => (await gateway.proxy('/', { headers: { ...basic('ada', 'guess'), 'X-Forwarded-For': address } })).status;
    assert.deepEqual([await guess('2001:db8::1'), await guess('2001:db8::ffff:2'), await guess('2001:db8:0:1::1')], [401, 429, 401]);
}, { proxy: { x_forwarded_for_depth: 1 } }));

test('optional: missing credentials are served, invalid ones are not', () => withPartners({ key: { header: 'Authorization' }, optional: true }, async (gateway) => {
    const { key } = await credential(gateway, { caller: 'acme' });
    const name = async (headers) => {
        const response = await gateway.proxy('/', { headers });
        return response.status === 200 ? (response.json.headers['x-dgate-caller'] ?? null) : response.status;
    };
    assert.equal(await name({}), null);
    assert.equal(await name({ 'X-DGate-Caller': 'acme' }), null);
    assert.equal(await name({ Authorization: `Bearer ${key}` }), 'acme');
    assert.equal(await name({ Authorization: key }), 'acme');
    assert.equal(await name({ Authorization: 'Bearer other' }), 401);
}));

test('a preflight needs no credential, and a 401 has CORS headers', () => withPartners({ key: {} }, async (gateway) => {
    const Origin = 'https://app.example';
    await gateway.admin('PATCH', '/api/v1/route/r', { policies: { cors: { origins: [Origin] } } });
    const pending = await gateway.proxy('/', { method: 'OPTIONS', headers: { Origin, 'Access-Control-Request-Method': 'GET', 'Access-Control-Request-Headers': 'x-api-key' } });
    assert.equal(pending.status, 204);
    assert.equal(pending.headers['access-control-allow-headers'], 'x-api-key');
    const rejected = await gateway.proxy('/', { headers: { Origin } });
    assert.equal(rejected.status, 401);
    assert.equal(rejected.headers['access-control-allow-origin'], Origin);
}));

test('per-caller rate limits count separately and support individual rates', () => withPartners({ key: {} }, async (gateway) => {
    await gateway.put('route', { name: 'r', paths: ['/**'], methods: ['*'], service: 's', rateLimit: 2, ratePeriod: '1h', limitBy: 'caller' });
    const callers = [await credential(gateway, { caller: 'a' }), await credential(gateway, { caller: 'b' }), await credential(gateway, { caller: 'c', rateLimit: 4 })];
    const served = [];
    for (const { key } of callers) {
        let n = 0;
        for (let i = 0; i < 6; i++) n += (await gateway.proxy('/', { headers: { 'X-Api-Key': key } })).status === 200;
        served.push(n);
    }
    assert.deepEqual(served, [2, 2, 4]);
    assert.equal((await gateway.proxy('/')).status, 401); // not 429: no caller was counted
}));

test('modules see the caller', () => withPartners({ key: {}, optional: true }, async (gateway) => {
    const { key, id } = await credential(gateway, { caller: 'acme', groups: ['gold'] });
    await gateway.module('who', 'export const requestHandler = (ctx: any) => ctx.response().json({ caller: ctx.caller() });');
    await gateway.module('old', 'module.exports = { requestHandler(ctx) { ctx.json({ caller: ctx.caller }); } };', { moduleType: 'javascript', moduleApi: 'dgate2' });
    for (const module of ['who', 'old']) {
        await gateway.put('route', { name: module, paths: [`/${module}`], methods: ['GET'], modules: [module], policies: { auth: { credentials: 'partners', key: {}, optional: true } } });
        const known = await gateway.proxy(`/${module}`, { headers: { 'X-Api-Key': key } });
        assert.deepEqual(known.json.caller, { id, by: 'key', name: 'acme', groups: ['gold'], claims: { caller: 'acme', groups: ['gold'] } });
        assert.equal((await gateway.proxy(`/${module}`)).json.caller, null);
    }
}));

test('resources that policies reference must exist, be private, and cannot be deleted', () => withPartners({ key: {} }, async (gateway) => {
    const expectRejected = async (method, path, body, status, text) => {
        const response = await gateway.admin(method, `/api/v1/${path}`, body);
        assert.equal(response.status, status, response.text);
        assertError(response, text);
    };
    const used = coded('in_use', 'collection', 'default/partners', 'route', 'default/r');
    await expectRejected('DELETE', 'collection/partners', undefined, 409, used);
    await expectRejected('PUT', 'collection', { name: 'partners' }, 400, invalid('visibility', 'invalid_value', 'private', 'policies', 'route', 'default/r'));
    await gateway.put('collection', { name: 'open' });
    const namespace = (credentials, more) => ({ name: 'default', policies: { auth: { credentials, key: {}, ...more } } });
    await expectRejected('PUT', 'namespace', namespace('none'), 400, invalid('policies.auth.credentials', 'reference_not_found', 'collection', 'none'));
    await expectRejected('PUT', 'namespace', namespace('open'), 400, invalid('policies.auth.credentials', 'invalid_value', 'collection', 'public'));
    await gateway.put('namespace', namespace('partners'));
    await expectRejected('DELETE', 'collection/partners', undefined, 409, coded('in_use', 'default/r', 'namespace default'));
    await expectRejected('PUT', 'namespace', { name: 'default', policies: { auth: {} } }, 400, invalid('policies.auth', 'invalid_value', 'method'));
    await expectRejected('PUT', 'namespace', { name: 'default', policies: { auth: { key: {} } } }, 400, invalid('policies.auth.credentials', 'invalid_value', 'required'));
    await expectRejected('POST', 'credential', { collection: 'open', caller: 'a' }, 400, invalid('collection', 'invalid_value', 'public'));
    await expectRejected('POST', 'credential', { collection: 'partners', caller: 'a', expires: '2001-01-01' }, 400, invalid('expires', 'invalid_value'));
    await expectRejected('POST', 'credential', { collection: 'partners', user: 'a' }, 400, invalid('password', 'required'));
    await expectRejected('POST', 'credential', { collection: 'partners', caler: 'a' }, 400, invalid('caler', 'unknown_field'));
    await expectRejected('POST', 'credential', { collection: 'none', caller: 'a' }, 400, invalid('collection', 'reference_not_found', 'collection', 'none'));
}));

test('a route is replaced during password verification', () => withGateway({ workers: 1 }, async (gateway) => {
    const payload = Buffer.from('export const requestHandler = (ctx) => ctx.response().send("ok");').toString('base64');
    await gateway.put('module', { name: 'm', payload });
    await gateway.put('collection', { name: 'c', visibility: 'private' });
    const route = { name: 'r', paths: ['/'], methods: ['GET'], modules: ['m'], policies: { auth: { credentials: 'c', basic: {} } } };
    await gateway.put('route', route);
    const seen = [];
    for (let i = 0; i < 4; i++) {
        const made = await gateway.admin('POST', '/api/v1/credential', { collection: 'c', user: `u${i}`, password: 'correct horse' });
        assert.equal(made.status, 201, made.text);
        const pending = gateway.proxy('/', { headers: { Authorization: `Basic ${Buffer.from(`u${i}:correct horse`).toString('base64')}` } }).then((a) => a.status, (e) => e.message);
        await gateway.put('route', { ...route, tags: [`t${i}`] });
        seen.push(await pending);
    }
    assert.deepEqual(seen, [200, 200, 200, 200], gateway.log.slice(-1500));
}));
