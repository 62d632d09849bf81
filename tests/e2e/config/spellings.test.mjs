// Keys that the loaders read themselves take any letter case, as the fields of resources do.
import assert from 'node:assert/strict';
import { writeFileSync } from 'node:fs';
import { join } from 'node:path';
import test from 'node:test';
import { cli } from '../lib/cli.mjs';
import { withGateway } from '../lib/gateway.mjs';

const SOURCE = 'export const requestHandler = () => { const NAME = "own"; return new Response(`${NAME}`); };';
const route = (name) => ({ name, paths: [`/${name}`], modules: [name] });

async function apply(gateway, file, command = 'apply', env = {}) {
    writeFileSync(join(gateway.dir, 'f.json'), JSON.stringify(file));
    return cli(gateway.adminUrl, `${command} -f f.json`, { cwd: gateway.dir, env: { NAME: 'variable', ...env } });
}

test('sources, files, data and the lists of proxy', () => withGateway({
    workers: 1, modules: [{ name: 'served', PayloadRaw: SOURCE }], routes: [route('served')],
}, async (gateway) => {
    writeFileSync(join(gateway.dir, 'm.js'), SOURCE);
    const applied = await apply(gateway, {
        Modules: [{ name: 'raw', PayloadRaw: SOURCE }, { name: 'file', PAYLOAD_FILE: 'm.js' }],
        secrets: [{ name: 'given', Data: 'value' }, { name: 'read', DataFile: 'm.js' }],
        Proxy: { InitResources: { routes: [route('raw'), { ...route('file'), policies: { headers: { response: { set: { Payload: '${NAME}' } } } } }] } },
    });
    assert.match(applied.stdout, /6 to create/, applied.stderr);
    for (const path of ['/served', '/raw', '/file']) assert.equal((await gateway.proxy(path)).text, 'own');
    assert.equal((await gateway.proxy('/file')).headers.payload, 'variable');
    assert.match((await apply(gateway, { modules: [{ name: 'm', PayloadFile: 'm.js', PAYLOAD_RAW: SOURCE }] })).stderr, /must not be given together with payloadRaw/);

    for (const [key, value] of [['exact', true], ['set', 's']]) {
        const misspelt = await apply(gateway, { [`${key}x`]: value, routes: [] });
        assert.match(misspelt.stderr, new RegExp(`unknown key; did you mean ${key}\\?`));
        assert.equal(misspelt.status, 2);
    }

    const salted = { services: [{ name: 's', urls: ['http://127.0.0.1:1'], sticky: { cookie: 'c', salt: '${NAME}' } }] };
    assert.equal((await apply(gateway, salted, 'apply', { NAME: 'the-first-value-of-it' })).status, 0);
    const plan = await apply(gateway, salted, 'diff', { NAME: 'the-second-value-of-it' });
    assert.match(plan.stdout, /hidden, changed/);
    assert.doesNotMatch(plan.stdout, /value-of-it/);
    const wrong = { services: [{ name: 's', urls: ['http://127.0.0.1:1'], balance: '${API_TOKEN}' }] };
    assert.match((await apply(gateway, wrong, 'diff', { API_TOKEN: 'unseen' })).stderr, /^(?![^]*unseen)[^]*balance: .*\*{6}/);
}, { env: { NAME: 'variable' } }));
