import { advanceTimersByTime, expect, fakeFetch, it, metrics, route, useFakeTimers, type Answer, type RequestOptions } from "dgate/test";
import * as waf from "./waf";

// Returns a function that sends a request, and gives "ok" or the error.
function sender(options: object = {}): (line?: string, request?: RequestOptions) => Promise<string> {
    const api = route({ module: waf, options: { url: "http://waf.test", ...options } }, { upstream: "ok" });
    return async (line = "GET /", request = {}) => {
        const response = await api.request(line, request);
        return response.status === 200 ? response.text() : `${response.status} ${(response.json() as { code: string }).code}`;
    };
}

it("sends a copy, with the client's address", async () => {
    const { requests } = fakeFetch(204);
    const headers = { "Content-Type": "text/plain", "X-Forwarded-For": "10.0.0.1", Cookie: "a=1" };
    expect(await sender()("PUT //a?q='<b>", { headers, body: "text", remoteAddress: "192.0.2.7" })).toBe("ok");
    const [copy] = requests;
    expect([copy?.method, copy?.url, copy?.text()]).toEqual(["PUT", "http://waf.test//a?q='<b>", "text"]);
    expect(Object.keys(headers).map((name) => copy?.headers.get(name))).toEqual(["text/plain", "192.0.2.7", "a=1"]);
});

it.each<[Answer, string, string]>([
    [403, "403 waf_blocked", "403 waf_blocked"],
    [{ status: 302, headers: { Location: "/" } }, "403 waf_blocked", "403 waf_blocked"],
    [500, "503 waf_unavailable", "ok"],
    [{ fail: "CONNECT" }, "503 waf_unavailable", "ok"],
])("does not admit after %j", async (answer, closed, open) => {
    fakeFetch(() => answer);
    expect([await sender()(), await sender({ failOpen: true })(), await sender({ mode: "report" })()]).toEqual([closed, open, "ok"]);
});

it("counts what report mode would block", async () => {
    await metrics.clear();
    fakeFetch(403);
    await sender({ mode: "report" })();
    expect(await metrics.value("waf_requests_total", { mode: "report", verdict: "blocked" })).toBe(1);
});

it("does not fail open for what a client chooses", async () => {
    const { requests } = fakeFetch(403);
    const send = sender({ failOpen: true });
    expect([await send("TRACK /"), await send("GET /", { body: "a" })]).toEqual(["403 waf_blocked", "403 waf_blocked"]);
    expect(requests.map((copy) => copy.text())).toEqual(["a"]);
});

it("rejects or skips a body that the WAF cannot inspect", async () => {
    const { requests } = fakeFetch(204);
    const [large, compressed] = [{ body: "abcd" }, { body: "a", headers: { "Content-Encoding": "gzip" } }];
    expect(await sender({ maxBodyBytes: 3 })("POST /", large)).toBe("413 waf_body_too_large");
    expect(await sender()("POST /", compressed)).toBe("415 waf_body_compressed");
    for (const request of [large, compressed]) expect(await sender({ maxBodyBytes: 3, otherBodies: "skip" })("POST /", request)).toBe("ok");
    expect(await sender({ inspectBody: false })("POST /", large)).toBe("ok");
    expect(requests.map((copy) => copy.text())).toEqual(["", "", ""]);
});

it("limits the wait, and the requests that wait", async () => {
    useFakeTimers();
    const fake = fakeFetch(() => new Promise<Answer>(() => undefined));
    const send = sender({ maxConcurrent: 1 });
    const first = send();
    await advanceTimersByTime(1999);
    expect(await send()).toBe("503 waf_overloaded");
    await advanceTimersByTime(1);
    expect(await first).toBe("503 waf_unavailable");
    fake.answer(204);
    expect(await send()).toBe("ok");
});
