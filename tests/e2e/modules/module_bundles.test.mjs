// Popular libraries, bundled by esbuild with and without minification, respond as they do in Node.js.
import assert from 'node:assert/strict';
import { mkdtempSync, rmSync, writeFileSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join, resolve } from 'node:path';
import { pathToFileURL } from 'node:url';
import test, { after, before } from 'node:test';
import Ajv from 'ajv';
import standaloneCode from 'ajv/dist/standalone/index.js';
import { build } from 'esbuild';
import { Gateway } from '../lib/gateway.mjs';

const schema = { type: 'object', properties: { name: { type: 'string', minLength: 2 }, age: { type: 'integer' } }, required: ['name'] };
const ajv = new Ajv({ code: { source: true, esm: true }, allErrors: true });
const validator = standaloneCode(ajv, ajv.compile(schema));

// One program per library, and its requests: [path, init].
const PROGRAMS = {
    hono: [`
        import { Hono } from "hono";
        import { cors } from "hono/cors";
        import { HTTPException } from "hono/http-exception";
        const app = new Hono().basePath("/hono");
        app.use("*", cors({ origin: "https://a.example" }));
        app.get("/users/:id", (c) => c.json({ id: c.req.param("id"), q: c.req.query("q") }));
        app.post("/form", async (c) => c.text((await c.req.parseBody()).name, 201));
        app.get("/fails", () => { throw new HTTPException(418, { message: "no coffee" }); });
        app.notFound((c) => c.text("nowhere", 404));
        export default app;`,
    ['/users/7?q=a%20b'], ['/form', { method: 'POST', body: 'name=ada', headers: { 'Content-Type': 'application/x-www-form-urlencoded' } }], ['/fails'], ['/else']],
    'itty-router': [`
        import { AutoRouter, error } from "itty-router";
        const router = AutoRouter({ base: "/itty-router" });
        router.get("/hello/:name", ({ name, query }) => ({ name, query })).get("/fails", () => error(403, "no"));
        export default router;`,
    ['/hello/ada?a=1'], ['/fails'], ['/else']],
    jose: [`
        import { SignJWT, generateKeyPair, exportJWK, importJWK, jwtVerify, createLocalJWKSet } from "jose";
        const secret = new TextEncoder().encode("a secret of thirty-two characters");
        export default { async fetch() {
            const token = await new SignJWT({ sub: "ada" }).setProtectedHeader({ alg: "HS256" }).setAudience("me").sign(secret);
            const out = [(await jwtVerify(token, secret, { audience: "me" })).payload.sub];
            for (const alg of ["ES256", "Ed25519"]) {
                const { publicKey, privateKey } = await generateKeyPair(alg, { extractable: true });
                const jwk = { ...(await exportJWK(publicKey)), kid: "1", alg };
                const own = await importJWK(await exportJWK(privateKey), alg);
                const signed = await new SignJWT({ n: 1 }).setProtectedHeader({ alg, kid: "1" }).sign(own);
                out.push((await jwtVerify(signed, createLocalJWKSet({ keys: [jwk] }))).payload.n);
                out.push(await jwtVerify(signed.slice(0, -8) + "AAAAAAAA", publicKey).then(() => "?", (e) => e.code));
            }
            return Response.json(out);
        } };`,
    ['/']],
    oauth4webapi: [`
        import * as oauth from "oauth4webapi";
        const issuer = new URL("https://issuer.example");
        const metadata = { issuer: issuer.href.slice(0, -1), token_endpoint: "https://issuer.example/token" };
        export default { async fetch() {
            const custom = async () => Response.json(metadata);
            const response = await oauth.discoveryRequest(issuer, { [oauth.customFetch]: custom });
            const server = await oauth.processDiscoveryResponse(issuer, response);
            const challenge = await oauth.calculatePKCECodeChallenge("dBjftJeZ4CVP-mB92K27uhbUJU1p1r_wW1gFWFOEjXk");
            return Response.json([server.token_endpoint, challenge, oauth.generateRandomState().length]);
        } };`,
    ['/']],
    ky: [`
        import ky, { HTTPError } from "ky";
        const calls = [];
        const api = ky.create({ retry: { limit: 1, delay: () => 1 }, fetch: async (request) => {
            calls.push(request.method + " " + new URL(request.url).pathname);
            if (calls.length === 1) return new Response("busy", { status: 503 });
            return new URL(request.url).pathname === "/missing" ? new Response("", { status: 404 }) : Response.json(await request.clone().text());
        } });
        export default { async fetch() {
            calls.length = 0;
            const got = await api.put("https://api.example/things", { json: { a: 1 } }).json();
            const missing = await api.get("https://api.example/missing").catch((e) => e instanceof HTTPError && e.response.status);
            return Response.json([got, missing, calls]);
        } };`,
    ['/']],
    zod: [`
        import * as z from "zod";
        const User = z.object({ name: z.string().min(2), age: z.coerce.number().int().optional(), mail: z.email() }).strict();
        export default { async fetch(request) {
            const result = User.safeParse(await request.json());
            return Response.json(result.success ? result.data : result.error.issues, { status: result.success ? 200 : 422 });
        } };`,
    ['/', { method: 'POST', body: '{"name":"ada","age":"36","mail":"ada@example.com"}' }], ['/', { method: 'POST', body: '{"name":"a","more":1}' }]],
    'lodash-es': [`
        import { groupBy, merge, template, sortBy, camelCase, chunk, debounce } from "lodash-es";
        export default { async fetch() {
            let calls = 0;
            const later = debounce(() => calls++, 1);
            later(), later();
            await new Promise((done) => setTimeout(done, 50));
            return Response.json([groupBy(["a", "bb", "cc"], "length"), merge({ a: { b: 1 } }, { a: { c: 2 } }), sortBy([3, 1, 2]), camelCase("foo bar"), chunk([1, 2, 3], 2), calls, typeof template]);
        } };`,
    ['/']],
    'date-fns': [`
        import { addMonths, format, formatDistance, parseISO, differenceInCalendarDays } from "date-fns";
        export default { fetch() {
            const day = parseISO("2024-01-31T12:00:00");
            return Response.json([format(addMonths(day, 1), "EEEE, do MMMM yyyy"), formatDistance(day, addMonths(day, 3)), differenceInCalendarDays(addMonths(day, 1), day)]);
        } };`,
    ['/']],
    graphql: [`
        import { buildSchema, graphql } from "graphql";
        const schema = buildSchema("type Query { hello(name: String!): String, list: [Int!]! }");
        const rootValue = { hello: ({ name }) => "hello " + name, list: async () => [1, 2, 3] };
        export default { async fetch(request) {
            return Response.json(await graphql({ schema, rootValue, ...(await request.json()) }));
        } };`,
    ['/', { method: 'POST', body: '{"source":"query($n: String!) { hello(name: $n) list }","variableValues":{"n":"ada"}}' }], ['/', { method: 'POST', body: '{"source":"{ nothing }"}' }]],
    ajv: [`
        import validate from "./validator.mjs";
        export default { async fetch(request) { return Response.json([validate(await request.json()), validate.errors]); } };`,
    ['/', { method: 'POST', body: '{"name":"ada","age":36}' }], ['/', { method: 'POST', body: '{"name":"a","age":1.5}' }]],
};

