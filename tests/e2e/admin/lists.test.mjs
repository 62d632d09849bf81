// Lists of resources are whole without being asked for a part, however long they are and however slowly they are read.
import assert from 'node:assert/strict';
import http from 'node:http';
import test, { after, before } from 'node:test';
import { Gateway } from '../lib/gateway.mjs';

const ROUTES = 10000;

let gateway;
before(async () => {
    const routes = Array.from({ length: ROUTES }, (_, i) => ({ name: `r${String(i).padStart(5, '0')}`, paths: [`/r/${i}`], methods: ['GET'] }));
    gateway = new Gateway({ workers: 1, proxy: { init_resources: { routes } } }, { startMs: 120000 });
    await gateway.start();
});
after(() => gateway?.remove());

function checkRoutes(list) {
    assert.equal(list.count, ROUTES);
    assert.equal(list.success, true);
    assert.equal(list.status_code, 200);
    assert.deepEqual(Object.keys(list), ['data', 'count', 'status_code', 'success']);
    assert.equal(list.data.length, ROUTES);
    assert.ok(list.data.every((r, i) => r.paths[0] === `/r/${i}`));
}

test('10,000 routes come as one list', async () => {
    checkRoutes((await gateway.admin('GET', '/api/v1/route')).json);
    const page = (await gateway.admin('GET', '/api/v1/route?limit=3&offset=9998')).json;
    assert.deepEqual([page.count, page.data.map((r) => r.name)], [ROUTES, ['r09998', 'r09999']]);
    assert.equal((await gateway.admin('GET', '/api/v1/route?offset=5')).json.data.length, 100);
    const head = await gateway.admin('HEAD', '/api/v1/route');
    assert.deepEqual([head.status, head.text], [200, '']);
});

test('a page that continues the last one sees a write between them', async () => {
    const page = async (offset) => {
        const { count, data } = (await gateway.admin('GET', `/api/v1/route?limit=2&offset=${offset}`)).json;
        return [count, ...data.map((r) => r.name)].join(' ');
    };
    for (const offset of [0, 2, 5, 1]) assert.equal(await page(offset), `${ROUTES} r0000${offset} r0000${offset + 1}`);
    await gateway.put('route', { name: 'a', paths: ['/a'] });
    assert.equal(await page(3), `${ROUTES + 1} r00002 r00003`);
    await gateway.admin('DELETE', '/api/v1/route/a');
    assert.equal(await page(5), `${ROUTES} r00005 r00006`);
    assert.equal((await gateway.admin('GET', '/api/v1/service?offset=7')).json.count, 0);
});

test('a client that does not read holds up nobody, and gets the rest when it does', async () => {
    const answer = await new Promise((done, fail) => http.get(`${gateway.adminUrl}/api/v1/route`, { agent: false }, done).on('error', fail));
    await new Promise((done) => answer.once('readable', done));
    assert.equal((await gateway.admin('GET', '/healthz')).status, 200);
    const others = await Promise.all(Array.from({ length: 5 }, () => gateway.admin('GET', '/api/v1/route')));
    others.forEach((other) => checkRoutes(other.json));
    await gateway.put('secret', { name: 's', data: 'x' });
    const chunks = [];
    for await (const chunk of answer) chunks.push(chunk);
    checkRoutes(JSON.parse(Buffer.concat(chunks).toString()));
});

test('documents come 100 at a time', async () => {
    await gateway.put('collection', { name: 'c' });
    await Promise.all(Array.from({ length: 130 }, (_, i) => gateway.put('document', { id: `${i}`, collection: 'c', data: i })));
    const list = (await gateway.admin('GET', '/api/v1/document?collection=c')).json;
    assert.deepEqual([list.data.length, list.count], [100, 130]);
});
