// Traffic mirroring.
import assert from 'node:assert/strict';
import test from 'node:test';
import { assertError, coded, invalid } from '../lib/errors.mjs';
import { until, withGateway, withUpstream } from '../lib/gateway.mjs';
import { metrics } from '../lib/metrics.mjs';

const record = (seen, respond) => async (req, res) => {
    let body = '';
    for await (const chunk of req) body += chunk;
    seen.push({ method: req.method, url: req.url, body, headers: req.headers });
    respond(res, req);
};

const counted = async (gateway) => {
    const seen = await metrics(gateway);
    return ['ok', 'failed', 'dropped'].map((result) => seen.value('dgate_mirrored_requests_total', `result="${result}"`));
};

test('the mirror service gets copies, and does not affect the response', async () => {
    const own = [];
    const copies = [];
    // The mirror responds slowly, with errors, or not at all.
    const other = record(copies, (res, req) => {
        if (req.url.includes('silent')) return;
        if (req.url.includes('reset')) return req.socket.destroy();
        res.writeHead(req.url.includes('broken') ? 500 : 200, { 'Set-Cookie': 'copy=1' }).end('x'.repeat(300000));
    });
    await withUpstream(record(own, (res) => res.end('own')), (url) => withUpstream(other, (otherUrl) => withGateway({}, async (gateway) => {
        await gateway.put('service', { name: 's', urls: [url] });
        await gateway.put('service', { name: 'next', urls: [`${otherUrl}/v2`], requestTimeout: '1h' });
        const headers = { request: { set: { 'X-Set': 'yes' } } };
        await gateway.put('route', { name: 'r', paths: ['/a/**'], methods: ['*'], service: 's', stripPath: true, policies: { headers, mirror: { service: 'next' } } });
        assertError(await gateway.admin('DELETE', '/api/v1/service/next'), coded('in_use', 'service', 'default/next', 'route', 'default/r'));
        const paths = ['get?a=b', 'silent', 'reset', 'broken'];
        for (const path of paths) {
            const respond = await gateway.proxy(`/a/${path}`);
            assert.equal(respond.status, 200);
            assert.equal(respond.text, 'own');
            assert.equal(respond.headers['set-cookie'], undefined);
        }
        const body = 'b'.repeat(60000);
        assert.equal((await gateway.proxy('/a/post', { method: 'POST', body })).text, 'own');
        await until('the copies came', () => copies.length === 5);
        assert.deepEqual(copies.map((copy) => copy.url).sort(), ['/v2/broken', '/v2/get?a=b', '/v2/post', '/v2/reset', '/v2/silent']);
        const posted = copies.find((copy) => copy.method === 'POST');
        assert.equal(posted.body, body);
        assert.equal(posted.headers['x-set'], 'yes');
        assert.equal(posted.headers['x-dgate-service'], 'next');
        assert.equal(own.find((request) => request.method === 'POST').headers['x-dgate-service'], 's');
        // A body that is too large to buffer is not mirrored.
        const large = 'l'.repeat(3000000);
        assert.equal((await gateway.proxy('/a/large', { method: 'POST', body: large })).text, 'own');
        assert.equal(own.at(-1).body.length, large.length);
        await until('they are counted', async () => (await counted(gateway)).join() === '2,2,1');
        assert.equal((await metrics(gateway)).value('error_count_total', 'error_value="upstream"'), 0);
        // A percentage of requests, and none.
        await gateway.admin('PATCH', '/api/v1/route/r', { policies: { mirror: { share: 50 } } });
        for (let i = 0; i < 60; i++) await gateway.proxy('/a/some');
        await gateway.admin('PATCH', '/api/v1/route/r', { policies: { mirror: null } });
        await gateway.proxy('/a/none');
        await until('some came', async () => (await counted(gateway))[0] - 2 === copies.filter((copy) => copy.url === '/v2/some').length);
        const some = copies.filter((copy) => copy.url === '/v2/some').length;
        assert.ok(some > 10 && some < 50, `${some}`);
        assert.equal(copies.some((copy) => copy.url === '/v2/none'), false);
    })));
});

test('invalid mirror settings are rejected', () => withGateway({}, async (gateway) => {
    const rows = [
        [{}, invalid('policies.mirror.service', 'required')],
        [{ service: 'none' }, invalid('policies.mirror.service', 'reference_not_found', 'service', 'none')],
        [{ service: 'none', share: 0 }, invalid('policies.mirror.share', 'invalid_value', '1', '100')],
    ];
    for (const [mirror, text] of rows) {
        const respond = await gateway.admin('PUT', '/api/v1/namespace', { name: 'n', policies: { mirror } });
        assert.equal(respond.status, 400);
        assertError(respond, text);
    }
}));
