// Options per route, and their schema.
import assert from 'node:assert/strict';
import { writeFileSync } from 'node:fs';
import { join } from 'node:path';
import test, { after, before } from 'node:test';
import { cli } from '../lib/cli.mjs';
import { assertError, invalid } from '../lib/errors.mjs';
import { Gateway, temporaryDirectory } from '../lib/gateway.mjs';

let gateway;
before(async () => (gateway = await new Gateway({ workers: 1 }).start()));
after(() => gateway.remove());

const ECHO = 'export function requestHandler(ctx) { ctx.response().json(ctx.options); }';
const SCHEMA = { type: 'object', required: ['limit'], properties: { limit: { type: 'integer' } } };
const routeOf = (name, modules, more) => ({ name, paths: [`/${name}`], methods: ['*'], modules, ...more });
const putRoute = (...args) => gateway.admin('PUT', '/api/v1/route', routeOf(...args));
const putModule = (name, more) => gateway.admin('PUT', '/api/v1/module', { name, payloadRaw: ECHO, ...more });
const seen = async (name, options) => (await gateway.proxy(`/${name}`, options)).json;

test('each module sees its own options on each route, also in late code', async () => {
    await gateway.module('first', `export function requestModifier(ctx) {
        ctx.shared = "yes";
        ctx.set("late", new Promise((done) => setTimeout(() => done(ctx.options), 1)));
    }`);
    await gateway.module('second', `export async function requestHandler(ctx) {
        const first = await ctx.get("late");
        return Response.json({ first, second: ctx.options, shared: ctx.shared, frozen: Object.isFrozen(first.deep ?? first) });
    }`);
    await gateway.put('route', routeOf('a', [{ name: 'first', options: { deep: { n: 1 } } }, { name: 'second', options: { text: 'é\n"' } }]));
    await gateway.put('route', routeOf('b', ['first', { name: 'second', options: { n: 2 } }]));
    assert.deepEqual(await seen('a'), { first: { deep: { n: 1 } }, second: { text: 'é\n"' }, shared: 'yes', frozen: true });
    assert.deepEqual(await seen('b'), { first: {}, second: { n: 2 }, shared: 'yes', frozen: true });
});

test('programs read ctx.props, and scripts ctx.options', async () => {
    await gateway.module('program', 'export default { fetch: (request, env, ctx) => Response.json(ctx.props) };');
    await gateway.module('script', 'function requestHandler(ctx) { ctx.status(201).json([ctx.options, ctx.request.method]); }');
    await gateway.put('route', routeOf('program', [{ name: 'program', options: { n: 1 } }]));
    await gateway.put('route', routeOf('script', [{ name: 'script', options: { n: 2 } }]));
    assert.deepEqual(await seen('program'), { n: 1 });
    assert.deepEqual(await seen('script'), [{ n: 2 }, 'GET']);
});

test('names alone keep the options; an entry, moduleOptions or a patch changes them', async () => {
    await gateway.module('keep', ECHO);
    await gateway.module('other', ECHO);
    const stored = await gateway.put('route', routeOf('keep', [{ name: 'keep', options: { a: 1 } }]));
    assert.deepEqual([stored.modules, stored.moduleOptions], [['keep'], { keep: { a: 1 } }]);
    await gateway.put('route', routeOf('keep', ['keep'], { tags: ['older'] }));
    assert.deepEqual(await seen('keep'), { a: 1 });
    const patch = async (body) => {
        const response = await gateway.admin('PATCH', '/api/v1/route/keep', body);
        assert.equal(response.status, 200, response.text);
        return response.json.data.moduleOptions;
    };
    assert.deepEqual(await patch({ moduleOptions: { keep: { b: 2 } } }), { keep: { a: 1, b: 2 } });
    assert.deepEqual(await patch({ modules: [{ name: 'other', options: { c: 3 } }] }), { other: { c: 3 } });
    assert.deepEqual(await seen('keep'), { c: 3 });
    assert.equal(await patch({ moduleOptions: null }), undefined);
    await gateway.put('route', routeOf('keep', ['keep'], { moduleOptions: { keep: { d: 4 } } }));
    assert.deepEqual(await seen('keep'), { d: 4 });
    await gateway.put('route', routeOf('keep', [{ name: 'keep' }]));
    assert.deepEqual(await seen('keep'), {});
});

