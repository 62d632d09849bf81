// Sites with several addresses, with variables, and for any host.
import assert from 'node:assert/strict';
import { writeFileSync } from 'node:fs';
import { join } from 'node:path';
import test from 'node:test';
import { cli } from '../lib/cli.mjs';
import { dgate } from '../lib/dgate.mjs';
import { Dnsmasq } from '../lib/dnsmasq.mjs';
import { freePort, request, tlsPortOf, until, withGateway, withUpstream } from '../lib/gateway.mjs';
import { npmProject } from '../lib/npm_project.mjs';

const says = (text, more) => ({ policies: { respond: { text } }, ...more });

async function get(port, host, path = '/') {
    const { status, text } = await request(`http://127.0.0.1:${port}${path}`, { headers: { host } });
    return status === 200 ? text : status;
}

async function reload(gateway, sites) {
    writeFileSync(gateway.file, JSON.stringify({ ...gateway.config, sites }));
    const { status, stderr } = await dgate(gateway.dir, ['reload', '-c', gateway.file]);
    assert.equal(status, 0, stderr);
}

test('each address is served only on its own port and scheme, with one count', () => withUpstream((_, res) => res.end('app'), async (upstream) => {
    const port = await freePort();
    const sites = { [`a.localhost, \${MORE}, http://d.localhost:${port}`]: { upstream, '/few': { rateWindows: ['2/1h'] } } };
    await withGateway({ proxy: { tls: { port: 0 } }, sites }, async (gateway) => {
        const hosts = ['a', 'b', 'c', 'd'].map((name) => `${name}.localhost`);
        assert.deepEqual(await Promise.all(hosts.map((host) => get(gateway.proxyPort, host))), [307, 307, 'app', 404]);
        assert.deepEqual(await Promise.all(hosts.map((host) => get(port, host))), [307, 307, 404, 'app']);
        const secure = await request(`https://127.0.0.1:${await tlsPortOf(gateway)}/few`, { rejectUnauthorized: false, headers: { host: hosts[1] } });
        assert.deepEqual([secure.text, await get(gateway.proxyPort, hosts[2], '/few'), await get(port, hosts[3], '/few')], ['app', 'app', 429]);
        const names = async (kind) => (await gateway.admin('GET', `/api/v1/${kind}`)).json.data.map(({ name }) => name);
        assert.deepEqual([await names('domain'), await names('service')], [hosts, ['a.localhost']]);
        await reload(gateway, { 'a.localhost': upstream });
        assert.deepEqual([await names('domain'), await names('route')], [['a.localhost'], ['a.localhost']]);
    }, { env: { MORE: 'b.localhost,http://c.localhost' } });
}));

for (const where of ['a port of its own', 'proxy.port']) {
    test(`a site for any host on ${where} takes and exposes nothing else`, async () => {
        const written = where === 'proxy.port' ? 80 : await freePort();
        const named = { [`http://named.localhost:${written}`]: { '/only': says('named') } };
        const sites = { [`:${written}`]: { '/': says('any') }, ...named };
        await withGateway({
            proxy: { tls: { port: 0, auto_generate: true } },
            namespaces: [{ name: 'team' }],
            domains: [{ name: 'team', namespace: 'team', patterns: ['*.team.example'], priority: -1000 }],
            routes: [says('hidden', { name: 'hidden', paths: ['/hidden'] })],
            sites,
        }, async (gateway) => {
            const port = written === 80 ? gateway.proxyPort : written;
            const all = () => Promise.all([['x.example'], ['127.0.0.1'], ['[::1]'], ['named.localhost', '/only'], ['named.localhost'],
                ['a.team.example'], ['x.example', '/hidden'], ['x.example', '/only']].map((args) => get(port, ...args)));
            const wanted = ['any', 'any', 'any', 'named', 404, 404, 404, 404];
            assert.deepEqual(await all(), wanted);
            assert.equal((await request(`https://127.0.0.1:${await tlsPortOf(gateway)}/`, { rejectUnauthorized: false })).status, 404);
            for (const [url, route] of [[`x.example:${written}/`, /any-\d+-/], [`named.localhost:${written}/only`, /_only-/]])
                assert.match((await cli(gateway.adminUrl, ['route', 'explain', `http://${url}`])).stdout, route);
            assert.equal((await cli(gateway.adminUrl, ['diff', '-f', gateway.file])).status, 0);
            assert.doesNotMatch(gateway.log, /cannot bind/);

            await reload(gateway, { ...named, [`http://new.localhost:${written}`]: says('new') });
            await until('the site is gone', async () => (await get(port, 'x.example')) === 404 && (await get(port, 'new.localhost')) === 'new');
            await reload(gateway, sites);
            assert.deepEqual(await all(), wanted);
        });
    });
}

