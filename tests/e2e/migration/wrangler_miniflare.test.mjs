// Small Wrangler projects get the same requests on "dgate dev" and on Miniflare, and must respond alike.
import assert from 'node:assert/strict';
import { join } from 'node:path';
import test from 'node:test';
import { gunzipSync } from 'node:zlib';
import { FREE_PORTS, startDev } from '../lib/dgate.mjs';
import { request, withUpstream } from '../lib/gateway.mjs';
import { startMiniflare } from '../lib/miniflare.mjs';
import { npmProject } from '../lib/npm_project.mjs';

async function observe(origin, path, options) {
    const { status, headers, bytes } = await request(origin, { path, ...options });
    const text = String(headers['content-encoding'] === 'gzip' && bytes.length > 0 ? gunzipSync(bytes) : bytes);
    return JSON.stringify({ status, text, location: headers.location, note: headers['x-note'], type: text && headers['content-type']?.split(';')[0] });
}

// A request is a path, or [path, options].
async function differences(dev, miniflare, requests, host = 'app.localhost') {
    const found = [];
    for (const [path, given] of requests.map((each) => [each].flat())) {
        const options = { ...given, headers: { host, ...given?.headers } };
        const [ours, theirs] = await Promise.all([dev.url('gateway +http'), miniflare].map((origin) => observe(origin, path, options)));
        if (ours !== theirs || JSON.parse(theirs).status === 500) found.push(`${host}${path} ${JSON.stringify(given) ?? ''}\n  DGate     ${ours}\n  Miniflare ${theirs}`);
    }
    return found;
}

const CASES = {
    vars: '[env.OPEN, env.PLANS, env.STAGE, env.QUOTED, env.EMPTY, env.BARE, imported.STAGE, process.env.PLANS, env === (first ??= env), navigator.userAgent]',
    bundling: '[help, data instanceof ArrayBuffer, data.byteLength, VERSION, word]',
    hyperdrive: '[env.DB.user, env.DB.password, env.DB.database]',
    put: `Promise.all([KV.put("a:1", '{"n":1}', { metadata: { by: "me" }, expirationTtl: 600 }), KV.put("a:2", new Uint8Array([0, 255])), KV.put("a:3", new Response("stream").body),
        KV.put("é".repeat(256), "long"), KV.put("line\\nbreak", "\\0"), KV.put("empty", ""), KV.put("number", 5), ...Array.from({ length: 40 }, (_, i) => KV.put("many:" + i, "x"))])`,
    get: `Promise.all([KV.get("a:1", "json"), KV.getWithMetadata("a:1"), KV.getWithMetadata("none"), KV.get("a:2", { type: "arrayBuffer" }).then((b) => [...new Uint8Array(b)]),
        KV.get("a:3", "stream").then((s) => new Response(s).text()), KV.get("é".repeat(256)), KV.get("line\\nbreak"), KV.get("empty"), KV.get("number"), env.OTHER.get("a:1")])`,
    bulk: '[...(await KV.get(["a:1", "none"])), ...(await KV.getWithMetadata(["a:1", "none"]))]',
    list: `{ const pages = []; let cursor; do { const page = await KV.list({ limit: 17, cursor }); cursor = page.cursor;
        pages.push(page.list_complete, page.keys.map((k) => [k.name, k.metadata, k.expiration > Date.now() / 1000])); } while (cursor); return pages; }`,
    prefix: '[(await KV.list({ prefix: "é".repeat(200) })).keys, (await KV.list({ prefix: "é".repeat(200) + "x" })).keys, (await KV.list({ prefix: "a:", limit: 3 })).list_complete]',
    remove: '[await KV.delete("a:1"), await KV.get("a:1"), await KV.delete("none")]',
    invalid: `Promise.all([KV.get(""), KV.get("k".repeat(513)), KV.get("a:2", "blob"), KV.put("k", {}), KV.put("k", "v", { expirationTtl: 5 }), KV.put("k", "v", { metadata: "m".repeat(2000) })]
        .map((p) => p.catch((e) => e.message)))`,
    service: '(await env.USERS.fetch("https://users.internal/a?b", { method: "POST", body: "sent" })).json()',
    forward: 'env.USERS.fetch(request)',
    entrypoint: '(await env.ADMIN.fetch("http://any/")).json()',
    redirects: `Promise.all([[302], [303], [307], [302, "manual"]].map(async ([status, redirect]) => {
        const response = await env.USERS.fetch("http://any/moved/" + status, { method: "POST", body: "sent", redirect });
        return [response.status, response.url, response.redirected, await response.text()]; }))`,
    unfollowed: `Promise.all([env.USERS.fetch("http://any/moved/302?loop"), env.USERS.fetch("http://any/moved/307", { method: "POST", body: new Blob(["a"]).stream() })]
        .map((p) => p.catch((e) => e.name)))`,
    cycle: '(await env.USERS.fetch("http://any/back")).json()',
    fetchApi: `[new Response("", { status: 204 }).status, new Response("", { status: 404 }).statusText, new Headers({ a: "日" }).get("a"), new Request("http://a/", { method: "patch" }).method,
        new Request(new Request("http://a/", { cf: { cacheTtl: 5 } })).cf, Object.fromEntries(request.headers).host, request.headers.get("cf-connecting-ip")]`,
    length: '[request.headers.get("content-length"), Object.fromEntries(request.headers)["content-length"]]',
    upload: 'request.body && KV.put("upload", request.body).then(() => KV.get("upload"))',
    utf8: 'new Response(request.headers.get("x-note"), { headers: { "x-note": "é日" } })',
    gzip: 'new Response("plain", { headers: { "content-encoding": "gzip" } })',
    manual: 'new Response(new Response("packed").body.pipeThrough(new CompressionStream("gzip")), { encodeBody: "manual", headers: { "content-encoding": "gzip" } })',
    ed25519: '(await crypto.subtle.importKey("raw", new Uint8Array(32).fill(1), { name: "NODE-ED25519", namedCurve: "NODE-ED25519" }, false, ["verify"])).type',
    proxy: 'fetch(env.UPSTREAM, request)',
    shared: 'NOT_FOUND',
    url: 'request.url',
};

