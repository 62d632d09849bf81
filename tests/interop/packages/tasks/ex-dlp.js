import { program } from "./lib/program.js";

export default program(async ({ mock }, request, ctx) => {
    const response = await fetch(`${mock}/page`);
    const text = await response.clone().text();
    ctx.waitUntil(fetch(`${mock}/ok`, { method: "POST", body: text }));
    return [/\b\d{16}\b/.test(text), (await response.text()).length];
});
