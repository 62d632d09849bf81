// Where others step in for the network.

import type { Call, FetchOptions } from "./builtins/http";
import type { Bytes } from "./host";
import type { Response } from "./web/response";

export interface FakeAnswer {
    status: number;
    headers: [name: string, value: string][];
    body: ArrayBuffer;
    webSocket?: object; // of a 101
}

// undefined: the network is asked. A rejection is one of fetch().
type Fake = (url: string, method: string, headers: string[], body: Bytes | undefined) => Promise<FakeAnswer> | undefined;

// undefined: it is no request to the rest of the route.
export interface ToRoute {
    // Gets the arguments before they are read, which needs the context of their request.
    asIs(input: unknown, options: FetchOptions | null | undefined): Promise<Response> | undefined;
    ask(call: Call): Promise<Response> | undefined;
}

export const fetchHook: {
    fake?: Fake | undefined; // dgate/tool
    route?: ToRoute | undefined; // of programs, once there is one
} = {};
