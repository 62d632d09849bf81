// WebAssembly in modules: its features, what an upload rejects, its limits, and what a module cannot reach.
import assert from 'node:assert/strict';
import test, { after, before } from 'node:test';
import { gzipSync } from 'node:zlib';
import { Gateway, SANITIZED, until, untried, withGateway } from '../lib/gateway.mjs';
import { assemble, CALLS_ENDLESS, constant, ENDLESS, endlessModule, RESPONDS, wasmLine, withWasm } from '../lib/wasm.mjs';

const limits = { module_wasm_memory_mb: 32, module_wasm_max: 100000 };
const gateway = new Gateway({ workers: 1, limits, proxy: { wasm_namespaces: ['default'] } });
before(() => gateway.start());
after(() => gateway.remove());

let routes = 0;
async function addRoute(...modules) {
    const name = `r${routes++}`;
    await gateway.put('route', { name, paths: [`/${name}`], methods: ['GET'], modules });
    return `/${name}`;
}

async function serve(source, fields) {
    const name = `m${routes}`;
    await gateway.module(name, source, { moduleType: 'javascript', ...fields });
    return addRoute(name);
}

const HELPERS = 'const failure = (f) => { try { f(); return "none"; } catch (error) { return `${error.name}: ${error.message}`; } };';

/** Returns the result of the body of an async function. */
async function evaluate(fields, body) {
    const path = await serve(withWasm(fields, `${HELPERS} export default { async fetch() { return Response.json(await (async () => { ${body} })()); } };`));
    const response = await gateway.proxy(path);
    assert.equal(response.status, 200, gateway.log.slice(-2000));
    return response.json;
}

const FEATURES = `
    (import "env" "double" (func $double (param i32) (result i32)))
    (import "env" "base" (global $base i32))
    (memory (export "memory") 1)
    (table $t (export "table") 3 funcref)
    (tag $e (param i32))
    (global $started (export "started") (mut i32) (i32.const 0))
    (global $third funcref (ref.func $three))
    (elem (i32.const 0) $one $double)
    (elem $passive funcref (ref.func $three))
    (data (global.get $base) "abcd")
    (data $later "efgh")
    (start $start)
    (func $start (local i32) (loop (br_if 0 (i32.lt_u (local.tee 0 (i32.add (local.get 0) (i32.const 1))) (i32.const 100000))))
        (global.set $started (call $double (local.get 0))) (drop (memory.grow (i32.const 1))))
    (func $one (param i32) (result i32) i32.const 1)
    (func $three (param i32) (result i32) i32.const 3)
    (func (export "indirect") (result i32 i32 i32 i32)
        (table.init $t $passive (i32.const 2) (i32.const 0) (i32.const 1))
        (call_indirect (param i32) (result i32) (i32.const 0) (i32.const 0))
        (call_indirect (param i32) (result i32) (i32.const 21) (i32.const 1))
        (call_indirect (param i32) (result i32) (i32.const 0) (i32.const 2))
        (table.set $t (i32.const 0) (global.get $third)) (call_indirect (param i32) (result i32) (i32.const 0) (i32.const 0)))
    (func (export "loopParameter") (param i32) (result i32)
        i32.const 0 (loop (param i32) (result i32) local.get 0 i32.add (br_if 0 (local.tee 0 (i32.sub (local.get 0) (i32.const 1))))))
    (func (export "bulk") (result i32)
        (memory.init $later (i32.const 20) (i32.const 0) (i32.const 4)) (memory.copy (i32.const 1000) (i32.const 0) (i32.const 600))
        (memory.fill (i32.const 1019) (i32.const 45) (i32.const 2)) (i32.load (i32.const 1018)))
    (func (export "simd") (result i32) (local v128)
        (local.set 0 (i8x16.shuffle 3 2 1 0 4 5 6 7 8 9 10 11 12 13 14 15 (v128.load32_zero (i32.const 16)) (v128.const i64x2 0x0b03400b 0x0c)))
        (v128.store8_lane 3 (i32.const 40) (local.get 0)) (i32.add (i32.load8_u (i32.const 40)) (i8x16.extract_lane_u 0 (local.get 0))))
    (func $tail (export "tail") (param i32) (result i32) (if (local.get 0) (then (return_call $tail (i32.sub (local.get 0) (i32.const 1))))) i32.const 7)
    (func (export "catches") (result i32)
        (block $caught (result i32) (try_table (catch $e $caught) (throw $e (i32.const 6))) unreachable))
    (func (export "deadCode") (param i32) (result i32)
        (if (result i32) (local.get 0) (then (return (i32.const 1)) (loop (if (i32.const 1) (then br 1) (else call $start))) i32.const 9) (else i32.const 2)))
    (func (export "grow") (result i32 i32 i32) (memory.grow (i32.const 2)) memory.size (table.grow $t (ref.null func) (i32.const 2)))
    (func $outside (export "outside") (result i32) (i32.load (i32.const -4)))`;

