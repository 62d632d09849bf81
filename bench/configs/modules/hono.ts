import { Hono } from "hono";

const app = new Hono();
app.use(async (c, next) => {
    await next();
    c.header("x-served-by", "hono");
});
app.get("/hono/items/:id", (c) => c.json({ name: "lamp", id: c.req.param("id"), q: c.req.query("q"), a: c.req.header("accept") }));

export default { fetch: app.fetch };
