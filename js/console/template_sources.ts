// Module templates: the three forms in which a module is written. Only the first is in the first screen's bundle.

export const FIRST_TEMPLATE = `import type { Context } from "dgate";

// Responds on a route without a service. The other functions are
// requestModifier, fetchUpstream, responseModifier and errorHandler.
export const requestHandler = (ctx: Context) => {
    const name = ctx.query().get("name") || "world";
    ctx.response().json({ message: \`Hello, \${name}!\` });
};
`;

export const TEMPLATES: Record<string, string> = {
    'Module functions': FIRST_TEMPLATE,
    Middleware: `import { middleware } from "dgate";

// next() runs the rest of the route, such as its service.
export default middleware(async (request, next) => {
    const response = await next(request);
    response.headers.set("X-Hello", "world");
    return response;
});
`,
    Application: `export default {
    fetch(request: Request) {
        const name = new URL(request.url).searchParams.get("name") || "world";
        return Response.json({ message: \`Hello, \${name}!\` });
    },
};
`,
};
