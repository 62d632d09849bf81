// WebAssembly for tests: binaries from the text format, and sources that contain them.
import loadWabt from 'wabt';

const wabt = await loadWabt();
const FEATURES = { exceptions: true, tail_call: true, threads: true, memory64: true, multi_memory: true, extended_const: true, annotations: true };

/** Returns the binary of a module's fields, without validating them. */
export function assemble(fields) {
    const module = wabt.parseWat('test.wat', `(module ${fields})`, FEATURES);
    module.resolveNames();
    return Buffer.from(module.toBinary({ write_debug_names: true }).buffer);
}

export const wasmLine = (name, binary) => `//# wasm ${name} ${binary.toString('base64')}\n`;

/** Returns a source in which the module with those fields is `file`. */
export const withWasm = (fields, code) => `import file from "./a.wasm";\n${code}\n${wasmLine('./a.wasm', Buffer.isBuffer(fields) ? fields : assemble(fields))}`;

export const constant = (n) => `(func (export "value") (result i32) i32.const ${n})`;

/** The rest of a source that responds with the value of constant(). */
export const RESPONDS = `const { value } = new WebAssembly.Instance(file).exports;
export const requestHandler = () => new Response(String(value()));`;

/** Exports that never return, by name. */
export const ENDLESS = {
    loop: '(loop br 0)',
    'nested loops': '(local i32) (loop (local.set 0 (i32.const 9)) (loop (br_if 0 (local.tee 0 (i32.sub (local.get 0) (i32.const 1))))) br 0)',
    recursion: '(call $twice (i32.const 60))',
    'short loops in recursion': '(call $counts (i32.const 60))',
    'tail calls': 'return_call $tail',
    'indirect tail calls': '(return_call_indirect (i32.const 0))',
    catch_all: '(loop (try (do (loop br 0)) (catch_all)) br 0)',
    // Each loop becomes hot where the stack has no room for its compiled frame. A call with many results enlarges that.
    'on a full stack': '(loop (try (do (loop br 0)) (catch_all)) br 0)',
    'a large frame on a full stack': `(if (i32.eqz (memory.size)) (then call $wide ${'drop '.repeat(500)})) (loop (try (do (loop br 0)) (catch_all)) br 0)`,
    throwing: '(loop $again (try (do throw $e) (catch $e)) br $again)',
    'memory.fill': '(loop (memory.fill (i32.const 0) (i32.const 1) (i32.const 16000000)) br 0)',
    'table.fill': '(loop (table.fill $large (i32.const 0) (ref.func $tail) (i32.const 100000)) br 0)',
    'failing growth': '(loop (drop (memory.grow (i32.const 60000))) br 0)',
    SIMD: '(local v128) (loop (local.set 0 (i32x4.add (local.get 0) (v128.const i32x4 1 2 3 4))) br 0)',
};

export const endlessModule = () => `(memory 256) (table $small funcref (elem $indirect)) (table $large 100000 funcref) (tag $e) (elem declare func $tail)
    (func $twice (param i32) (if (local.get 0) (then (call $twice (i32.sub (local.get 0) (i32.const 1))) (call $twice (i32.sub (local.get 0) (i32.const 1))))))
    (func $count (local i32) (loop (br_if 0 (i32.lt_u (local.tee 0 (i32.add (local.get 0) (i32.const 1))) (i32.const 2000)))))
    (func $counts (param i32) call $count (if (local.get 0) (then (call $counts (i32.sub (local.get 0) (i32.const 1))) (call $counts (i32.sub (local.get 0) (i32.const 1))))))
    (func $wide (result ${'i64 '.repeat(500)}) unreachable)
    (func $tail return_call $tail)
    (func $indirect (return_call_indirect (i32.const 0)))
    ${Object.entries(ENDLESS).map(([name, body]) => `(func (export "${name}") ${body})`).join('\n')}`;

/** Calls the export that the query names, whatever it throws. */
export const CALLS_ENDLESS = `const { exports } = new WebAssembly.Instance(file);
function dive(f) { try { dive(f); } catch {} f(); }
export function requestHandler(ctx) {
    const name = ctx.query().get("name");
    try { if (name.endsWith("on a full stack")) dive(exports[name]); else if (name !== "") exports[name](); } catch (error) { return new Response(String(error)); }
    return new Response("fine");
}`;
