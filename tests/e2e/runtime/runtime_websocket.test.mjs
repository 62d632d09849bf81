// WebSockets in module tests.
import assert from 'node:assert/strict';
import { spawnSync } from 'node:child_process';
import { rmSync, writeFileSync } from 'node:fs';
import { join } from 'node:path';
import test from 'node:test';
import { BIN, temporaryDirectory } from '../lib/gateway.mjs';

const FILES = {
    'echo.ts': `export default { async fetch(request: Request) {
        if (request.url.endsWith("/closed")) return new Response(null, { status: 403 });
        if (request.url.endsWith("/feed")) return fetch("https://feed.test/", request);
        const [client, server] = new WebSocketPair();
        server.accept();
        server.send("welcome");
        server.onmessage = (e) => (e.data === "bye" ? server.close(4000, "done") : server.send(e.data));
        return new Response(null, { status: 101, webSocket: client });
    } };`,
    'filter.ts': `export function responseModifier(ctx: ModuleContext) {
        ctx.upstream()!.watchMessages({ fromClient: (data) => (data === "secret" ? null : data + "!") });
    }`,
    'sockets.test.ts': `
        import { expect, fakeFetch, it, route, type TestSocket } from "dgate/test";
        import * as echo from "./echo";
        import * as filter from "./filter";

        const echoing = { async webSocket(socket: TestSocket) { for await (const data of socket) socket.send(data); } };

        it("serves", async () => {
            const socket = (await route(echo).connect()).webSocket!;
            socket.send(new Uint8Array([0, 255]));
            socket.send("bye");
            expect([await socket.next(), await socket.next()]).toEqual(["welcome", new Uint8Array([0, 255])]);
            expect(await socket.closed).toEqual({ code: 4000, reason: "done" });
            await expect(socket.next()).rejects.toThrow("the WebSocket closed with 4000 done");
        });
        it("rejects", async () => expect(await route(echo).connect("/closed")).toMatchObject({ status: 403, webSocket: null }));
        for (const [name, modules, expected] of [["watches", [filter], "m!"], ["tunnels", [], "secret"]] as const)
            it(name, async () => {
                let closed;
                const upstream = { webSocket: (s: TestSocket) => ((closed = s.closed), echoing.webSocket(s)) };
                const socket = (await route(modules, { upstream }).connect()).webSocket!;
                socket.send("secret");
                socket.send("m");
                expect(await socket.next()).toBe(expected);
                socket.close(4001, "left");
                expect(await closed).toEqual({ code: 4001, reason: "left" });
            });
        it("leaves a socket open", async () => expect((await route(filter, { upstream: echoing }).connect()).status).toBe(101));
        it("fetches", async () => {
            fakeFetch(echoing);
            const socket = (await route(echo).connect("/feed")).webSocket!;
            socket.send("m");
            expect(await socket.next()).toBe("m");
        });`,
};

test('tests connect to a route, and fake WebSocket servers', (t) => {
    const dir = temporaryDirectory();
    t.after(() => rmSync(dir, { recursive: true }));
    for (const [name, text] of Object.entries(FILES)) writeFileSync(join(dir, name), text);
    const { status, stdout, stderr } = spawnSync(join(BIN, 'dgate-runtime'), ['test'], { cwd: dir, encoding: 'utf8' });
    assert.equal(status, 0, stdout + stderr);
    assert.equal(stdout.match(/^ok /gm).length, 6);
});
