// Seeded load on modules whose requests share promises, with random delays and disconnects.
// Every response must be the client's own, and none may hang.
import assert from 'node:assert/strict';
import { readFileSync } from 'node:fs';
import http from 'node:http';
import { resolve } from 'node:path';
import { build } from 'esbuild';
import { exportJWK, generateKeyPair, SignJWT } from 'jose';
import { Gateway, until } from './gateway.mjs';

const USERS = 20;

// The query says how a request waits. Each way ends in promises that concurrent requests share.
const common = (upstream) => `
    import { createRemoteJWKSet, jwtVerify } from "jose";
    import { asyncSleep } from "dgate";
    const keys = createRemoteJWKSet(new URL("${upstream}/jwks"), { cacheMaxAge: 20, timeoutDuration: 60000 });
    const pause = (ms) => new Promise((done) => setTimeout(done, ms));
    const pending = new Map();
    function shared(key, start) {
        if (!pending.has(key)) pending.set(key, start().finally(() => pending.delete(key)));
        return pending.get(key);
    }
    const token = (ms) => shared("token", async () => (await fetch("${upstream}/token?ms=" + ms)).text());
    let queue = Promise.resolve();
    const WAYS = [
        async () => {},
        async (ms) => { await token(ms); },
        (ms) => token(ms).then(() => pause(ms)),
        async (ms) => { await shared("timer", () => pause(ms)); },
        async (ms) => { try { await shared("failure", () => pause(ms).then(() => { throw new Error("no"); })); } catch {} },
        async (ms) => { for await (const _ of (async function* () { yield token(ms); yield shared("timer", () => pause(ms)); })()); },
        (ms) => (queue = queue.then(() => ms % 3 === 0 && pause(0))),
        // The request that starts it may end first, which aborts it for all.
        (ms) => Promise.race([shared("race", () => fetch("${upstream}/token?ms=" + ms).then((r) => r.text())), pause(2)]).catch(() => {}),
        async (ms) => { await Promise.all([token(ms), shared("sleep", () => asyncSleep(ms / 1000))]); },
    ];
    const counts = { entered: 0, left: 0 };
    async function admit(query, authorization) {
        for (const way of query.get("ways").split(",")) await WAYS[way](Number(query.get("ms")));
        return (await jwtVerify(authorization, keys)).payload.sub;
    }
    async function counted(work) {
        counts.entered++;
        try { return await work(); } finally { counts.left++; }
    }`;
const WAY_COUNT = 9;

const program = (end) => `export default { fetch: (request) => request.url.endsWith("/counts") ? Response.json(counts) : counted(async () => {
    const user = await admit(new URL(request.url).searchParams, request.headers.get("authorization"));
    ${end}
}) };`;

// All respond with "USER ID BODY". The service takes the user from the token.
const ROUTES = {
    passed: { service: 'up', source: program('return fetch(request);') },
    rebuilt: {
        service: 'up',
        source: program(`
            const response = await fetch(request.url, { method: "POST", headers: request.headers, body: await request.text() });
            await token(1);
            return new Response(await response.text());`),
    },
    streamed: {
        source: program(`
            const prefix = new TextEncoder().encode(user + " " + request.headers.get("x-id") + " ");
            return new Response(request.body.pipeThrough(new TransformStream({
                start: (c) => c.enqueue(prefix),
                async transform(chunk, c) { await shared("stream", () => asyncSleep(0.001)).catch(() => {}); c.enqueue(chunk); },
            })));`),
    },
    functions: {
        source: `export const requestHandler = (ctx) => ctx.request().path.endsWith("/counts") ? Response.json(counts) : counted(async () => {
            const user = await admit(ctx.query(), ctx.request().headers.get("authorization"));
            ctx.response().send(user + " " + ctx.request().headers.get("x-id") + " " + new TextDecoder().decode(ctx.request().readBody()));
        });`,
    },
};

function seeded(seed) {
    let state = seed;
    return (below) => {
        state = (Math.imul(state, 1103515245) + 12345) >>> 0;
        return (state >>> 8) % below;
    };
}

