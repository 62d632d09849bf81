// The cache keeps callers apart when only the upstream checks their credentials.
import assert from 'node:assert/strict';
import test from 'node:test';
import { assertError, invalid } from '../lib/errors.mjs';
import { until, withGateway, withUpstream } from '../lib/gateway.mjs';

// The upstream responds with the value of the header that the path names. state changes how.
function withCache(cache, fn) {
    const state = { requests: [], headers: {}, status: 200, gate: undefined };
    const upstream = async (req, res) => {
        const caller = req.headers[req.url.slice(1).toLowerCase()] ?? 'nobody';
        state.requests.push({ caller, validator: req.headers['if-none-match'] });
        await state.gate;
        res.writeHead(req.headers['if-none-match'] && state.status === 200 ? 304 : state.status, { ETag: `"${caller}"`, ...state.headers }).end(caller);
    };
    return withUpstream(upstream, (url) => withGateway({}, async (gateway) => {
        await gateway.put('service', { name: 's', urls: [url], retries: 0 });
        await gateway.put('route', { name: 'r', paths: ['/**'], methods: ['GET'], service: 's', policies: { cache } });
        const send = (caller, name = 'X-Api-Key') => gateway.proxy(`/${name}`, { headers: caller === 'nobody' ? {} : { [name]: caller } });
        await fn({ gateway, state, send });
    }));
}

const CALLERS = ['ada', 'bob', 'nobody'];
const USUAL = ['X-Api-Key', 'apikey', 'Api-Key', 'X-Goog-Api-Key', 'X-Auth-Token', 'X-Amz-Security-Token', 'PRIVATE-TOKEN', 'X-Vault-Token',
    'Ocp-Apim-Subscription-Key', 'CF-Access-Client-Secret', 'Cf-Access-Jwt-Assertion', 'X-Authorization', 'X-Session-Id', 'Cookie'];

test('each value of a usual or listed credential header has its own entry', () => withCache({ ttl: '1h', credentialHeaders: ['x-tenant'] }, async ({ state, send }) => {
    for (const name of new Set([...USUAL, 'X-Tenant'].flatMap((each) => [each, each.replaceAll('-', '_')]))) {
        state.requests.length = 0;
        for (const caller of [...CALLERS, ...CALLERS]) assert.equal((await send(caller, name)).text, caller, name);
        assert.equal(state.requests.length, CALLERS.length, name);
    }
    for (const name of ['X-Other', 'Idempotency-Key'])
        for (const caller of CALLERS) assert.equal((await send(caller, name)).text, 'ada', name);
}));

test('the case of a name does not matter; its spelling, a repetition and an empty value do', () => withCache({ ttl: '1h' }, async ({ gateway }) => {
    const rows = [[{ 'X-Api-Key': 'a' }, false], [{ 'x-api-KEY': 'a' }, true], [{ X_Api_Key: 'a' }, false], [{ 'X-Api-Key': ['a', 'b'] }, false], [{ 'X-Api-Key': '' }, false], [{}, false]];
    for (const [headers, isHit] of rows)
        assert.equal((await gateway.proxy('/X-Api-Key', { headers })).headers['cache-status'].includes('hit'), isHit, JSON.stringify(headers));
}));

test('concurrent misses are coalesced only for one key', () => withCache({ ttl: '1h' }, async ({ state, send }) => {
    let release;
    state.gate = new Promise((done) => (release = done));
    const all = [...CALLERS, ...CALLERS].map(async (caller) => assert.equal((await send(caller)).text, caller));
    await until('no caller waits for another', () => state.requests.length === CALLERS.length);
    release();
    await Promise.all(all);
    assert.deepEqual(state.requests.map(({ caller }) => caller).sort(), CALLERS);
}));

for (const directive of ['stale-while-revalidate=6000', 'stale-if-error=6000', 'must-revalidate']) {
    test(`a stale response with ${directive} stays with its key`, () => withCache({}, async ({ state, send }) => {
        state.headers = { 'Cache-Control': `max-age=1, ${directive}`, Age: '10' };
        await send('ada');
        if (directive.includes('error')) state.status = 503;
        for (const caller of ['bob', 'nobody', 'ada']) {
            const { status, text } = await send(caller);
            assert.deepEqual([status, text], [caller === 'ada' ? 200 : state.status, caller]);
        }
        await until('the entry is revalidated', () => state.requests.length === 4);
        assert.deepEqual(state.requests.filter(({ validator }) => validator), [{ caller: 'ada', validator: '"ada"' }]);
    }));
}

test('with perCaller: false, keys share responses, and credentialHeaders is rejected', () => withCache({ ttl: '1h', perCaller: false }, async ({ gateway, send }) => {
    for (const caller of CALLERS) assert.equal((await send(caller)).text, 'ada');
    const patch = (cache) => gateway.admin('PATCH', '/api/v1/route/r', { policies: { cache } });
    assertError(await patch({ credentialHeaders: ['X-Tenant'] }), invalid('policies.cache.credentialHeaders', 'invalid_value', 'perCaller'));
    assertError(await patch({ perCaller: true, credentialHeaders: ['a b'] }), invalid('policies.cache.credentialHeaders[0]'));
}));
