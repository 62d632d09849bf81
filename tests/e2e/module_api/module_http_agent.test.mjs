// An Agent of node:http that several requests share. module_node_library.test.mjs compares it with Node.js.
import assert from 'node:assert/strict';
import { once } from 'node:events';
import http from 'node:http';
import test, { after, before } from 'node:test';
import { freePort, Gateway, until } from '../lib/gateway.mjs';
import { callCase, caseModule } from '../lib/tcp_servers.mjs';

const TOP_LEVEL = `import http from "node:http";
    const agent = new http.Agent({ maxSockets: 2 }), store = new AsyncLocalStorage();
    const get = (url) => new Promise((done, fail) => http.get(url, { agent }, done).on("error", fail));
    state.begun = 0;`;
const CASES = {
    get: '(url) => store.run(url, async () => (state.begun++, [await textOf(await get(url)), store.getStore()]))',
    begun: '() => state.begun',
    batch: `(url) => new Promise((done) => setTimeout(() => {
        for (let i = 0; i < 4; i++) get(url).then((response) => response.resume(), () => undefined);
        setTimeout(() => done(true));
    }))`,
    code: '(url) => get(url).catch((error) => error.code)',
    unread: 'async (url) => (await get(url)).statusCode',
};

let gateway, origin;
const held = []; // the responses to /hold that the test has not ended
const server = http.createServer((request, response) => {
    if (request.url === '/drop') return request.socket.destroy();
    if (request.url === '/hold-body') response.write('first');
    if (request.url.startsWith('/hold')) held.push(() => response.end(request.url));
    else if (request.url === '/endless') response.write('more');
    else response.end(request.url);
});
const call = (name, path = '', options = {}) => callCase(gateway, '/', name, origin + path, options);

before(async () => {
    await once(server.listen(0, '127.0.0.1'), 'listening');
    origin = `http://127.0.0.1:${server.address().port}`;
    gateway = await new Gateway({ workers: 1 }).start();
    await gateway.module('cases', caseModule(CASES, TOP_LEVEL), { moduleType: 'javascript', background: true });
    await gateway.put('route', { name: 'cases', paths: ['/'], methods: ['POST'], modules: ['cases'] });
});
after(async () => {
    await gateway?.remove();
    server.closeAllConnections();
    server.close();
});

test('requests beyond maxSockets wait, and continue as themselves', async () => {
    const paths = [1, 2, 3, 4, 5].map((n) => `/hold${n}`);
    const results = Promise.all(paths.map((path) => call('get', path)));
    await until('all have begun', async () => (await call('begun')) === paths.length);
    for (let left = paths.length; left > 0; left--) {
        await until('the next has arrived', () => held.length >= Math.min(left, 2));
        assert.equal(held.length, Math.min(left, 2));
        held.shift()();
    }
    assert.deepEqual(await results, paths.map((path) => [path, origin + path]));
});

test("the waiting requests of a background timer outlive the timer's request", async () => {
    assert.equal(await call('batch', '/hold-body'), true);
    for (let pair = 0; pair < 2; pair++) {
        await until('two have arrived', () => held.length >= 2);
        await call('begun'); // the gateway reads their headers meanwhile
        for (const end of held.splice(0)) end();
    }
});

test('a request that ends without reading its response frees its place', async () => {
    for (let i = 0; i < 5; i++) assert.equal(await call('unread', '/endless'), 200);
    assert.equal((await call('get', '/last'))[0], '/last');
});

test("an error's code comes from its cause, whatever the host is called", async () => {
    const codeOf = (url) => callCase(gateway, '/', 'code', url);
    assert.equal(await codeOf(`http://127.0.0.1:${await freePort()}/`), 'ECONNREFUSED');
    assert.equal(await codeOf(`http://refused.localhost:${server.address().port}/drop`), 'ECONNRESET');
});
