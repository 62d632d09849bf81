import assert from 'node:assert/strict';
import test from 'node:test';
import { withGateway, withUpstream } from '../lib/gateway.mjs';

const echo = (req, res) => {
    res.setHeader('Server', 'secret/1.0');
    res.setHeader('X-Kept', 'yes');
    res.end(JSON.stringify(req.headers));
};

test('request and response headers are set, added and removed', () => withUpstream(echo, (url) => withGateway({}, async (gateway) => {
    await gateway.put('service', { name: 's', urls: [url] });
    await gateway.put('route', {
        name: 'r', paths: ['/users/{id}'], methods: ['*'], service: 's',
        policies: {
            headers: {
                request: { set: { 'X-User': 'user {id} of {client}', 'X-Json': '{"a": 1}' }, add: { 'X-Tag': 'b', 'X-Nothing': '{request.header.Missing}' }, remove: ['cookie'] },
                response: { set: { 'X-Frame-Options': 'DENY' }, add: { 'X-Kept': 'too' }, remove: ['Server'] },
            },
        },
    });
    const response = await gateway.proxy('/users/42', { headers: { 'x-user': 'admin', 'x-tag': 'a', cookie: 'a=b' } });
    assert.equal(response.json['x-user'], 'user 42 of 127.0.0.1');
    assert.equal(response.json['x-json'], '{"a": 1}');
    assert.equal(response.json['x-tag'], 'a, b');
    assert.equal(response.json.cookie, undefined);
    assert.equal('x-nothing' in response.json, false);
    assert.equal(response.headers.server, undefined);
    assert.equal(response.headers['x-frame-options'], 'DENY');
    assert.equal(response.headers['x-kept'], 'yes, too');
    await gateway.put('service', { name: 's', urls: ['http://127.0.0.1:1'], retries: 0 });
    const failed = await gateway.proxy('/users/42');
    assert.equal(failed.status, 502);
    assert.equal(failed.headers['x-frame-options'], 'DENY');
})));
