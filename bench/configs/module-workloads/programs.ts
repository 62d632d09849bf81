// Programs that DGate, Bun and workerd all run.
import { editPage, forward, upstreamUrl, withUser } from "./common";

declare const FAN_OUT: string[];

export async function wrap(request: Request): Promise<Response> {
    const received = await fetch(upstreamUrl(request), withUser(request, request.headers.get("X-Name")!.toLowerCase()));
    const response = new Response(received.body, received);
    response.headers.set("X-Frame-Options", "DENY");
    return response;
}

export async function rewrite(request: Request): Promise<Response> {
    return Response.json(editPage(await (await forward(request)).json()));
}

export async function field(request: Request): Promise<Response> {
    const page = await (await forward(request)).json();
    page.source = "gateway";
    return Response.json(page);
}

export async function fan(): Promise<Response> {
    return Response.json(await Promise.all(FAN_OUT.map(async (origin) => (await (await fetch(`${origin}/fan/items-2k`)).json()).items[0])));
}

export async function html(request: Request): Promise<Response> {
    const rewriter = new HTMLRewriter().on("a[href]", {
        element(link) {
            link.setAttribute("href", link.getAttribute("href")!.replace("/old/", "/new/"));
        },
    });
    return rewriter.transform(await forward(request));
}

export async function script(request: Request): Promise<Response> {
    const rewriter = new HTMLRewriter().on("head", {
        element(head) {
            head.append('<script src="/app.js"></script>', { html: true });
        },
    });
    return rewriter.transform(await forward(request));
}
