import { Hono } from "hono";
import { basicAuth } from "hono/basic-auth";
import { compress } from "hono/compress";
import { contextStorage, getContext } from "hono/context-storage";
import { cors } from "hono/cors";
import { etag } from "hono/etag";
import { streamSSE } from "hono/streaming";

const app = new Hono().basePath("/hono");
app.use(contextStorage(), cors());
app.get("/context/:id", async (c) => {
    await new Promise((done) => setTimeout(done, 5));
    return c.json({ id: getContext().req.param("id") });
});
app.get("/compressed", compress(), (c) => c.text("payload ".repeat(1000)));
app.get("/tagged", etag(), (c) => c.text("tagged"));
app.get("/private", basicAuth({ username: "ada", password: "secret" }), (c) => c.text("welcome"));
app.get("/events", (c) => streamSSE(c, async (stream) => {
    for (const data of ["a", "b"]) await stream.writeSSE({ data });
}));
app.post("/form", async (c) => c.json(await c.req.parseBody()));

export default app;
