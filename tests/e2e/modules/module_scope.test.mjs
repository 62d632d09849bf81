// The scope of a module: one instance per route, or one for all routes.
import assert from 'node:assert/strict';
import test, { after, before } from 'node:test';
import { Gateway, until, withUpstream } from '../lib/gateway.mjs';

let gateway;
before(async () => (gateway = await new Gateway({ workers: 1 }).start()));
after(() => gateway.remove());

const SHARED = { scope: 'namespace' };
const COUNTER = 'let n = 0; export function requestHandler(ctx) { ctx.response().json({ n: ++n, ...ctx.options }); }';
const putRoute = (name, modules, more) => gateway.put('route', { name, paths: [`/${name}`], methods: ['*'], modules, ...more });
async function seen(...names) {
    const all = [];
    for (const name of names) all.push((await gateway.proxy(`/${name}`)).json);
    return all;
}
const counts = async (...names) => (await seen(...names)).map((body) => body.n);

test('routes share an instance only while the field is set, and keep their options', async () => {
    assert.equal((await gateway.module('counter', COUNTER)).scope, undefined);
    for (const name of ['a', 'b']) await putRoute(name, [{ name: 'counter', options: { name } }]);
    assert.deepEqual(await counts('a', 'b', 'a'), [1, 1, 2]);
    assert.equal((await gateway.module('counter', COUNTER, SHARED)).scope, 'namespace');
    assert.deepEqual(await seen('a', 'b'), [{ n: 1, name: 'a' }, { n: 2, name: 'b' }]);
    await putRoute('a', ['counter'], { tags: ['changed'] });
    assert.deepEqual(await counts('a', 'b'), [3, 4]);
    await gateway.module('counter', `${COUNTER} // next`, SHARED);
    assert.deepEqual(await counts('b', 'a'), [1, 2]);
    await gateway.module('counter', COUNTER);
    assert.deepEqual(await counts('a', 'b'), [1, 1]);
    const bad = await gateway.admin('PUT', '/api/v1/module', { name: 'counter', payloadRaw: COUNTER, scope: 'node' });
    assert.equal(bad.status, 400);
    assert.match(bad.text, /scope.*route.*namespace/);
});

test('imports are shared with the module, and a changed one makes a new instance', async () => {
    const library = (start) => `let n = ${start}; export const next = () => ++n;`;
    const user = 'import { next } from "./library"; let own = 0; export const requestHandler = () => Response.json({ n: [next(), ++own] });';
    await gateway.module('library', library(0));
    await gateway.module('user', user, SHARED);
    await gateway.module('private', user);
    for (const name of ['c', 'd']) await putRoute(name, ['user', 'library']);
    await putRoute('e', ['private', 'library']);
    assert.deepEqual(await counts('c', 'd', 'e'), [[1, 1], [2, 2], [1, 1]]);
    await gateway.module('library', library(10), SHARED);
    assert.deepEqual(await counts('d', 'c', 'e'), [[11, 1], [12, 2], [13, 1]]);

    await gateway.module('next', library(100), { canaryOf: 'library', header: 'x-next' });
    const canary = async (name) => (await gateway.proxy(`/${name}`, { headers: { 'x-next': '1' } })).json.n;
    assert.deepEqual([await canary('c'), await canary('d'), ...(await counts('c'))], [[101, 1], [102, 2], [11, 1]]);
});

test('a shared module cannot reach a module of one route', async () => {
    await gateway.module('near', 'export const value = 1;');
    await gateway.module('dynamic', 'export const requestHandler = () => import("./near").then(Response.json, (e) => Response.json(e.message));', SHARED);
    await putRoute('dynamic', ['dynamic', 'near']);
    assert.match((await seen('dynamic'))[0], /is not a static import/);
});

test('errors keep their location after the first route is deleted', async () => {
    await gateway.module('thrower', '\nexport function requestHandler() { throw new Error("planned"); }', SHARED);
    for (const name of ['f', 'g']) await putRoute(name, ['thrower']);
    await seen('f', 'g');
    assert.equal((await gateway.admin('DELETE', '/api/v1/route/f')).status, 200);
    const from = gateway.log.length;
    await seen('g');
    await gateway.logged(/thrower:2:\d+: Error: planned/, from);
});

test('routes wait for one run of top-level await, and the next one repeats a failed run', async () => {
    const held = [];
    await withUpstream((request, response) => held.push(response), async (url) => {
        await gateway.module('slow', `if (!(await fetch("${url}")).ok) throw new Error("no settings");\n${COUNTER}`, SHARED);
        const names = ['h', 'i', 'j', 'k'];
        for (const name of names) await putRoute(name, ['slow']);
        const first = gateway.proxy('/h');
        await until('the start fetches', () => held.length === 1);
        const others = names.slice(1).map((name) => gateway.proxy(`/${name}`));
        await seen('a');
        held[0].writeHead(500).end();
        assert.equal((await first).status, 500);
        await until('another route tries', () => held.length === 2);
        held[1].end();
        assert.deepEqual((await Promise.all(others)).map((response) => response.json.n).sort(), [1, 2, 3]);
        assert.equal(await until('the first route recovers', async () => (await counts('h'))[0]), 4);
        assert.equal(held.length, 2);
    });
});

test('a large module on many routes is loaded once', async () => {
    const routes = Array.from({ length: 90 }, (_, i) => ({ name: `r${i}`, paths: [`/r${i}`], methods: ['GET'], modules: ['large'] }));
    const payloadRaw = `export const table = new Uint8Array(4 << 20).fill(1);\n${COUNTER}`;
    const applied = await gateway.admin('POST', '/api/v1/apply', { modules: [{ name: 'large', payloadRaw, ...SHARED }], routes });
    assert.equal(applied.status, 200, applied.text);
    const names = [...routes, ...routes].map((route) => route.name);
    assert.deepEqual(await counts(...names), names.map((_, i) => i + 1));
});
