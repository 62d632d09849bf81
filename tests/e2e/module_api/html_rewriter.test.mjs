// HTMLRewriter. The expected results are workerd's; tests/interop/html_rewriter.mjs compares many more.
import assert from 'node:assert/strict';
import { once } from 'node:events';
import http from 'node:http';
import test, { after, before } from 'node:test';
import { gzipSync } from 'node:zlib';
import { Gateway, until } from '../lib/gateway.mjs';
import { metrics } from '../lib/metrics.mjs';

const PROGRAM = `
import { AsyncLocalStorage } from "node:async_hooks";
const encode = (text) => new TextEncoder().encode(text);
const endless = (text) => new ReadableStream({ pull: (c) => c.enqueue(encode(text)) });
const bytewise = (text) => ReadableStream.from(Array.from(encode(text), (byte) => Uint8Array.of(byte)));
const rewrite = (body, selector, handlers, init) => new HTMLRewriter().on(selector, handlers).transform(new Response(body, init));
const failure = (f) => (async () => f())().then(() => "no error", (error) => error.name + ": " + error.message);
const legacy = (charset, handlers) => rewrite(Uint8Array.of(60, 112, 62, 0xe9, 0x80), "p", handlers, { headers: { "content-type": "text/html; charset=" + charset } });
const binary = async (response) => String.fromCharCode(...(await response.bytes()));

const CASES = {
    async tokens(html) {
        const results = [];
        for (const body of [html, bytewise(html)]) {
            const seen = [];
            let node = "";
            const output = await new HTMLRewriter().on("*", { element: (e) => seen.push([e.tagName, ...e.attributes].join(" ")) }).onDocument({
                doctype: (d) => seen.push("doctype " + d.name),
                comments: (c) => seen.push("comment " + c.text),
                text(t) { node += t.text; if (t.lastInTextNode) seen.push("text " + node), node = ""; },
            }).transform(new Response(body)).text();
            results.push([output, seen]);
        }
        return results;
    },
    edits: () => new HTMLRewriter()
        .on("p", { element: (e) => e.before("1").before("2").after("3").after("4").prepend("5").append("<6>").setAttribute("X", '"é').removeAttribute("c") })
        .on("b", { element(e) { e.tagName = "i"; e.onEndTag((tag) => tag.after("<hr>", { html: true })); } })
        .on("s", { element: (e) => e.replace(new Response("<é>")) })
        .on("u", { element: (e) => e.removeAndKeepContent(), comments(c) { c.text += "!"; }, text: (t) => t.replace(t.text.toUpperCase()) })
        .onDocument({ end: (end) => end.append("end") })
        .transform(new Response("<p  B='1' c c><b>b</b><s>x<br></s><u>u<!--c--></u></P >")).text(),
    selectors: (selectors) => Promise.all(selectors.map(async (selector) => {
        const ids = [];
        await rewrite('<ul id=a><li id=b class="x y"><a id=c type=TEXT></a></li><br id=d><li id=e lang=en-US></li></ul>', selector, { element: (e) => ids.push(e.getAttribute("id")) }).text();
        return ids.join("");
    })),
    charsets: async () => [
        await binary(legacy("utf-8", { text() {} })),
        await binary(legacy("latin1", { text: (t) => t.text === "é€" && t.after("é☃") })),
        await binary(legacy("shift_jis", { element: (e) => e.prepend("é") })),
        await failure(() => legacy("shift_jis", { text: (t) => t.text }).text()),
        await failure(() => legacy("utf-16")),
    ],
    async errors() {
        let kept;
        await rewrite("<p>", "p", { element: (e) => (kept = e) }).text();
        return Promise.all([
            () => kept.tagName,
            () => rewrite("", "a + b"),
            () => rewrite("<p>", "p", { element: (e) => e.setAttribute("a=", "") }).text(),
            () => rewrite("<p><!---->", "p", { comments: (c) => (c.text = "-->") }).text(),
            () => rewrite("<p>", "p", { async element() { throw new RangeError("own"); } }).text(),
            () => rewrite("<select><xmp>", "p").text(),
            () => rewrite("<p a='" + "x".repeat(4e6), "p").text(),
            () => rewrite("<a>".repeat(32769), "p").text(),
            () => rewrite("<p>", "p", {}, { headers: { "content-encoding": "gzip, dcb" } }),
        ].map(failure));
    },
    async context() {
        const store = new AsyncLocalStorage();
        const handlers = { label: "this", async element(e) { await new Promise((done) => setTimeout(done, 1)); e.append(this.label + store.getStore()); } };
        const responses = [1, 2].map((n) => store.run(n, () => rewrite(bytewise("<p></p><p></p>"), "p", handlers)));
        return Promise.all(responses.map((response) => response.text()));
    },
    async backpressure() {
        let pulls = 0;
        const cancelled = Promise.withResolvers();
        const source = new ReadableStream({ pull: (c) => c.enqueue(encode("<p></p>" + pulls++)), cancel: cancelled.resolve });
        const reader = rewrite(source, "p", {}).body.getReader();
        await reader.read();
        await new Promise((done) => setTimeout(done, 1));
        await reader.cancel();
        await cancelled.promise;
        return pulls < 5;
    },
    inputs: async () => [
        await rewrite("", "p").text(),
        await failure(() => rewrite(new ReadableStream({ start: (c) => c.error(new RangeError("early")) }), "p").text()),
        await rewrite("<svg><path/><g></g></svg><path/>a</path>b", "path", { element: (e) => e.remove() }).text(),
    ],
    async encodedSelectors(selectors) {
        const matches = async (charset, selector) => {
            const ids = [];
            const html = Uint8Array.from('<p id=1 title=\\xc3\\xa9><p id=2 title=\\xe9><p id=3 title=\\x80><p id=4 title=&#9731;>', (c) => c.charCodeAt(0));
            await rewrite(html, selector, { element: (e) => ids.push(e.getAttribute("id")) }, { headers: { "content-type": "text/html; charset=" + charset } }).text();
            return ids.join("");
        };
        return Promise.all(["utf-8", "latin1"].map((charset) => Promise.all(selectors.map((selector) => matches(charset, selector)))));
    },
    async pauses() {
        const seen = [];
        setTimeout(() => seen.push("timer"), 0);
        await rewrite("<p>" + " ".repeat(300000) + "<p>", "p", { element: () => seen.push("p") }).text();
        return seen;
    },
    // Each document waits within a long comment, until one has failed.
    async budget() {
        const failed = Promise.withResolvers();
        const start = encode("<!--" + "x".repeat(3e5));
        const unfinished = () => new ReadableStream({ start: (c) => c.enqueue(start), pull: (c) => failed.promise.then(() => c.close()) });
        await Promise.all(Array.from({ length: 20 }, () => rewrite(unfinished(), "p").body.pipeTo(new WritableStream()).catch(failed.resolve)));
        return (await failed.promise).message;
    },
    swallow: () => new HTMLRewriter().onDocument({ text: (t) => t.remove() }).transform(new Response(endless("x"))).text(),
};
export default { fetch: async (request) => Response.json(await CASES[new URL(request.url).pathname.slice(1)](await request.json())) };`;