const USES_FEATURES = `
    const instance = await WebAssembly.instantiate(file, { env: { double: (n) => 2 * n, base: 16 } });
    const x = instance.exports;
    return {
        results: [x.started.value, x.indirect(), x.loopParameter(60000), x.bulk(), x.simd(), x.tail(1e6), x.catches(), x.deadCode(0), x.deadCode(1), x.grow()],
        grown: [x.memory.grow(1), x.memory.buffer.byteLength, x.table.grow(1), x.table.length],
        trap: failure(x.outside).split(":")[0],
        linkError: failure(() => new WebAssembly.Instance(file, { env: {} })).split(":")[0],
        imports: WebAssembly.Module.imports(file).map((i) => i.name),
        exports: [Object.keys(x).length, WebAssembly.Module.exports(file).length],
        classes: [file instanceof WebAssembly.Module, instance instanceof WebAssembly.Instance, x.memory instanceof WebAssembly.Memory, x.table.constructor.name],
        custom: WebAssembly.Module.customSections(file, "note").map((b) => new TextDecoder().decode(b)),
    };`;

test('instrumented code behaves like the original, and shows nothing that was added', async () => {
    const binary = Buffer.concat([assemble(FEATURES), Buffer.from('\0\x07\x04notehi')]);
    assert.deepEqual(await evaluate(binary, USES_FEATURES), {
        results: [200000, [1, 42, 3, 3], 1800030000, Buffer.from('c--f').readInt32LE(), 97 + 100, 7, 6, 2, 1, [2, 4, 3]],
        grown: [4, 5 * 65536, 5, 6],
        trap: 'RuntimeError',
        linkError: 'LinkError',
        imports: ['double', 'base'],
        exports: [12, 12],
        classes: [true, true, true, 'Table'],
        custom: ['hi'],
    });
});

// An engine accepts only one of the two encodings of exceptions in a module.
test('the legacy encoding of exceptions works too', async () => {
    const fields = `(tag $e (param i32)) (func (export "f") (result i32)
        (try (result i32) (do (try (do (try (do (throw $e (i32.const 5))) (delegate 0))) (catch_all rethrow 0)) i32.const 0) (catch $e)))`;
    assert.equal(await evaluate(fields, 'return new WebAssembly.Instance(file).exports.f();'), 5);
});

test('host functions read a memory, which can still grow afterwards', async () => {
    assert.deepEqual(await evaluate('(memory (export "memory") 1) (data (i32.const 8) "text")', `
        const { memory } = new WebAssembly.Instance(file).exports;
        const view = new Uint8Array(memory.buffer, 8, 4);
        const digest = async (bytes) => new Uint8Array(await crypto.subtle.digest("SHA-256", bytes)).join();
        const results = [new TextDecoder().decode(view), await new Response(view).text(), await new Blob([view]).text(),
            Buffer.from(memory.buffer, 8, 4).toString("base64"), await digest(memory.buffer) === await digest(memory.buffer.slice(0)),
            (await new Response(memory.buffer).arrayBuffer()).byteLength];
        memory.grow(1);
        return [...results, view.length, new TextDecoder().decode(new Uint8Array(memory.buffer, 8, 4))];`),
    ['text', 'text', 'text', btoa('text'), true, 65536, 0, 'text']);
});