async function startUpstream(jwks, counts) {
    const server = http.createServer((req, res) => {
        const url = new URL(req.url, 'http://upstream');
        let body = '';
        req.on('data', (chunk) => (body += chunk)).on('end', () =>
            setTimeout(() => {
                if (url.pathname === '/token') return res.end('token');
                if (url.pathname === '/jwks') return counts.jwks++, res.end(jwks);
                const { sub } = JSON.parse(Buffer.from(req.headers.authorization.split('.')[1], 'base64url'));
                res.end(`${sub} ${req.headers['x-id']} ${body}`);
            }, Number(url.searchParams.get('ms') ?? 3)));
    });
    server.keepAliveTimeout = 0;
    await new Promise((done) => server.listen(0, '127.0.0.1', done));
    return server;
}

export class SharedPromiseLoad {
    counts = { sent: 0, responses: 0, disconnects: 0, jwks: 0 };
    #agent = new http.Agent({ keepAlive: true });
    #tokens = [];

    constructor(seed) {
        this.random = seeded(seed);
    }

    async start() {
        const { publicKey, privateKey } = await generateKeyPair('ES256');
        for (let i = 0; i < USERS; i++)
            this.#tokens.push(await new SignJWT({ sub: `user${i}` }).setProtectedHeader({ alg: 'ES256' }).sign(privateKey));
        this.upstream = await startUpstream(JSON.stringify({ keys: [await exportJWK(publicKey)] }), this.counts);
        const url = `http://127.0.0.1:${this.upstream.address().port}`;
        this.gateway = await new Gateway({ workers: 1, limits: { module_wall_ms: 15000 } }).start();
        await this.gateway.put('service', { name: 'up', urls: [url] });
        for (const [name, { service, source }] of Object.entries(ROUTES)) {
            const stdin = { contents: common(url) + source, resolveDir: resolve('.') };
            const { outputFiles } = await build({ stdin, bundle: true, format: 'esm', write: false, external: ['dgate'] });
            await this.gateway.module(name, outputFiles[0].text, { moduleType: 'javascript', moduleApi: 'dgate1' });
            await this.gateway.put('route', { name, paths: [`/${name}/**`], methods: ['*'], modules: [name], service });
        }
        return this;
    }

    // One request. Rejects on a response that is not its own, which includes the 504 of a hang.
    #send() {
        const { random, counts } = this;
        const id = counts.sent++;
        const user = random(USERS);
        const route = Object.keys(ROUTES)[random(Object.keys(ROUTES).length)];
        const path = `/${route}/?ways=${random(WAY_COUNT)},${random(WAY_COUNT)}&ms=${random(8)}`;
        const leavesAfter = random(6) === 0 ? random(25) : undefined;
        const headers = { Authorization: this.#tokens[user], 'X-Id': id };
        return new Promise((done, fail) => {
            let timer;
            const req = http.request(this.gateway.proxyUrl + path, { method: 'POST', headers, agent: this.#agent }, (res) => {
                let text = '';
                res.on('data', (chunk) => (text += chunk)).on('error', fail).on('end', () => {
                    clearTimeout(timer);
                    counts.responses++;
                    if (text === `user${user} ${id} body${id}`) done();
                    else fail(new Error(`request ${id} of user${user} to ${path} got ${res.statusCode} ${text}`));
                });
            });
            req.on('error', fail).setTimeout(30000, () => req.destroy(new Error(`request ${id} to ${path} hangs`)));
            if (leavesAfter !== undefined)
                timer = setTimeout(() => {
                    counts.disconnects++;
                    done();
                    req.destroy();
                }, leavesAfter);
            req.end(`body${id}`);
        });
    }

    // Returns when all requests have ended, and the "finally" of each has run.
    async run(requests, clients = 48) {
        const end = this.counts.sent + requests;
        await Promise.all(Array.from({ length: clients }, async () => {
            while (this.counts.sent < end) await this.#send();
        }));
        for (const name of Object.keys(ROUTES))
            await until(`every call of ${name} has settled`, async () => {
                const { entered, left } = (await this.gateway.proxy(`/${name}/counts`)).json;
                return entered > 0 && entered === left;
            });
        assert.doesNotMatch(this.gateway.log, /limit wall|unhandled rejection|belongs to another request/);
    }

    // Resident memory of the worker, which must still be the first one.
    residentMiB() {
        const [{ pid }] = this.gateway.children('worker');
        assert.equal(pid, (this.workerPid ??= pid));
        return Number(/VmRSS:\s+(\d+)/.exec(readFileSync(`/proc/${pid}/status`, 'utf8'))[1]) / 1024;
    }

    async stop() {
        this.#agent.destroy();
        await this.gateway?.remove();
        this.upstream?.closeAllConnections();
        this.upstream?.close();
    }
}