const PROXY = `export default { async fetch(request) {
    return new HTMLRewriter().on("include", { async element(e) { e.replace(await fetch(e.getAttribute("src")), { html: true }); } }).transform(await fetch(request));
} };`;

const LARGE = '<li><a href="/item" title="An item">Its name</a> and some text about it</li>\n'.repeat(14000);

let gateway;
let upstream;
let origin;
const held = [];
const opened = [];
before(async () => {
    upstream = http.createServer((req, res) => {
        if (req.url === '/held') return void held.push(res);
        if (req.url === '/page/open') return void res.write('<p>', () => opened.push(res));
        if (req.url === '/page/large') return void res.end(LARGE);
        if (req.url === '/part') return void res.end('<b>é</b>');
        const page = `<h1>é</h1><include src="${origin}/${req.url.split('/').at(-1)}"></include>${'<p>text</p>'.repeat(8000)}`;
        const body = req.headers['accept-encoding'] === 'gzip' ? gzipSync(page) : Buffer.from(page);
        res.writeHead(200, { 'Content-Type': 'text/html', 'Content-Length': body.length, ETag: '"1"', ...(body[0] === 0x1f && { 'Content-Encoding': 'gzip' }) }).end(body);
    }).listen(0, '127.0.0.1');
    await once(upstream, 'listening');
    origin = `http://127.0.0.1:${upstream.address().port}`;
    gateway = await new Gateway({ workers: 1, limits: { body_memory: 8 << 20 } }).start();
    await gateway.module('cases', PROGRAM);
    await gateway.module('proxy', PROXY);
    await gateway.put('service', { name: 's', urls: [origin] });
    await gateway.put('route', { name: 'cases', paths: ['/*'], methods: ['POST'], modules: ['cases'] });
    await gateway.put('route', { name: 'proxy', paths: ['/page/*'], methods: ['GET', 'HEAD'], modules: ['proxy'], service: 's' });
});
after(() => {
    upstream.close().closeAllConnections();
    return gateway?.remove();
});

