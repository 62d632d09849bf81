// The modules of the combination test. Only editEvents changes a body. next() is the same file on another route.
import { withWasm } from '../e2e/lib/wasm.mjs';
import { NUMBERED, SERVICES } from './slots.mjs';

export const prelude = (upstream, echoPort) => `
    const UPSTREAM = "${upstream}", ECHO_PORT = ${echoPort};
    const nap = () => new Promise((done) => setTimeout(done, Math.random() * 30));
    const next = (path) => {
        const n = /^.r(\\d+)/.exec(path)?.[1];
        return "/r" + (n === undefined ? 1 : (Number(n) + 3) % ${NUMBERED}) + path.slice(path.lastIndexOf("/"));
    };`;

// Any number of these run on a route, in any order.
export const FILTERS = {
    wait: `export async function requestModifier() { await nap(); }
        export async function responseModifier() { await nap(); }`,
    // Its first call may draw on the CPU burst allowance.
    slowFirstCall: `let isWarm = false;
        export function requestModifier() {
            for (const end = Date.now() + 105; !isWarm && Date.now() < end; );
            isWarm = true;
        }`,
    // Each request has an instance of its own, whose memory it keeps across a wait.
    wasm: withWasm(`(memory 1) (func (export "swap") (param i32) (result i32)
        (drop (memory.grow (i32.const 8))) (i32.load (i32.const 70000)) (i32.store (i32.const 70000) (local.get 0)))`, `
        export async function requestModifier() {
            const { swap } = (await WebAssembly.instantiate(file)).exports;
            const mark = Math.floor(Math.random() * 1e9);
            swap(mark);
            await nap();
            if (swap(0) !== mark) throw new Error("foreign memory");
        }`),
    identify: 'export function requestModifier(c) { c.request().headers.set("X-User", "module"); }',
    readRequest: `export async function requestModifier(c) {
        const body = c.request().readBody();
        await nap();
        if (body.byteLength) c.request().writeBody(body);
    }`,
    readResponse: `export async function responseModifier(c) {
        const body = await c.upstream().readBody();
        await nap();
        c.upstream().writeBody(body);
    }`,
    // It reads late, and only some responses.
    readSometimes: `export async function responseModifier(c) {
        const u = c.upstream();
        if (Math.random() < 0.5) await nap();
        if (Math.random() < 0.3) return;
        u.writeBody(await u.readBody());
    }`,
    pipeRequest: `export function requestModifier(c) {
        const q = c.request();
        if (!q.body) return;
        return new Request(q.url, { method: q.method, headers: [...q.headers.entries()], body: q.body.pipeThrough(new TransformStream()), duplex: "half" });
    }`,
    pipeResponse: `export function responseModifier(c) {
        const u = c.upstream();
        if (u.body) u.setBody(u.body.pipeThrough(new TransformStream()));
    }`,
    htmlRewriter: `const rewriter = new HTMLRewriter().onDocument({ text: (t) => (t.lastInTextNode ? nap() : undefined) });
        export function responseModifier(c) {
            const u = c.upstream();
            if (u.body) u.setBody(rewriter.transform(new Response(u.body)).body);
        }`,
    // It serves its own copy if that was stored in time.
    cacheApi: `export default { async fetch(q, env, c) {
        const r = await fetch(q), key = "http://cache/" + crypto.randomUUID();
        if (r.status !== 200 || q.method !== "GET") return r;
        const put = caches.default.put(key, new Response(r.clone().body, { headers: { "cache-control": "max-age=5" } })).catch(() => {});
        c.waitUntil(put);
        await Promise.race([put, nap()]);
        return new Response(((await caches.default.match(key)) ?? r).body, r);
    } };`,
    // The body passes through node:zlib.
    nodeStreams: `import { waitUntil } from "cloudflare:workers";
        import { pipeline, Readable } from "node:stream";
        import { createGunzip, createGzip } from "node:zlib";
        export function responseModifier(c) {
            const u = c.upstream();
            if (Math.random() < 0.2) waitUntil(nap());
            if (u.body) u.setBody(new Response(pipeline(Readable.fromWeb(u.body), createGzip({ flush: 2 }), createGunzip(), () => {})).body);
        }`,
    watchEvents: `export function responseModifier(c) {
        let n = 0;
        c.upstream().watchEvents({ member: "usage", onEvent: () => (n++ % 200 === 3 ? nap() : undefined) });
    }`,
    watchMessages: `export function responseModifier(c) {
        const pass = (data) => (Math.random() < 0.2 ? nap().then(() => data) : undefined);
        if (c.upstream().headers.get("sec-websocket-protocol") === "messages") c.upstream().watchMessages({ fromClient: pass, fromUpstream: pass });
    }`,
    retry: `export async function responseModifier(c) {
        if (c.upstream().statusCode <= 400 && Math.random() > 0.2) return;
        c.retry();
        if (Math.random() < 0.5) await nap();
    }
    export async function errorHandler(c) { await nap(); if (Math.random() < 0.6) c.retry(); }`,
    peekAndRetry: `export async function responseModifier(c) {
        const u = c.upstream();
        if (!u.body || Math.random() > 0.3) return;
        await Promise.race([u.body.getReader().read(), nap()]);
        if (!c.retry()) throw new Error("planned");
    }`,
    chooseService: `export function requestModifier(c) { c.request().service = ${JSON.stringify(SERVICES)}.at(Math.random() * ${SERVICES.length}); }`,
    // The URL that it chooses gets the provider key of llm.
    chooseUrl: 'export async function fetchUpstream(c) { await nap(); return c.request().service === "provider" ? c.service().urls[0] : UPSTREAM; }',
    finished: `export async function requestFinished(c) {
        await nap();
        c.caller(), c.service(), c.route(), c.request().headers.get("x-id");
        if (Math.random() < 0.3) await c.fetchRoute(next(c.request().path));
    }`,
    abandonSubrequest: `export async function requestModifier(c) {
        const call = c.fetchRoute(next(c.request().path), { signal: AbortSignal.timeout(60) });
        await Promise.race([call.then((r) => r.text()).catch(() => {}), nap()]);
    }`,
    fallback: `export function errorHandler(c) { return c.fetchRoute(next(c.request().path)); }
        export function responseModifier(c) { if (c.upstream().statusCode > 400) return c.fetchRoute(next(c.request().path)); }`,
    reserveQuota: `import { quota } from "dgate/quota";
        export async function requestModifier(c) {
            c.setLogField("step", "reserved");
            if (quota.list().some((q) => q.name === "units")) c.set("q", await quota.acquire("units", 5));
        }
        export async function requestFinished(c) { c.setLogField("step", "finished"); await nap(); c.get("q")?.settle(2, "label"); }`,
    // Subscribers come and go with the requests, and some read what others publish.
    publish: `import { eventStream, publish } from "dgate/pubsub";
        export async function requestModifier(c) {
            const events = eventStream(["all", c.request().path.slice(0, 100)]).body.getReader();
            publish("all", "x".repeat(Math.random() * 5000), { event: "request" });
            if (Math.random() < 0.5) await Promise.race([events.read().then(() => events.read()).catch(() => {}), nap()]);
            if (Math.random() < 0.5) await events.cancel().catch(() => {});
        }
        export function requestFinished() { publish("all", new Uint8Array(10)); }`,
    // The long numbers of all requests round to a few doubles. It restores the body.
    longNumbers: `import { editJson, limit } from "dgate";
    export async function requestModifier(c) {
        const q = c.request(), body = q.readBody(), type = q.headers.get("content-type");
        if (!body.byteLength || q.headers.has("content-encoding")) return;
        const text = '{"id":1234567890123456' + Math.floor(100 + Math.random() * 900) + "}";
        q.writeBody(text);
        const value = q.readJson();
        await nap();
        q.writeJson(value);
        await editJson(q, { set: { by: text } });
        await editJson(q, async (v) => (await limit(text, "1/1s")).success === delete v.by);
        if (new TextDecoder().decode(q.readBody()) !== text) c.response().headers.set("x-rounded", "1");
        q.writeBody(body);
        if (type) q.headers.set("content-type", type);
        else q.headers.del("content-type");
    }`,
    editRequest: `export function requestModifier(c) {
        const q = c.request();
        q.path = q.path + "";
        q.query.set("e", "1");
        if (q.method === "PUT") q.method = "PATCH";
        c.response().headers.set("x-edited", "1");
    }`,
    useAfterEnd: `const look = (c) => nap().then(() => {
            const q = c.request(), u = c.upstream();
            return [c.service(), q.service, q.url, q.headers.set("x-late", "1"), u?.statusText, u?.query(), u?.headers.keys()];
        }).catch(() => {});
        export function requestModifier(c) { look(c); }
        export function responseModifier(c) { look(c); }
        export function errorHandler(c) { look(c); }`,
    program: `export default { async fetch(q, env, c) {
        const call = fetch(q), x = Math.random();
        if (x < 0.3) return Promise.race([call, nap().then(() => new Response("late", { status: 504 }))]);
        const r = await call;
        if (x < 0.5) c.waitUntil(r.clone().text().catch(() => {}));
        return x < 0.8 ? r : new Response(r.body, r);
    } };`,
    // It has Workers mode, and a service binding to itself.
    worker: `addEventListener("fetch", (event) => event.respondWith(serve(event)));
        async function serve({ request, waitUntil }) {
            if (request.url === "http://self/") return new Response(await KV.get("seen"));
            if (Math.random() < 0.1) waitUntil(KV.put("seen", "yes").catch(() => {}));
            await SELF.fetch("http://self/");
            return fetch(request);
        }`,
    // It also runs for the namespace.
    middleware: `export default { async fetch(q) {
        if (q.headers.has("x-stop")) return new Response("planned", { status: 409 });
        if (q.method === "GET" && !q.headers.has("upgrade") && Math.random() < 0.3) await fetch(q).then((r) => r.body?.cancel(), () => {});
        const r = await fetch(q), copy = new Response(r.body, r);
        copy.headers.set("x-middleware", "1");
        return copy;
    } };`,
    wraps: `import { middleware } from "dgate";
    export default middleware(async (q, proceed) => {
        if (Math.random() < 0.3) await nap();
        const call = proceed(Math.random() < 0.5 ? q : new Request(q.url, q)), x = Math.random();
        if (x < 0.2) return Promise.race([call, nap().then(() => new Response("late", { status: 504 }))]);
        const r = await call;
        r.headers.set("x-wrapped", "1");
        return x < 0.7 ? r : new Response(r.body, r);
    });`,
    context: `import { limit, middleware } from "dgate";
    export default middleware(async (q, proceed, ctx) => {
        ctx.setLogField("endpoints", ctx.service()?.endpoints.length ?? 0);
        if (q.headers.has("x-refuse")) return ctx.reject(409, "planned", "planned");
        const { remaining } = await limit(ctx.route().name, "1000/1s", { cost: 0 });
        const r = await proceed(q);
        r.headers.set("x-remaining", String(remaining));
        return r;
    });`,
    nextTarget: `import { middleware } from "dgate";
    export default middleware((q, proceed, ctx) => {
        if (ctx.service() === null) return proceed(q);
        return proceed(q, Math.random() < 0.3 ? { url: UPSTREAM } : { service: ${JSON.stringify(SERVICES)}.at(Math.random() * ${SERVICES.length}) });
    });`,
    fetchService: `import { middleware } from "dgate";
    export default middleware(async (q, proceed, ctx) => {
        const call = ctx.fetchService("s1", "/health", { signal: AbortSignal.timeout(60) }).then((r) => r.text()).catch(() => {});
        await Promise.race([call, nap()]);
        return proceed(q);
    });`,
    // The timer of one request may call next() for others.
    wrapsTwice: `import { middleware } from "dgate";
    const tasks = [];
    export default middleware(async (q, proceed) => {
        if (q.method === "GET" && !q.headers.has("upgrade") && Math.random() < 0.5) await proceed();
        void nap().then(() => tasks.splice(0).forEach((task) => task()));
        return new Promise((done) => tasks.push(() => done(proceed(q))));
    });`,
    around: `export function requestModifier(c) { c.set("around", c.request().headers.get("x-id")); }
        export async function responseModifier(c) { await nap(); c.upstream().headers.set("x-around", c.get("around") ?? ""); }`,
    // The request starts over without its range, so no client gets this copy. If DGate saw the reader's name, no text would be a 206.
    readRange: `import { middleware } from "dgate";
    export default middleware(async (q, proceed) => {
        const r = await proceed(q);
        if (r.status !== 206 || q.method !== "GET") return r;
        const copy = new Response(await r["arrayBuffer"](), r);
        copy.headers.set("x-read-range", "1");
        return copy;
    });`,
    editEvents: `import { editJson } from "dgate";
    export async function responseModifier(c) {
        const u = c.upstream();
        if (u.headers.get("x-events") !== "whole") return;
        await editJson(u, { remove: ["usage.cost"] });
        u.headers.set("x-events", "edited");
    }`,
    // It asks another path of its site, which sees the mark only if both have one instance.
    siteFile: `const marks = new Set();
        export async function requestModifier(c) {
            const asked = c.request().headers.get("x-mark"), mark = crypto.randomUUID();
            if (asked) return new Response(String(marks.has(asked)));
            marks.add(mark);
            const known = await c.fetchRoute("/other-path", { headers: { "x-mark": mark } }).then((r) => r.text()).catch(() => "");
            marks.delete(mark);
            if (known === "true") c.response().headers.set("x-one-instance", "1");
        }`,
    declaredSecret: `import { getSecret } from "dgate/state";
        export function requestModifier(c) { c.response().headers.set("x-declared", getSecret("DECLARED") ? "present" : "missing"); }`,
    returnError: 'export const requestModifier = (c) => (c.request().headers.has("x-deny") ? new Error("planned") : undefined);',
    // All callers store their name under one URL.
    cacheByCaller: `export async function requestModifier(c) {
        const key = new URL("/owner", c.request().url).href, name = c.caller()?.name;
        if (!name) return;
        const stored = await caches.default.match(key);
        if (stored) c.response().headers.set("x-cached-for", (await stored.text()) === name ? "caller" : "another");
        else await caches.default.put(key, new Response(name, { headers: { "cache-control": "max-age=5" } }));
    }`,
    classExport: `export default class {
        async requestModifier(c) { this.path = c.request().path; await nap(); }
        responseModifier() { if (this.path === "") throw new Error("no path"); }
    }`,
    // Its scope is always the namespace; that of the others is random. Routes wait for one start.
    shared: `await nap();
        const seen = new WeakSet();
        export function requestModifier(c) { seen.add(c); }
        export function responseModifier(c) { c.upstream().headers.set("x-shared", String(seen.has(c))); }`,
    // Its scope is the namespace, and it has background timers. All requests pipeline over one connection.
    // A limit that stops its last user resets that, so it reconnects like a database client.
    socket: `import net from "node:net";
        let socket, rest = "";
        const waiting = [];
        const open = () => net.connect(ECHO_PORT, "127.0.0.1").on("data", (chunk) => {
            const lines = (rest + chunk).split("\\n");
            rest = lines.pop();
            for (const line of lines) waiting.shift().resolve(line);
        }).on("error", (error) => {
            [socket, rest] = [undefined, ""];
            for (const { reject } of waiting.splice(0)) reject(error);
        });
        export async function requestModifier(c) {
            const id = String(Math.random());
            await nap();
            const echoed = await new Promise((resolve, reject) => waiting.push({ resolve, reject }) && (socket ??= open()).write(id + "\\n"));
            if (echoed !== id) throw new Error("the result of another request");
            c.response().headers.set("x-echoed", "1");
        }`,
    // Its requests take turns, and some end during theirs. A turn that is lost would hang the others.
    httpAgent: `import http from "node:http";
        const agent = new http.Agent({ maxSockets: 1 });
        export async function requestModifier() {
            const call = new Promise((done) => http.get(UPSTREAM + "/health", { agent }, (r) => r.resume().on("close", done)).on("error", done));
            await (Math.random() < 0.3 ? undefined : call);
        }`,
    rejectSometimes: `const refuse = (c) => (Math.random() < 0.1 ? c.reject(409, "planned", "planned") : undefined);
        export const requestModifier = refuse, responseModifier = refuse, errorHandler = refuse;`,
    throwSometimes: `const fail = () => { if (Math.random() < 0.1) throw new Error("planned"); };
        export function requestModifier() { fail(); }
        export function responseModifier() { fail(); }`,
};

