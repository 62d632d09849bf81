import { hmac } from "dgate/crypto";
import { beforeEach, describe, expect, it, route, secrets, setSystemTime, useFakeTimers } from "dgate/test";
import * as webhook from "./webhook";

type Headers = Record<string, string>;

// Returns a function that posts a webhook, and gives "ok" or the error code.
function sender(options: object): (body: string | Uint8Array, headers: Headers) => Promise<string> {
    const hook = route([], { guard: { module: webhook, options: { secret: "key", ...options } }, upstream: "ok" });
    return async (body, headers) => {
        const response = await hook.post("/", body, { headers });
        return response.status === 200 ? response.text() : `${response.status} ${(response.json() as { code: string }).code}`;
    };
}

const MISSING = "401 webhook_signature_missing";
const INVALID = "401 webhook_signature_invalid";
const EXPIRED = "401 webhook_expired";

describe("github", () => {
    // The example in GitHub's documentation.
    const signed = { "X-Hub-Signature-256": "sha256=757107ea0eb2509fc211221cce984b8a37570b6d7586c22c46f4379c8b043e17" };
    const send = sender({ format: "github" });
    beforeEach(() => secrets.put("key", "It's a Secret to Everybody"));

    it("accepts only the signed body", async () => {
        expect(await send("Hello, World!", signed)).toBe("ok");
        expect(await send("Hello, World! ", signed)).toBe(INVALID);
        expect(await send("Hello, World!", {})).toBe(MISSING);
        expect(await send("Hello, World!", { "X-Hub-Signature-256": "sha256=" })).toBe(MISSING);
    });

    it("signs bytes that are not UTF-8, and an empty body", async () => {
        for (const body of [new Uint8Array([0xff, 0, 0xfe]), new Uint8Array(0)])
            expect(await send(body, { "X-Hub-Signature-256": `sha256=${hmac("sha256", "It's a Secret to Everybody", body, "hex")}` })).toBe("ok");
    });

    it("accepts both secrets of a rotation", async () => {
        const rotating = sender({ format: "github", secret: "next", previousSecret: "key" });
        await secrets.put("next", "new");
        expect(await rotating("Hello, World!", signed)).toBe("ok");
        expect(await rotating("a", { "X-Hub-Signature-256": `sha256=${hmac("sha256", "new", "a", "hex")}` })).toBe("ok");
        expect(await rotating("a", signed)).toBe(INVALID);
    });
});

describe("stripe", () => {
    const NOW = 1700000000;
    const signature = (time: number | string): string => hmac("sha256", "whsec_a", `${time}.{}`, "hex");
    const at = (time: number | string): Headers => ({ "Stripe-Signature": `t=${time},v1=00,v1=${signature(time)}` });
    beforeEach(() => {
        useFakeTimers({ now: NOW * 1000 });
        return secrets.put("key", "whsec_a");
    });

    it("has a time window in both directions", async () => {
        const send = sender({ format: "stripe" });
        for (const time of [NOW - 300, NOW + 300]) expect(await send("{}", at(time))).toBe("ok");
        for (const time of [NOW - 301, NOW + 301, "", "1.7e9"]) expect(await send("{}", at(time))).toBe(EXPIRED);
        expect(await sender({ format: "stripe", toleranceSeconds: 10 })("{}", at(NOW - 11))).toBe(EXPIRED);
    });

    it("rejects another time and another scheme", async () => {
        const send = sender({ format: "stripe" });
        expect(await send("{}", { "Stripe-Signature": `t=${NOW},v1=${signature(NOW - 900)}` })).toBe(INVALID);
        expect(await send("{}", { "Stripe-Signature": `t=${NOW},v0=${signature(NOW)}` })).toBe(MISSING);
    });
});

describe("standard", () => {
    // The example in the tests of the reference libraries.
    const BODY = '{"test": 2432232314}';
    const headers = (family: string, id = "msg_p5jXN8AQM9LWM0D4loKWxJek"): Headers => ({
        [`${family}-id`]: id,
        [`${family}-timestamp`]: "1614265330",
        [`${family}-signature`]: "v1a,AAAA v1,g0hM9SsE+OTPJTGt/tmIKtSyZlE3uFJELVlNIOLJ1OE=",
    });
    const send = sender({ format: "standard" });

    it("signs the ID, the time and the body", async () => {
        useFakeTimers({ now: 1614265330000 });
        await secrets.put("key", "whsec_MfKQ9r8GKYqrTwjUPD8ILPZIo2LaLaSw");
        expect(await send(BODY, headers("webhook"))).toBe("ok");
        expect(await send(BODY, headers("svix"))).toBe("ok");
        expect(await send(BODY, headers("webhook", "msg_other"))).toBe(INVALID);
        setSystemTime(1614265631000);
        expect(await send(BODY, headers("webhook"))).toBe(EXPIRED);
    });

    it("fails closed on an unusable key", async () => {
        for (const key of ["whsec_", "not base64!"]) {
            await secrets.put("key", key);
            expect(await send(BODY, headers("webhook"))).toMatch(/^500 /);
        }
    });
});

it("hmac takes a header, a prefix, an algorithm and an encoding", async () => {
    await secrets.put("key", "k");
    const plain = sender({ format: "hmac", header: "X-Sig" });
    expect(await plain("a", { "X-Sig": hmac("sha256", "k", "a", "hex").toUpperCase() })).toBe("ok");
    expect(await plain("a", {})).toBe(MISSING);
    const other = sender({ format: "hmac", header: "X-Sig", prefix: "v=", algorithm: "sha512", encoding: "base64" });
    expect(await other("a", { "X-Sig": `v=${hmac("sha512", "k", "a", "base64")}` })).toBe("ok");
    expect(await other("a", { "X-Sig": `v=${hmac("sha256", "k", "a", "base64")}` })).toBe(INVALID);
});
