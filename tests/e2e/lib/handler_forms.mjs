// The forms that a module's handler can take, for tests of chains.
//
// Each form is a module whose $ stands for its label. It reports what it got in the header X-Saw-$, and appends its label to
// X-Trail. `body` says what it makes of the text of the body; `reads` that it reports that text in X-Read-$.

const HELPERS = `
const text = (bytes) => new TextDecoder().decode(bytes);
const later = () => new Promise((done) => setTimeout(done, 0));
const streamOf = (body) => body ?? new ReadableStream({ start: (c) => c.close() });
const appended = (body) => streamOf(body).pipeThrough(new TransformStream({ flush: (c) => c.enqueue(new TextEncoder().encode("+$")) }));
const gzipped = (body) => body.pipeThrough(new CompressionStream("gzip"));
const all = (body) => new Response(body).arrayBuffer();
function lazily(body) { // reads only when it is read
    const reader = streamOf(body).getReader();
    const pull = async (c) => { const { done, value } = await reader.read(); if (done) c.close(); else c.enqueue(value); };
    return new ReadableStream({ pull }, { highWaterMark: 0 });
}
function note(headers, first, from = headers) {
    const saw = [first, from.get("X-Trail"), from.get("Content-Encoding"), from.get("Content-Length"), from.get("ETag")];
    headers.set("X-Saw-$", saw.join("|"));
    headers.set("X-Trail", from.get("X-Trail") + "$");
    return headers;
}
const noteText = (headers, body) => { headers.set("X-Read-$", "[" + body + "]"); return body; };
`;

const SCRIPT_NOTE = `
function note(headers, first) {
    headers["x-saw-$"] = [first, headers["x-trail"], headers["content-encoding"], headers["content-length"], headers.etag].join("|");
    headers["x-trail"] += "$";
}`;

const append = (body, label) => `${body}+${label}`;
const replace = (_, label) => `new ${label}`;

// --- Responses ---

const modifier = (code, async = '') =>
    `${HELPERS} export ${async} function responseModifier(ctx) { const u = ctx.upstream(); note(u.headers, u.statusCode); ${code} }`;
const program = (code) => `${HELPERS} export default { async fetch(request) {
    const answer = await fetch(request);
    const init = { status: answer.status, headers: note(new Headers(answer.headers), answer.status, answer.headers) };
    const isBare = answer.body === null;
    ${code} } };`;
const script = (code) => `${SCRIPT_NOTE} function responseModifier(ctx, res) { note(res.headers, res.statusCode); ${code} }`;

// `status` is the one that it sets. `stream`: it sets a stream. `gzip`: it compresses. `etag`: it sets an ETag for its body.
export const RESPONSE_FORMS = {
    'sync': { source: modifier('') },
    'async': { source: modifier('await later();', 'async') },
    'looks at the stream': { source: modifier('void u.body;') },
    'starts a read and returns': { source: modifier('u.readBody().catch(() => {});') },
    'reads': { source: modifier('noteText(u.headers, text(await u.readBody()));', 'async'), reads: true },
    'waits and reads': { source: modifier('await later(); noteText(u.headers, text(await u.readBody()));', 'async'), reads: true },
    'reads and writes': { source: modifier('u.writeBody(noteText(u.headers, text(await u.readBody())) + "+$");', 'async'), reads: true, body: append },
    'writes': { source: modifier('u.writeBody("new $"); u.headers.set("ETag", "$");'), body: replace, etag: true },
    'writes gzip': {
        source: modifier('u.writeBody(await all(gzipped(new Response("new $").body))); u.headers.set("Content-Encoding", "gzip");', 'async'),
        body: replace, gzip: true,
    },
    'sets its own stream': { source: modifier('if (u.body !== null) u.setBody(u.body);') },
    'transforms the stream': { source: modifier('u.setBody(appended(u.body)); u.headers.set("ETag", "$");'), body: append, stream: true, etag: true },
    'compresses the stream': {
        source: modifier('u.headers.set("Content-Encoding", "gzip"); u.setBody(gzipped(appended(u.body)));'),
        body: append, stream: true, gzip: true,
    },
    'collects the stream': { source: modifier('u.writeBody(text(await all(u.body)) + "+$");', 'async'), body: append },
    'returns a Response with the body': { source: modifier('return new Response(u.body, u);') },
    'returns a Response with a text': { source: modifier('return new Response("new $", { status: 201, headers: u.headers });'), body: replace, status: 201 },
    'returns a 304': { source: modifier('return new Response(null, { status: 304, headers: u.headers });'), body: () => '', status: 304 },
    'sends a response': {
        source: modifier(`const own = ctx.response();
            u.headers.forEach((value, name) => name.startsWith("x-") && own.headers.set(name, value));
            own.status(202).send("new $");`),
        body: replace, status: 202,
    },
    'program that returns the response': {
        source: `${HELPERS} export default { async fetch(request) { const answer = await fetch(request); note(answer.headers, answer.status); return answer; } };`,
    },
    'program that passes the body': { source: program('return new Response(answer.body, init);') },
    'program that reads': {
        source: program('return new Response(isBare ? null : noteText(init.headers, await answer.text()) + "+$", init);'),
        reads: true, body: append,
    },
    'program that streams': {
        source: program('return new Response(isBare ? null : lazily(appended(answer.body)), init);'),
        body: append, stream: true, skipsBare: true,
    },
    'program that reads late': { source: program('return new Response(isBare ? null : lazily(answer.body), init);'), body: (body) => body, stream: true, skipsBare: true },
    'script that reads': { source: script('res.headers["x-read-$"] = "[" + res.body + "]"; res.body += "+$";'), reads: true, body: append },
    'script that writes': { source: script('ctx.write("new "); ctx.write("$");'), body: replace },
};

