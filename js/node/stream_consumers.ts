// node:stream/consumers. A Response reads any async iterable.

import { bufferOf } from "./runtime";

const body = (stream: unknown): Promise<Response> => new Promise((resolve) => resolve(new Response(stream as AsyncIterable<Uint8Array>)));
const arrayBuffer = (stream: unknown) => body(stream).then((response) => response.arrayBuffer());

export default {
    arrayBuffer,
    blob: (stream: unknown) => body(stream).then((response): unknown => response.blob()),
    buffer: (stream: unknown) => arrayBuffer(stream).then(bufferOf),
    json: (stream: unknown) => body(stream).then((response): unknown => response.json()),
    text: (stream: unknown) => body(stream).then((response) => response.text()),
};
