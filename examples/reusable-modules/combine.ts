// Calls other routes as the client, and combines their responses. The route lists the paths.
import type { Context } from "dgate";

interface Options {
    parts: Record<string, string>;
}

export async function requestHandler(ctx: Context<Options>): Promise<Response> {
    const parts = await Promise.all(
        Object.entries(ctx.options.parts).map(async ([name, path]) => {
            const response = await ctx.fetchRoute(path);
            return [name, response.ok ? await response.json() : { status: response.status }] as const;
        }),
    );
    return Response.json(Object.fromEntries(parts));
}
