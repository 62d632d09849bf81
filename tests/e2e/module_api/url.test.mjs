// URL and URLSearchParams beside those of Node.js, and what is plain beside what the parser makes of it.
import assert from 'node:assert/strict';
import test, { after, before } from 'node:test';
import { Gateway } from '../lib/gateway.mjs';
import { generatedUrls, linkedTable, paramsTable, setterTable, urlTable } from '../lib/url_table.mjs';

// What a job comes to, here and in a module: texts, or the name of what it throws.
const RUN = `(rows) => {
    const describe = (u) => [u.href, u.origin, u.protocol, u.username, u.password, u.host, u.hostname, u.port, u.pathname, u.search, u.hash, [...u.searchParams].flat()];
    const jobs = {
        parse: (text, base) => describe(base === null ? new URL(text) : new URL(text, base)),
        isParsed: (text, base) => [URL.canParse(text, base ?? undefined), URL.parse(text, base ?? undefined)?.href ?? null],
        set(href, name, value) {
            const u = new URL(href);
            u[name] = value;
            return describe(u);
        },
        params(init, calls) {
            const u = new URL('http://a/?x=y&a=0#z');
            const p = init === null ? u.searchParams : new URLSearchParams(init);
            const results = calls.map(([name, ...args]) => p[name](...args) ?? null);
            return [results, [...p].flat(), String(p), [...p.keys()], [...p.values()], u.href];
        },
        linked(href, steps) {
            const u = new URL(href);
            const p = u.searchParams;
            return steps.map(([name, ...args]) => {
                try { if (name in p) p[name](...args); else u[name] = args[0]; } catch (e) { return e.name; }
                return [u.href, u.search, String(p), p === u.searchParams];
            });
        },
    };
    return rows.map(([job, ...args]) => { try { return jobs[job](...args); } catch (e) { return e.name; } });
}`;
const inNode = new Function(`return ${RUN}`)();

let gateway;

before(async () => {
    gateway = await new Gateway().start();
    await gateway.module('url', `const run = ${RUN};
export async function requestHandler(ctx) { ctx.response().json(run(await ctx.request().readJson())); }`, { moduleType: 'javascript' });
    await gateway.put('route', { name: 'url', paths: ['/url'], methods: ['*'], modules: ['url'] });
});

after(() => gateway?.remove());

async function inModule(job, rows) {
    const results = [];
    for (let i = 0; i < rows.length; i += 500) {
        const body = JSON.stringify(rows.slice(i, i + 500).map((row) => [job, ...row]));
        const answer = await gateway.proxy('/url', { method: 'POST', body });
        assert.equal(answer.status, 200, answer.text);
        results.push(...answer.json);
    }
    return results;
}

// The rows that come to something else, but for those that are known to.
function assertSame(rows, actual, expected, isKnown = () => false) {
    assert.equal(actual.length, rows.length);
    assert.equal(expected.length, rows.length);
    const wrong = rows.map((row, i) => ({ row, actual: actual[i], expected: expected[i] }))
        .filter((w) => JSON.stringify(w.actual) !== JSON.stringify(w.expected) && !isKnown(w));
    assert.equal(wrong.slice(0, 10).map((w) => `${JSON.stringify(w.row)}\n  is        ${JSON.stringify(w.actual)}\n  should be ${JSON.stringify(w.expected)}`).join('\n'), '');
}

async function assertAsNode(job, rows, isKnown) {
    assertSame(rows, await inModule(job, rows), inNode(rows.map((row) => [job, ...row])), isKnown);
}

const HREF = 0, PATH = 8;

// Where Node.js 18 and 20 differ from the URL standard.
function isKnownParse({ row: [text, base], actual, expected }) {
    // A reference with a fragment to a URL that has an opaque path: theirs takes any.
    if (actual === 'TypeError') return /^(mailto|blob|data):/.test(base) && text.includes('#');
    return isKnownPath(actual, expected);
}

function isKnownPath(actual, expected) {
    if (typeof expected === 'string') return false;
    if (expected[PATH].endsWith(' ')) return true; // a space at the end of an opaque path is escaped since 2025
    if (expected[PATH] === '' && actual[PATH] === '/' && !/^(http|ws|ftp|file)s?:$/.test(actual[2])) return true; // theirs drops the last of foo:/..
    return expected[PATH].replaceAll('^', '%5E') === actual[PATH] && actual[PATH].includes('%5E'); // ^ is escaped since 2024
}

test('URLs are parsed as Node.js parses them', async () => {
    await assertAsNode('parse', [...urlTable(), ...generatedUrls(4000, 1)], isKnownParse);
});