const apiProject = (upstream) => ({
    'dgate.yaml': 'sites: { http://app.localhost: ./wrangler.jsonc }\nmodules: [{ payloadFile: users/wrangler.toml }]\n',
    'wrangler.jsonc': `{ // a comment
        "name": "api", "main": "index.ts", "compatibility_date": "2026-04-01", "compatibility_flags": ["nodejs_compat"],
        "vars": { "OPEN": false, "PLANS": { "free": [3, null, "\${HOME}"] }, "STAGE": "production", "UPSTREAM": "${upstream}" },
        "kv_namespaces": [{ "binding": "KV", "id": "1" }, { "binding": "OTHER", "id": "2" }],
        "services": [{ "binding": "USERS", "service": "users" }, { "binding": "ADMIN", "service": "users", "entrypoint": "Admin" }],
        "hyperdrive": [{ "binding": "DB", "id": "3", "localConnectionString": "postgres://app:word@${new URL(upstream).host}/shop" }],
        "rules": [{ "type": "Text", "globs": ["**/*.md"] }, { "type": "Data", "globs": ["**/*.dat"] }],
        "define": { "VERSION": "'1.2'" }, "alias": { "words": "./users.js" },
    }`,
    '.dev.vars': '# secrets\nSTAGE=local\nQUOTED="a # b\\nc" # comment\nEMPTY=\nexport BARE = x=y # comment\n',
    'help.md': 'help', 'three.dat': 'abc', 'users.js': 'export default "word";',
    'index.ts': `import { env as imported } from "cloudflare:workers";
        import help from "./help.md"; import data from "./three.dat"; import word from "words";
        const { KV } = imported, NOT_FOUND = new Response(null, { status: 404 });
        let first: unknown;
        const cases = { ${Object.entries(CASES).map(([name, code]) => `${name}: async (request, env) => ${code}`).join(',\n')} };
        export default { async fetch(request, env) {
            const result = await cases[new URL(request.url).pathname.split("/")[1]](request, env);
            return result instanceof Response ? result : Response.json(result);
        } };`,
    'users/wrangler.toml': 'name = "users"\nmain = "index.js"\ncompatibility_date = "2026-04-01"\nvars.OWN = 1\nservices = [{ binding = "API", service = "api" }]\n',
    'users/index.js': `import { WorkerEntrypoint } from "cloudflare:workers";
        export class Admin extends WorkerEntrypoint { fetch() { return Response.json([this.ctx.props, this.env.OWN]); } }
        export default { async fetch(q, env) {
            const [, status, loops] = /moved.(...)(.loop)?/.exec(q.url) ?? [];
            const text = await q.text();
            if (status) return new Response(null, { status: Number(status), headers: { location: loops ? q.url : "/new" } });
            return q.url.endsWith("/back") ? env.API.fetch("http://api/url") : Response.json([q.method, q.url, q.redirect, text, env.OWN, env.OPEN]);
        } };`,
});

async function echo(req, res) {
    res.setHeader('content-type', 'application/json').end(JSON.stringify([req.method, req.headers.host, req.headers['x-note'], req.headers['content-length'], (await req.toArray()).join('')]));
}

