// Callers whose requests pass a shared callback queue, in each module form. No response may be another caller's.
import assert from 'node:assert/strict';
import { build } from 'esbuild';
import { withGateway, withUpstream } from './gateway.mjs';

const CALLERS = 20;

// Both start a task directly when the previous one ends, and so in the context of another request.
const QUEUES = {
    'p-queue': 'import PQueue from "p-queue"; const queue = new PQueue({ concurrency: 4 }); const queued = (task) => queue.add(task);',
    fastq: 'import fastq from "fastq"; const queue = fastq.promise((task) => task(), 4); const queued = (task) => queue.push(task);',
};

const program = (code) => `export default { async fetch(request) { const { url } = request; ${code} } };`;

// With hasCaller, the upstream must see the client's caller. Otherwise it may also see none, and the request may fail.
const FORMS = {
    next: { hasCaller: true, source: 'import { middleware } from "dgate"; export default middleware((request, next) => queued(() => next(request)));' },
    request: { hasCaller: true, source: program('return queued(() => fetch(request));') },
    headers: { hasCaller: true, source: program('const headers = new Headers(request.headers); return queued(() => fetch(url, { headers }));') },
    bare: { source: program('return new Response(await queued(() => fetch(url).then((response) => response.text())));') },
    handler: { hasCaller: true, source: 'export async function requestModifier(ctx) { await queued(async () => {}); ctx.request().headers.set("X-Checked", ctx.caller().name); }' },
};

async function moduleOf(name, contents, resolveDir) {
    const { outputFiles } = await build({ stdin: { contents, resolveDir }, bundle: true, format: 'esm', external: ['dgate'], write: false });
    return { name, moduleType: 'javascript', payloadRaw: outputFiles[0].text };
}

const echo = ({ url, headers }, response) => response.end(`${url} ${headers['x-user'] ?? 'anonymous'}`);

// Sends that many requests to each form, and returns the number of responses with status 200. The package is found from resolveDir.
export const runQueueLoad = (queue, requests, resolveDir = process.cwd()) => withUpstream(echo, async (url) => {
    const policies = { auth: { module: { name: 'login' } }, headers: { request: { set: { 'X-User': '{caller}' } } } };
    const modules = await Promise.all(Object.entries(FORMS).map(([name, { source }]) => moduleOf(name, QUEUES[queue] + source, resolveDir)));
    const counts = {};
    await withGateway({
        workers: 1,
        modules: [...modules, { name: 'login', payloadRaw: 'export const authenticate = (ctx) => ({ id: ctx.request().headers.get("Who"), issuer: "test" });' }],
        services: [{ name: 'app', urls: [url] }],
        routes: Object.keys(FORMS).map((name) => ({ name, paths: [`/${name}/**`], service: 'app', modules: [name], policies })),
    }, async (gateway) => {
        for (const [name, { hasCaller }] of Object.entries(FORMS)) {
            let sent = 0;
            counts[name] = 0;
            await Promise.all(Array.from({ length: CALLERS }, async (_, n) => {
                while (sent < requests) {
                    const path = `/${name}/${sent++}`;
                    const response = await fetch(gateway.proxyUrl + path, { headers: { Who: `u${n}` } });
                    const text = await response.text();
                    if (response.ok) counts[name]++;
                    if (hasCaller || response.ok) assert.equal(text, `${path} ${hasCaller ? `u${n}` : 'anonymous'}`);
                }
            }));
            assert.ok(counts[name] > 0, name);
        }
    });
    return counts;
});