// One of these responds in place of a service.
export const HANDLERS = {
    fetchRoute: `export default { fetch(q, env, c) {
        const url = new URL(q.url);
        return c.fetchRoute(new Request(url.origin + next(url.pathname), q));
    } };`,
    webSocket: `export default { fetch(q) {
        if (q.headers.get("sec-websocket-protocol") !== "messages") return fetch(new Request(UPSTREAM + new URL(q.url).pathname, q));
        const [client, server] = new WebSocketPair();
        server.accept();
        server.onmessage = (e) => server.send(e.data);
        return new Response(null, { status: 101, webSocket: client, headers: { "sec-websocket-protocol": "messages" } });
    } };`,
    fetch: `export default { async fetch(q, env, c) {
        const r = await fetch(new Request(UPSTREAM + new URL(q.url).pathname, q));
        if (Math.random() < 0.3) c.waitUntil(r.clone().arrayBuffer().catch(() => {}));
        return r;
    } };`,
};

// Policies select these.
const SELECTED = {
    authenticate: `export async function authenticate(c) {
        const token = c.request().headers.get("x-auth-token");
        if (Math.random() < 0.5) await nap();
        if (token === "") return null;
        if (Math.random() < 0.5) c.reuseUntil(Date.now() + 20);
        return token.startsWith("token-of-") ? { id: token.slice("token-of-".length) } : c.reject(401, "unknown_token", "unknown token");
    }`,
    sign: `export async function upstreamModifier(c, q) {
        if (Math.random() < 0.5) await nap();
        if (Math.random() < 0.3) await q.arrayBuffer();
        if (Math.random() < 0.03) throw new Error("planned");
        q.headers.set("x-signature", c.options.key + " " + q.target);
        q.onStatus([200, 503], () => (Math.random() < 0.3 ? nap() : undefined));
    }`,
};

const guard = 'export async function requestHandler(c) { await nap(); return !c.request().headers.has("x-unwelcome"); }';

const setCaller = `import { middleware } from "dgate";
    export default middleware(async (q, proceed, ctx) => {
        if (ctx.caller() === null) ctx.setCaller({ id: "guest" });
        const r = await proceed(q);
        r.headers.set("x-called-by", ctx.caller().by);
        return r;
    });`;

export const MODULES = { ...FILTERS, ...HANDLERS, ...SELECTED, guard, setCaller, passOn: 'export function requestModifier() {}' };
