// node:net, for clients. Each module instance has its own copy, because its sockets belong to it.

import type { Background } from "../background";
import { isIP, isIPv4, isIPv6 } from "../sockets/addresses";
import { codedError } from "../sockets/connection";
import { Socket as Base } from "../sockets/socket";
import { connectArguments, type SocketOptions } from "../sockets/socket_options";

export const unsupported = (name: string) =>
    function (): never {
        throw codedError("ERR_METHOD_NOT_IMPLEMENTED", `${name} is not supported in modules`);
    };

export function makeNet(background: Background): object {
    class Socket extends Base {
        constructor(options?: SocketOptions) {
            super(background, options);
        }

        // A TLS socket is one too.
        static override [Symbol.hasInstance](value: unknown): boolean {
            return Object.prototype.isPrototypeOf.call((this === Socket ? Base : this).prototype, value as object);
        }
    }

    function connect(...args: unknown[]): Socket {
        const [options, listener] = connectArguments(args);
        return new Socket(options).connect(options, listener);
    }

    return {
        Socket,
        Stream: Socket,
        connect,
        createConnection: connect,
        isIP,
        isIPv4,
        isIPv6,
        getDefaultAutoSelectFamily: () => true,
        getDefaultAutoSelectFamilyAttemptTimeout: () => 250,
        ...Object.fromEntries(["Server", "createServer", "BlockList", "SocketAddress", "setDefaultAutoSelectFamily", "setDefaultAutoSelectFamilyAttemptTimeout"].map((name) => [name, unsupported(`net.${name}`)])),
    };
}