let gateway;
let dir;
before(async () => {
    dir = mkdtempSync(join(tmpdir(), 'dgate-bundles-'));
    writeFileSync(join(dir, 'validator.mjs'), validator);
    gateway = await new Gateway({ workers: 1, limits: { compile_timeout_ms: 60000 } }).start();
});
after(async () => {
    await gateway?.remove();
    rmSync(dir, { recursive: true, force: true });
});

async function bundle(name, source, minify) {
    const outfile = join(dir, `${name}-${minify ? 'min' : 'plain'}.mjs`);
    const result = await build({
        stdin: { contents: source, resolveDir: dir, sourcefile: `${name}.js` },
        bundle: true, format: 'esm', platform: 'browser', target: 'es2022', minify, write: false, outfile,
        nodePaths: [resolve('node_modules')], logLevel: 'silent',
    });
    const { text } = result.outputFiles[0];
    writeFileSync(outfile, text);
    return { text, program: (await import(pathToFileURL(outfile))).default };
}

for (const [name, [source, ...requests]] of Object.entries(PROGRAMS))
    for (const minify of [false, true])
        test(`${name}, ${minify ? 'minified' : 'plain'}`, async () => {
            const { text, program } = await bundle(name, source, minify);
            await gateway.module(name, text);
            await gateway.put('route', { name, paths: [`/${name}`, `/${name}/**`], methods: ['*'], modules: [name] });
            for (const [path, init] of requests) {
                const url = `${gateway.proxyUrl}/${name}${path}`;
                const expected = await program.fetch(new Request(url, init), {}, { waitUntil() {}, passThroughOnException() {} });
                const got = await fetch(url, init);
                assert.equal(got.status, expected.status, path);
                assert.equal(await got.text(), await expected.text(), path);
                assert.equal(got.headers.get('content-type'), expected.headers.get('content-type'), path);
            }
        });
