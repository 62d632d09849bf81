// The APIs that Workers adds to the web's. tests/e2e/module_api/workers_additions.test.mjs runs this file too.
/* global FixedLengthStream, IdentityTransformStream, scheduler */
const text = (body) => new Response(body).text();
const through = (stream) => new Response("ab").body.pipeThrough(stream);
const decode = (label, ...bytes) => new TextDecoder(label).decode(new Uint8Array(bytes));

const CASES = {
    wait: () => scheduler.wait(1).then(String),
    abortedWait: () => scheduler.wait(60000, { signal: AbortSignal.timeout(1) }),
    fixed: () => text(through(new FixedLengthStream(2n))),
    tooShort: () => text(through(new FixedLengthStream(3))),
    tooLong: () => text(through(new FixedLengthStream(1))),
    negative: () => new FixedLengthStream(-1),
    async identity() {
        const stream = new IdentityTransformStream();
        const bytes = new Uint8Array([1, 2, 3]);
        stream.writable.getWriter().write(bytes);
        const { value } = await stream.readable.getReader({ mode: "byob" }).read(new Uint8Array(8));
        return [stream instanceof TransformStream, [...value], bytes.length];
    },
    async digest() {
        const stream = new crypto.DigestStream("SHA-256");
        await new Response("ab").body.pipeTo(stream);
        return [new DataView(await stream.digest).getUint32(0), String(stream.bytesWritten)];
    },
    unknownDigest: () => new crypto.DigestStream("SHA-0"),
    cookies: () => new Headers([["set-cookie", "a=1"], ["set-cookie", "b=2"]]).getAll("Set-Cookie"),
    otherHeader: () => new Headers().getAll("accept"),
    bufferChunk: () => text(new ReadableStream({ start: (c) => (c.enqueue(new Uint8Array([97]).buffer), c.close()) })),
    multiByte: () => [decode("gb2312", 0xc4, 0xe3), decode("sjis", 0x82, 0xa0), decode("big5", 0xa7, 0x41), decode("euc-kr", 0xb0, 0xa1), decode("euc-jp", 0xa4, 0xa2)],
    singleByte: () => ["866", "l2", "l3", "l4", "cyrillic", "arabic", "greek", "hebrew", "logical", "l6", "iso885913", "iso885914", "l9", "koi8", "koi8-u", "mac", "tis-620", "cp1251", "l5", "x-mac-cyrillic"]
        .map((label) => new TextDecoder(label).encoding + decode(label, 0xe0)).join(),
    split() {
        const decoder = new TextDecoder("gbk");
        return [...[0xc4, 0xe3, 0xc4].map((byte) => decoder.decode(new Uint8Array([byte]), { stream: true })), decoder.decode()];
    },
    fatal: () => new TextDecoder("gbk", { fatal: true }).decode(new Uint8Array([0xc4])),
    unknownEncoding: () => decode("utf-7"),
};

export default {
    async fetch() {
        const results = {};
        for (const [name, run] of Object.entries(CASES)) results[name] = await Promise.resolve().then(run).catch((error) => error.name);
        return Response.json(results);
    },
};
