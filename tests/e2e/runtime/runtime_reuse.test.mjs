// Options, requestFinished and ctx.fetchRoute() in the tests that dgate-runtime runs.
import assert from 'node:assert/strict';
import { spawnSync } from 'node:child_process';
import { rmSync, writeFileSync } from 'node:fs';
import { join } from 'node:path';
import test from 'node:test';
import { BIN, temporaryDirectory } from '../lib/gateway.mjs';

test('dgate/test checks options, finishes requests and reaches other routes', (t) => {
    const dir = temporaryDirectory();
    t.after(() => rmSync(dir, { recursive: true }));
    writeFileSync(join(dir, 'm.ts'), `import { increment } from "dgate/storage";
        export const requestHandler = (ctx) => ctx.options.to ? ctx.fetchRoute(ctx.options.to) : Response.json(ctx.request().remoteAddress);
        export const requestFinished = (ctx, outcome) => increment(ctx.request().path + outcome.reason);`);
    writeFileSync(join(dir, 'm.test.ts'), `import { expect, it, route, storage } from "dgate/test";
        import * as m from "./m";
        it("reaches a route", async () => {
            const outer = route({ module: "./m.ts", options: { to: "/inner" }, optionsSchema: { required: ["to"] } }, { routes: [route(m, { path: "/inner" })] });
            expect((await outer.get("/outer", { remoteAddress: "192.0.2.5" })).json()).toBe("192.0.2.5");
            expect(storage.all()).toEqual({ "/innercompleted": 1, "/outercompleted": 1 });
        });
        it("reaches a route without modules", async () => {
            const routes = [route([], { path: "/plain", upstream: "plain" })];
            expect((await route({ module: m, options: { to: "/plain" } }, { routes }).get("/")).text()).toBe("plain");
        });
        it("finds no route, or loops", async () => {
            expect((await route({ module: m, options: { to: "/none" } }, { path: "/" }).get("/")).status).toBe(404);
            expect((await route({ module: m, options: { to: "/" } }).get("/")).status).toBe(508);
        });
        it("rejects invalid entries", async () => {
            await expect(route({ module: m, optionsSchema: { required: ["unit"] } }).get("/")).rejects.toThrow("unit");
            expect(() => route({ module: m, option: {} })).toThrow("option");
        });`);
    const { status, stdout, stderr } = spawnSync(join(BIN, 'dgate-runtime'), ['test', '--timeout', '30000', dir], { encoding: 'utf8' });
    assert.equal(status, 0, stdout + stderr);
    assert.equal(stdout.match(/^ok /gm).length, 4);
});
