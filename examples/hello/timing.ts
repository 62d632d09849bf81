import { middleware } from "dgate";

// next() runs the rest of the route: later modules, and then a handler, a folder or the upstream.
export default middleware(async (request, next) => {
    const start = Date.now();
    const response = await next(request);
    response.headers.append("Server-Timing", `total;dur=${Date.now() - start}`);
    return response;
});
