// The arguments and options of net.connect() and tls.connect().

import { isIP } from "./addresses";
import { codedError } from "./connection";

export type Done = (error?: unknown) => void;

export interface SocketOptions {
    port?: unknown;
    host?: string;
    family?: unknown;
    path?: string;
    timeout?: number;
    keepAlive?: boolean;
    allowHalfOpen?: boolean;
    signal?: { aborted: boolean };
    onread?: { buffer: Uint8Array | (() => Uint8Array); callback(size: number, buffer: Uint8Array): unknown };
}

const UNSUPPORTED = ["fd", "lookup", "localAddress", "localPort", "blockList"];

// connect(options, listener), connect(port, host, listener) and, for TLS, connect(port, host, options, listener).
export function connectArguments(args: unknown[]): [SocketOptions, Done | undefined] {
    const [first, second] = args;
    const options: SocketOptions = {};
    if (typeof first === "string" && Number.isNaN(Number(first))) options.path = first;
    else if (typeof first !== "object") options.port = first;
    if (typeof second === "string") options.host = second;
    Object.assign(options, ...args.filter((arg) => typeof arg === "object"));
    return [options, args.findLast((arg) => typeof arg === "function") as Done | undefined];
}

export function checkOptions(options: SocketOptions): void {
    if (options.path) throw codedError("ERR_OPTION_NOT_IMPLEMENTED", `cannot connect to ${options.path}: modules have no Unix sockets`);
    for (const name of UNSUPPORTED)
        if ((options as Record<string, unknown>)[name]) throw codedError("ERR_OPTION_NOT_IMPLEMENTED", `the socket option ${name} is not supported`);
}

// Returns 4, 6, or 0 for any. As in Node.js, the option applies only to a name.
export function familyOf({ family, host }: SocketOptions): number {
    const number = Number(String(family ?? 0).replace("IPv", ""));
    if (number !== 0 && number !== 4 && number !== 6) throw codedError("ERR_INVALID_ARG_VALUE", `the socket option family must be 0, 4 or 6, not ${String(family)}`, TypeError);
    return isIP(host) === 0 ? number : 0;
}
