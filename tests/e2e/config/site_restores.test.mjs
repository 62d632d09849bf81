// After a start or reload, a site equals its file, whatever a restore or another node has brought back.
import assert from 'node:assert/strict';
import { createHash } from 'node:crypto';
import { writeFileSync } from 'node:fs';
import { join } from 'node:path';
import { describe, test } from 'node:test';
import { TestCa } from '../lib/certificates.mjs';
import { settled, withServers } from '../lib/cluster.mjs';
import { dgate } from '../lib/dgate.mjs';
import { temporaryDirectory, until, withGateway } from '../lib/gateway.mjs';

const site = (paths) => ({ 'http://app.test': { respond: 'ok', '/admin/**': { auth: { keys: { ci: 'k'.repeat(32) } } }, ...paths } });
const OPEN = site({ '/admin/export': { auth: false } });
const access = { allow: ['10.0.0.0/8'] };
const statuses = (node, ...paths) => Promise.all(paths.map(async (path) => (await node.proxy(path, { headers: { host: 'app.test' } })).status));
const doctor = async (node) => JSON.stringify(await call(node, 'GET', 'doctor'));
const restore = async (node, backup) => String((await call(node, 'POST', 'restore', backup)).warnings);

async function call(node, method, path, body) {
    const response = await node.admin(method, `/api/v1/${path}`, body);
    assert.equal(response.status, 200, response.text);
    return response.json;
}

async function reload(node, sites = node.config.sites, status = 0) {
    node.config.sites = sites;
    writeFileSync(node.file, JSON.stringify(node.config));
    const result = await dgate(node.dir, ['reload', '-c', node.file]);
    assert.equal(result.status, status, result.stderr);
    return result.stderr;
}

function asEarlierRelease(backup) {
    const file = { ...backup, fileRecords: undefined, digest: undefined };
    return { ...file, digest: createHash('sha256').update(JSON.stringify(file)).digest('hex') };
}

const ca = new TestCa();
const [old, renewed, uploaded] = [1, 2, 3].map(() => ca.issue(['tls.test']));
const install = (sites, { cert, key }) => writeFileSync(sites['tls.test'].certFile, cert + key);
const stored = async (node) => (await call(node, 'GET', 'domain/tls.test?consistency=linearizable')).data.cert;
const stores = (node, { cert }) => until('the certificate is stored', async () => (await stored(node)) === cert);

function withCertificate(certificate) {
    const pem = join(temporaryDirectory(), 'site.pem');
    const sites = { 'tls.test': { respond: 'ok', certFile: pem, keyFile: pem } };
    install(sites, certificate);
    return { proxy: { tls: { port: 0 } }, sites };
}

