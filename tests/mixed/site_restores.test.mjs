// Backups and the records of watched files in a cluster with the last release.
import assert from 'node:assert/strict';
import { writeFileSync } from 'node:fs';
import { join } from 'node:path';
import test from 'node:test';
import { TestCa } from '../e2e/lib/certificates.mjs';
import { settled, withServers } from '../e2e/lib/cluster.mjs';
import { dgate } from '../e2e/lib/dgate.mjs';
import { temporaryDirectory, until } from '../e2e/lib/gateway.mjs';
import { reloadSites } from '../e2e/lib/site_reloads.mjs';
import { LAST_RELEASE, released, startReleased } from './released.mjs';

const CLOSED = { respond: 'ok', '/admin/**': { auth: { keys: { ci: 'k'.repeat(32) } } } };
const responds = (node, status) => until(`the path responds ${status}`, async () => (await node.proxy('/admin/export', { headers: { host: 'app.test' } })).status === status);

async function call(node, method, path, body) {
    const response = await node.admin(method, `/api/v1/${path}`, body);
    assert.equal(response.status, 200, response.text);
    return response.json;
}

test('both versions restore the backups of each other, and a node can be downgraded afterwards', () => withServers(async (servers) => {
    const { cert, key } = new TestCa().issue(['tls.test']);
    const pem = join(temporaryDirectory(), 'site.pem');
    writeFileSync(pem, cert + key);
    const sites = { 'tls.test': { respond: 'ok', certFile: pem, keyFile: pem }, 'http://app.test': { ...CLOSED, '/admin/export': { auth: false } } };
    const config = { proxy: { tls: { port: 0 } }, sites };
    const old = await startReleased(LAST_RELEASE, (options) => servers.node('old', undefined, config, options));
    const current = await servers.node('new', old, { ...config, cluster: { non_voting: true } });
    await settled([old, current]);
    const [oldBackup, newBackup] = [await call(old, 'GET', 'backup'), await call(current, 'GET', 'backup?acme=true')];
    for (const node of [old, current]) {
        await reloadSites(node, { 'http://app.test': CLOSED });
        await settled([old, current]);
    }
    for (const [node, backup] of [[old, newBackup], [current, oldBackup], [current, newBackup]]) {
        await reloadSites(current, {});
        await responds(old, 401);
        await call(node, 'POST', 'restore', backup);
        await responds(old, 200);
    }
    const compared = await dgate(old.dir, ['--admin', old.adminUrl, 'cluster', 'compare']);
    assert.equal(compared.status, 0, compared.stdout + compared.stderr);

    await current.stop();
    const downgraded = await servers.start(current.config, { dir: current.dir, command: [released(LAST_RELEASE)] });
    await settled([old, downgraded]);
    await reloadSites(downgraded, { 'http://blog.test': { respond: 'blog' } });
    assert.equal((await call(downgraded, 'GET', 'domain/tls.test')).data.cert, cert);
    await call(downgraded, 'POST', 'restore', oldBackup);
    for (const node of [old, downgraded]) assert.doesNotMatch(node.log, /damaged|unreadable/);
}));
