// Three middlewares. Each sets a request and a response header.
import { middleware } from "dgate";

function setting(sent: string, value: (request: Request) => string, returned: string, text: string): object {
    return middleware(async (request, next) => {
        request.headers.set(sent, value(request));
        const response = await next(request);
        response.headers.set(returned, text);
        return response;
    });
}

export const user = setting("X-User", (request) => request.headers.get("X-Name")!.toLowerCase(), "X-Frame-Options", "DENY");
export const tenant = setting("X-Tenant", () => "acme", "X-Content-Type-Options", "nosniff");
export const region = setting("X-Region", () => "eu", "Referrer-Policy", "no-referrer");
