// Request validation while a cluster upgrades: each release enforces the schemas that the other has stored.
import assert from 'node:assert/strict';
import test from 'node:test';
import { settled, withServers } from '../e2e/lib/cluster.mjs';
import { withUpstream } from '../e2e/lib/gateway.mjs';
import { LAST_RELEASE, startReleased, upgrade } from './released.mjs';

const validate = { body: { uniqueItems: true, items: { format: 'email' } }, query: { properties: { n: { type: 'integer' } } }, otherTypes: ['text/*'] };
const route = (name) => ({ name, paths: [`/${name}`], methods: ['POST'], service: 'up', policies: { validate } });
const post = (node, path, body, type = 'application/json') => node.proxy(path, { method: 'POST', body, headers: { 'Content-Type': type } });

test('each version enforces the schemas that the other has stored', () => withServers((servers) => withUpstream((req, res) => req.resume().on('end', () => res.end()), async (url) => {
    const nodes = [];
    for (const name of ['a', 'b', 'c']) nodes.push(await startReleased(LAST_RELEASE, (options) => servers.node(name, nodes[0], {}, options)));
    await settled(nodes);
    await nodes[0].put('service', { name: 'up', urls: [url] });
    await nodes[0].put('route?consistency=all', route('old'));
    await upgrade(nodes[0]);
    await settled(nodes);
    await nodes[0].put('route?consistency=all', route('new'));
    await nodes[0].put('namespace?consistency=all', { name: 'default', policies: { validate: { headers: { properties: { 'x-n': { type: 'integer' } } } } } });
    await nodes[0].put('route?consistency=all', { ...route('inherits'), policies: {} });
    await nodes[1].put('route?consistency=all', { ...route('new'), policies: undefined, tags: ['rewritten'] });
    for (const node of nodes)
        for (const path of ['/old', '/new']) {
            assert.equal((await post(node, `${path}?n=1`, '["a@b.example",{}]')).status, 200);
            assert.equal((await post(node, path, 'text', 'text/plain')).status, 200);
            assert.equal((await post(node, path, '["a"]')).json.error, 'body/0 must match format "email"');
            assert.equal((await post(node, path, '[{},{}]')).json.code, 'validation_failed');
            assert.equal((await post(node, `${path}?n=x`, '[]')).json.error, 'query/n must be integer');
        }
    for (const node of nodes) assert.equal((await node.proxy('/inherits', { method: 'POST', headers: { 'X-N': 'x' } })).json.error, 'headers/x-n must be integer');
    const large = JSON.stringify(Array.from({ length: 100000 }, (_, id) => ({ id })));
    assert.equal((await post(nodes[0], '/old', large)).status, 200);
})));
