import { describe, expect, it, route } from "dgate/test";
import * as app from "./app";

describe("app", () => {
    const api = route(app, { path: "/hello/**" });

    it("greets by name", async () => {
        const response = await api.get("/hello/world");
        expect(response.status).toBe(200);
        expect(response.json()).toEqual({ message: "Hello, world!" });
    });
});
