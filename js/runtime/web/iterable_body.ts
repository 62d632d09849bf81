// An async iterable as a body, such as a generator or a Readable of node:stream. Node.js accepts them too.

import { viewOf } from "../bytes";
import type { Bytes } from "../host";

function copyOf(chunk: unknown): Uint8Array {
    if (typeof chunk !== "string" && !(chunk instanceof ArrayBuffer) && !ArrayBuffer.isView(chunk))
        throw new TypeError("a chunk of a body must be a string, an ArrayBuffer or a view of one");
    return viewOf(chunk as Bytes).slice(); // the stream takes over its buffer
}

// Returns the arguments of byteStream().
export function iterate(body: AsyncIterable<unknown>): [next: () => Promise<Uint8Array | undefined>, cancel: () => void] {
    const chunks = body[Symbol.asyncIterator]();
    return [
        () => Promise.resolve(chunks.next()).then(({ done, value }) => (done === true ? undefined : copyOf(value))),
        () => void Promise.resolve(chunks.return?.()).catch(() => undefined),
    ];
}
