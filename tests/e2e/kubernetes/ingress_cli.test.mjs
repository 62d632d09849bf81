// dgate-cli without a server: the report on Ingresses, and the generated CRDs.
import assert from 'node:assert/strict';
import { readFileSync } from 'node:fs';
import test from 'node:test';
import { cli } from '../lib/cli.mjs';
import { ingress, policy } from '../lib/ingress.mjs';
import { object, secret } from '../lib/kubernetes.mjs';

const run = (args, input) => cli('http://127.0.0.1:1', args, { input });
const documents = (...objects) => `---\n${objects.map((each) => JSON.stringify(each)).join('\n---\n')}\n---\n`;
const nginx = (path, annotations, spec) => ingress(path, `${path.split('/').at(-1)}.test`, { '/': 'a' }, annotations, { ingressClassName: 'nginx', ...spec });

test("the chart's CRDs are those of the field tables", async () => {
    for (const [kind, plural] of [['Module', 'modules'], ['Policy', 'policies']]) {
        const file = `packaging/helm/dgate/crds/${plural}.yaml`;
        assert.ok((await run(['schema', kind])).stdout === readFileSync(file, 'utf8'), `out of date: dgate-cli schema ${kind} > ${file}`);
    }
    assert.equal((await run('schema Gateway')).status, 2);
});

test('import applies the Policies in the file', async () => {
    const guarded = nginx('shop/i', { 'dgate.io/policies': 'office' });
    assert.match((await run('import - -o table', documents(guarded))).stdout, /Closed: ExtensionNotFound: Policy shop\/office/);
    assert.match((await run('import - -o table', documents(guarded, policy('shop/office', { access: { allow: ['10.0.0.0/8'] } })))).stdout, /1 ok, 0 changed/);
});

