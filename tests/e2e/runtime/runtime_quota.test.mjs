// dgate/quota in module tests (docs/reference/module-api/test.md).
import assert from 'node:assert/strict';
import { spawnSync } from 'node:child_process';
import { rmSync, writeFileSync } from 'node:fs';
import { join } from 'node:path';
import test from 'node:test';
import { BIN, temporaryDirectory } from '../lib/gateway.mjs';

const FILES = {
    'pages.ts': `import { quota } from "dgate/quota";
        export default { fetch(request, env, ctx) {
            const reservation = quota.reserve("pages", 6);
            reservation.settle(5);
            return new Response(null, { status: reservation.ok ? 200 : 429 });
        } };`,
    'pages.test.ts': `import { expect, it, route, setSystemTime, storage, useFakeTimers } from "dgate/test";
        import * as pages from "./pages";
        it.each([1, 2])("follows the fake clock: %s", async () => {
            await storage.clear();
            useFakeTimers({ now: "2028-02-29T23:59:00Z" });
            const api = route(pages, { policies: { quota: { name: "pages", unit: "units", limit: 10 } } });
            expect((await api.get("/")).headers.get("X-RateLimit-Remaining")).toBe("5");
            const rejected = await api.get("/");
            expect([rejected.status, rejected.headers.get("Retry-After")]).toEqual([429, "60"]);
            setSystemTime("2028-03-01T00:00:00Z");
            expect((await api.get("/")).status).toBe(200);
        });`,
};

test('module tests book quotas in memory', (t) => {
    const dir = temporaryDirectory();
    t.after(() => rmSync(dir, { recursive: true }));
    for (const [name, text] of Object.entries(FILES)) writeFileSync(join(dir, name), text);
    const { status, stdout, stderr } = spawnSync(join(BIN, 'dgate-runtime'), ['test', '--timeout', '30000', dir], { encoding: 'utf8' });
    assert.equal(status, 0, stdout + stderr);
    assert.match(stdout, /^# pass 2$/m);
});
