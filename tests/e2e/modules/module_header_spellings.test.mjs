// A module that sets or deletes X-User also removes the client's X_User, which CGI and WSGI applications read as the same header.
import assert from 'node:assert/strict';
import http from 'node:http';
import test, { after, before } from 'node:test';
import { readAll } from '../lib/body_ways.mjs';
import { Gateway, until } from '../lib/gateway.mjs';

const modifier = (code) => `export function requestModifier(ctx) { const r = ctx.request(); ${code} }`;
const program = (code) => `export default { async fetch(request, env, ctx) { ${code} } };`;
const RECORD = 'const headers = { ...Object.fromEntries(request.headers), "x-user": "alice" };';

// EDIT stands for set("X-User", "alice") and for delete("X-User"). `separate`: the request is a new one, without trailers.
const WAYS = {
    'ctx.request().headers': { source: modifier('r.headers.EDIT;') },
    'ctx.request().headers, after a wait': { source: 'export async function requestModifier(ctx) { await new Promise((done) => setTimeout(done)); ctx.request().headers.EDIT; }' },
    'ctx.request().headers, with a buffered body': { source: modifier('r.readBody(); r.headers.EDIT;') },
    'ctx.request().headers in fetchUpstream': { source: 'export function fetchUpstream(ctx) { ctx.request().headers.EDIT; return "UPSTREAM"; }' },
    'a returned Request': { source: modifier('const next = new Request(r.url, { method: r.method, headers: r.headers, body: r.body }); next.headers.EDIT; return next;') },
    'cloned headers': { source: modifier('const headers = r.headers.clone(); headers.EDIT; return new Request(r.url, { method: r.method, headers, body: r.body });') },
    'the Request of a program': { source: program('request.headers.EDIT; return fetch(request);') },
    'a copy of that Request': { source: program('const next = new Request(request); next.headers.EDIT; return fetch(new Request(next));') },
    'a copy of its headers': { source: program('const headers = new Headers(request.headers); headers.EDIT; return fetch(request, { headers: headers.clone() });') },
    'headers copied one by one': { source: program('const headers = new Headers(); for (const [name, value] of request.headers) headers.set(name, value); headers.EDIT; return fetch(request, { headers });') },
    'a second fetch of the service': { source: program('await fetch(request.clone()); request.headers.EDIT; return fetch(request);'), separate: true },
    'a fetch of another host': { source: program('request.headers.EDIT; return fetch("UPSTREAM", request);'), separate: true },
    'fetchRoute': { source: program('const headers = new Headers(request.headers); headers.EDIT; return ctx.fetchRoute("/plain", { headers });'), separate: true },
    'a plain object': { set: program(`${RECORD} return fetch(request, { headers });`), separate: true },
    'a plain object for fetchRoute': { set: program(`${RECORD} return ctx.fetchRoute("/plain", { headers });`), separate: true },
    'a copy that is spread afterwards': {
        source: program('const h = new Headers(request.headers); h.EDIT; return fetch(request, { headers: { ...Object.fromEntries(h), "x-a": "1" } });'),
        separate: true,
    },
    'a script': {
        set: 'function requestModifier(ctx) { ctx.request.headers["X-User"] = "alice"; }',
        delete: 'function requestModifier(ctx) { delete ctx.request.headers["x-user"]; }',
    },
    'a script that assigns all headers': { set: 'function requestModifier(ctx) { ctx.request.headers = { ...ctx.request.headers, "x-user": "alice" }; }', separate: true },
};

const CLIENTS = [
    { X_User: 'mallory' },
    { 'x.user': 'mallory', X_USER: ['mallory', 'eve'] },
    { 'X-User': 'mallory', X_User: 'mallory' },
    { 'X-User': 'alice', X_User: 'mallory' }, // the module's value changes nothing
    { X_User: 'mallory', 'X-User': 'alice' },
];

let gateway;
let upstream;
let last; // what the upstream got last
let count = 0;

const users = (raw) => raw.flatMap((name, i) => (i % 2 === 0 && /^x[^a-z0-9]user$/i.test(name) ? [`${name.toLowerCase()}: ${raw[i + 1]}`] : []));

before(async () => {
    upstream = http.createServer(async (req, res) => {
        await readAll(req);
        last = { url: req.url, users: users([...req.rawHeaders, ...req.rawTrailers]), headers: req.headers, trailers: req.trailers };
        res.end();
    });
    await new Promise((done) => upstream.listen(0, '127.0.0.1', done));
    gateway = await new Gateway({ workers: 1 }).start();
    await gateway.put('service', { name: 'up', urls: [`http://127.0.0.1:${upstream.address().port}`] });
    await gateway.put('route', { name: 'plain', paths: ['/plain'], methods: ['*'], service: 'up' });
});