const post = (name, input = null) => gateway.proxy(`/${name}`, { method: 'POST', body: JSON.stringify(input) });
async function run(name, input) {
    const response = await post(name, input);
    assert.equal(response.status, 200, gateway.log);
    return response.json;
}

test('tokens are those of a browser, however the input is split', async () => {
    for (const [html, seen] of [
        ['<!DOCTYPE html><A B=1 c d = "e>"f=\'&amp;\'>é < 😀', ['doctype html', 'a b,1 c, d,e> f,&amp;', 'text é < 😀']],
        ['<!--><!--a--!><?b><![CDATA[><img>]]>', ['comment ', 'comment a', 'comment ?b', 'comment [CDATA[', 'img', 'text ]]>']],
        ['<script><!--<script></script>--></script y=">"><a>', ['script', 'text <!--<script></script>-->', 'a']],
        ['<noscript><a title="</noscript><img>', ['noscript', 'text <a title="', 'img']],
        ['<svg><style><a></a></style><![CDATA[<b>]]><desc><style><a></style>', ['svg', 'style', 'a', 'text <b>', 'desc', 'style', 'text <a>']],
        ['a<b c="', ['text a']],
    ])
        assert.deepEqual(await run('tokens', html), [[html, seen], [html, seen]]);
});

test('handlers change elements, end tags, text and comments', async () => {
    assert.equal(await run('edits'), '12<p B=\'1\' x="&quot;é">5<i>b</i><hr>&lt;é&gt;U<!--c!-->&lt;6&gt;</P >43end');
});

test('selectors match by name, attribute, position and ancestors', async () => {
    const expected = { 'ul *': 'bcde', 'ul > *': 'bde', 'LI.y a, #d': 'cd', '[type=text]': 'c', '[type=text s]': '', '[lang|=en]': 'e',
        'li:nth-of-type(2)': 'e', 'ul > :nth-child(odd)': 'be', ':not(li, [type])': 'ad', 'br *': '' };
    assert.deepEqual(await run('selectors', Object.keys(expected)), Object.values(expected));
});

test('bytes pass in any charset, and an unsupported one is named', async () => {
    const [utf8, latin1, japanese, ...errors] = await run('charsets');
    assert.deepEqual([utf8, latin1, japanese], ['<p>\xe9\x80', '<p>\xe9\x80\xe9&#9731;', '<p>&#233;\xe9\x80']);
    assert.match(errors.join('\n'), /^TypeError: .*shift_jis.*\nTypeError: .*utf-16/);
});