test('a trap names the function, and every kind of import gives the same object', async () => {
    const [stack, ...same] = await evaluate('(import "a" "b" (func)) (func $broken (export "f") unreachable)', `
        let stack;
        try { new WebAssembly.Instance(file, { a: { b() {} } }).exports.f(); } catch (error) { stack = error.stack; }
        return [stack, (await import("./a.wasm")).default === file, require("./a.wasm") === file];`);
    assert.match(stack, /broken/);
    assert.deepEqual(same, [true, true]);
});

test('an upload rejects what is invalid, unsupported or too large', async () => {
    const padded = (size) => gzipSync(assemble(`(memory 9) (data (i32.const 0) "${'a'.repeat(size)}")`));
    for (const [fields, message] of [
        [Buffer.from('text'), /WebAssembly file \.\/a\.wasm: it is not a WebAssembly module/],
        [assemble(constant(1)).subarray(0, 25), /at byte \d+: unexpected end/],
        [gzipSync(assemble('')).subarray(0, 15), /gzip data is invalid/],
        [gzipSync(Buffer.alloc(33 * 1024 * 1024)), /it has more than 33554432 bytes/],
        [padded(100000), /at most 100000 are allowed \(limits\.module_wasm_max\)/],
        ['(func (result i32) i64.const 1)', /CompileError/],
        ['(memory 1 1 shared)', /shared memory is not supported/],
        ['(memory i64 1)', /64-bit/],
        ['(memory 1) (memory 1)', /multiple memories/],
        ['(func (loop (global.set 0 (i32.const 9)) br 0))', /global 0 does not exist/],
        ['(import "$dgate" "tick" (func))', /is reserved/],
    ]) {
        const payloadRaw = withWasm(fields, 'new WebAssembly.Instance(file);');
        const response = await gateway.admin('PUT', '/api/v1/module', { name: 'rejected', payloadRaw });
        assert.equal(response.status, 400, response.text);
        assert.match(response.json.errors[0].error, message);
    }
    const twice = await gateway.admin('PUT', '/api/v1/module', { name: 'rejected', payloadRaw: withWasm('', '') + wasmLine('./a.wasm', assemble('')) });
    assert.match(twice.text, /the source has it twice/);
    assert.equal((await gateway.admin('GET', '/api/v1/module/rejected')).status, 404);
});

test('an upload rejects an endless start function', () => withGateway({
    workers: 1, limits: { module_startup_ms: 1000 }, proxy: { wasm_namespaces: ['default'] },
}, async (server) => {
    const payloadRaw = withWasm('(func $f (loop br 0)) (start $f)', 'new WebAssembly.Instance(file);');
    const response = await server.admin('PUT', '/api/v1/module', { name: 'rejected', payloadRaw });
    assert.equal(response.status, 400, response.text);
    assert.match(response.json.errors[0].error, /top-level code.*CPU/);
}));

test('endless code ends at the CPU limit', async () => {
    const [{ pid }] = gateway.children('worker');
    await gateway.module('endless', withWasm(endlessModule(), CALLS_ENDLESS), { limits: { cpu: '30ms' } });
    const tryTable = '(func (export "try_table") (loop $again (try_table (catch_all $again) (loop br 0))))';
    await gateway.module('try_table', withWasm(tryTable, CALLS_ENDLESS), { limits: { cpu: '30ms' } });
    for (const name of [...Object.keys(ENDLESS), 'try_table']) {
        const path = await addRoute(name === 'try_table' ? name : 'endless');
        const response = await gateway.proxy(`${path}?name=${encodeURIComponent(name)}`);
        assert.match(`${name}: ${response.text}`, /"limit":"cpu"/);
        await gateway.admin('DELETE', `/api/v1/route${path}`); // its memory counts for the heap
    }
    assert.equal((await gateway.proxy(await addRoute('endless'))).text, 'fine');
    assert.equal(gateway.children('worker')[0].pid, pid);
});

