// WebSocket: modules have no WebSocket client. The class exists because SDKs such as supabase-js
// fail without it, also if they never open a connection.

import { domExceptionClass } from "./dom_exception";

export class WebSocket {
    static readonly CONNECTING = 0;
    static readonly OPEN = 1;
    static readonly CLOSING = 2;
    static readonly CLOSED = 3;

    constructor() {
        const DOMException = domExceptionClass();
        throw new DOMException("modules cannot open WebSocket connections: use fetch(), or a route that proxies WebSockets", "NotSupportedError");
    }
}