test("selectors match characters in the document's charset", async () => {
    const selectors = ['[title=é]', '[title=€]', '[title=☃]', ':not([title=☃])', '[title=\ufffd]'];
    assert.deepEqual(await run('encodedSelectors', selectors), [['1', '', '', '1234', '23'], ['2', '3', '', '1234', '']]);
});

test('misuse and unbounded input fail', async () => {
    const errors = await run('errors');
    [/until its handler/, /invalid selector "a \+ b"/, /"a=" is not an attribute name/, /end the comment/, /^RangeError: own/, /<xmp> in <select>/,
        /tag or comment has more than/, /32768 elements are open/, /cannot decode Content-Encoding: gzip, dcb/].forEach((pattern, i) => assert.match(errors[i], pattern));
});

test('an empty body ends, a failed one fails, and "/>" closes only foreign elements', async () => {
    assert.deepEqual(await run('inputs'), ['', 'RangeError: early', '<svg><g></g></svg>b']);
});

test('async handlers keep "this" and the context of transform()', async () => {
    assert.deepEqual(await run('context'), ['<p>this1</p><p>this1</p>', '<p>this2</p><p>this2</p>']);
});

test('the input is read on demand, and cancelled with the output', async () => {
    assert.equal(await run('backpressure'), true);
});

test("a service's page is rewritten, also a compressed one, and shows in a trace", async () => {
    const { id } = (await gateway.admin('POST', '/api/v1/traces', { count: 1 })).json.data;
    for (const coding of ['identity', 'gzip']) {
        const { text, headers } = await gateway.proxy('/page/part', { headers: { 'Accept-Encoding': coding } });
        assert.equal(text, `<h1>é</h1><b>é</b>${'<p>text</p>'.repeat(8000)}`);
        assert.deepEqual([headers['content-type'], headers['content-encoding'], headers.etag], ['text/html', undefined, undefined]);
    }
    const head = await gateway.proxy('/page/part', { method: 'HEAD' });
    assert.deepEqual([head.status, head.headers['content-length']], [200, undefined]);
    const { steps } = await until('the trace', async () => (await gateway.admin('GET', `/api/v1/traces/${id}`)).json.data.requests[0]);
    assert.equal(steps.find((step) => step.type === 'rewriter').name, 'include');
});

test('a page of 1 MB passes within the default limits', async () => {
    assert.ok((await gateway.proxy('/page/large')).text === LARGE);
});

test('a large body in memory lets other work run', async () => {
    assert.deepEqual(await run('pauses'), ['p', 'timer', 'p']);
});

test('what waiting documents hold counts in the body budget', async () => {
    assert.match(await run('budget'), /too many bodies are buffered/);
    await until('the memory is free', async () => (await metrics(gateway)).sum('dgate_body_memory_bytes') === 0);
});

test('the client gets the output before a slow handler', async () => {
    const [response] = await once(http.get(`${gateway.proxyUrl}/page/held`, { agent: false }), 'response');
    const chunks = response.setEncoding('utf8')[Symbol.asyncIterator]();
    assert.equal((await chunks.next()).value, '<h1>é</h1>');
    (await until('the include is requested', () => held[0])).end('late');
    assert.match((await chunks.next()).value, /^late/);
    response.destroy();
});

test("a client's disconnect reaches the service, and the service's failure reaches the client", async () => {
    const open = async () => {
        const [response] = await once(http.get(`${gateway.proxyUrl}/page/open`, { agent: false }).on('error', () => {}), 'response');
        return [response, await until('the service has written', () => opened.pop())];
    };
    const [leaving, abandoned] = await open();
    leaving.destroy();
    await once(abandoned, 'close');
    const [truncated, failing] = await open();
    failing.destroy();
    await assert.rejects(truncated.toArray());
});

test('an endless document without output ends at the CPU limit', async () => {
    assert.deepEqual([(await post('swallow')).json.code, await run('backpressure')], ['module_cpu_limit', true]);
});
