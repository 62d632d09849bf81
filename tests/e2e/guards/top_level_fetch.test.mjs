// A top-level loop may work for any request. Its fetch() must not get the caller of the one that woke it.
import assert from 'node:assert/strict';
import test from 'node:test';
import { withGateway, withUpstream } from '../lib/gateway.mjs';

const SOURCES = {
    login: 'export const authenticate = () => ({ id: "ada", issuer: "test" });',
    closed: 'export const requestModifier = () => 403;',
    loop: `let wake;
        (async () => {
            for (;;) {
                const { url, done } = await new Promise((resolve) => (wake = resolve));
                done(await fetch(url).then((response) => response.text(), (error) => error.message));
            }
        })();
        export default { async fetch(request) {
            if (request.url.endsWith("/own")) return fetch(request);
            return new Response(await new Promise((done) => wake({ url: request.url, done })));
        } };`,
};
const echo = ({ url, headers }, response) => response.end(`${url} ${headers['x-user']}`);

test('it has no caller, and passes no guard', () => withUpstream(echo, (url) => withGateway({
    modules: Object.entries(SOURCES).map(([name, payloadRaw]) => ({ name, payloadRaw })),
    namespaces: [{ name: 'default', modules: ['loop'] }],
    domains: [{ name: 'local', patterns: ['127.0.0.1'] }],
    services: [{ name: 'app', urls: [url] }],
    routes: [{
        name: 'app', hosts: ['127.0.0.1'], paths: ['/app/**'], stripPath: true, service: 'app',
        policies: { auth: { module: { name: 'login' } }, headers: { request: { set: { 'X-User': '{caller}' } } } },
    }],
    sites: { 'http://closed.test': { upstream: url, guard: 'closed' } },
}, async (gateway) => {
    assert.equal((await gateway.proxy('/app/own')).text, '/own ada');
    assert.equal((await gateway.proxy('/app/job?a')).text, '/job?a undefined');
    assert.match((await gateway.proxy('/job', { headers: { Host: 'closed.test' } })).text, /request_rejected/);
})));