test('the manual has every known annotation', () => {
    const page = readFileSync('docs/reference/ingress-annotations.md', 'utf8');
    const names = [...readFileSync('src/control/kube/ingress/annotations.def', 'utf8').matchAll(/^ANNOTATION\("(.*?)"/gm)].map(([, name]) => name);
    assert.ok(names.length > 100);
    assert.deepEqual(names.filter((name) => !page.includes(`\`${name}\``)), []);
});

test('the manual has every directive of snippets', () => {
    const page = readFileSync('docs/reference/ingress-annotations.md', 'utf8');
    const names = [...readFileSync('src/control/kube/ingress/snippet_directives.def', 'utf8').matchAll(/^DIRECTIVE\("(.*?)"/gm)].map(([, name]) => name);
    assert.ok(names.length > 40);
    assert.deepEqual(names.filter((name) => !page.includes(`\`${name}\``)), []);
});

test('import reports what Ingresses would lose', async () => {
    const basic = (name) => ({ 'auth-type': 'basic', 'auth-secret': name, 'auth-secret-type': name === 'map' ? 'auth-map' : 'auth-file' });
    const { status, stdout } = await run('import -o json -', documents(
        nginx('shop/fine', { ...basic('map'), 'auth-tls-secret': 'shop/ca', 'proxy-buffering': 'on' }, { tls: [{ hosts: ['fine.test'], secretName: 'tls' }] }),
        nginx('alias', { 'mirror-host': 'x.test' }), nginx('shop/snippet', { 'server-snippet': 'internal;' }),
        nginx('shop/des', basic('des')), secret('shop/des', { auth: 'ada:abJnggxhB/yWI' }),
        { ...nginx('shop/old', {}), apiVersion: 'extensions/v1beta1' },
        ingress('shop/internal', 'fine.test', { '/': 'a' }, {}, { ingressClassName: 'internal' })));
    const report = JSON.parse(stdout);
    assert.deepEqual(report.ingresses.map(({ name, outcome, findings }) => [name, outcome, ...findings.map((each) => each.reason)].join(' ')), [
        'shop/fine ok', 'default/alias changed AnnotationIgnored', 'shop/snippet closed Closed', 'shop/des closed CredentialsIgnored Closed',
        'shop/old closed Invalid', 'shop/internal ok']);
    assert.deepEqual(report.assumedSecrets.sort(), ['shop/ca', 'shop/map', 'shop/tls']);
    assert.equal(status, 1);
});

test('import names the intended differences that concern the file', async () => {
    const { stdout, stderr } = await run('import -o json -', documents(nginx('shop/a', { 'limit-rps': '5' }), nginx('shop/b', { 'proxy-body-size': '1m' })));
    const countOf = (pattern) => JSON.parse(stdout).differences.find(({ message }) => pattern.test(message))?.ingresses;
    assert.deepEqual([/normalized/, /429/, /1 MiB/, /canary/].map(countOf), [2, 1, 1, undefined]);
    assert.match(stderr, /unlike ingress-nginx: rate and connection limits respond with 429, not 503 \(Ingresses: 1\)/);
    const map = object('v1', 'ConfigMap', 'nginx/controller', { data: { 'ssl-protocols': 'TLSv1.3' } });
    assert.deepEqual(JSON.parse((await run('import -o json -', documents(map))).stdout).globalGuards, ['ConfigMap nginx/controller: ssl-protocols']);
});

test('import reads the values of annotations, and the ConfigMap, for the differences', async () => {
    const { stdout } = await run('import -o json -', documents(
        object('v1', 'ConfigMap', 'nginx/controller', { data: { 'proxy-body-size': '0', 'limit-req-status-code': '429' } }),
        nginx('shop/a', { canary: 'false', 'use-regex': 'false', 'limit-rps': '0', 'auth-url': 'https://auth.svc.example.com/' }),
        nginx('shop/b', { 'auth-url': 'https://auth.shop.svc:8443/' })));
    const { differences, configMaps } = JSON.parse(stdout);
    const countOf = (pattern) => differences.find(({ message }) => pattern.test(message))?.ingresses ?? 0;
    assert.deepEqual([/canary/, /use-regex/, /429/, /1 MiB/, /trusted certificate/].map(countOf), [0, 0, 0, 0, 1]);
    assert.equal(configMaps[0].keys[1].outcome, 'unneeded');
});

test('import names ssl-passthrough, unless the controller in the file enables it', async () => {
    const passing = nginx('shop/a', { 'ssl-passthrough': 'true' });
    const controller = object('apps/v1', 'Deployment', 'nginx/controller', { spec: { template: { spec: { containers: [{ args: ['--enable-ssl-passthrough'] }] } } } });
    assert.match((await run('import -', documents(passing))).stdout, /^shop\/a: changed\n {2}PassthroughApplies: .*ingress.sslPassthrough/);
    assert.match((await run('import -', documents(passing, controller))).stdout, /^shop\/a: ok/);
});

test('import reads a List, and fails for a guard in the ConfigMap of ingress-nginx', async () => {
    const list = (...items) => JSON.stringify({ apiVersion: 'v1', kind: 'List', items });
    const fine = await run('import -', list(nginx('shop/a', { 'mirror-host': 'x' })));
    assert.deepEqual([fine.status, fine.stdout], [0, 'shop/a: changed\n  AnnotationIgnored: mirror-host: no translation\n0 ok, 1 changed, 0 closed\n']);
    const map = object('v1', 'ConfigMap', 'nginx/controller', { data: { 'global-auth-url': 'http://auth.test' } });
    const lost = await run('import -o json -', list(nginx('shop/a', {}), map));
    assert.deepEqual([lost.status, JSON.parse(lost.stdout).globalGuards], [1, ['ConfigMap nginx/controller: global-auth-url']]);
    for (const [args, input] of [['import -', list(secret('shop/a', {}))], ['import --values -', list(nginx('shop/a', {}))], ['import --split out -', list(nginx('shop/a', {}))], ['import -', 'apiVersion: v1\n---\n[']])
        assert.equal((await run(args, input)).status, 2, input);
});

test('import turns the ConfigMap of ingress-nginx into chart values, and names every key', async () => {
    const map = (name, data) => object('v1', 'ConfigMap', `nginx/${name}`, { data });
    const outcomes = async (...objects) => JSON.parse((await run('import -o json -', documents(...objects))).stdout).configMaps.flatMap(({ keys }) => keys.map((each) => `${each.key} ${each.outcome}`));
    const data = {
        'use-proxy-protocol': 'true', 'proxy-real-ip-cidr': '10.0.0.0/8,192.0.2.1', 'proxy-read-timeout': '600', 'proxy-send-timeout': '900', 'proxy-body-size': '8m',
        'proxy-connect-timeout': '9', 'client-header-timeout': '20', 'keep-alive': '90', 'upstream-keepalive-timeout': '50', 'http2-max-concurrent-streams': '64',
        'max-worker-connections': '4096', 'large-client-header-buffers': '4 32k', 'worker-processes': '3', 'worker-shutdown-timeout': '240s', 'error-log-level': 'notice',
        'disable-access-log': 'false', 'hsts-max-age': '60', 'add-headers': 'nginx/headers',
    };
    const { status, stdout, stderr } = await run('import --values -o json -', documents(map('controller', data), map('headers', { 'X-Team': 'a' }), map('app', { color: 'red' })));
    assert.deepEqual([status, JSON.parse(stdout)], [0, {
        proxyProtocol: true, clientIpHeader: 'none', trustedProxies: ['10.0.0.0/8', '192.0.2.1'], workers: 3, logLevel: 'info', shutdown: { graceSeconds: 240 },
        config: {
            limits: {
                request_timeout_ms: 600000, upstream_idle_timeout_ms: 900000, request_body_max: 8 << 20, connect_timeout_ms: 9000, header_timeout_ms: 20000,
                client_idle_timeout_ms: 90000, upstream_keepalive_ms: 50000, http2_streams: 64, client_connections: 4096, request_line_max: 32768, header_max: 131072,
            },
            proxy: { access_log: 'text', global_headers: { 'Strict-Transport-Security': 'max-age=60; includeSubDomains', 'X-Team': 'a' } },
        },
    }]);
    assert.equal(stderr.match(/: translated: /g).length, Object.keys(data).length);
    assert.deepEqual(await outcomes(
        map('controller', { 'use-forwarded-headers': 'true', 'ssl-protocols': 'TLSv1.3', 'keep-alive': '0', 'proxy-body-size': 'x', 'proxy-buffer-size': '8k', 'block-cidrs': '', future: '1' }),
        map('tcp', { 22: 'git/shell:22' })),
    ['use-forwarded-headers lost', 'ssl-protocols guard', 'keep-alive lost', 'proxy-body-size lost', 'proxy-buffer-size unneeded', 'block-cidrs unneeded', 'future lost', '22 lost']);
    const unlisted = await run('import --values -', documents(map('controller', { 'use-proxy-protocol': 'true' })));
    assert.match(unlisted.stderr, /use-proxy-protocol.*: lost: proxyProtocol needs trustedProxies: set it to the ranges of your load balancers/);
    assert.equal((await run('import --values -', documents(map('a', data), map('b', data)))).status, 2);
});
