// Fields that form one guard are kept together when a write omits them.
import assert from 'node:assert/strict';
import test, { after, before } from 'node:test';
import { TestCa } from '../lib/certificates.mjs';
import { cli } from '../lib/cli.mjs';
import { Gateway } from '../lib/gateway.mjs';

const ROUTE = { name: 'r', paths: ['/r'], methods: ['GET'], policies: { respond: { text: 'ok' } } };
const SERVICE = { name: 's', urls: ['https://127.0.0.1:1'] };
const LIMITS = { rateWindows: ['1/1d'], rateScope: 'cluster', rateBlock: 1, limitBy: 'header:X-Team', rateHeaders: 'standard' };
const NO_LIMITS = { rateWindows: [], sharedLimits: [], limitIpv6Prefix: 0 };
const TRUST = { tlsCa: new TestCa().cert, tlsSubjectNames: ['spiffe://example.test/api'] };

let gateway;
before(async () => {
    gateway = await new Gateway({ workers: 1 }).start();
    await gateway.put('namespace', { name: 'default', rateLimits: { shared: { windows: ['9/1d'] } } });
});
after(() => gateway?.remove());

const only = (resource, pattern) => Object.fromEntries(Object.entries(resource).filter(([name]) => pattern.test(name)));
const stored = async (path, pattern) => only((await gateway.admin('GET', `/api/v1/${path}`)).json.data, pattern);
const limits = () => stored('route/default/r', /^(rate|limit|sharedLimits|maxConcurrent)/);
const trust = () => stored('service/default/s', /^tls(Ca|SubjectNames)/);

test('a PUT that keeps rate limits keeps how they count, unless it says otherwise', async () => {
    const { rateWindows, rateScope, limitBy, rateHeaders } = LIMITS;
    for (const [first, second, expected] of [
        [LIMITS, {}, LIMITS],
        [LIMITS, { rateWindows: null }, LIMITS],
        [LIMITS, { rateLimit: 5 }, { ...LIMITS, rateLimit: 5 }],
        [LIMITS, { maxConcurrent: 5, limitBy: 'route' }, { ...LIMITS, maxConcurrent: 5, limitBy: 'route' }],
        [LIMITS, { rateScope: 'node' }, { rateWindows, limitBy, rateHeaders }],
        [LIMITS, { rateLimit: 5, limitIpv6Prefix: 64 }, { rateWindows, rateScope, rateBlock: 1, rateHeaders, rateLimit: 5, limitIpv6Prefix: 64 }],
        [LIMITS, { rateWindows }, { rateWindows }],
        [LIMITS, { rateWindows: [] }, {}],
        [{ rateWindows, limitBy: 'caller', limitIpv6Prefix: 48 }, {}, { rateWindows, limitBy: 'caller', limitIpv6Prefix: 48 }],
        [{ sharedLimits: ['shared'], rateHeaders }, {}, { sharedLimits: ['shared'], rateHeaders }],
        [{ sharedLimits: ['shared'], rateHeaders }, { sharedLimits: [] }, {}],
        [{ sharedLimits: ['shared'], rateLimit: 5, limitBy, rateScope }, {}, { sharedLimits: ['shared'] }],
        [{ rateLimit: 5, limitBy, rateScope, rateHeaders }, { rateLimit: 5 }, { rateLimit: 5 }],
    ]) {
        await gateway.put('route', { ...ROUTE, ...NO_LIMITS, ...first });
        await gateway.put('route', { ...ROUTE, ...second });
        assert.deepEqual(await limits(), expected, JSON.stringify([first, second]));
    }
});

test('the kept limit still counts by its key', async () => {
    await gateway.module('ok', 'export const requestHandler = () => new Response("ok");');
    const route = { ...ROUTE, policies: {}, modules: ['ok'] }; // the respond policy precedes the limits
    await gateway.put('route', { ...route, ...NO_LIMITS, rateWindows: ['1/1d'], limitBy: 'header:X-Team' });
    await gateway.put('route', { ...route, tags: ['older-client'] });
    const statuses = [];
    for (const team of ['a', 'b', 'a']) statuses.push((await gateway.proxy('/r', { headers: { 'X-Team': team } })).status);
    assert.deepEqual(statuses, [200, 200, 429]);
});

test('a PATCH removes one field of a group', async () => {
    await gateway.put('route', { ...ROUTE, ...NO_LIMITS, ...LIMITS });
    assert.equal((await gateway.admin('PATCH', '/api/v1/route/default/r', { limitBy: null, rateHeaders: null })).status, 200);
    assert.deepEqual(await limits(), only(LIMITS, /Windows|Scope|Block/));
    await gateway.put('service', { ...SERVICE, ...TRUST });
    assert.equal((await gateway.admin('PATCH', '/api/v1/service/default/s', { tlsCa: null })).status, 200);
    assert.deepEqual(await trust(), only(TRUST, /Names/));
});

test('the subject names of an upstream keep their CA, and tlsSkipVerify removes both', async () => {
    for (const [second, expected] of [[{}, TRUST], [{ tlsCa: '' }, only(TRUST, /Names/)], [{ tlsSubjectNames: [] }, {}], [{ tlsSkipVerify: true }, {}]]) {
        await gateway.put('service', { ...SERVICE, ...TRUST });
        await gateway.put('service', { ...SERVICE, ...second });
        assert.deepEqual(await trust(), expected, JSON.stringify(second));
    }
});

test('apply keeps and lists whole groups, and --exact removes them', async () => {
    await gateway.put('route', { ...ROUTE, ...NO_LIMITS, ...LIMITS });
    await gateway.put('service', { ...SERVICE, ...TRUST });
    const input = JSON.stringify({ routes: [ROUTE], services: [SERVICE] });
    const diff = await cli(gateway.adminUrl, 'diff -f -', { input });
    assert.match(diff.stdout, /0 to change/);
    for (const name of Object.keys({ ...LIMITS, ...TRUST })) assert.match(diff.stdout, new RegExp(name));
    const changed = JSON.stringify({ routes: [{ ...ROUTE, tags: ['a'] }], services: [{ ...SERVICE, tags: ['a'] }] });
    assert.equal((await cli(gateway.adminUrl, 'apply -f -', { input: changed })).status, 0);
    assert.deepEqual([await limits(), await trust()], [LIMITS, TRUST]);
    assert.equal((await cli(gateway.adminUrl, 'apply -f - --exact', { input })).status, 0);
    assert.deepEqual([await limits(), await trust()], [{}, {}]);
});
