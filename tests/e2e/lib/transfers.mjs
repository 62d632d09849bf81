// Requests that last until the test ends them.
import assert from 'node:assert/strict';
import http from 'node:http';
import { until, withUpstream } from './gateway.mjs';
import { echoUpgrade } from './tunnel.mjs';

const SIZE = 2000;
const EVENTS = { 'content-type': 'text/event-stream' };
const KINDS = {
    download: { method: 'GET', headers: { 'content-length': SIZE } },
    upload: { method: 'PUT' },
    model: { method: 'POST', headers: EVENTS },
    events: { method: 'GET', headers: EVENTS },
};

/** Calls fn(url, open) with an upstream for the site http://x. open(gateway, kind) starts a request that carries SIZE bytes. */
export function withLongRequests(fn) {
    const responses = new Map();
    function serve(req, res) {
        const { headers } = KINDS[req.url.split('/')[1]];
        if (headers) res.writeHead(200, headers).write('x');
        else req.on('error', () => {}).pipe(res);
        responses.set(req.url, res);
    }
    async function open(gateway, kind) {
        const path = `/${kind}/${responses.size}`;
        const client = http.request(gateway.proxyUrl + path, { method: KINDS[kind].method, agent: false, headers: { host: 'x' } });
        let hasHead = false;
        const result = new Promise((resolve) => client.on('error', () => resolve('aborted')).on('response', (response) => {
            hasHead = true;
            response.toArray().then((chunks) => resolve(chunks.join('') === 'x'.repeat(SIZE) ? 'complete' : 'truncated'), () => resolve('aborted'));
        }));
        if (kind === 'upload') client.write('x');
        else client.end();
        await until(`${path} has begun`, () => hasHead);
        const source = kind === 'upload' ? client : responses.get(path);
        let sent = 1;
        return {
            path,
            result,
            advance() {
                source.write('x');
                sent++;
            },
            async finish() {
                source.end('x'.repeat(SIZE - sent));
                assert.equal(await result, 'complete', path);
            },
        };
    }
    return withUpstream(serve, (url, upstream) => {
        upstream.on('upgrade', echoUpgrade);
        return fn(url, open);
    });
}