// --- Requests ---

const requestModifier = (code, async = '') => `${HELPERS} export ${async} function requestModifier(ctx) {
    const r = ctx.request();
    note(r.headers, r.method + " " + r.path + "?" + r.query.get("q"));
    const moved = r.url.replace("?q=", "/$?q=$");
    ${code} }`;
const requestProgram = (code) => `${HELPERS} export default { async fetch(request) {
    const url = new URL(request.url);
    const headers = note(new Headers(request.headers), request.method + " " + url.pathname + "?" + url.searchParams.get("q"), request.headers);
    const moved = request.url.replace("?q=", "/$?q=$");
    ${code} } };`;
const requestScript = (code) =>
    `${SCRIPT_NOTE} function requestModifier(ctx) { const r = ctx.request; note(r.headers, r.method + " " + r.path + "?" + r.query.q); ${code} }`;

// `moves`: it appends its label to the path, and puts it before the parameter q. `method` is the one that it sets. `raw`: it
// gets the body with its content coding.
export const REQUEST_FORMS = {
    'sync': { source: requestModifier('') },
    'async': { source: requestModifier('await later();', 'async') },
    'looks at the stream': { source: requestModifier('void r.body;') },
    'reads': { source: requestModifier('noteText(r.headers, text(r.readBody()));'), reads: true, raw: true },
    'reads the stream of a buffered body': { source: requestModifier('r.readBody(); noteText(r.headers, text(await all(r.body)));', 'async'), reads: true, raw: true },
    'writes': { source: requestModifier('r.method = "PUT"; r.writeBody("new $"); r.headers.set("ETag", "$");'), body: replace, method: 'PUT', etag: true },
    'writes gzip': {
        source: requestModifier('r.writeBody(await all(gzipped(new Response("new $").body))); r.headers.set("Content-Encoding", "gzip");', 'async'),
        body: replace, gzip: true,
    },
    'empties': { source: requestModifier('r.writeBody("");'), body: () => '' },
    'collects the stream': { source: requestModifier('r.writeBody(noteText(r.headers, text(await all(r.body))) + "+$");', 'async'), reads: true, body: append, raw: true },
    'returns a Request with the body': { source: requestModifier('return new Request(moved, { method: r.method, headers: r.headers, body: r.body });'), moves: true },
    'returns a Request with a text': {
        source: requestModifier('return new Request(moved, { method: "PATCH", headers: r.headers, body: "new $" });'),
        body: replace, moves: true, method: 'PATCH',
    },
    'returns a Request with a stream': {
        source: requestModifier('return new Request(r.url, { method: r.method, headers: r.headers, body: appended(r.body) });'),
        body: append, raw: true,
    },
    'program that passes the body': { source: requestProgram('return fetch(new Request(moved, request), { headers });'), moves: true, isProgram: true },
    'program that reads': {
        source: requestProgram('const body = noteText(headers, await request.text()) + "+$"; return fetch(request.url, { method: "PUT", headers, body });'),
        reads: true, body: append, method: 'PUT', raw: true, isProgram: true,
    },
    'program that streams': { source: requestProgram('return fetch(request.url, { method: request.method, headers, body: appended(request.body) });'), body: append, raw: true, isProgram: true },
    'script that reads': {
        source: requestScript('r.headers["x-read-$"] = "[" + r.body + "]"; r.body += "+$"; r.query.q = "$" + r.query.q;'),
        reads: true, body: append, setsQuery: true,
    },
};
