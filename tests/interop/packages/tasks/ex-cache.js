import { program } from "./lib/program.js";

export default program(async ({ mock }) => {
    const key = new Request(`${mock}/key`);
    await caches.default.put(key, new Response("cached", { headers: { "cache-control": "max-age=60" } }));
    return caches.default.match(key);
});
