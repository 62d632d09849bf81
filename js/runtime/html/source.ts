// The bodies that a rewriter reads: the document, and inserted streams.

import { viewOf } from "../bytes";
import { sourceOf, type Content } from "../web/body";
import { NativeStream } from "../web/native_stream";
import type { Source } from "../web/pump";
import type { Stream } from "../web/streams";

export function sourceOfBody(content: Content | Stream): Source {
    // The host gives a service's body only while the handler runs.
    if (content instanceof NativeStream) content.ensureOpen();
    let whole = content;
    return (
        sourceOf(content) ?? {
            read() {
                const value = whole === null ? undefined : viewOf(whole as string | Uint8Array);
                whole = null;
                return Promise.resolve({ done: value === undefined, value });
            },
            cancel: () => undefined,
        }
    );
}
