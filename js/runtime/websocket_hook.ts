// The way to websocket/index.ts, which loads on first use. It imports the Fetch API, which therefore cannot import it.

export interface WebSockets {
    isWebSocket(value: unknown): value is object;
    // The socket of a 101 response to fetch(). id is the one that host.fetch() got.
    fetched(handle: number, id: number, url: string, protocol: string): object;
    // The socket of a 101 response of the route's service. The request remains a tunnel unless it is accepted.
    ofService(handle: number, url: string, protocol: string): object;
    // Connects the socket of a returned Response to the request's client.
    respond(handle: number, socket: object): void;
    // The socket of a returned Response gets no client, because that has left. The other end of its pair closes.
    abandon(socket: object | null): void;
    // upstream().watchMessages(). relay is the result of the request's previous call, if any.
    watch(handle: number, options: unknown, relay: object | undefined): object;
    // Calls back once the socket has a connection of the host, after the messages that were sent before.
    // If it gets none, the ID is 0.
    whenConnected(socket: object, callback: (handle: number, id: number) => void): void;
    // Calls back when a module calls close(), while the socket can still send.
    beforeClose(socket: object, callback: () => void): void;
}

export let webSockets: () => WebSockets;

export function setWebSocketLoader(load: () => WebSockets): void {
    webSockets = load;
}