test('a rollback restores the options exactly', async () => {
    await gateway.module('undo', ECHO);
    await gateway.put('route', routeOf('undo', ['undo']));
    const { headers } = await putRoute('undo', [{ name: 'undo', options: { a: 1 } }]);
    const response = await gateway.admin('POST', '/api/v1/rollback', { undo: Number(/\d+/.exec(headers.etag)[0]) });
    assert.equal(response.status, 200, response.text);
    assert.deepEqual(await seen('undo'), {});
});

test('malformed entries are rejected', async () => {
    await gateway.module('m', ECHO);
    for (const [modules, more, expected] of [
        [[{ options: {} }], {}, invalid('modules[0]', 'invalid_value')],
        [[{ name: 'm', option: {} }], {}, invalid('modules[0]', 'unknown_field')],
        [[{ name: 'm', options: [] }], {}, invalid('modules[0].options', 'invalid_value')],
        [[{ name: 'm', options: { a: 'x'.repeat(65536) } }], {}, invalid('modules[0].options', 'invalid_value', '65536')],
        [['m', { name: 'm' }], {}, invalid('modules[1]', 'invalid_value')],
        [['m'], { moduleOptions: { n: {} } }, invalid('moduleOptions.n', 'invalid_value')],
        [['m'], { moduleOptions: 1 }, invalid('moduleOptions', 'invalid_value')],
    ]) assertError(await putRoute('bad', modules, more), expected);
    assert.equal((await gateway.proxy('/bad')).status, 404);
});

test('the schema is checked when the route, the module or its canary is put', async () => {
    assertError(await putModule('typed', { optionsSchema: { type: 'nothing' } }), invalid('optionsSchema', 'schema_violation'));
    await gateway.module('typed', ECHO, { optionsSchema: SCHEMA });
    assertError(await putRoute('typed', ['typed']), invalid('modules[0].options', 'schema_violation', 'limit'));
    assertError(await putRoute('typed', [{ name: 'typed', options: { limit: 'x' } }]), invalid('modules[0].options', 'schema_violation', 'options', 'limit'));
    await gateway.put('route', routeOf('typed', [{ name: 'typed', options: { limit: 5 } }]));
    await gateway.put('route', routeOf('typed', ['typed'], { tags: ['older'] }));

    const stricter = { ...SCHEMA, required: ['limit', 'unit'] };
    const refused = invalid('optionsSchema', 'schema_violation', 'default/typed', 'unit');
    assertError(await putModule('typed', { optionsSchema: stricter }), refused);
    const canary = { versionOf: 'typed', header: 'X-Next' };
    assertError(await putModule('next', { ...canary, optionsSchema: stricter }), refused);
    await gateway.module('next', ECHO.replace('ctx.options', '[ctx.options]'), { ...canary, optionsSchema: { properties: { limit: { maximum: 9 } } } });
    assert.deepEqual(await seen('typed', { headers: { 'X-Next': '1' } }), [{ limit: 5 }]);
    assertError(await putRoute('typed', [{ name: 'typed', options: { limit: 10 } }]), invalid('modules[0].options', 'schema_violation', 'next'));

    assert.deepEqual((await putModule('typed', { tags: ['older'] })).json.data.optionsSchema, SCHEMA);
    assert.equal((await putModule('typed', { optionsSchema: null })).json.data.optionsSchema, undefined);
    await gateway.put('route', routeOf('typed', [{ name: 'typed' }]));
});

test('apply changes the schema and the options together, and an export applies unchanged', async () => {
    const file = join(temporaryDirectory(), 'dgate.json');
    const run = async (...args) => {
        const result = await cli(gateway.adminUrl, args);
        assert.equal(result.status, 0, JSON.stringify(result));
        return result;
    };
    for (const key of ['one', 'two']) {
        const modules = [{ name: 'applied', namespace: 'default', payloadRaw: ECHO, optionsSchema: { required: [key] } }];
        writeFileSync(file, JSON.stringify({ modules, routes: [routeOf('applied', [{ name: 'applied', options: { [key]: 1 } }], { namespace: 'default' })] }));
        await run('apply', '-f', file);
        assert.deepEqual(await seen('applied'), { [key]: 1 });
        await run('diff', '-f', file);
    }
    const exported = file.replace(/json$/, 'yaml');
    writeFileSync(exported, (await run('export')).stdout);
    await run('diff', '-f', exported);
});
