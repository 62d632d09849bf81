// Every kind of subrequest shows the guards of its target what a direct request on the same connection shows.
import assert from 'node:assert/strict';
import { X509Certificate } from 'node:crypto';
import { once } from 'node:events';
import { readFileSync } from 'node:fs';
import http from 'node:http';
import https from 'node:https';
import { join } from 'node:path';
import test, { after, before } from 'node:test';
import { TestCa } from '../lib/certificates.mjs';
import { freePort, Gateway, request, tlsPortOf, until } from '../lib/gateway.mjs';

const HOST = 'closed.example.test';
const ADDRESS = '127.0.0.7';
const VARIABLES = { 'X-Subject': '{clientCert.subject}', 'X-Issuer': '{clientCert.issuer}', 'X-Status': '{clientCert.status}', 'X-Pem': '{clientCert.pem}', 'X-Address': '{client}' };
const SEEN = [...Object.keys(VARIABLES), 'X-Module', 'Client-Cert', 'X-Forwarded-Proto', 'X-Forwarded-Port', 'X-Real-IP'].map((name) => name.toLowerCase());
const TARGETS = ['seen', 'subject', 'depth', 'allowed', 'denied', 'checked', 'inner'];

// The modules request /t/NAME for each name in the query, and report the statuses to the upstream.
const RUN = (url) => `async function run(ctx, query) {
    const { id, names, gate } = Object.fromEntries(new URLSearchParams(query));
    if (gate) await fetch("${url}/gate/" + id);
    const statuses = [];
    for (const name of names.split(",")) statuses.push((await ctx.fetchRoute("/t/" + name + "?" + id)).status);
    await fetch("${url}/report/" + id + "?" + statuses);
    return new Response("done");
}`;
const KINDS = {
    handler: 'export const requestHandler = (ctx) => run(ctx, ctx.request().headers.get("x-query"));',
    program: 'export default { fetch: (q, env, ctx) => run(ctx, q.headers.get("x-query")) };',
    nested: 'export default { fetch: (q, env, ctx) => ctx.fetchRoute("/via/program", { headers: q.headers }) };',
    later: 'export default { fetch(q, env, ctx) { ctx.waitUntil(run(ctx, q.headers.get("x-query") + "&gate=1")); return new Response("soon"); } };',
    finished: `export const requestHandler = () => new Response("soon");
        export const requestFinished = (ctx) => run(ctx, ctx.request().headers.get("x-query") + "&gate=1");`,
    abandoned: 'export default { fetch(q, env, ctx) { const work = run(ctx, q.headers.get("x-query") + "&gate=1"); ctx.waitUntil(work); return work; } };',
};

const gates = new Map();
const reports = new Map();
const seen = new Map();
const upstream = http.createServer((req, res) => {
    const [, kind, name, query] = /^\/(\w+)\/?([^?]*)\??(.*)/.exec(req.url);
    if (kind === 'gate') return gates.set(name, res);
    if (kind === 'report') reports.set(name, query.split(',').map(Number));
    if (kind === 'check' && req.headers['client-cert'] === undefined) res.statusCode = 403;
    if (kind === 't' && name === 'seen') seen.set(query, SEEN.map((header) => req.headers[header]));
    return res.end('ok');
});

let gateway;
let servers;
let clientCa;
let clients;
let ports;
let count = 0;

// Returns a certificate whose chain has one intermediate CA.
function issueBelowIntermediate(ca) {
    for (const [name, issuer] of [['middle', 'ca'], ['far', 'middle']]) {
        ca.run('req', '-x509', '-newkey', 'ec', '-pkeyopt', 'ec_paramgen_curve:P-256', '-nodes', '-subj', `/CN=${name}`,
            '-keyout', `${name}.key`, '-out', `${name}.pem`, '-CA', `${issuer}.pem`, '-CAkey', `${issuer}.key`);
    }
    const read = (file) => readFileSync(join(ca.dir, file), 'utf8');
    return { cert: read('far.pem') + read('middle.pem'), key: read('far.key') };
}

