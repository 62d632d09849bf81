// Calls other routes as the client, and combines their responses. The route lists the paths.
import { middleware } from "dgate";

export default middleware(async (_request, _next, ctx) => {
    const parts = await Promise.all(
        Object.entries<string>(ctx.options.parts).map(async ([name, path]) => {
            const response = await ctx.fetchRoute(path);
            return [name, response.ok ? await response.json() : { status: response.status }] as const;
        }),
    );
    return Response.json(Object.fromEntries(parts));
});
