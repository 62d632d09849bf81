// Module logs and errors, as the admin API reports them.
import assert from 'node:assert/strict';
import { writeFileSync } from 'node:fs';
import test, { after, before } from 'node:test';
import { assertError, coded } from '../lib/errors.mjs';
import { Events } from '../lib/events.mjs';
import { childrenOf, Gateway, until, untried, withGateway } from '../lib/gateway.mjs';

let gateway;
before(async () => {
    gateway = await new Gateway({ workers: 2, proxy: { console_log_level: 'info' } }).start();
    await gateway.module('greet', GREET);
    await gateway.put('route', { name: 'first', paths: ['/first/{what}'], methods: ['GET'], modules: ['greet'] });
});
after(() => gateway?.remove());

const GREET = `export async function requestHandler(ctx: any): Promise<void> {
    const what = ctx.pathParam("what");
    console.log("asked for", what, { user: "ada" }, [1, 2]);
    console.debug("below the level");
    if (what === "error") {
        const user: any = null;
        await null;
        console.log(user.name);
    }
    if (what === "promise") void Promise.reject(new Error("nobody waits"));
    ctx.response().json({ what });
}
`;

const logs = async (query = '') => {
    const response = await gateway.admin('GET', `/api/v1/logs${query}`);
    assert.equal(response.status, 200, response.text);
    return response.json;
};
const send = async (what) => (await gateway.proxy(`/first/${what}`)).headers['x-request-id'];

test('a log line has its module, source location and arguments', async () => {
    const id = await send('tea');
    const { data, count, dropped } = await logs(`?request=${id}`);
    assert.equal(count, 1);
    assert.equal(dropped, 0);
    const { id: number, time, worker, ...rest } = data[0];
    assert.ok(Number.isSafeInteger(number) && worker < 2 && Math.abs(Date.parse(time) - Date.now()) < 60000);
    assert.deepEqual(rest, {
        level: 'info', namespace: 'default', module: 'greet', route: 'first', function: 'requestHandler', request: id, line: 3, column: 16,
        text: 'asked for tea {"user":"ada"} [1,2]', values: [{ user: 'ada' }, [1, 2]],
    });
});

test('an error has the same fields, and the failed request', async () => {
    const id = await send('error');
    const { data } = await logs(`?request=${id}&level=error`);
    assert.equal(data.length, 1);
    const { line, function: called, text, method, path, status } = data[0];
    assert.deepEqual({ line, called, text, method, path, status }, {
        line: 8, called: 'requestHandler', text: "TypeError: null is not an object (evaluating 'user.name')", method: 'GET', path: '/first/error', status: 500,
    });
    const promise = await send('promise');
    const lost = await until('the rejection', async () => (await logs(`?request=${promise}&level=error`)).data[0]);
    assert.match(lost.text, /^unhandled rejection: Error: nobody waits/);
    assert.equal(lost.line, 10);
});

test('load errors, libraries, and responses from an errorHandler', async () => {
    await gateway.module('lib', 'export function check(n: number): void {\n    if (n > 1) throw new RangeError("too much");\n}');
    await gateway.module('user', 'import { check } from "./lib";\nexport const requestHandler = () => check(2);');
    await gateway.module('calm', 'export const errorHandler = (ctx: any) => ctx.response().status(200).send("well");');
    await gateway.module('broken', untried('const a: any = null;\na.b.c();\nexport const requestHandler = () => {};'));
    await gateway.put('route', { name: 'user', paths: ['/user'], methods: ['GET'], modules: ['lib', 'user'] });
    await gateway.put('route', { name: 'calm', paths: ['/calm'], methods: ['GET'], modules: ['lib', 'user', 'calm'] });
    await gateway.put('route', { name: 'broken', paths: ['/broken'], methods: ['GET'], modules: ['broken'] });
    for (const path of ['/user', '/calm', '/broken']) await gateway.proxy(path);
    const of = async (route) => (await logs(`?route=${route}`)).data.map(({ module, function: called, file, line, status }) => ({ module, called, file, line, status }));
    assert.deepEqual(await of('user'), [{ module: 'user', called: 'requestHandler', file: 'lib', line: 2, status: 500 }]);
    assert.deepEqual(await of('calm'), [{ module: 'user', called: 'requestHandler', file: 'lib', line: 2, status: undefined }]);
    assert.deepEqual(await of('broken'), [{ module: 'broken', called: '(top-level code)', file: undefined, line: 2, status: 500 }]);
});