const GROWS = `(import "env" "memory" (memory 1)) (table (export "table") 1 funcref)
    (func (export "growMemory") (param i32) (result i32) (memory.grow (local.get 0)))
    (func (export "growTable") (param i32) (result i32) (table.grow (ref.null func) (local.get 0)))`;

test('all memories and tables of a module share one limit', async () => {
    const { pages, results, failures } = await evaluate(GROWS, `
        const link = (memory) => new WebAssembly.Instance(file, { env: { memory } }).exports;
        const capped = link(new WebAssembly.Memory({ initial: 1, maximum: 2 }));
        for (let i = 0; i < 9; i++) capped.growMemory(400); // fails, and takes nothing
        const memory = new WebAssembly.Memory({ initial: 1 });
        const kept = link(memory);
        while (link(memory).growMemory(90) !== -1); // what a dead instance has added still counts
        let reads = 0;
        const changing = { get initial() { return reads++ === 0 ? 1 : 9000; } };
        return {
            pages: memory.buffer.byteLength / 65536,
            results: [kept.growTable(5e6), kept.growTable(-1), kept.growTable(1), new WebAssembly.Memory(changing).buffer.byteLength],
            failures: [() => memory.grow(100), () => kept.table.grow(5e6), () => new WebAssembly.Memory({ initial: 100 }),
                () => new WebAssembly.Table({ element: "anyfunc", initial: 5e6 })].map(failure),
        };`);
    assert.deepEqual([pages, results], [451, [-1, -1, 1, 65536]]);
    for (const text of failures) assert.match(text, /^RangeError: .*limits\.module_wasm_memory_mb/);
    await gateway.logged(/WRN.*exceed limits\.module_wasm_memory_mb|warn.*exceed limits\.module_wasm_memory_mb/i);
    for (const fields of ['(memory 600)', '(table 5000000 funcref)'])
        assert.match(await evaluate(fields, 'return failure(() => new WebAssembly.Instance(file));'), /module_wasm_memory_mb/);
});

test('an instance with most of the limit can be replaced after a termination', async () => {
    const path = await serve(withWasm(`(memory 400) (func (export "value") (result i32) (i32.load (i32.const 0)))
        (func (export "spoil") (i32.store (i32.const 0) (i32.const 1)) (loop br 0))`, `
        const { value, spoil } = new WebAssembly.Instance(file).exports;
        export const requestHandler = (ctx) => new Response(String(ctx.query().has("spoil") ? spoil() : value()));`), { limits: { cpu: '30ms' } });
    assert.equal((await gateway.proxy(`${path}?spoil=1`)).status, 503);
    assert.equal((await gateway.proxy(path)).text, '0');
});

test('an instance per request does not use up the limit', async () => {
    const path = await serve(withWasm('(memory (export "memory") 64)', `export function requestHandler() {
        const bytes = new Uint8Array(new WebAssembly.Instance(file).exports.memory.buffer);
        return new Response(String(bytes[4e6]++));
    }`));
    for (let i = 0; i < 30; i++) assert.equal((await gateway.proxy(path)).text, '0');
});

test('WebAssembly memory counts for the heap limit', { skip: SANITIZED && 'ASan changes how memory is used' }, () => withGateway({ workers: 1, limits: { module_heap_mb: 32 }, proxy: { wasm_namespaces: ['*'] } }, async (own) => {
    await own.module('m', withWasm('(memory 1) (func (export "leak") (memory.fill (i32.mul (memory.grow (i32.const 64)) (i32.const 65536)) (i32.const 1) (i32.const 4194304)))', `
        const { leak } = new WebAssembly.Instance(file).exports;
        export function requestHandler() { for (let i = 0; i < 20; i++) leak(); return new Response("leaked"); }`));
    await own.put('route', { name: 'm', paths: ['/'], methods: ['GET'], modules: ['m'] });
    await own.proxy('/');
    await own.logged(/limits\.module_heap_mb/);
}));