after(async () => {
    await gateway?.remove();
    upstream?.closeAllConnections();
    upstream?.close();
});

async function route(...sources) {
    const name = `r${++count}`;
    const modules = sources.map((_, i) => `${name}-${i}`);
    for (const [i, source] of sources.entries())
        await gateway.module(modules[i], source.replace('UPSTREAM', `http://127.0.0.1:${upstream.address().port}`), { moduleType: 'javascript' });
    await gateway.put('route', { name, paths: [`/${name}`], methods: ['*'], service: 'up', modules });
    return `/${name}`;
}

async function send(path, headers, trailers = {}) {
    last = undefined;
    const status = await new Promise((done, fail) => {
        const req = http.request(gateway.proxyUrl + path, { method: 'POST', headers, agent: false }, (res) => done(res.resume().statusCode));
        req.on('error', fail).write('body');
        req.addTrailers(trailers);
        req.end();
    });
    assert.equal(status, 200);
    return last;
}

for (const [name, way] of Object.entries(WAYS)) {
    for (const [edit, call, expected] of [['set', 'set("X-User", "alice")', ['x-user: alice']], ['delete', 'delete("X-User")', []]]) {
        const source = way[edit] ?? way.source?.replace('EDIT', call);
        if (source === undefined) continue;
        test(`${edit} through ${name}`, async () => {
            const path = await route(source);
            for (const headers of CLIENTS) {
                const got = await send(path, { ...headers, Other_Name: 'kept' });
                assert.deepEqual([got.users, got.headers.other_name], [expected, 'kept'], JSON.stringify(headers));
            }
            if (way.separate) return;
            const got = await send(path, { 'X-User': 'alice' }, { 'X-User': 'mallory', X_User: 'mallory', 'X-Sum': '1' });
            assert.deepEqual([got.users, got.trailers], [expected, { 'x-sum': '1' }]);
        });
    }
}

test('a module that sets X_User removes the X-User of the client', async () => {
    for (const source of [modifier('r.headers.set("X_User", "alice");'), program('request.headers.set("X_User", "alice"); return fetch("UPSTREAM", request);')])
        assert.deepEqual((await send(await route(source), { 'X-User': 'mallory' })).users, ['x_user: alice']);
});

test('the spellings that modules and the gateway wrote stay', async () => {
    const client = { 'X-User': 'alice', X_User: 'mallory' };
    for (const wrap of [(code) => modifier(`const h = r.headers; ${code}`), (code) => program(`const h = request.headers; ${code} return fetch(request);`)]) {
        const both = await send(await route(wrap('h.set("X_User", "bob"); h.set("X-User", "bob");')), client);
        assert.deepEqual(both.users.sort(), ['x-user: bob', 'x_user: bob']);
        const cleaned = await send(await route(wrap('h.set("X-User", "alice"); h.delete("X_User"); h.delete("X_Real_IP");')), client);
        assert.deepEqual([cleaned.users, cleaned.headers['x-real-ip']], [['x-user: alice'], '127.0.0.1']);
    }
});

test('both spellings pass a module that writes neither', async () => {
    for (const source of [modifier('r.headers.set("X-Other", "1");'), program('const next = new Request(request); next.headers.set("X-Other", "1"); return fetch(next);')])
        assert.deepEqual((await send(await route(source), { 'X-User': 'a', X_User: 'b' })).users, ['x-user: a', 'x_user: b']);
});

test('a module that leaves X-User out of a plain object removes X_User with it', async () => {
    const path = await route(program('const { "x-user": _, ...headers } = Object.fromEntries(request.headers); return fetch(request, { headers });'));
    assert.deepEqual((await send(path, { 'X-User': 'a', X_User: 'b' })).users, []);
});

test('the next module does not see the other spelling', async () => {
    const path = await route(modifier('r.headers.set("X-User", "alice");'), modifier('r.headers.set("X-Saw", r.headers.has("X_User"));'));
    assert.equal((await send(path, { X_User: 'mallory' })).headers['x-saw'], 'false');
});

test('a fetch after the response drops the other spelling too', async () => {
    const path = await route(program(`${RECORD}
        ctx.waitUntil(new Promise((done) => setTimeout(done, 20)).then(() => fetch("UPSTREAM/late", { headers })));
        return new Response("");`));
    await send(path, { X_User: 'mallory' });
    await until('the upstream is called', () => last?.url === '/late');
    assert.deepEqual(last.users, ['x-user: alice']);
});
