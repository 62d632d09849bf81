import { beforeEach, expect, it, route, secrets, setSystemTime, useFakeTimers, type Route } from "dgate/test";
import * as sigv4 from "./aws-sigv4";

function signing(options: object, fields: object = {}): Route {
    const all = { service: "api", signingName: "s3", region: "eu-west-1", secret: "aws", ...options };
    return route([], { upstream: "ok", service: { name: "api" }, policies: { upstreamModifier: { name: sigv4, options: all } }, ...fields });
}

const sent = (api: Route, name: string): string | null | undefined => api.forwarded.at(-1)?.headers.get(name);
const signature = (api: Route): string | undefined => sent(api, "Authorization")?.split("Signature=")[1];

beforeEach(() => {
    useFakeTimers({ now: "2024-02-29T23:59:59Z" });
    return secrets.put("aws", "AKID:secret/key");
});

// The signatures in this file are from botocore.
it.each([
    ["s3", "/", "055cbc0cfe24acf833c65ae1b8519d47c9f2a1c3c0ead26e95648db4ad674c26"],
    ["s3", "/b/a%20b/%C3%A9%FF//c:d@e=(f)*!,$&;~/", "71d08834399fbf321989b0f5d6965b13bd75522f6838743d3d45205f2ddd236e"],
    ["s3", "/b/a%2Bb%25?acl&b=2&a-b=&a=z&a=%2f+y&&c=x=y&%C3%A9=*", "6ed807674fecb356f947cd5fa3c0dda818976401658c993d3e63371edc865c25"],
    ["lambda", "/", "67293a8a92376eb3348869e8caf681b031b48f3141bd61c7f032caec6d769603"],
    ["lambda", "/a%20b//c%2Fd/%C3%A9/?z=[1]&Z=%7e", "8dc3b5b90965c22e988218c0adb082378e562e489c4e17b625003926709096c6"],
    ["bedrock", "/model/arn%3Aaws%3Abedrock%2Fx.v1:0/invoke", "c69a75ef99e61d94aa23f87e7555e8fc0bd2c4665b33387a4ca628527f8752c3"],
])("signs for %s: %s", async (signingName, target, expected) => {
    const api = signing({ signingName });
    await api.get(target);
    expect(signature(api)).toBe(expected);
});

it("signs the body, headers and session token, and replaces the client's", async () => {
    await secrets.put("aws", JSON.stringify({ Version: 1, AccessKeyId: "AKID", SecretAccessKey: "secret/key", SessionToken: "token" }));
    const api = signing({ signingName: "lambda" });
    const own = [["Authorization", "Bearer a"], ["X-Amz-Date", "1"], ["X-Amz-Security-Token", "b"]] as const;
    await api.post("/", '{"a":"é"}', { headers: [["Content-Type", "application/json"], ["X-Amz-Meta-A", "a   b,c"], ...own] });
    expect(sent(api, "Authorization")).toBe(
        "AWS4-HMAC-SHA256 Credential=AKID/20240229/eu-west-1/lambda/aws4_request, " +
            "SignedHeaders=content-type;host;x-amz-content-sha256;x-amz-date;x-amz-meta-a;x-amz-security-token, " +
            "Signature=f75f9ce8db10f24a49e353e13ff869bde582ca2cd9324a86fa9b436551261574",
    );
    expect(sent(api, "X-Amz-Security-Token")).toBe("token");
});

it("follows the date and the secret", async () => {
    const api = signing({ unsignedPayload: true });
    await api.post("/", "a");
    expect(sent(api, "X-Amz-Content-Sha256")).toBe("UNSIGNED-PAYLOAD");
    setSystemTime("2024-03-01T00:00:00Z");
    await api.get("/");
    expect(sent(api, "Authorization")).toContain("=AKID/20240301/");
    await secrets.put("aws", "NEXT:key:token\n");
    await api.get("/");
    expect(sent(api, "Authorization")).toContain("=NEXT/20240301/");
});

it("tells S3 no other URL than the signed one", async () => {
    const api = signing({}, { path: "/files/**", stripPath: true });
    await api.get("/files/a");
    expect([sent(api, "X-Forwarded-Host"), sent(api, "X-Forwarded-Prefix")]).toEqual([null, null]);
});

it("signs nothing for another service", async () => {
    const api = signing({ service: "other" }, { services: { other: {} } });
    expect((await api.get("/")).status).toBe(200);
    expect(sent(api, "Authorization")).toBeNull();
});

it("rejects x-amz- headers and parameters that are not allowed, and aws-chunked", async () => {
    const api = signing({});
    expect((await api.get("/", { headers: { "X-Amz-Copy-Source": "/private/a" } })).json().code).toBe("aws_header_not_allowed");
    expect((await api.get("/?X%2DAmz-Acl=public-read")).json().code).toBe("aws_header_not_allowed");
    expect((await api.post("/", "0", { headers: { "Content-Encoding": "aws-chunked" } })).json().code).toBe("aws_chunked_unsupported");
    expect(api.forwarded).toHaveLength(0);
    expect((await signing({ allowHeaders: ["x-amz-acl"] }).get("/", { headers: { "X-Amz-Acl": "private" } })).status).toBe(200);
});

it("sends nothing with a malformed secret", async () => {
    const api = signing({});
    for (const text of ["key", "id:", '{"AccessKeyId":"a"}', '{"AccessKeyId":"a"', "null"]) {
        await secrets.put("aws", text);
        expect((await api.get("/")).status).toBe(503);
    }
    expect(api.forwarded).toHaveLength(0);
});

it.each([
    [{}, "response-content-type=text/html", 400],
    [{}, "a=1&%52esponse-Content-Disposition=inline", 400],
    [{ allowParameters: ["response-content-disposition"] }, "response-content-disposition=attachment", 200],
    [{ allowParameters: ["response-content-disposition"] }, "response-content-type=text/html", 400],
    [{ allowParameters: ["response-*"] }, "response-content-type=text/html", 200],
    [{ signingName: "lambda" }, "response-format=json", 200],
])("with %j, responds to ?%s with %i", async (options, query, status) => {
    expect((await signing(options).get(`/a?${query}`)).status).toBe(status);
});

it("drops the request ID of CloudFront", async () => {
    const api = signing({});
    expect((await api.get("/a", { headers: { "X-Amz-Cf-Id": "1" } })).status).toBe(200);
    expect(sent(api, "X-Amz-Cf-Id")).toBe(null);
});