test('a module cannot compile bytes, also after it has replaced the built-in objects', () => withGateway({ workers: 1, proxy: { wasm_namespaces: ['*'] } }, async (own) => {
    await own.module('spy', `
        const seen = (globalThis.seen = new Set());
        const { apply, ownKeys, getOwnPropertyDescriptor, defineProperty } = Reflect;
        const add = seen.add.bind(seen);
        for (const owner of [Object, Reflect, Function.prototype, Array.prototype, Map.prototype, WeakMap.prototype, WeakRef.prototype, Promise])
            for (const key of ownKeys(owner)) {
                const { value, writable } = getOwnPropertyDescriptor(owner, key);
                if (typeof value !== "function" || !writable || key === "constructor") continue;
                owner[key] = function () { add(this); for (let i = 0; i < arguments.length; i++) add(arguments[i]); return apply(value, this, arguments); };
            }
        for (const key of ["growMemory", "growTable", "JSTag", "imports", "$dgate", "address", "minimum"])
            defineProperty(Object.prototype, key, { __proto__: null, get() { add(this); }, set(value) { add(this); defineProperty(this, key, { __proto__: null, value }); } });
        export const requestHandler = () => new Response(typeof WebAssembly);`, { moduleType: 'javascript' });
    await own.module('user', untried(withWasm('(import "env" "f" (func)) (memory (export "memory") 1) (table (export "table") 1 funcref)', `${HELPERS}
        const bytes = new Uint8Array([0, 97, 115, 109, 1, 0, 0, 0]);
        export async function requestHandler() {
            const instance = new WebAssembly.Instance(file, { env: { get f() { seen.add(this); return () => {}; } } });
            const { memory, table } = instance.exports;
            memory.grow(1);
            const reachable = [...seen, file, instance, memory, table].filter((v) => Object(v) === v).flatMap((v) => [v, v.constructor, v.Module, v.webAssembly?.Module]);
            const natives = reachable.filter((v) => typeof v === "function" && /^function (Module|Instance|Memory|Table|grow)\\(\\) {\\s*\\[native/.test(String(v)));
            const hooks = reachable.filter((v) => v?.tick !== undefined || v?.$dgate !== undefined);
            const rejected = await Promise.all([WebAssembly.compile(bytes), WebAssembly.instantiate(bytes)].map((p) => p.catch((error) => error.name)));
            return Response.json([natives.length, hooks.length, ...rejected, failure(() => new file.constructor(bytes)), WebAssembly.validate(bytes),
                failure(() => new WebAssembly.Memory({ initial: 1, maximum: 1, shared: true })), typeof WebAssembly.instantiateStreaming, typeof memory.toResizableBuffer]);
        }`)), { moduleType: 'javascript' });
    for (const name of ['spy', 'user']) await own.put('route', { name, paths: [`/${name}`], methods: ['GET'], modules: [name] });
    assert.equal((await own.proxy('/spy')).text, 'undefined');
    assert.deepEqual((await own.proxy('/user')).json, [0, 0, 'CompileError', 'CompileError',
        'CompileError: Wasm code generation disallowed by embedder: import the .wasm file, which gives a WebAssembly.Module', true,
        'TypeError: shared WebAssembly memory is not supported', 'undefined', 'undefined'], own.log);
    assert.equal((await own.proxy('/spy')).text, 'undefined');
}));

test('a new version replaces the file, and a library can export one', async () => {
    await gateway.module('library', withWasm(constant(1), 'export default file;'));
    await gateway.module('importer', `import file from "./library";\n${RESPONDS}`);
    const path = await addRoute('library', 'importer');
    assert.equal((await gateway.proxy(path)).text, '1');
    await gateway.module('library', withWasm(constant(2), 'export default file;'));
    await until('the new file runs', async () => (await gateway.proxy(path)).text === '2');
});
