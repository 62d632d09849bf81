// node:stream: the package readable-stream, and conversions from and to web streams, which it lacks.

import type * as Library from "web-streams-polyfill";
import { streams } from "../web/streams";
import { loadPackage } from "./packages";

type Done = (error?: unknown) => void;

interface NodeReadable extends AsyncIterable<unknown> {
    readonly readableObjectMode: boolean;
    destroy(): void;
}

interface NodeWritable {
    write(chunk: unknown, done: Done): void;
    end(done: Done): void;
    destroy(error: unknown): void;
    on(name: "error", listener: Done): void;
}

interface StreamModule {
    Readable: { from(source: unknown, options: object): NodeReadable };
    Writable: new (options: object) => NodeWritable;
    Duplex: object;
    promises: object;
}

// The browser build exports Readable in place of Stream.
const stream = (loadPackage("stream") as { Stream: StreamModule }).Stream;

function readableToWeb(readable: NodeReadable, options?: { strategy?: Library.QueuingStrategy }): Library.ReadableStream<unknown> {
    const chunks = readable[Symbol.asyncIterator]();
    return new (streams().ReadableStream)<unknown>({
        pull: (controller) =>
            chunks.next().then(({ done, value }) => {
                if (done === true) controller.close();
                else controller.enqueue(value instanceof Uint8Array && !readable.readableObjectMode ? new Uint8Array(value) : value);
            }),
        cancel: () => void readable.destroy(),
    }, options?.strategy);
}

const untilDone = (run: (done: Done) => void): Promise<void> =>
    new Promise((resolve, reject) => run((error) => (error == null ? resolve() : reject(error as Error))));

function writableToWeb(writable: NodeWritable): Library.WritableStream<unknown> {
    return new (streams().WritableStream)<unknown>({
        start: (controller) => void writable.on("error", (error) => controller.error(error)),
        write: (chunk) => untilDone((done) => writable.write(chunk, done)),
        close: () => untilDone((done) => writable.end(done)),
        abort: (reason) => void writable.destroy(reason),
    });
}

function writableFromWeb(sink: Library.WritableStream<unknown>, options?: object): NodeWritable {
    const writer = sink.getWriter();
    return new stream.Writable({
        ...options,
        write: (chunk: unknown, _encoding: unknown, done: Done) => void writer.write(chunk).then(() => done(), done),
        final: (done: Done) => void writer.close().then(() => done(), done),
        destroy: (error: unknown, done: Done) => void writer.abort(error).then(() => done(error), done),
    });
}

Object.assign(stream.Readable, {
    fromWeb: (source: unknown, options?: object) => stream.Readable.from(source, { objectMode: false, ...options }),
    toWeb: readableToWeb,
});
Object.assign(stream.Writable, { fromWeb: writableFromWeb, toWeb: writableToWeb });

// With the package's destroy(), a Duplex never calls the callbacks of corked writes.
Object.assign((stream.Duplex as { prototype: object }).prototype, { destroy: (stream.Writable.prototype as { destroy: unknown }).destroy });

for (const name of ["fromWeb", "toWeb"])
    (stream.Duplex as Record<string, unknown>)[name] = (): never => {
        throw Object.assign(new Error(`node:stream.Duplex.${name} is not supported in DGate modules`), { code: "ERR_NOT_SUPPORTED" });
    };

export const streamModule = stream;

// node:stream/web
export function webStreamsModule(): object {
    const names = Object.getOwnPropertyNames(globalThis).filter((name) => /Stream|QueuingStrategy$/.test(name) && /^[A-Z]/.test(name));
    return Object.fromEntries(names.map((name) => [name, (globalThis as Record<string, unknown>)[name]]));
}
