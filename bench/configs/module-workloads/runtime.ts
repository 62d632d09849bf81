// All routes in one program, for Bun and workerd.
import { createHmac } from "node:crypto";
import { deny, editEvents, forward, sessionId, upstreamUrl, withUser } from "./common";
import { hono } from "./hono";
import { fan, field, html, rewrite, script, wrap } from "./programs";
import { validate } from "./validate";

declare const SESSION: string;

type Handler = (request: Request) => Response | Promise<Response>;

const sessions = new Map([["good", SESSION]]);

const store: Handler = (request) => {
    const session = sessions.get(sessionId(request.headers.get("Cookie")));
    return session ? fetch(upstreamUrl(request), withUser(request, JSON.parse(session).user)) : deny();
};

const hmac: Handler = (request) => {
    const signature = createHmac("sha256", "key").update(new URL(request.url).pathname).digest("hex");
    return request.headers.get("X-Signature") === signature ? fetch(upstreamUrl(request), withUser(request, "ada")) : deny();
};

const three: Handler = async (request) => {
    const init = withUser(request, request.headers.get("X-Name")!.toLowerCase());
    (init.headers as Headers).set("X-Tenant", "acme");
    (init.headers as Headers).set("X-Region", "eu");
    const received = await fetch(upstreamUrl(request), init);
    const response = new Response(received.body, received);
    response.headers.set("Referrer-Policy", "no-referrer");
    response.headers.set("X-Content-Type-Options", "nosniff");
    response.headers.set("X-Frame-Options", "DENY");
    return response;
};

const events: Handler = async (request) => new Response(editEvents((await forward(request)).body!), { headers: { "Content-Type": "text/event-stream" } });

const routes: Record<string, Handler> = { up: forward, header: wrap, three, json: rewrite, field, validate, stream: events, events, store, hmac, fan, hono, html, script };

export default { fetch: (request: Request) => routes[request.url.split("/")[3]](request) };
