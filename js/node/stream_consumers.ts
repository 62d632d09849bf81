// node:stream/consumers. A Response reads any async iterable.

import { bufferOf } from "./runtime";

// Only the iterator is passed on, because a Response rejects a ReadableStream of strings.
const chunksOf = (stream: unknown) => ({ [Symbol.asyncIterator]: () => (stream as AsyncIterable<Uint8Array>)[Symbol.asyncIterator]() });
const body = (stream: unknown): Promise<Response> => new Promise((resolve) => resolve(new Response(chunksOf(stream))));
const arrayBuffer = (stream: unknown) => body(stream).then((response) => response.arrayBuffer());

export default {
    arrayBuffer,
    blob: (stream: unknown) => body(stream).then((response): unknown => response.blob()),
    buffer: (stream: unknown) => arrayBuffer(stream).then(bufferOf),
    json: (stream: unknown) => body(stream).then((response): unknown => response.json()),
    text: (stream: unknown) => body(stream).then((response) => response.text()),
};