test('a plain URL is what the parser makes of it', async () => {
    // A space before a URL is dropped, and it is not plain then.
    const rows = [...urlTable(), ...generatedUrls(8000, 2)];
    const spaced = rows.map(([text, base]) => [` ${text}`, base === null ? null : ` ${base}`]);
    assertSame(rows, await inModule('parse', rows), await inModule('parse', spaced));
});

test('URL.canParse() and URL.parse() know what is a URL', async () => {
    const rows = [...urlTable(), ...generatedUrls(1000, 3)];
    const parsed = await inModule('parse', rows);
    assertSame(rows, await inModule('isParsed', rows), parsed.map((p) => (p === 'TypeError' ? [false, null] : [true, p[HREF]])));
});

test('a URL is made of its own href', async () => {
    const rows = [...urlTable(), ...generatedUrls(1000, 4)];
    const parsed = (await inModule('parse', rows)).filter((p) => p !== 'TypeError');
    const again = parsed.map((p) => [p[HREF], null]);
    assert.ok(parsed.length > 2000);
    assertSame(again, await inModule('parse', again), parsed);
});

test('setters do what those of Node.js do', async () => {
    const isKnown = ({ row: [href, name, value], actual, expected }) => {
        if (name.startsWith('host') && /^(foo|web)/.test(href)) return true; // theirs sets hosts of other schemes that are none, and no ports
        if (name === 'port' && /^\D/.test(value)) return true; // theirs drops a port for what is none
        if (name === 'host' && /^[^[]*:\D/.test(value)) return true;
        return name === 'pathname' && isKnownPath(actual, expected);
    };
    await assertAsNode('set', setterTable(), isKnown);
});

test('a plain part is what the parser makes of it', async () => {
    // A tab is dropped, and the part is not plain with it.
    const rows = setterTable().filter(([, name, value]) => name !== 'username' && name !== 'password' && value !== '');
    const tabbed = rows.map(([href, name, value]) => [href, name, `${value}\t`]);
    assertSame(rows, await inModule('set', rows), await inModule('set', tabbed));
});

test('URLSearchParams are those of Node.js', async () => {
    // Theirs takes letters for bytes beside broken escapes.
    await assertAsNode('params', paramsTable(2000, 5), ({ row: [init] }) => /%/.test(init) && /[^\0-\x7f]/.test(init));
});

test('a URL and its parameters follow each other as in Node.js', async () => {
    await assertAsNode('linked', linkedTable());
});

test('what is plain is not given to the parser', async () => {
    const own = await new Gateway({ workers: 1 }).start();
    try {
        await own.module('plain', `import { URLSearchParams as Params } from 'url';
const { name } = Params;
const type = new Response(new Params('a=b')).headers.get('content-type'); // before the global is read
let isParsed = false;
const { search } = String.prototype;
String.prototype.search = function (pattern) { isParsed = true; return search.call(this, pattern); }; // the parser looks for the end of the host
export async function requestHandler(ctx) {
    const u = new URL('https://a-b.example:8443/c/d.html?e=%20f&g[]#h', 'http://127.0.0.1:8080/x');
    for (const [name, value] of [['protocol', 'http'], ['host', 'b.example'], ['host', '10.0.0.1:81'], ['hostname', 'c.example'], ['port', 65535], ['port', ''], ['pathname', 'i/j'], ['search', 'k=l'], ['hash', '#m'], ['search', ''], ['hash', '']]) u[name] = value;
    u.searchParams.append('n o', '\u00e4');
    const urls = [u, new URL('/p?q#r', u), new URL('?s', u), new URL('#t', 'ws://a'), new URL('wss://a?b'), URL.parse('http://a'), new Request('http://a').url];
    await new Response(new URLSearchParams('a=%C3%A4')).formData();
    await new Response('', { headers: { location: Response.redirect('http://a/').headers.get('location') } }).text();
    const before = isParsed;
    ctx.response().json([name, type, before, urls.map(String), new URL('http://a/b/../c').href, isParsed]);
}`, { moduleType: 'javascript' });
        await own.put('route', { name: 'plain', paths: ['/'], methods: ['*'], modules: ['plain'] });
        const { json } = await own.proxy('/');
        assert.deepEqual(json, ['URLSearchParams', 'application/x-www-form-urlencoded;charset=UTF-8', false, ['http://c.example/i/j?n+o=%C3%A4', 'http://c.example/p?q#r', 'http://c.example/i/j?s', 'ws://a/#t', 'wss://a/?b', 'http://a/', 'http://a/'], 'http://a/c', true]);
    } finally {
        await own.remove();
    }
});
