import { expect, it, route, storage } from "dgate/test";
import * as combine from "./combine";
import * as usage from "./usage";

const profile = route({ module: usage, options: { counter: "profile" } }, { path: "/profile/**", upstream: { json: { name: "Ada" } } });
const orders = route({ module: usage, options: { counter: "orders" } }, { path: "/orders/**", upstream: 403 });
const overview = route(
    { module: combine, options: { parts: { profile: "/profile/ada", orders: "/orders/ada" } } },
    { path: "/overview", routes: [profile, orders] },
);

it("combines the routes, and each counts its own requests", async () => {
    const response = await overview.get("/overview", { headers: { Authorization: "Bearer ada" } });
    expect(response.json()).toEqual({ profile: { name: "Ada" }, orders: { status: 403 } });
    expect(profile.forwarded[0]?.headers.get("authorization")).toBe("Bearer ada");
    expect(storage.all()).toEqual({ "profile:200": 1, "orders:403": 1 });
});
