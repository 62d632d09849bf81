// A WebSocket echo as in Workers. bench/scenarios/module_websocket.mjs has the same for Bun.
export default {
    fetch(request: Request): Response {
        if (request.headers.get("upgrade")?.toLowerCase() !== "websocket") return new Response("ready");
        const [client, server] = new WebSocketPair();
        server.accept();
        server.addEventListener("message", (event) => server.send(event.data));
        return new Response(null, { status: 101, webSocket: client });
    },
};
