// Modules that exceed the CPU or heap limit.
export const handler = (body) => `export export const requestHandler = (ctx: any) => { ${body} };`;
export const asyncHandler = (body) => `export export const requestHandler = async (ctx: any) => { ${body} };`;

export const LOOPS = [
    ['an endless loop', handler('for (;;) {}')],
    ['an endless loop that catches everything', handler('for (;;) try { for (;;) {} } catch {}')],
    ['an endless loop of await', asyncHandler('for (;;) await null;')],
    ['an endless loop of await that nobody waits for', handler('void (async () => { for (;;) await null; })(); ctx.response().send("x");')],
    ['an endless promise chain', handler('const next = (): any => Promise.resolve().then(next); return next();')],
    ['endless microtasks', asyncHandler('const next = () => queueMicrotask(next); next(); await new Promise(() => {});')],
    ['thenables that resolve to each other', asyncHandler('const make = (): any => ({ then(done: any) { done(make()); } }); await make();')],
    ['thenables that nobody waits for', handler('const make = (): any => ({ then(done: any) { done(make()); } }); void Promise.resolve(make()); ctx.response().send("x");')],
    ['thenables in promises that nobody waits for', handler('const make = (): any => ({ then(done: any) { done(make()); } }); void new Promise((done) => done(make())); ctx.response().send("x");')],
    ['thenables by another name', handler('const make = (): any => ({ then(done: any) { done(make()); } }); const P: any = (async () => {})().constructor; void P.resolve(make()); ctx.response().send("x");')],
    ['a hundred endless chains', asyncHandler('const next = (): any => Promise.resolve().then(next); await Promise.all(Array.from({ length: 100 }, next));')],
    ['an endless loop in a timer', asyncHandler('setTimeout(() => { for (;;) {} }, 1); await new Promise(() => {});')],
    ['an endless generator', handler('function* all(): any { for (;;) yield 1; } for (const x of all()) void x;')],
    ['an endless sort', handler('const a = Array.from({ length: 100000 }, (_, i) => i); for (;;) a.sort(() => Math.random() - 0.5);')],
    ['an endless JSON', handler('const o: any = { toJSON() { return { toJSON: o.toJSON, a: [o] }; } }; for (;;) try { JSON.stringify([o]); } catch {}')],
];

// Bodies of a handler. They may use the top-level array "keep".
export const GREEDY = [
    ['an array that grows for ever', 'const a: any[] = []; for (;;) a.push({ a: a.length });'],
    ['strings', 'const a: string[] = []; for (;;) a.push("x".repeat(1e6) + a.length, ("y" + a.length).padEnd(1e6));'],
    ['a string that doubles', 'let s = "xy"; const all: any[] = []; for (;;) { s += s; all.push(s.slice(1)); s.charCodeAt(s.length - 1); }'],
    ['Maps and closures', 'const m = new Map(); for (;;) { const n = m.size; m.set("key " + n, () => n); }'],
    ['typed arrays', 'const a: any[] = []; for (;;) a.push(new Uint8Array(1e6).fill(1));'],
    ['promises', 'const a: any[] = []; for (;;) a.push(new Promise((done) => { a.push(done); }));'],
    ['regular expressions and errors', 'const a: any[] = []; for (;;) a.push(new RegExp("a" + a.length), new Error(String(a.length)));'],
    ['what is kept in a variable of the module', 'const w: any = keep; for (;;) w.push([w.length]);'],
];
