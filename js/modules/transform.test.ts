import { describe, expect, it, route, type AnswerInit, type TestResponse } from "dgate/test";
import * as transform from "./transform";

const JSON_TYPE = { "Content-Type": "application/json" };
const outcome = (response: TestResponse): string => (response.status === 200 ? response.text() : `${response.status} ${(response.json() as { code: string }).code}`);

// Returns a function that posts a body, and gives what the upstream got or the error.
function sender(request: object): (body: string | Uint8Array, headers?: Record<string, string>) => Promise<string> {
    const api = route({ module: transform, options: { request } }, { upstream: (got) => ({ body: got.bytes }) });
    return async (body, headers = JSON_TYPE) => outcome(await api.post("/", body, { headers }));
}

describe("edits", () => {
    it("keep the text of other values, and the order", async () => {
        const rest = String.raw`"id":9223372036854775807,"2":1.10,"1":[1e400, -0],"s":"\\\",:}\\","__proto__":{ }`;
        expect(await sender({ remove: ["a"] })(` { "a" : {"b":"]"} ,${rest}}\n`)).toBe(`{${rest}}`);
    });

    it("remove, rename, set and add, in that order", async () => {
        const send = sender({ remove: ["a"], rename: { b: "a", absent: "c" }, set: { c: null, "n.m": [1] }, add: { a: 0, d: "é" } });
        expect(await send('{"a":1,"b":18446744073709551615,"c":3}')).toBe('{"a":18446744073709551615,"c":null,"n":{"m":[1]},"d":"é"}');
        expect(await send("{}")).toBe('{"c":null,"n":{"m":[1]},"a":0,"d":"é"}');
        expect(await sender({ rename: { a: "b" } })('{"b":1,"a":2,"a":3}')).toBe('{"b":3}');
    });

    it("follow arrays, wildcards and escapes", async () => {
        const send = sender({ remove: ["items.cost", "users.*.key", "a\\.b", "\\*"], add: { "none.*.x": 1 } });
        expect(await send('[{"items":[{"cost":1,"n":2},[{"cost":1}],3]},{"users":{"x":{"key":1},"y":null}},{"a.b":1,"*":2,"a":{"b":3}}]')).toBe(
            '[{"items":[{"n":2},[{}],3]},{"users":{"x":{},"y":null}},{"a":{"b":3}}]',
        );
    });
});

describe("a large body", () => {
    const send = sender({ remove: ["a", "m.*.k"], rename: { b: "c" }, set: { "c.s": 1 }, add: { z: 0, "n.x": 2 } });
    const repeat = (text: string): string => Array(700).fill(text).join();
    const space = " ".repeat(5000);

    it("changes like a small one", async () => {
        const body = (fill: (text: string) => string): string => `{"a":[${fill("1.10")}],${fill('"o":"],"')},"B":[${fill('{"s":0}')}],"m":{${fill('"u":{"k":1}')}},"z":9}`;
        const expected = (fill: (text: string) => string): string => `{${fill('"o":"],"')},"c":[${fill('{"s":1}')}],"m":{${fill('"u":{}')}},"z":9,"n":{"x":2}}`;
        for (const fill of [String, repeat]) expect(await send(`[${body(fill)}, ${body(fill)} ]`)).toBe(`[${expected(fill)},${expected(fill)}]`);
        expect(await send(`[[${space}],{${space}},${space}1]`)).toBe('[[],{"c":{"s":1},"z":0,"n":{"x":2}},1]');
    });

    it("is rejected for an error at the edge of a slice, or in a removed field", async () => {
        for (const body of [`[${space},1]`, `[1${space},]`, `{"a"${space},"b":1}`, `{"a":1${space},2}`, `1${space},2`, `[1${space},2}`, `{"a":[${space}1,,2]}`, `[${space}"a`])
            expect([body.replace(space, " "), await send(body)]).toEqual([body.replace(space, " "), "400 transform_request_invalid"]);
    });

    it("has at most 1,000 levels, and 1,000 named fields in an object", async () => {
        const remove = sender({ remove: ["a"] });
        for (const [n, expected] of [[1000, "{}"], [1001, "400 transform_request_invalid"]] as const) {
            expect(await remove(`{"a":${"[".repeat(n - 1)}${space}${"]".repeat(n - 1)}}`)).toBe(expected);
            expect(await remove(`{${Array(n).fill('"a":0').join()}}`)).toBe(expected);
        }
    });

    it("is rejected if it grows too much", async () => {
        expect(await sender({ set: { a: "x".repeat(5000) } })(`[${repeat("{},{},{}")}]`)).toBe("413 transform_request_too_large");
    });
});

