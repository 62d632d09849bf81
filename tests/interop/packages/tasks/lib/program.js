// Makes a program of run(peers, request, ctx). peers has the addresses of the test's servers. A result that is not
// a Response is sent as JSON.
export const program = (run) => ({
    async fetch(request, env, ctx) {
        const result = await run(JSON.parse(request.headers.get("x-peers")), request, ctx);
        return result instanceof Response ? result : Response.json(result);
    },
});
