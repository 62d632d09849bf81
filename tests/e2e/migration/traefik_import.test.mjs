// "dgate import traefik".
import assert from 'node:assert/strict';
import { rmSync, writeFileSync } from 'node:fs';
import { join } from 'node:path';
import test, { after } from 'node:test';
import { dgate } from '../lib/dgate.mjs';
import { temporaryDirectory } from '../lib/gateway.mjs';

const dir = temporaryDirectory();
after(() => rmSync(dir, { recursive: true }));

function imported(text) {
    writeFileSync(join(dir, 'input.yaml'), text);
    return dgate(dir, ['import', 'traefik', 'input.yaml']);
}

test('the flags of a Compose file become a valid file, with the guards of the entry points', async () => {
    const { status, stdout, stderr } = await imported(`
services:
  proxy:
    image: traefik:v3
    command: >
      --providers.docker --entryPoints.web.address :80 --entrypoints.web.http.middlewares=office,sso --entrypoints.staff.address=:8443
      --certificatesresolvers.le.acme.email=\${MAIL:?set it} --certificatesresolvers.le.acme.caserver=http://ca.test/directory`);
    assert.equal(status, 0, stderr);
    assert.match(stderr, /traefik.enable=true/);
    for (const part of ['traefik.entryPoints.web.address=:80', 'web.http.middlewares=sso', 'https-8443', 'email: "${MAIL}"', 'traefik.certificatesresolvers.le'])
        assert.ok(stdout.includes(part), `${part} in\n${stdout}`);
    writeFileSync(join(dir, 'dgate.yaml'), stdout.replace('/var/lib/dgate', dir));
    const checked = await dgate(dir, ['check'], { env: { ADMIN_KEY: 'the-admin-key-of-this-test', MAIL: 'a@example.com' } });
    assert.equal(checked.status, 0, checked.stderr);
});

test('an entry point of traefik.yml keeps an option that closes it', async () => {
    const { status, stdout, stderr } = await imported(`
providers: { docker: {} }
entryPoints:
  secure: { address: ":443", http: { tls: { options: mtls@file } } }
  local: { address: "127.0.0.1:8000" }`);
    assert.equal(status, 1);
    assert.match(stderr, /entry point secure: the option http.tls.options is not supported[^]*entry point local: its address/);
    assert.match(stdout, /secure.http.tls.options=mtls@file/);
    assert.doesNotMatch(stdout, /listeners/);
});

test('flags are rejected beside a file that replaces them', async () => {
    const { status, stdout, stderr } = await imported('services: { a: { image: traefik, command: --providers.docker, volumes: ["./traefik.yml:/traefik.yml"] } }');
    assert.deepEqual([status, stdout], [2, '']);
    assert.match(stderr, /import its traefik.yml/);
});