describe("a request", () => {
    const send = sender({ remove: ["user.isAdmin"], otherTypes: ["image/*"] });

    it("loses every spelling of a field", async () => {
        expect(await send(String.raw`{"user":{"isAdmin":1,"is\u0041dmin":1},"USER":{"iſadmin":1}}`)).toBe('{"user":{},"USER":{}}');
    });

    it("is rejected if it cannot be parsed", async () => {
        for (const body of ['{"user":{"isAdmin":1},}', "{}{}", new Uint8Array([0x22, 0xff, 0x22]), "[".repeat(40) + "]".repeat(40)])
            expect(await send(body)).toBe("400 transform_request_invalid");
        for (const type of ["text/plain", "application/json; charset=utf-7", "image/png, application/json"])
            expect(await send("{}", { "Content-Type": type })).toBe("415 transform_unsupported_type");
        expect(await send("{}", { ...JSON_TYPE, "Content-Encoding": "gzip" })).toBe("415 transform_unsupported_type");
    });

    it("passes if it is empty or has a listed type", async () => {
        expect(await send("")).toBe("");
        expect(await send("png", { "Content-Type": "image/png" })).toBe("png");
        expect(await send("{ }", { "Content-Type": 'application/merge-patch+JSON; charset="UTF-8"' })).toBe("{}");
    });
});

describe("a response", () => {
    async function receive(upstream: AnswerInit, more: object = {}): Promise<string> {
        const api = route({ module: transform, options: { response: { remove: ["key"], ...more } } }, { upstream: { headers: JSON_TYPE, ...upstream } });
        const response = await api.get("/", { headers: { Range: "bytes=7-9" } });
        expect(api.forwarded[0]?.headers.has("Range")).toBe(false);
        return outcome(response);
    }

    it("loses the exact name", async () => {
        expect(await receive({ body: '{"key":1,"Key":9007199254740993}' })).toBe('{"Key":9007199254740993}');
    });

    it("is withheld if it cannot be parsed", async () => {
        expect(await receive({ body: '{"key":1' })).toBe("502 transform_response_invalid");
        expect(await receive({ status: 206, headers: { "Content-Type": "multipart/byteranges; boundary=a" }, body: "--a" })).toBe("502 transform_response_invalid");
        expect(await receive({ status: 206, body: '"a"' })).toBe("502 transform_response_invalid");
    });

    it("has its events edited only if asked", async () => {
        const events = { headers: { "Content-Type": "text/event-stream" }, body: 'data: {"key":1}\n\n' };
        expect(await receive(events)).toBe(events.body);
        expect(await receive(events, { otherTypes: [] })).toBe("502 transform_response_invalid");
        expect(await receive(events, { events: true, otherTypes: [] })).toBe("data: {}\n\n");
    });

    it("keeps the status of an error", async () => {
        expect(await receive({ status: 401, body: '{"key":1' })).toBe("401 json_response_invalid");
    });

    it("passes with another type, unless the list excludes it", async () => {
        const text = { headers: { "Content-Type": "text/plain" }, body: '{"key":1}' };
        expect(await receive(text)).toBe(text.body);
        expect(await receive(text, { otherTypes: [] })).toBe("502 transform_response_invalid");
    });
});