test('variables, bundling, KV, service bindings and the Fetch API', (t) => withUpstream(echo, async (upstream) => {
    const dir = npmProject(t, apiProject(upstream));
    const [dev, miniflare] = await Promise.all([startDev(t, dir), startMiniflare(t, [join(dir, 'wrangler.jsonc'), join(dir, 'users/wrangler.toml')])]);
    assert.match(dev.output, /yaml: live/);
    const headers = { 'accept-encoding': 'gzip', 'x-note': Buffer.from('é').toString('latin1') };
    const post = { method: 'POST', body: 'body' };
    const requests = [...Object.keys(CASES).map((name) => [`/${name}`, { headers }]), '/gzip', '/shared', ...['/upload', '/proxy', '/forward'].map((path) => [path, { method: 'PUT', body: '' }]), ['/upload', { method: 'DELETE' }],
        ['/length', post], ['/proxy', post], ['/forward', post], '/url/https://a.example/@b%2Fc?d=%20'];
    assert.equal((await differences(dev, miniflare, requests)).join('\n'), '');
}));

test('the service worker syntax, in an environment', async (t) => {
    const dir = npmProject(t, {
        'wrangler.toml': `name = "visits"\nmain = "worker.js"\ncompatibility_date = "2023-05-18"\n[vars]\nTOP = 1\n
            [env.staging]\nvars = { GREETING = "hello" }\nkv_namespaces = [{ binding = "VISITS", id = "1" }]\n`,
        '.dev.vars': 'OTHER=1\n',
        '.dev.vars.staging': 'TOKEN=word\n',
        'worker.js': `sloppy = [GREETING, globalThis.TOKEN, self["GREETING"], typeof TOP, typeof OTHER, "VISITS" in globalThis];
            addEventListener("fetch", (event) => event.request.url.endsWith("/globals") && event.respondWith(Response.json(sloppy)));
            self.addEventListener("fetch", (event) => event.respondWith(requestHandler(event.request)));
            async function requestHandler(request) {
                if (request.method === "PUT") await VISITS.put("last", request.body);
                return new Response(await VISITS.get("last"));
            }`,
    });
    const [dev, miniflare] = await Promise.all([startDev(t, dir, [...FREE_PORTS, '--env', 'staging']), startMiniflare(t, [join(dir, 'wrangler.toml')], 'staging')]);
    assert.match(dev.output, /toml: live/);
    assert.equal((await differences(dev, miniflare, ['/globals', '/', ['/', { method: 'PUT', body: 'first' }], '/'])).join('\n'), '');
});

const ASSETS = {
    plain: {},
    spa: { not_found_handling: 'single-page-application', html_handling: 'drop-trailing-slash', run_worker_first: ['/via/*', '/docs/*', '!/docs/open.txt'] },
    pages: { not_found_handling: '404-page', html_handling: 'force-trailing-slash' },
    first: { html_handling: 'none', run_worker_first: true },
};
const FILES = ['index.html', '404.html', 'about.html', 'app.css', 'app.css.map', 'docs/index.html', 'docs/404.html', 'docs/open.txt', 'é @.txt'];
const PATHS = ['/', '/index', '/index.html', '/about', '/about/', '/about.html?a=1', '/about/index.html', '/app.css', '/app.css.map', '/_headers', '/docs', '/docs/', '/docs.html', '/docs/index.html',
    '/docs/open.txt', '/docs/none', '/none', '/%C3%A9%20%40.txt', '/%C3%A9%20@.txt', '/old?a=1', '/blog/2020/a/b', '/style'];

test('assets', async (t) => {
    const names = Object.keys(ASSETS);
    const dir = npmProject(t, {
        ...Object.fromEntries(FILES.map((name) => [`public/${name}`, name])),
        ...Object.fromEntries(names.map((name) => [`wrangler.${name}.json`,
            JSON.stringify({ name, main: 'index.js', compatibility_date: '2026-04-01', assets: { directory: 'public', binding: 'FILES', ...ASSETS[name] } })])),
        'dgate.yaml': `sites:\n${names.map((name) => `  http://${name}.localhost: ./wrangler.${name}.json\n`).join('')}`,
        'public/.assetsignore': '*.map\n',
        'public/_headers': '/*\n  X-Note: all\n/docs/:name\n  X-Note: :name\n/app.css\n  ! X-Note\n',
        'public/_redirects': '# moved\n/old /about 301\n/style /app.css 200\n/blog/:year/* https://blog.example/:splat?y=:year\n',
        'index.js': 'export default { fetch: (q, env) => q.url.includes("/via/") ? env.FILES.fetch(q.url.replace("/via", ""), q.url.endsWith("?follow") ? {} : q) : new Response("worker") };',
    });
    const dev = await startDev(t, dir);
    assert.match(dev.output, /yaml: live/);
    const requests = [...PATHS, ...PATHS.map((path) => `/via${path}`), '/via/index.html?follow', '/via/old?follow',
        ['/none', { headers: { 'sec-fetch-mode': 'navigate' } }], ['/app.css', { method: 'HEAD' }], ['/app.css', { method: 'DELETE' }]];
    const found = [];
    for (const name of names) found.push(...await differences(dev, await startMiniflare(t, [join(dir, `wrangler.${name}.json`)]), requests, `${name}.localhost`));
    assert.equal(found.join('\n'), '');
});
