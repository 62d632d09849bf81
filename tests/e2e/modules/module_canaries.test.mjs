// Module canaries: traffic split, automatic rollback and promotion.
import assert from 'node:assert/strict';
import test from 'node:test';
import { assertError, coded, invalid } from '../lib/errors.mjs';
import { cli } from '../lib/cli.mjs';
import { until, untried, withGateway, withUpstream } from '../lib/gateway.mjs';

const payload = (source) => Buffer.from(source).toString('base64');
const responding = (text, more = '') => payload(`export const requestHandler = (ctx) => { ${more} ctx.response().send(${JSON.stringify(text)}); };`);
const client = (i) => ({ 'X-Forwarded-For': `192.0.2.${i}` });

async function withPage(fn) {
    await withGateway({ proxy: { x_forwarded_for_depth: 1 } }, async (gateway) => {
        await gateway.put('module', { name: 'page', payload: responding('old') });
        await gateway.put('route', { name: 'r', paths: ['/'], methods: ['GET'], modules: ['page'] });
        const send = async (headers = {}) => (await gateway.proxy('/', { headers })).text;
        await fn(gateway, send);
    });
}

test('a stable share of callers gets the canary, and promote gives it to all', () => withPage(async (gateway, send) => {
    await gateway.put('module', { name: 'page-2', payload: responding('new'), limits: { cpu: '50ms' }, versionOf: 'page', share: 30, header: 'X-Beta', cookie: 'beta=1' });
    const seen = [];
    for (let i = 1; i <= 60; i++) seen.push(await send(client(i)));
    const count = seen.filter((text) => text === 'new').length;
    assert.ok(count > 5 && count < 35, `${count} of 60`);
    for (let i = 1; i <= 60; i++) assert.equal(await send(client(i)), seen[i - 1]);
    const old = client(seen.indexOf('old') + 1);
    assert.equal(await send({ ...old, 'X-Beta': 'x' }), 'new');
    assert.equal(await send({ ...old, Cookie: 'a=b; beta=1' }), 'new');
    assert.equal(await send({ ...old, Cookie: 'beta=2' }), 'old');
    // Each version has its own statistics.
    const stats = (await gateway.admin('GET', '/api/v1/stats/modules')).json.data;
    assert.deepEqual([...new Set(JSON.stringify(stats).match(/page(-2)?/g))].sort(), ['page', 'page-2']);

    const inUse = await gateway.admin('DELETE', '/api/v1/module/page');
    assertError(inUse, coded('in_use', 'route', 'default/r', 'module', 'default/page-2'));
    const { status, stderr, stdout } = await cli(gateway.adminUrl, 'module promote page-2 -o json');
    assert.equal(status, 0, stderr);
    assert.match(stderr, /module default\/page-2 promoted; it replaces module default\/page/);
    assert.deepEqual([JSON.parse(stdout).name, JSON.parse(stdout).limits.cpu], ['page', 5e7]);
    assert.equal(await send(old), 'new');
    assert.equal((await gateway.admin('GET', '/api/v1/module/page-2')).status, 404);
    const again = await gateway.admin('POST', '/api/v1/module/default/page/promote');
    assert.deepEqual([again.status, again.json.code], [409, 'not_a_version']);
}));

test('a canary with a higher error rate is rolled back, and is tried again after an update', () => withPage(async (gateway, send) => {
    const next = { name: 'page-2', versionOf: 'page', header: 'X-Beta' };
    await gateway.put('module', { ...next, payload: responding('new', 'if (ctx.request().headers.get("X-Beta") === "bad") throw new Error("no");') });
    const beta = { 'X-Beta': 'good' };
    for (let i = 0; i < 45; i++) assert.equal(await send(beta), 'new');
    for (let i = 0; i < 4; i++) await send({ 'X-Beta': 'bad' });
    assert.equal(await send(beta), 'new'); // the fiftieth
    assert.equal(await send(beta), 'old');
    await gateway.logged(/module default\/page-2 is rolled back on route r, which now uses only page: 4 of 50 requests failed, against 0 of 0 for the stable version \(maxErrors 5\)/);
    await until('it is counted', async () => /^dgate_module_versions_returned_total 1$/m.test((await gateway.admin('GET', '/metrics')).text));
    await gateway.put('module', { ...next, payload: responding('newer') });
    assert.equal(await send(beta), 'newer');
}));

test('upstream errors do not count against the module, and importers of the old version get the canary', () =>
    withUpstream((req, res) => res.writeHead(503).end('down'), (url) => withGateway({}, async (gateway) => {
        await gateway.put('service', { name: 's', urls: [url] });
        await gateway.put('module', { name: 'lib', payload: payload('export const version = "old";') });
        await gateway.put('module', { name: 'm', payload: payload('import { version } from "lib"; export const responseModifier = (ctx) => ctx.upstream().headers.set("X-Version", version);') });
        await gateway.put('route', { name: 'r', paths: ['/'], methods: ['GET'], service: 's', modules: ['m', 'lib'] });
        await gateway.put('module', { name: 'lib-2', payload: payload('export const version = "new";'), versionOf: 'lib', share: 100 });
        for (let i = 0; i < 60; i++) {
            const { status, headers } = await gateway.proxy('/');
            assert.deepEqual([status, headers['x-version']], [503, 'new']);
        }
        // A canary that fails to load is rolled back immediately.
        await gateway.put('module', { name: 'lib-2', payload: payload(untried('throw new Error("no");')), versionOf: 'lib', share: 100 });
        assert.equal((await gateway.proxy('/')).headers['x-version'], 'old');
        await gateway.logged(/module default\/lib-2 is rolled back on route r, which now uses only lib: .*no/);
    })));

test('invalid canaries are rejected', () => withPage(async (gateway) => {
    const module = { name: 'x', payload: responding('x') };
    await gateway.put('module', { ...module, name: 'page-2', versionOf: 'page', share: 5 });
    for (const [more, text] of [
        [{ share: 5 }, invalid('share', 'invalid_value', 'versionOf')],
        [{ maxCpu: 200 }, invalid('maxCpu', 'invalid_value', 'versionOf')],
        [{ versionOf: 'page' }, invalid('share', 'invalid_value', 'required', 'cookie', 'canary')],
        [{ versionOf: 'x', share: 1 }, invalid('versionOf', 'invalid_value', 'module')],
        [{ versionOf: 'none', share: 1 }, invalid('versionOf', 'reference_not_found', 'module', 'none')],
        [{ versionOf: 'page', share: 101 }, invalid('share', 'invalid_value', '0', '100')],
        [{ versionOf: 'page', share: 1 }, invalid('versionOf', 'invalid_value', 'page', 'version', 'page-2', 'promote', 'delete')],
        [{ versionOf: 'page-2', share: 1 }, invalid('versionOf', 'invalid_value', 'page-2', 'version', 'page')],
    ]) {
        const rejected = await gateway.admin('PUT', '/api/v1/module', { ...module, ...more });
        assert.equal(rejected.status, 400, JSON.stringify(more));
        assertError(rejected, text);
    }
}));
