// The background jobs of a cluster node report their failures, until the cause is gone.
import assert from 'node:assert/strict';
import { mkdirSync, rmdirSync } from 'node:fs';
import { join } from 'node:path';
import test from 'node:test';
import { cli } from '../lib/cli.mjs';
import { TIMEOUT_MS, settled, withServers } from '../lib/cluster.mjs';
import { until } from '../lib/gateway.mjs';
import { jobFails, jobRecovers } from '../lib/jobs.mjs';
import { quotaRoute } from '../lib/quotas.mjs';

test('without a quorum: the quota flush and the resources of the file', () => withServers(async (servers) => {
    let a = await servers.node('a');
    let w = await servers.node('w', a, { cluster: { non_voting: true } });
    await settled([a, w]);
    await a.put('route?consistency=all', quotaRoute('q', { name: 'plan', limit: 1000, block: 100 }));
    const admits = () => until('w admits a request', async () => (await w.proxy('/q')).status === 501, TIMEOUT_MS);
    await admits();
    for (const [job, message, provoke] of [
        ['quota_flush', /cannot store the quota counts/, admits],
        ['init_resources', /wait until the cluster accepts changes/, async () => {
            await w.stop();
            w = await servers.restart(w, { namespaces: [{ name: 'deferred' }] });
        }],
    ]) {
        await a.stop();
        await provoke();
        await jobFails(w, job, message);
        a = await servers.restart(a);
        await jobRecovers(w, job);
    }
    assert.equal((await w.admin('GET', '/api/v1/namespace/deferred')).status, 200);
}));

test('a node that cannot write its new certificates', () => withServers(async (servers) => {
    const a = await servers.node('a');
    await settled([a]);
    const obstacle = join(a.dir, 'data/cluster/replacement');
    mkdirSync(obstacle);
    const rotation = cli(a.adminUrl, 'cluster rotate');
    await jobFails(a, 'cluster_certificates', /cannot update its certificates yet: .*replacement/);
    rmdirSync(obstacle);
    await jobRecovers(a, 'cluster_certificates');
    assert.equal((await rotation).status, 0);
}));
