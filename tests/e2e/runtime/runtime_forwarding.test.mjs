// Services, retries, JSON members, events and the handlers of policies in the tests that dgate-runtime runs.
import assert from 'node:assert/strict';
import { spawnSync } from 'node:child_process';
import { rmSync, writeFileSync } from 'node:fs';
import { join } from 'node:path';
import test from 'node:test';
import { inlineLibraries } from '../../../tools/inline-libraries.mjs';
import { BIN, temporaryDirectory } from '../lib/gateway.mjs';

test('dgate/test runs the llm policy and a copy of its module, with fake services', (t) => {
    const dir = temporaryDirectory();
    t.after(() => rmSync(dir, { recursive: true }));
    writeFileSync(join(dir, 'llm.ts'), inlineLibraries('js/policies/llm.ts'));
    writeFileSync(join(dir, 'llm.test.ts'), `import { advanceTimersByTime, expect, it, metrics, route, secrets, useFakeTimers } from "dgate/test";
        const options = { models: { m: [{ service: "a" }, { service: "b", model: "n", secret: "key" }] } };
        const events = 'data: {"choices":[1]}\\n\\ndata: {"choices":[],"usage":{"prompt_tokens":3,"completion_tokens":4}}\\n\\n';
        const upstream = (request) => request.host === "a.test"
            ? { status: 429, headers: { "Retry-After": "3600" } }
            : { headers: { "Content-Type": "text/event-stream" }, body: events };
        const fakes = { upstream, services: { a: {}, b: {} } };
        const routes = [route({ module: "./llm.ts", options }, fakes), route([], { ...fakes, policies: { llm: options, auth: false } })];
        it.each([0, 1])("falls back, pauses for a minute, and counts", async (i) => {
            await metrics.clear();
            await secrets.put("key", "sk");
            useFakeTimers();
            const r = routes[i];
            for (const ms of [59_000, 2_000, 0]) {
                expect((await r.post("/v1/chat/completions", { model: "m", stream: true })).text()).toBe('data: {"choices":[1]}\\n\\n');
                await advanceTimersByTime(ms);
            }
            expect(r.forwarded.map((request) => request.host[0] + request.json().model)).toEqual(["am", "bn", "bn", "am", "bn"]);
            expect(await metrics.value("llm_tokens_total", { target: "b/n" })).toBe(21);
        });
        it("rejects a provider's key without a guard, as a server does", () =>
            expect(route([], { ...fakes, policies: { llm: options } }).get("/")).rejects.toThrow("auth: false"));
        it("rejects an invalid service", () => expect(route([], { services: { a: { retires: 1 } } }).get("/")).rejects.toThrow("retires"));`);
    const { status, stdout, stderr } = spawnSync(join(BIN, 'dgate-runtime'), ['test', '--timeout', '30000', dir], { encoding: 'utf8' });
    assert.equal(status, 0, stdout + stderr);
    assert.equal(stdout.match(/^ok /gm).length, 4);
});

test('dgate/test runs ctx.reject() and the handlers that policies select', (t) => {
    const dir = temporaryDirectory();
    t.after(() => rmSync(dir, { recursive: true }));
    writeFileSync(join(dir, 'both.ts'), `export function authenticate(ctx) {
            const id = ctx.request().headers.get("Authorization");
            return id === ctx.options.user ? { id } : ctx.reject(401, "unknown_user", "who?");
        }
        export async function upstreamModifier(ctx, request) {
            request.headers.set("X-Signed", [ctx.caller().name, request.url, (await request.arrayBuffer()).byteLength].join());
        }`);
    writeFileSync(join(dir, 'both.test.ts'), `import { expect, it, route } from "dgate/test";
        import * as both from "./both";
        const r = route([], { upstream: 200, policies: { auth: { module: { name: both, options: { user: "ada" } } }, upstreamModifier: { name: "./both.ts" } } });
        it("rejects", async () => expect((await r.get("/")).json().code).toBe("unknown_user"));
        it("signs", async () => {
            await r.post("/a", "body", { headers: { Authorization: "ada" } });
            expect(r.forwarded[0].headers.get("X-Signed")).toBe("ada,http://upstream.test/a,4");
        });
        it("needs the file", () => expect(route([], { policies: { auth: { module: { name: "./none.ts" } } } }).get("/")).rejects.toThrow("none.ts"));`);
    const { status, stdout, stderr } = spawnSync(join(BIN, 'dgate-runtime'), ['test', '--timeout', '30000', dir], { encoding: 'utf8' });
    assert.equal(status, 0, stdout + stderr);
    assert.equal(stdout.match(/^ok /gm).length, 3);
});
