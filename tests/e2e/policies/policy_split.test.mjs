import assert from 'node:assert/strict';
import test from 'node:test';
import { assertError, coded, invalid } from '../lib/errors.mjs';
import { withGateway, withUpstream } from '../lib/gateway.mjs';

const named = (name) => (req, res) => res.end(JSON.stringify({ name, service: req.headers['x-dgate-service'] }));

test('a stable share of callers gets the other service, as do those who opt in', () => withUpstream(named('web'), (web) => withUpstream(named('next'), (next) => withGateway({}, async (gateway) => {
    await gateway.put('service', { name: 'web', urls: [web] });
    await gateway.put('service', { name: 'web-next', urls: [next] });
    await gateway.put('collection', { name: 'keys', visibility: 'private' });
    const put = (split) => gateway.put('route', { name: 'r', paths: ['/**'], methods: ['*'], service: 'web', policies: { auth: { credentials: 'keys', key: {}, optional: true }, split: { service: 'web-next', ...split } } });
    await put({ share: 30, cookie: 'beta=1', header: 'X-Beta' });
    const send = async (headers) => {
        const { json } = await gateway.proxy('/', { headers });
        assert.equal(json.service, json.name === 'next' ? 'web-next' : 'web');
        return json.name;
    };
    const chosen = [];
    for (let i = 0; i < 60; i++) {
        const response = await gateway.admin('POST', '/api/v1/credential', { collection: 'keys', caller: `c${i}` });
        const headers = { 'X-Api-Key': response.json.data.key };
        chosen.push(await send(headers));
        assert.equal(await send(headers), chosen.at(-1));
    }
    const share = chosen.filter((name) => name === 'next').length;
    assert.ok(share > 4 && share < 36, `${share} of 60`);
    await put({ cookie: 'beta=1', header: 'X-Beta' });
    assert.equal(await send({}), 'web');
    assert.equal(await send({ Cookie: 'a=b; beta=1' }), 'next');
    assert.equal(await send({ Cookie: 'beta=10; xbeta=1' }), 'web');
    assert.equal(await send({ 'x-beta': 'whatever' }), 'next');
    const used = await gateway.admin('DELETE', '/api/v1/service/web-next');
    assertError(used, coded('in_use', 'service', 'default/web-next', 'route', 'default/r'));
    const idle = await gateway.admin('PUT', '/api/v1/route', { name: 'r', paths: ['/**'], methods: ['*'], service: 'web', policies: { split: { service: 'web-next' } } });
    assertError(idle, invalid('policies.split', 'invalid_value', 'percent', 'cookie'));
}))));