before(async () => {
    await once(upstream.listen(0, '127.0.0.1'), 'listening');
    const url = `http://127.0.0.1:${upstream.address().port}`;
    [servers, clientCa] = [new TestCa(), new TestCa()];
    const { certFile, keyFile, cert, key } = servers.issue([HOST]);
    const ada = clientCa.issue(['ada']);
    clients = { ada: { cert: ada.cert, key: ada.key }, far: issueBelowIntermediate(clientCa), anonymous: {} };
    const port = await freePort();
    gateway = await new Gateway({ workers: 1, proxy: { listener_ports: [String(port)], tls: { port: 0, cert_file: certFile, key_file: keyFile } } }).start();
    ports = { main: await tlsPortOf(gateway), listener: port };
    await gateway.put('domain', { name: 'closed', patterns: [HOST], clientCa: clientCa.cert, clientCert: 'optional' });
    await gateway.put('listener', { name: 'own', port, protocol: 'https', hosts: [HOST], namespaces: ['default'], cert, key });
    await gateway.put('service', { name: 'up', urls: [url] });
    await gateway.module('show', 'export const requestModifier = (ctx) => { const q = ctx.request(); q.headers.set("X-Module", q.clientCertificate?.subject ?? "none"); };');
    for (const [kind, source] of Object.entries(KINDS)) await gateway.module(kind, `${RUN(url)}\n${source}`);
    for (const [prefix, listeners] of [['main', []], ['listener', ['own']]]) {
        const route = (name, path, more) => gateway.put('route', { name: `${prefix}-${name}`, paths: [path], methods: ['GET'], listeners, ...more });
        const target = (name, policies, more) => route(name, `/t/${name}`, { service: 'up', policies, ...more });
        await target('seen', { headers: { request: { set: VARIABLES } } }, { modules: ['show'] });
        await target('subject', { access: { clientSubject: 'CN=ada' } });
        await target('depth', { access: { clientIntermediates: 0 } }, { tags: ['accept:certificate_not_required'] });
        await target('allowed', { access: { allow: [ADDRESS] } });
        await target('denied', { access: { deny: [ADDRESS] } });
        await target('checked', { auth: { forward: { url: `${url}/check`, requestHeaders: ['Client-Cert'] } } });
        if (prefix === 'listener') await target('inner', {});
        for (const kind of Object.keys(KINDS)) await route(kind, `/via/${kind}`, { modules: [kind] });
        await route('mcp', '/mcp', { methods: ['POST'], policies: { mcp: { tools: [`${prefix}-subject`, `${prefix}-depth`, `${prefix}-denied`] } } });
    }
});

after(async () => {
    await gateway?.remove();
    upstream.closeAllConnections();
    upstream.close();
});

const optionsOf = (client, headers) => ({ agent: false, ca: servers.cert, servername: HOST, localAddress: ADDRESS, ...clients[client], headers: { Host: HOST, ...headers } });
const send = (port, client, path, headers, more) => request(`https://127.0.0.1:${ports[port]}${path}`, { ...optionsOf(client, headers), ...more });

// Returns the statuses of the subrequests. Those behind a gate begin after the client's connection has closed.
async function through(kind, port, client, names, whileClosed) {
    const id = `r${++count}`;
    const req = https.get(`https://127.0.0.1:${ports[port]}/via/${kind}`, optionsOf(client, { 'X-Query': `id=${id}&names=${names}` }), (res) => res.resume());
    const closed = new Promise((done) => req.on('error', () => {}).on('close', done));
    if (KINDS[kind].includes('gate=1')) {
        const gate = await until('the module waits', () => gates.get(id));
        if (kind === 'abandoned') req.destroy();
        await closed;
        await send(port, client === 'far' ? 'ada' : 'far', '/t/seen'); // another connection reuses the memory
        await whileClosed?.();
        gate.end();
    }
    return { statuses: await until(`the report of ${kind}`, () => reports.get(id)), headers: seen.get(id) };
}

for (const port of ['main', 'listener']) {
    for (const [client, expected] of Object.entries({ ada: [200, 200, 200, 200, 403, 200], far: [200, 403, 403, 200, 403, 200], anonymous: [200, 403, 200, 200, 403, 403] })) {
        test(`subrequests of the client ${client} on the ${port} port equal its direct requests`, async () => {
            const statuses = [];
            for (const name of TARGETS) statuses.push((await send(port, client, `/t/${name}?direct`)).status);
            assert.deepEqual(statuses, [...expected, port === 'listener' ? 200 : 404]);
            const headers = seen.get('direct');
            if (client !== 'anonymous') assert.equal(headers[0], new X509Certificate(clients[client].cert).subject);
            for (const kind of Object.keys(KINDS)) assert.deepEqual(await through(kind, port, client, TARGETS), { statuses, headers }, kind);

            for (const name of ['subject', 'depth', 'denied']) {
                const body = JSON.stringify({ jsonrpc: '2.0', id: 1, method: 'tools/call', params: { name: `${port}-${name}`, arguments: {} } });
                const mcp = { 'Content-Type': 'application/json', Accept: 'application/json, text/event-stream', 'MCP-Protocol-Version': '2025-06-18' };
                const { text } = await send(port, client, '/mcp', mcp, { method: 'POST', body });
                assert.equal(text.includes('"text":"ok"'), statuses[TARGETS.indexOf(name)] === 200, `the tool ${name}: ${text}`);
            }
        });
    }
}

test('a certificate of a CA that was replaced after the handshake does not count', async () => {
    const replace = () => gateway.put('domain', { name: 'closed', patterns: [HOST], clientCa: new TestCa().cert, clientCert: 'optional' });
    assert.deepEqual((await through('later', 'main', 'ada', ['subject', 'depth'], replace)).statuses, [421, 421]);
});
