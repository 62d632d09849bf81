// "dgate import traefik".
import assert from 'node:assert/strict';
import { mkdirSync, rmSync, writeFileSync } from 'node:fs';
import { join } from 'node:path';
import test, { after } from 'node:test';
import { parse } from 'yaml';
import { dgate } from '../lib/dgate.mjs';
import { ADMIN, ADMIN_KEY, MockDocker, startProvider } from '../lib/docker.mjs';
import { temporaryDirectory, until, withGateway, withUpstream } from '../lib/gateway.mjs';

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
    for (const part of ['host: "::"', 'traefik.entryPoints.web.address=:80', 'web.http.middlewares=sso', 'https-8443', 'email: "${MAIL}"', 'traefik.certificatesresolvers.le'])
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

test('the server checks the output', async () => {
    const { status, stdout, stderr } = await imported('providers: { docker: {} }\nentryPoints: { taken: { address: ":9080" } }');
    assert.deepEqual([status, parse(stdout).listeners[0].port], [1, 9080]);
    assert.match(stderr, /9080.*\ndgate: the server rejects the output/);
});

test('flags are rejected beside a file that replaces them', async () => {
    const { status, stdout, stderr } = await imported('services: { a: { image: traefik, command: --providers.docker, volumes: ["./traefik.yml:/traefik.yml"] } }');
    assert.deepEqual([status, stdout], [2, '']);
    assert.match(stderr, /import its traefik.yml/);
});

