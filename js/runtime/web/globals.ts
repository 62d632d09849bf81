// The web's globals of this folder: each is made when it is first read.

import { atob, btoa } from "../base64";
import { TextDecoder, TextEncoder } from "../encoding";
import { setWebSocketLoader } from "../websocket_hook";
import { Crypto, crypto } from "./crypto";
import { domExceptionClass } from "./dom_exception";
import { defineLazily } from "./load";
import { performance } from "./performance";
import { codecs, streams } from "./streams";

declare function require(name: string): unknown;

const STREAMS = [
    "ReadableStream",
    "ReadableStreamDefaultReader",
    "ReadableStreamBYOBReader",
    "ReadableStreamDefaultController",
    "ReadableByteStreamController",
    "ReadableStreamBYOBRequest",
    "WritableStream",
    "WritableStreamDefaultWriter",
    "WritableStreamDefaultController",
    "TransformStream",
    "TransformStreamDefaultController",
    "ByteLengthQueuingStrategy",
    "CountQueuingStrategy",
] as const;

const USER_TIMING = "mark measure clearMarks clearMeasures getEntries getEntriesByName getEntriesByType";

export function defineLazyGlobals(): void {
    const clock = performance; // its origin is now
    defineLazily(["performance"], () => ({
        performance: (require("../node/library") as typeof import("../node/library")).addLazily(clock, "userTiming", USER_TIMING.split(" ")),
    }));
    defineLazily(["atob", "btoa"], () => ({ atob, btoa }));
    defineLazily(["Crypto", "crypto"], () => ({ Crypto, crypto }));
    defineLazily(STREAMS, () => streams() as unknown as Record<string, unknown>);
    defineLazily(["TextEncoderStream", "TextDecoderStream"], () => codecs(TextDecoder, TextEncoder));
    defineLazily(["DOMException"], () => ({ DOMException: domExceptionClass() }));
    defineLazily(["Event", "EventTarget", "CustomEvent", "AbortController", "AbortSignal"], () => ({
        ...(require("./events") as typeof import("./events")),
        ...(require("./abort") as typeof import("./abort")),
    }));
    defineLazily(["Blob", "File"], () => require("./blob") as typeof import("./blob"));
    defineLazily(["caches", "Cache", "CacheStorage"], () => require("./caches") as typeof import("./caches"));
    defineLazily(["HTMLRewriter"], () => require("../html/rewriter") as typeof import("../html/rewriter"));
    defineLazily(["FormData"], () => require("./form_data") as typeof import("./form_data"));
    defineLazily(["structuredClone"], () => require("./clone") as typeof import("./clone"));
    defineLazily(["URL", "URLSearchParams"], () => require("./url") as typeof import("./url"));
    defineLazily(["CryptoKey", "SubtleCrypto"], () => require("./subtle") as typeof import("./subtle"));
    defineLazily(["CompressionStream", "DecompressionStream"], () => require("./compression") as typeof import("./compression"));
    defineLazily(["MessageChannel", "MessagePort", "MessageEvent"], () => require("./messages") as typeof import("./messages"));
    defineLazily(["WebSocket", "WebSocketPair"], () => require("./websocket") as typeof import("./websocket"));
    defineLazily(["CloseEvent", "ErrorEvent"], () => require("./websocket_events") as typeof import("./websocket_events"));
    setWebSocketLoader(() => (require("../websocket/index") as typeof import("../websocket/index")).implementation);
    defineLazily(["navigator"], () => ({ navigator: { userAgent: "DGate", hardwareConcurrency: 1, language: "en", languages: ["en"] } }));
    defineLazily(["URLPattern"], () => (require("../node/packages") as typeof import("../node/packages")).loadPackage("urlPattern") as Record<string, unknown>);
    defineLazily(["scheduler"], () => require("./scheduler") as typeof import("./scheduler"));
    defineLazily(["IdentityTransformStream", "FixedLengthStream"], () => require("./workers_streams") as typeof import("./workers_streams"));
    defineLazily(["Buffer"], () => require("./buffer") as typeof import("./buffer"));
}
