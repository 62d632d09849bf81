// A server that lacks a built-in module which its store names.
import assert from 'node:assert/strict';
import { readFileSync, writeFileSync } from 'node:fs';
import { join } from 'node:path';
import test from 'node:test';
import { Gateway, SERVER, temporaryDirectory, withUpstream } from '../lib/gateway.mjs';

// Returns a copy of the server in which these modules have other names.
function serverWithout(dir, names) {
    const bytes = readFileSync(SERVER);
    for (const name of names) {
        assert.ok(bytes.includes(`${name}\0`), name);
        for (let at; (at = bytes.indexOf(`${name}\0`)) >= 0;) bytes.write('0', at + name.length - 1);
    }
    writeFileSync(join(dir, 'dgate-server'), bytes, { mode: 0o755 });
    return join(dir, 'dgate-server');
}

const seen = [];
const upstream = (req, res) => {
    seen.push(req.url);
    res.end('{"active":true,"sub":"ada","aud":"shop"}');
};

test('a server that lacks a built-in module serves no route without it', () => withUpstream(upstream, async (url) => {
    const dir = temporaryDirectory();
    const waf = { name: 'dgate:waf', options: { url } };
    const introspection = { name: 'dgate:introspection', options: { url, clientId: 'c', clientSecret: 'key', audience: 'shop' } };
    const routes = {
        listed: { modules: [waf] },
        authenticated: { policies: { auth: { module: introspection, optional: true } } },
        signed: { policies: { upstreamModifier: { name: 'dgate:upstream-auth', options: { type: 'secret', service: 'up', secret: 'key' } } } },
        plain: {},
    };
    async function statuses(gateway) {
        const all = [];
        for (const name of Object.keys(routes)) all.push((await gateway.proxy(`/${name}`, { headers: { Authorization: 'Bearer t' } })).status);
        for (const path of ['/covered', '/responds']) all.push((await gateway.proxy(path, { headers: { Host: 'shop.test' } })).status);
        return all;
    }

    let gateway = await new Gateway({ workers: 1 }, { dir }).start();
    try {
        await gateway.put('secret', { name: 'key', data: 'value' });
        await gateway.put('service', { name: 'up', urls: [url] });
        for (const [name, fields] of Object.entries(routes)) await gateway.put('route', { name, paths: [`/${name}`], service: 'up', ...fields });
        await gateway.put('namespace', { name: 'shop', modules: [waf] });
        await gateway.put('domain', { name: 'shop', namespace: 'shop', patterns: ['shop.test'] });
        await gateway.put('service', { name: 'up', namespace: 'shop', urls: [url] });
        await gateway.put('route', { name: 'covered', namespace: 'shop', paths: ['/covered'], service: 'up' });
        await gateway.put('route', { name: 'responds', namespace: 'shop', paths: ['/responds'], policies: { respond: { status: 200 } } });
        await gateway.put('domain', { name: 'rest', namespace: 'default', patterns: ['127.0.0.1'] });
        assert.deepEqual(await statuses(gateway), [200, 200, 200, 200, 200, 200]);
        await gateway.stop();

        const command = [serverWithout(dir, ['dgate:waf', 'dgate:introspection', 'dgate:upstream-auth'])];
        gateway = await new Gateway({ workers: 1 }, { dir, command }).start();
        seen.length = 0;
        assert.deepEqual(await statuses(gateway), [500, 503, 503, 200, 500, 500]);
        assert.deepEqual(seen, ['/plain']);
    } finally {
        await gateway.remove();
    }
}));