test('the file provider and a DNS challenge reach the routers', () => withUpstream((request, response) => response.end(request.headers['x-service']), async (upstream) => {
    mkdirSync(join(dir, 'conf/more'), { recursive: true });
    writeFileSync(join(dir, 'conf/users'), '# staff\nadmin:$apr1$H6uskkkW$IgXLP6ewTrSuBkTrqE8wj/\n');
    writeFileSync(join(dir, 'conf/more/login.toml'), '[http.middlewares.login.basicAuth]\nusersFile = "/rules/users"\n[tls.options.mtls.clientAuth]\ncaFiles = ["/ca"]');
    writeFileSync(join(dir, 'conf/a.yml'), `
tls: { options: { modern: { minVersion: VersionTLS13 } } }
http:
  serversTransports: { inner: { serverName: inner.test } }
  middlewares:
    staff: { chain: { middlewares: [note, login, token] } }
    token: { headers: { customRequestHeaders: { X-Service: Bearer hidden } } }
    note: { headers: { customResponseHeaders: { X-Note: "{{env "NOTE"}}, ${'long'.repeat(50)}" } } }`);
    const { status, stdout, stderr } = await imported(`
services:
  proxy:
    image: traefik
    volumes: ["./conf:/rules:ro"]
    command: >
      --providers.docker --providers.file.directory=/rules --entrypoints.web.address=:80 --entrypoints.tls.address=:443 --entrypoints.odd.address=:444
      --entrypoints.tls.http.tls.certresolver=le --entrypoints.tls.http.tls.domains[0].main=a.example.com --entrypoints.tls.http.tls.domains[0].sans=*.a.example.com
      --certificatesresolvers.le.acme.dnschallenge.provider=pdns --certificatesresolvers.le.acme.dnschallenge.delaybeforecheck=9`);
    assert.equal(status, 0, stderr);
    assert.match(stderr, /odd: assumed to be plain HTTP[^]*PDNS_API_KEY/);
    const { namespaces, domains, secrets, collections, documents } = parse(stdout.replace(/\$\{\w+\}/g, upstream));
    assert.deepEqual(domains[1].patterns, ['a.example.com', '*.a.example.com']);
    const config = { workers: 1, admin: ADMIN, proxy: { tls: { port: 0 } }, acme: { directory: upstream.replace('http', 'https') }, namespaces, domains, secrets, collections, documents };
    await withGateway(config, async (gateway) => {
        const docker = await new MockDocker().listen(0);
        const start = (name, options, more) => docker.run(name, {
            'traefik.enable': 'true', ...more,
            ...Object.fromEntries(Object.entries({ rule: `Host(\`${name}.example.com\`)`, ...options }).map(([key, value]) => [`traefik.http.routers.${name}.${key}`, value])),
        }, { network: 'host', port: Number(new URL(upstream).port) });
        start('staff', { entrypoints: 'web', middlewares: 'staff@file' });
        start('mtls', { 'tls.options': 'mtls@file' });
        start('own', { 'tls.options': 'modern@file', 'tls.certresolver': 'le' }, { 'traefik.http.services.s.loadbalancer.server.scheme': 'https', 'traefik.http.services.s.loadbalancer.serverstransport': 'inner@file' });
        const provider = startProvider(docker, gateway);
        try {
            await until('a router is closed', () => /mtls is closed: .*clientAuth/.test(provider.log));
            const visit = (headers) => gateway.proxy('/', { headers: { host: 'staff.example.com', ...headers } });
            const read = async (path) => (await gateway.admin('GET', `/api/v1/${path}`, undefined, { headers: { 'X-DGate-Key': ADMIN_KEY } })).json.data;
            assert.equal((await visit()).status, 401, provider.log);
            const response = await visit({ authorization: `Basic ${btoa('admin:test')}` });
            assert.deepEqual([response.status, response.headers['x-note']], [200, `${upstream}, ${'long'.repeat(50)}`]);
            assert.equal(response.text, 'Bearer hidden');
            const { token } = (await gateway.admin('PUT', '/api/v1/token', { name: 'viewer', roles: 'docker:viewer' }, { headers: { 'X-DGate-Key': ADMIN_KEY } })).json.data;
            const { text } = await gateway.admin('GET', '/api/v1/export?namespace=docker', undefined, { headers: { authorization: `Bearer ${token}` } });
            assert.match(text, /longlong/);
            assert.doesNotMatch(text, /apr1|hidden/);
            assert.equal((await read('domain/docker/own.example.com@docker'))?.dns01.name, 'dgate:dns-powerdns', provider.log);
            assert.equal((await read('service/docker/own@docker')).tlsServerName, 'inner.test');
            await gateway.stop();
            gateway.config.documents.find(({ id }) => id === 'user:admin').id = 'user:other';
            await Object.assign(gateway, { exit: undefined, log: '' }).start();
            for (const [user, expected] of [['admin', 401], ['other', 200]]) assert.equal((await visit({ authorization: `Basic ${btoa(`${user}:test`)}` })).status, expected, user);
        } finally {
            await provider.stop();
            docker.close();
        }
    });
}));

test('the import fails for what may hide a guard', async () => {
    for (const [text, reason] of [
        [undefined, /nothing is at .*dynamic.yml/],
        ['tls: { options: { default: { clientAuth: { caFiles: [ca.pem] } } } }', /default have clientAuth/],
        ['http: [', /dynamic.yml: not read/],
        ['{{ range $i := until 3 }}', /only env/],
        ['http: { routers: { a: { rule: b } } }', /routers and certificates are not translated/],
        ['http: { middlewares: { a: { compress: {} }, A: { compress: {} } } }', /defined twice/],
        ['http: { middlewares: { a: { plugin: { ban: { key: hidden } } } } }', /a@file: the type plugin/],
        ['http: { middlewares: { a: { digestAuth: { users: ["a:b:hidden"] } }, b: { basicAuth: { users: ["a:hidden"] } }, c: { forwardAuth: { tls: { key: hidden } } } } }', /digestauth[^]*USER:HASH[^]*tls.key/],
    ]) {
        if (text) writeFileSync(join(dir, 'dynamic.yml'), text);
        const { status, stdout, stderr } = await imported('providers: { docker: {}, file: { filename: /etc/traefik/dynamic.yml } }');
        assert.equal(status, 1, stderr);
        assert.match(stderr, reason);
        assert.doesNotMatch(stdout, /hidden/);
    }
});
