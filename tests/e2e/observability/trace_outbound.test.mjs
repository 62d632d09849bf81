// What a request sends out shows in its trace, without credentials.
import assert from 'node:assert/strict';
import test from 'node:test';
import { freePort, until, withGateway, withUpstream } from '../lib/gateway.mjs';

const TOKEN = 'T0123456789abcdefXYZ';

async function traceOf(gateway, path) {
    const { id } = (await gateway.admin('POST', '/api/v1/traces', { count: 1 })).json.data;
    await gateway.proxy(path);
    return until('the trace has a request', async () => (await gateway.admin('GET', `/api/v1/traces/${id}`)).json.data.requests[0]);
}
const withServers = (fn) => withUpstream((req, res) => req.url === '/silent' || res.writeHead(404).end(), (url) => withGateway({ workers: 1 }, (gateway) => fn(gateway, url)));
async function serve(gateway, body) {
    await gateway.module('m', `export async function requestHandler() { ${body}; return new Response('ok'); }`);
    await gateway.put('route', { name: 'r', paths: ['/'], methods: ['GET'], modules: ['m'] });
}

test('an attempt has the path that the upstream got', () => withServers(async (gateway, url) => {
    await gateway.put('service', { name: 's', urls: [`${url}/v2`] });
    await gateway.put('route', { name: 'r', paths: ['/stock/**'], methods: ['GET'], service: 's', stripPath: true });
    const trace = await traceOf(gateway, '/stock/items/0123456789ABCDEF0123?key=hunter2');
    assert.equal(trace.steps.find((s) => s.type === 'upstream').path, '/v2/items/0123456789ABCDEF0123');
    assert.doesNotMatch(JSON.stringify(trace), /hunter2/);
}));

test('each fetch() is a step, without the credentials of its URL', () => withServers(async (gateway, url) => {
    const closed = `http://127.0.0.1:${await freePort()}`;
    await serve(gateway, `
        await fetch('${url}/hooks/${TOKEN}/send?key=hunter2', { method: 'POST', headers: { Authorization: 'hunter2' } });
        await fetch('${closed}/${TOKEN}').catch(() => {});
        fetch('${url}/silent').catch(() => {})`);
    const trace = await traceOf(gateway, '/');
    const calls = trace.steps.filter((s) => s.type === 'fetch');
    assert.deepEqual(calls.map((s) => [s.phase, s.name, s.outcome, s.status]), [
        ['POST', `${url}/hooks/***/send`, 'responded', 404],
        ['GET', `${closed}/***`, 'failed', undefined],
        ['GET', `${url}/silent`, 'unfinished', undefined],
    ]);
    assert.match(calls[1].detail, /refused|connect/i);
    assert.doesNotMatch(JSON.stringify(trace), new RegExp(`hunter2|${TOKEN}`));
}));

test('many calls do not displace the other steps', () => withServers(async (gateway, url) => {
    await serve(gateway, `for (let i = 0; i < 30; i++) await fetch('${url}/' + i)`);
    const { steps, truncated } = await traceOf(gateway, '/');
    assert.deepEqual([steps.filter((s) => s.type === 'fetch').length, steps.at(-1).type, truncated], [24, 'response', true]);
}));

test('a test request says that it withholds secrets', () => withGateway({ workers: 1 }, async (gateway) => {
    await gateway.put('secret', { name: 'key', data: 'hunter2' });
    const run = async (payloadRaw) => (await gateway.admin('POST', '/api/v1/module-run', { modules: [{ name: 'm', payloadRaw }], request: { path: '/' } })).json.data;
    const named = await run('import { getSecret } from "dgate/state"; export const requestHandler = () => new Response(String(getSecret("key")));');
    assert.equal(named.body, 'null');
    assert.match(named.log.join('\n'), /secret key is withheld/);
    const env = await run('export default { fetch: (request: Request, env: any) => new Response(String(env.key)) };');
    assert.match(env.log.join('\n'), /secrets are withheld from env/);
}));
