import { hmac } from "dgate/crypto";
import { expect, gateway, it } from "dgate/test";

const JWT_SECRET = "a secret of at least 32 characters";
const WEBHOOK_SECRET = "the signing secret";

const api = gateway("./dgate.yaml", {
    secrets: { JWT_SECRET, WEBHOOK_SECRET },
    upstreams: {
        "127.0.0.1:9001": { json: [{ shard: "shared", cost: 3 }] },
        "127.0.0.1:9002": { json: [{ shard: "dedicated", cost: 3 }] },
        "127.0.0.1:9003": { json: [{ total: 9, internalNotes: "pays late" }] },
    },
});

function as(tenant: string, plan: string, secret = JWT_SECRET) {
    const signed = [{ alg: "HS256" }, { tenant, plan, aud: "api" }].map((part) => Buffer.from(JSON.stringify(part)).toString("base64url")).join(".");
    return { headers: { Authorization: `Bearer ${signed}.${hmac("sha256", secret, signed, "base64rawurl")}` } };
}

const ORDERS = "http://localhost/v1/orders";

it("needs a valid token with a known plan", async () => {
    expect((await api.get(ORDERS)).json().code).toBe("token_required");
    expect((await api.get(ORDERS, as("acme", "pro", "another secret of at least 32 characters"))).json().code).toBe("token_invalid");
    expect((await api.get(ORDERS, as("acme", "gold"))).json().code).toBe("tenant_unknown");
    expect(api.forwarded).toHaveLength(0);
});

it("sends each plan to its shard, and redacts the response", async () => {
    expect((await api.get(ORDERS, as("acme", "enterprise"))).json()).toEqual([{ shard: "dedicated" }]);
    expect((await api.get(ORDERS, as("globex", "pro"))).json()).toEqual([{ shard: "shared" }]);
    expect(api.forwarded.map(({ headers }) => [headers.get("X-DGate-Caller"), headers.get("Authorization")])).toEqual([["acme", null], ["globex", null]]);
});

it("limits each tenant by its plan", async () => {
    const write = (tenant: string) => api.post(ORDERS, {}, as(tenant, "free"));
    expect((await write("hobby")).headers.get("RateLimit-Remaining")).toBe("5");
    expect((await write("hobby")).headers.get("RateLimit-Remaining")).toBe("0");
    expect((await write("hobby")).json().code).toBe("plan_limit");
    expect((await write("student")).status).toBe(200);
});

it("joins two services in the dashboard", async () => {
    const response = await api.get("http://localhost/v1/dashboard", as("acme", "enterprise"));
    expect(response.json()).toEqual({ orders: [{ shard: "dedicated" }], invoices: [{ total: 9 }] });
});

it("accepts only signed webhooks", async () => {
    const body = '{"event":"paid"}';
    const send = (secret: string) => api.post("http://localhost/webhooks/billing", body, { headers: { "X-Hub-Signature-256": `sha256=${hmac("sha256", secret, body, "hex")}` } });
    expect((await send("a guess")).status).toBe(401);
    expect((await send(WEBHOOK_SECRET)).status).toBe(200);
    expect(api.forwarded).toHaveLength(1);
});
