// examples/saas-api on two servers. tutorial.test.mjs runs its tests and its CI script.
import assert from 'node:assert/strict';
import { createHmac } from 'node:crypto';
import { once } from 'node:events';
import { cpSync, readdirSync, readFileSync } from 'node:fs';
import http from 'node:http';
import { join } from 'node:path';
import test from 'node:test';
import { dgate } from '../lib/dgate.mjs';
import { withGateway } from '../lib/gateway.mjs';
import { npmProject, writeFiles } from '../lib/npm_project.mjs';

const EXAMPLE = 'examples/saas-api';
const secretOf = (environment) => environment.repeat(8);

// Returns a copy of the example, whose environments have these variables.
function project(t, environments) {
    const dir = npmProject(t, {}, { installed: false });
    cpSync(EXAMPLE, dir, { recursive: true });
    for (const [name, variables] of Object.entries(environments)) {
        const values = { API_ADDRESS: `http://${name}.localhost`, ...variables };
        const text = readFileSync(join(dir, `.env.${name}`), 'utf8').replace(/^(\w+)=.*/gm, (_, key) => `${key}=${values[key] ?? 'http://127.0.0.1:1'}`);
        writeFiles(dir, { [`.env.${name}`]: text });
    }
    return dir;
}

async function run(dir, args) {
    const { status, stdout, stderr } = await dgate(dir, args);
    assert.equal(status, 0, `${args}: ${stdout}${stderr}`);
    return stdout + stderr;
}

async function shard(t, name) {
    const server = http.createServer((req, res) => res.setHeader('Content-Type', 'application/json').end(JSON.stringify({ name, tenant: req.headers['x-dgate-caller'], cost: 3 })));
    await once(server.listen(0, '127.0.0.1'), 'listening');
    const stop = () => server.close().closeAllConnections();
    t.after(stop);
    return { url: `http://127.0.0.1:${server.address().port}`, stop };
}

function token(tenant, plan, secret) {
    const signed = [{ alg: 'HS256' }, { tenant, plan, aud: 'api' }].map((part) => Buffer.from(JSON.stringify(part)).toString('base64url')).join('.');
    return `${signed}.${createHmac('sha256', secret).update(signed).digest('base64url')}`;
}

test('its modules have fewer than 200 lines', () => {
    const text = readdirSync(join(EXAMPLE, 'src')).map((name) => readFileSync(join(EXAMPLE, 'src', name), 'utf8')).join('');
    assert.ok(text.split('\n').length < 200);
});

test("it runs on two servers, and one command finds a tenant's broken shard", (t) => withGateway({ workers: 1 }, (staging) => withGateway({ workers: 1 }, async (production) => {
    const servers = { staging, production };
    const [shared, dedicated, trial] = [await shard(t, 'shared'), await shard(t, 'dedicated'), await shard(t, 'trial')];
    const dir = project(t, {
        staging: { DGATE_ADMIN_API: staging.adminUrl, SHARED_SHARD: trial.url, DEDICATED_SHARD: trial.url, BILLING: trial.url },
        production: { DGATE_ADMIN_API: production.adminUrl, SHARED_SHARD: shared.url, DEDICATED_SHARD: dedicated.url, BILLING: shared.url },
    });
    for (const name of Object.keys(servers)) {
        for (const secret of ['JWT_SECRET', 'WEBHOOK_SECRET']) await run(dir, ['secret', 'create', secret, '--env', name, `data=${secretOf(name)}`]);
        await run(dir, ['apply', '-f', 'dgate.yaml', '--env', name]);
    }
    const get = (name, tenant, plan, path = '/v1/orders', secret = secretOf(name)) =>
        servers[name].proxy(path, { headers: { Host: `${name}.localhost`, Authorization: `Bearer ${token(tenant, plan, secret)}`, 'X-DGate-Caller': 'forged' } });

    assert.deepEqual((await get('staging', 'acme', 'enterprise')).json, { name: 'trial', tenant: 'acme' });
    assert.deepEqual((await get('production', 'acme', 'enterprise')).json, { name: 'dedicated', tenant: 'acme' });
    assert.equal((await get('production', 'acme', 'enterprise', '/v1/orders', secretOf('staging'))).status, 401);

    dedicated.stop();
    assert.equal((await get('production', 'acme', 'enterprise')).status, 502);
    assert.deepEqual((await get('production', 'acme', 'enterprise', '/v1/dashboard')).json, { orders: null, invoices: { name: 'shared', tenant: 'acme' } });
    assert.deepEqual((await get('production', 'globex', 'pro')).json, { name: 'shared', tenant: 'globex' });

    const found = await run(dir, ['failures', '--env', 'production', '--caller', 'acme']);
    assert.match(found, /502 upstream_\w+ +GET \/v1\/orders +by acme/);
    assert.match(found, /refused/i);
    assert.ok(found.includes(new URL(dedicated.url).host), found);
    assert.doesNotMatch(found, /token_invalid/);
    assert.match(await run(dir, ['failures', '--env', 'production', '--caller', 'globex']), /no recent failures match/);
})));