test('filters', async () => {
    await gateway.module('other', 'export const requestHandler = (ctx: any) => { console.warn("Other words: 42"); ctx.response().send("x"); };');
    await gateway.put('route', { name: 'second', paths: ['/second'], methods: ['GET'], modules: ['other'] });
    await send('tea');
    await gateway.proxy('/second');
    const modules = async (query) => [...new Set((await logs(query)).data.map((line) => line.module))].sort();
    assert.deepEqual(await modules('?module=other'), ['other']);
    assert.deepEqual(await modules('?module=other&module=greet'), ['greet', 'other']);
    assert.deepEqual(await modules('?route=second'), ['other']);
    assert.deepEqual(await modules('?grep=words:%20[0-9]%2B$'), ['other']);
    assert.deepEqual(await modules('?level=warn&module=other&since=1h&namespace=default'), ['other']);
    assert.deepEqual(await modules('?since=2100-01-01T00:00:00Z'), []);
    assert.deepEqual(await modules('?namespace=shop'), []);
    const all = (await logs()).data;
    assert.deepEqual((await logs('?limit=2')).data, all.slice(-2));
    for (const [query, error] of [
        ['limt=1', coded('unknown_parameter', 'limt', 'namespace', 'limit', 'module', 'route', 'since', 'grep')],
        ['level=loud', coded('invalid_parameter', 'level', 'debug', 'info', 'warn')],
        ['since=yesterday', coded('invalid_parameter', 'since', '2026-12-23T01:07:22Z', '10m')],
        ['grep=(', coded('invalid_parameter', 'grep', 'offset', '1')],
        ['limit=1001', coded('invalid_parameter', 'limit', '1', '1000')],
    ]) {
        const response = await gateway.admin('GET', `/api/v1/logs?${query}`);
        assert.equal(response.status, 400, query);
        assertError(response, error);
    }
});

test('a regular expression that takes too long', async () => {
    await gateway.module('hard', `export const requestHandler = (ctx: any) => { for (let i = 0; i < 60; i++) console.log("${'a'.repeat(60)}"); ctx.response().send("x"); };`);
    await gateway.put('route', { name: 'hard', paths: ['/hard'], methods: ['GET'], modules: ['hard'] });
    await gateway.proxy('/hard');
    const grep = `module=hard&grep=${encodeURIComponent('^(a|aa)+[bc]')}`;
    const response = await gateway.admin('GET', `/api/v1/logs?${grep}`);
    assert.equal(response.status, 400);
    assert.equal(response.json.code, 'filter_too_expensive');
    const events = await new Events(gateway, grep).opened;
    await gateway.proxy('/hard');
    assert.deepEqual((await events.next('end')).data, { reason: 'grep takes too long: simplify the pattern' });
});

test('the crash log of a killed worker, and a restarted control process', () => withGateway({ workers: 1, limits: { module_cpu_ms: 2000 } }, async (own) => {
    await own.module('greet', 'export const requestHandler = (ctx: any) => { console.log("last words"); ctx.response().send("x"); };');
    await own.put('route', { name: 'first', paths: ['/first'], methods: ['GET'], modules: ['greet'] });
    await own.proxy('/first');
    const pid = (role) => childrenOf(own.supervisorPid).find((child) => child.role === role)?.pid;
    const [worker, control] = [pid('worker:0'), pid('control:0')];
    process.kill(worker, 'SIGKILL');
    process.kill(control, 'SIGKILL');
    await until('both are back', () => pid('worker:0') !== undefined && pid('control:0') !== undefined && pid('worker:0') !== worker && pid('control:0') !== control);
    const { data } = await until('control answers', async () => (await own.admin('GET', '/api/v1/logs')).json);
    assert.deepEqual(data.map((line) => line.text), ['last words']);
}));