test('direct guards hold on every address', async () => {
    const port = await freePort();
    const site = { respond: 'open', '/admin/**': { access: '10.0.0.1' }, '/admin/a': { respond: 'closed' } };
    await withGateway({ sites: { [`:${port}, :80, http://a.localhost`]: site } }, async (gateway) => {
        for (const address of [[port, 'x.example'], [gateway.proxyPort, 'x.example'], [gateway.proxyPort, 'a.localhost']])
            assert.deepEqual([await get(...address, '/admin/a'), await get(...address)], [403, 'open']);
        assert.doesNotMatch(gateway.log, /guard gap/);
    });
});

test('a nested path inherits its guard, and removed paths are deleted, for every form of address', async () => {
    const port = await freePort();
    await withGateway({ proxy: { listener_ports: [String(port)] } }, async (gateway) => {
        const apply = async (sites) => {
            writeFileSync(join(gateway.dir, 'dgate.yaml'), JSON.stringify({ sites }));
            const { stdout, stderr } = await cli(gateway.adminUrl, ['apply', '-f', 'dgate.yaml'], { cwd: gateway.dir });
            return stdout + stderr;
        };
        const site = { upstream: 'localhost:1', policies: { access: { allow: ['10.0.0.0/8'] } }, '/admin/**': { policies: { access: { allow: ['10.0.0.1'] } } } };
        for (const key of ['http://one.localhost', 'http://a.localhost, http://b.localhost', `:${port}`]) {
            assert.doesNotMatch(await apply({ [key]: { ...site, '/admin/api/**': { retries: 1 } } }), /guard gap/, key);
            const nested = (await gateway.admin('GET', '/api/v1/route')).json.data.filter(({ name }) => name.endsWith('_admin_api'));
            assert.deepEqual(nested.map(({ policies }) => policies.access.allow), [['10.0.0.1']], key);
            assert.match(await apply({ [key]: site }), / 1 to delete/, key);
        }
    });
});

test('guesses for any host, and private names in a cluster, get a warning', async (t) => {
    const sites = { 'http://0.0.0.0:81, http://[::]:82, http://_': 'h:1', 'nas.lan': 'h:1' };
    const { stderr } = await dgate(npmProject(t, { 'dgate.yaml': JSON.stringify({ cluster: { enabled: true }, sites }) }), ['expand']);
    assert.match(stderr, /write :81 for any host[^]*write :82 [^]*write :80 [^]*each node has its own CA for nas\.lan/);
});

test('doctor reports an AAAA record without an IPv6 listener', async (t) => {
    const dns = await new Dnsmasq().start([], { 'both.test': ['127.0.0.1', '::1'], 'four.test': '127.0.0.1' });
    t.after(() => dns.remove());
    const sites = { 'http://both.test, http://four.test, http://none.test, http://a.localhost': says('site') };
    for (const [host, wanted] of [['0.0.0.0', ['both.test']], ['::', []]]) {
        await withGateway({ proxy: { host, client_transport: { dns_server: dns.address } }, sites }, async (gateway) => {
            const { data } = (await gateway.admin('GET', '/api/v1/doctor?connect=true')).json;
            assert.deepEqual(data.filter(({ check }) => check === 'ipv6_not_served').map(({ name }) => name), wanted);
        });
    }
});