describe('a site equals its file', { concurrency: 3 }, () => {
    test('a restore names a reopened path, and a reload or a start closes it', () => withServers(async (servers) => {
        const staff = { '/staff/**': { compress: true } };
        const node = await servers.start({ sites: site({ ...staff, '/admin/export': { auth: false } }) });
        await node.put('route', { name: 'own', hosts: ['app.test'], paths: ['/own'], policies: { respond: { status: 204 } } });
        await call(node, 'PATCH', 'route/app.test_staff', { policies: { access } });
        const backup = await call(node, 'GET', 'backup');
        assert.doesNotMatch(await restore(node, backup), /differs/);
        await reload(node, site(staff));
        assert.match(await restore(node, backup), /differs from the configuration file: route \S+ serves the path \/admin\/export/);
        assert.match(await doctor(node), /serves the path \/admin\/export/);
        assert.match((await dgate(node.dir, ['check', '-c', node.file])).stderr, /would delete route \S+admin_export/);
        assert.match(await reload(node), /deleted route \S+admin_export/);
        assert.deepEqual(await statuses(node, '/admin/export', '/own', '/staff'), [401, 204, 403]);
        assert.doesNotMatch(await doctor(node), /file_drift/);

        await restore(node, asEarlierRelease(backup));
        assert.deepEqual(await statuses(node, '/admin/export'), [200]);
        await node.stop();
        assert.deepEqual(await statuses(await servers.restart(node), '/admin/export', '/own', '/staff'), [401, 204, 403]);
    }));

    test('a new server drops the restored fields and paths of its sites, and keeps other sites', () => withServers(async (servers) => {
        const upstream = 'https://127.0.0.1:1';
        const lost = await servers.start({ sites: { 'http://app.test': { upstream, tlsSkipVerify: true, '/old/**': upstream }, 'http://other.test': upstream } });
        await call(lost, 'PATCH', 'service/app.test', { retries: 7 });
        const node = await servers.start({ sites: { 'http://app.test': upstream } });
        assert.match(await restore(node, await call(lost, 'GET', 'backup')), /has tlsSkipVerify, which the file lacks/);
        await reload(node);
        const { routes, services } = await call(node, 'GET', 'export');
        assert.deepEqual([...routes, ...services].map(({ name }) => name), ['app.test', 'other.test', 'app.test', 'other.test']);
        assert.deepEqual([services[0].tlsSkipVerify, services[0].retries], [undefined, 7]);
        await call(node, 'PATCH', 'service/app.test', { tlsSkipVerify: true });
        assert.doesNotMatch(await reload(node), /tlsSkipVerify/, 'this time the API has added it');
    }));

    test('exceptions from the API go, and its guards stay', () => withGateway({
        workers: 1, namespaces: [{ name: 'default', policies: { access } }], sites: site(),
    }, async (node) => {
        writeFileSync(join(node.dir, 'more.json'), JSON.stringify({ sites: site({ '/open': { access: false }, '/staff/**': { access: '10.1.0.0/16' } }) }));
        assert.equal((await dgate(node.dir, ['--admin', node.adminUrl, 'apply', '-f', 'more.json'])).status, 0);
        assert.match(String((await call(node, 'PATCH', 'route/app.test', { policies: { access: false } })).warnings), /a reload will restore policies\.access/);
        assert.deepEqual(await statuses(node, '/', '/open'), [200, 200]);
        assert.match(await reload(node), /guards the path \/staff\/\*\*, which the file lacks/);
        assert.deepEqual(await statuses(node, '/', '/open'), [403, 403]);
        await call(node, 'GET', 'route/app.test_staff');
    }));

    test('a stale node removes no restored guard', () => withServers(async (servers) => {
        const newer = site({ '/staff/**': { access: '10.0.0.0/8' } });
        const first = await servers.node('first', undefined, { sites: OPEN });
        let second = await servers.node('second', first, { sites: OPEN, cluster: { non_voting: true } });
        const before = await call(first, 'GET', 'backup');
        await reload(first, newer);
        const after = await call(first, 'GET', 'backup');
        await settled([first, second]);
        for (const backup of [before, after]) await restore(second, backup);
        assert.match(await reload(second, { ...OPEN, 'http://blog.test': { respond: 'blog' } }, 1), /not in effect: route \S+ serves the path \/staff/);
        assert.deepEqual(await statuses(second, '/staff/a', '/admin/export'), [403, 401]);

        await reload(second, newer);
        await restore(second, before);
        await until('the other node reports it', () => /after the restore, route \S+admin_export/.test(first.log));
        await second.stop();
        second = await servers.restart(second);
        assert.deepEqual(await statuses(second, '/staff/a', '/admin/export'), [403, 401]);
        await until('no node reports a difference', async () => !/file_drift/.test(await doctor(first)));
    }));

    test('a node writes a certificate only when its own file has changed', () => withServers(async (servers) => {
        const voter = await servers.node('voter');
        const add = (name, certificate) => servers.node(name, voter, { ...withCertificate(certificate), cluster: { non_voting: true } });
        const [first, second] = [await add('first', old), await add('second', old)];
        await reload(first);
        install(first.config.sites, renewed);
        await stores(second, renewed);
        for (const node of [second, first]) {
            await reload(node, { 'tls.test': { ...node.config.sites['tls.test'], priority: 3 } });
            assert.equal(await stored(node), renewed.cert);
        }
        await reload(second);
        assert.equal(await stored(second), renewed.cert);

        await first.stop();
        install(first.config.sites, old);
        const restarted = await servers.restart(first);
        await stores(second, old);

        const successor = await add('third', uploaded);
        await reload(successor);
        assert.equal(await stored(successor), old.cert);
        await Promise.all([restarted.stop(), second.stop()]);
        await settled([voter, successor]);
        await reload(successor);
        assert.equal(await stored(successor), uploaded.cert);
    }));

    test('a reload replaces a restored certificate, but not an uploaded one', () => withGateway({ workers: 1, ...withCertificate(old) }, async (node) => {
        const backup = asEarlierRelease(await call(node, 'GET', 'backup'));
        install(node.config.sites, renewed);
        await stores(node, renewed);
        assert.match(await restore(node, backup), /domain default\/tls\.test differs in cert/);
        await reload(node);
        assert.equal(await stored(node), renewed.cert);
        await call(node, 'PATCH', 'domain/tls.test', { cert: uploaded.cert, key: uploaded.key });
        await reload(node);
        assert.equal(await stored(node), uploaded.cert);
    }));
});
