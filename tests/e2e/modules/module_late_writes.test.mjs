// A module's timer changes the request's headers while the request waits for a retry.
import assert from 'node:assert/strict';
import test from 'node:test';
import { withGateway, withUpstream } from '../lib/gateway.mjs';

for (const edit of ['set("X-Late", "1")', 'delete("X-First")']) {
    test(`a late ${edit} changes no attempt`, async () => {
        const attempts = [];
        const edited = {};
        edited.promise = new Promise((done) => (edited.resolve = done));
        const handler = async (req, res) => {
            if (req.url === '/edited') return edited.resolve(res.end());
            attempts.push(req.rawHeaders);
            await edited.promise;
            res.writeHead(attempts.length === 1 ? 503 : 200).end();
        };
        await withUpstream(handler, (url) => withGateway({ workers: 1 }, async (gateway) => {
            await gateway.put('service', { name: 'up', urls: [url] });
            await gateway.module('late', `export function requestModifier(ctx) {
                setTimeout(() => { ctx.request().headers.${edit}; fetch("${url}/edited"); }, 50);
            }`);
            const policies = { headers: { request: { set: { 'X-Who': 'policy' } } } };
            await gateway.put('route', { name: 'r', paths: ['/r'], methods: ['GET'], service: 'up', modules: ['late'], retryOn: [503], retries: 1, policies });
            assert.equal((await gateway.proxy('/r', { headers: { 'X-First': 'client' } })).status, 200);
        }));
        assert.ok(attempts[0].includes('policy'));
        assert.deepEqual(attempts[1], attempts[0]);
    });
}
