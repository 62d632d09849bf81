import { program } from "./lib/program.js";

export default program(async ({ mock }, request) => {
    const forwarded = new Request(`${mock}/ok`, request);
    forwarded.headers.set("Origin", mock);
    const received = await fetch(forwarded, { cf: { cacheTtl: 5 } });
    const response = new Response(received.body, received);
    response.headers.append("Vary", "Origin");
    return response;
});
