// dgate/pubsub and route.events() in module tests (docs/guides/modules/pubsub.md).
import assert from 'node:assert/strict';
import test from 'node:test';
import { dgate } from '../lib/dgate.mjs';
import { npmProject } from '../lib/npm_project.mjs';

const FILES = {
    'news.ts': `import { eventStream, publish } from "dgate/pubsub";
        export default { async fetch(request: Request) {
            if (request.url.endsWith("/short")) return new Response("data: only\\n\\n", { status: 201 });
            if (request.method === "GET") return eventStream("news");
            publish("news", await request.text(), { event: "headline" });
            return new Response(null, { status: 202 });
        } };`,
    'news.test.ts': `import { publish } from "dgate/pubsub";
        import { expect, it, route } from "dgate/test";
        import * as news from "./news";
        const site = route(news);
        it("broadcasts", async () => {
            const [feed, closed] = [await site.events("/"), await site.events("/")];
            expect(feed.headers.get("content-type")).toBe("text/event-stream");
            await closed.close();
            await site.post("/", "It\\nrains");
            publish("news", "é".repeat(100000), { id: 2 });
            expect(await feed.next()).toEqual({ event: "headline", data: "It\\nrains" });
            expect(await feed.next()).toEqual({ id: "2", data: "é".repeat(100000) });
            expect(await closed.next()).toBeUndefined();
        });
        it("reads a response that ends", async () => {
            const feed = await site.events("/short");
            expect([feed.status, await feed.next(), await feed.next()]).toEqual([201, { data: "only" }, undefined]);
        });`,
};

test('a module test publishes, and reads event streams', async (t) => {
    const { stdout, stderr, status } = await dgate(npmProject(t, FILES, { installed: false }), ['test']);
    assert.equal(status, 0, stdout + stderr);
    assert.match(stdout, /^ok 2 /m);
});
