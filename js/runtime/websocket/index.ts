// WebSockets as the rest of the runtime library uses them, through websocket_hook.ts.

import { beforeClose, channelOf, createSocket, isWebSocket, takeChannel, type WebSocket } from "../web/websocket";
import type { WebSockets } from "../websocket_hook";
import { Connection } from "./connection";
import { PairEnd } from "./pair_end";
import { Relay, requireCallbacks } from "./relay";
import { ServiceChannel } from "./service_channel";

void (globalThis as unknown as { WebSocket: unknown }).WebSocket; // gives the classes their public form

export const implementation: WebSockets = {
    isWebSocket,
    fetched: (handle, id, url, protocol) => createSocket(new Connection(handle, id), url, protocol),
    ofService: (handle, url, protocol) => createSocket(new ServiceChannel(handle), url, protocol),

    respond(handle, socket) {
        const channel = takeChannel(socket as WebSocket);
        if (channel instanceof PairEnd) channel.replaceWith(() => Connection.toClient(handle));
        else if (channel instanceof Connection) new Relay(Connection.toClient(handle), channel);
        else if ((channel as ServiceChannel).handle !== handle) throw new TypeError("the WebSocket belongs to another request");
    },

    abandon(socket) {
        const channel = socket === null ? undefined : channelOf(socket as WebSocket);
        if (channel instanceof PairEnd) channel.abandon();
    },

    watch(handle, options, previous) {
        const callbacks = requireCallbacks(options);
        let relay = previous as Relay | undefined;
        if (relay === undefined) {
            const upstream = Connection.toUpstream(handle);
            relay = new Relay(Connection.toClient(handle), upstream);
        }
        relay.add(callbacks);
        return relay;
    },

    whenConnected: (socket, callback) => channelOf(socket as WebSocket)?.whenConnected(callback),
    beforeClose: (socket, callback) => beforeClose(socket as WebSocket, callback),
};
