// Modules that would never run: rejections and warnings.
import assert from 'node:assert/strict';
import test, { after, before } from 'node:test';
import { assertError, coded, invalid } from '../lib/errors.mjs';
import { Gateway } from '../lib/gateway.mjs';

let gateway;
before(async () => {
    gateway = await new Gateway({ workers: 1, limits: { compile_timeout_ms: 60000 } }).start();
    await gateway.put('service', { name: 'up', urls: ['http://127.0.0.1:1'] });
});
after(() => gateway?.remove());

let count = 0;
const putModule = (name, source, moduleType = 'typescript') =>
    gateway.admin('PUT', '/api/v1/module', { name, payload: Buffer.from(source).toString('base64'), moduleType });
const putRoute = (name, modules, more) => gateway.admin('PUT', '/api/v1/route', { name, paths: [`/${name}`], methods: ['*'], modules, ...more });

const HANDLER = '(ctx) => { ctx.response().status(401).send("no"); }';
const service = { service: 'up' };

test('hooks that a route never calls produce a warning in the response and the log', async () => {
    for (const [source, more, expected] of [
        [`export const requestHandler = ${HANDLER};`, service, /has a requestHandler, which is not called on a route with a service/],
        [`export default { requestHandler: ${HANDLER} };`, service, /has a requestHandler/],
        [`module.exports = { requestHandler: ${HANDLER} };`, service, /has a requestHandler/],
        [`const requestHandler = ${HANDLER};`, service, /has a requestHandler/],
        [`export const requestHandler = ${HANDLER}; export function responseModifier() {}`, service, /has a requestHandler, which is not called/],
        [`export const fetchUpstream = ${HANDLER};`, {}, /called on routes with a service/],
        [`export const responseModifier = ${HANDLER};`, {}, undefined],
        ['export const answer = 42;', {}, /none of the functions that DGate calls, and no other module/],
        [`export const requestHandler = ${HANDLER};`, {}, undefined],
        [`export default { requestModifier: ${HANDLER} };`, service, undefined],
        [`const gate = { requestModifier: ${HANDLER} }; export { gate as default };`, service, undefined],
        ['export default { fetch: () => new Response() };', {}, undefined],
        ['export default new (class { fetch() { return new Response(); } })();', {}, undefined],
        ['const make = () => ({ requestHandler() {} }); module.exports = make();', {}, undefined],
        ['const all = { requestHandler() {} }; export const { requestHandler } = all;', {}, undefined],
    ]) {
        const name = `w${++count}`;
        assert.equal((await putModule(name, source, 'javascript')).status, 201, source);
        for (const response of [await putRoute(name, [name], more), await putModule(name, source, 'javascript')]) {
            assert.ok(response.status === 200 || response.status === 201, `${source}: ${response.text}`);
            assert.equal(response.json.warnings?.length, expected === undefined ? undefined : 1, `${source}: ${response.text}`);
            if (expected === undefined) continue;
            assert.match(response.json.warnings[0], expected);
            assert.match(response.json.warnings[0], new RegExp(`^route default/${name}: module "${name}" `));
            await gateway.logged(response.json.warnings[0]);
        }
    }
});

test('libraries produce no warning', async () => {
    await putModule('library', 'export const requestHandlr = 1;');
    await putModule('user', 'import { requestHandlr } from "./library"; export const requestModifier = () => requestHandlr;');
    const response = await putRoute('libraries', ['user', 'library'], service);
    assert.deepEqual([response.status, response.json.warnings], [201, undefined]);
});

test('a handler that returns a function fails the request', async () => {
    for (const [name, handler, more] of [['factory', 'requestModifier', service], ['later', 'requestHandler', {}]]) {
        await putModule(name, `const guard = ${name === 'later' ? 'async ' : ''}() => ${HANDLER}; export const ${handler} = guard;`);
        await putRoute(name, [name], more);
        assert.equal((await gateway.proxy(`/${name}`)).status, 500);
        await gateway.logged(new RegExp(`the handler returned a function.* route=${name}`));
    }
});

test('imports of missing exports are reported at load time', async () => {
    await putModule('tools', 'import type { T } from "./types"; export interface Shape { a: T }\nexport const sign = 1;');
    await putModule('types', 'export type T = string;');
    await putModule('imports', `import all, { sign, verify, type Shape } from "./tools";
        import { sha256, sha3 } from "dgate/crypto";
        export { T } from "./types";
        export const requestHandler = () => { const s: Shape = { a: "" }; return Response.json([s, sign, typeof verify, typeof all, typeof sha256, typeof sha3]); };`);
    assert.equal((await putRoute('imports', ['imports', 'tools', 'types'])).status, 201);
    assert.deepEqual((await gateway.proxy('/imports')).json, [{ a: '' }, 1, 'undefined', 'undefined', 'function', 'undefined']);
    await gateway.logged('"./tools" does not export "default", "verify", which is undefined here namespace=default name=imports');
    assert.doesNotMatch(gateway.log, /does not export "T"/); // in TypeScript it may be a type
    await putModule('again', 'export { sha3 } from "dgate/crypto"; export const requestHandler = () => new Response("x");', 'javascript');
    await putRoute('again', ['again']);
    await gateway.proxy('/again');
    await gateway.logged(/"dgate\/crypto" does not export "sha3".* name=again/);
    await gateway.logged('"dgate/crypto" does not export "sha3", which is undefined here');
});

test('a misspelled hook is rejected with a suggestion', async () => {
    for (const [source, misspelled, suggestion] of [
        [`export const requestHandlr = ${HANDLER};`, 'requestHandlr', 'requestHandler'],
        [`export function requestModifer(ctx) {}`, 'requestModifer', 'requestModifier'],
        [`export default { response_modifier(ctx) {} };`, 'response_modifier', 'responseModifier'],
        [`exports.ErrorHandler = () => 0;`, 'ErrorHandler', 'errorHandler'],
        [`function RequestHandler(ctx) {}`, 'RequestHandler', 'requestHandler'],
    ]) {
        const name = `m${++count}`;
        const names = [`"${name}"`, misspelled, suggestion];
        assert.equal((await putModule(name, source, 'javascript')).status, 201);
        const route = await putRoute(name, [name], {});
        assert.equal(route.status, 400);
        assertError(route, invalid('modules[0]', 'invalid_value', ...names));
        assert.equal(route.json.errors[0].path, 'modules[0]');
        assert.equal((await putModule(name, `export const requestHandler = ${HANDLER};`)).status, 200);
        assert.equal((await putRoute(name, [name], {})).status, 201);
        const module = await putModule(name, source, 'javascript');
        assert.equal(module.status, 400);
        assertError(module, coded('validation_failed', ...names));
    }
});