test('a worker that dies in a module, and one that hangs in it', () => withGateway({ workers: 1, limits: { module_cpu_ms: 60000, hang_cpu_ms: 60000 } }, async (own) => {
    await own.module('spin', 'export const requestHandler = () => { console.log("begun"); for (;;); };');
    await own.put('route', { name: 'spin', paths: ['/spin'], methods: ['GET'], modules: ['spin'] });
    const lines = async () => (await own.admin('GET', '/api/v1/logs')).json.data.map((line) => `${line.module} ${line.function} ${line.text}`);
    const response = own.proxy('/spin').catch(() => 'none');
    await until('it runs', async () => (await lines()).length > 0);
    process.kill(childrenOf(own.supervisorPid).find((child) => child.role === 'worker:0').pid, 'SIGABRT');
    assert.equal(await response, 'none');
    await until('the line', async () => (await lines()).length > 1);
    assert.deepEqual(await lines(), ['spin requestHandler begun', "spin requestHandler the module's worker died from signal 6 (Aborted)"]);
    own.config.limits.hang_cpu_ms = 200;
    writeFileSync(own.file, JSON.stringify(own.config));
    process.kill(own.supervisorPid, 'SIGHUP');
    await until('the reload is over', () => /reloaded: control and/.test(own.log));
    assert.equal(await own.proxy('/spin').catch(() => 'none'), 'none');
    await until('the line', async () => (await lines()).at(-1) === 'spin requestHandler the module hung and its worker was killed (limits.hang_cpu_ms)');
}));

test('log volume is bounded, and drops are reported', () => withGateway({ workers: 1, limits: { module_log_rate: 100000, module_log_lines: 5000, module_log_keep: 50, module_cpu_ms: 20000 } }, async (own) => {
    await own.module('loud', 'export const requestHandler = (ctx: any) => { for (let i = 0; i < 8000; i++) console.log("line", i); ctx.response().send("x"); };');
    await own.put('route', { name: 'loud', paths: ['/loud'], methods: ['GET'], modules: ['loud'] });
    const control = childrenOf(own.supervisorPid).find((child) => child.role === 'control:0').pid;
    process.kill(control, 'SIGSTOP'); // so that it cannot read in time
    try {
        assert.equal((await own.proxy('/loud')).status, 200);
    } finally {
        process.kill(control, 'SIGCONT');
    }
    const read = async (query) => (await own.admin('GET', `/api/v1/logs${query}`)).json;
    const { data, dropped } = await until('what was dropped', async () => {
        const response = await read('?limit=1000');
        return response.data.some((line) => / lines of modules dropped \(limits\.module_log_lines\)$/.test(line.text)) && response;
    });
    assert.equal(data.filter((line) => line.module === 'loud').length, 50);
    assert.ok(dropped > 1000 && dropped < 5000, `${dropped} were overwritten`);
}));

test('a logged error has its stack, code, cause and errors, which the client does not get', () => withGateway({ workers: 1 }, async (own) => {
    await own.module('m', `function load() {
            const refused = Object.assign(new Error("refused"), { code: "ECONNREFUSED", config: { token: "hidden" } });
            const error = new Error("no user", { cause: new AggregateError([refused, { status: 7, request: { token: "hidden" } }, ...Array(999).fill("x".repeat(999))], "all failed") });
            refused.cause = error;
            throw error;
        }
        export function requestHandler() { try { load(); } catch (error) { console.error(error); throw error; } }
        export const errorHandler = (ctx, error) => new Response(error.message);`);
    await own.put('route', { name: 'm', paths: ['/'], methods: ['GET'], modules: ['m'] });
    assert.match((await own.proxy('/')).text, /^m:3:\d+: Error: no user$/);
    const lines = await until('both lines', () => {
        const found = own.log.split('\n').filter((line) => line.includes('no user'));
        return found.length === 2 && found;
    });
    for (const line of lines) {
        assert.match(line, /Error: no user at load \(m:3:\d+\) at requestHandler \(m:7:\d+\) \[cause: AggregateError: all failed .*\[errors: Error: refused .*\[code: ECONNREFUSED\] \[cause: \.\.\.\]; \{status: 7\}; x+\.\.\..*996 more\]\]/);
        assert.ok(line.length < 4096 && !line.includes('hidden'));
    }
}));
