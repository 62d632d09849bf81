// Upgrades that skip a release, and downgrades, are rejected. Stand-ins play the old release; slow/too_old.test.mjs builds a real one.
import assert from 'node:assert/strict';
import { once } from 'node:events';
import { copyFileSync, readFileSync, renameSync, writeFileSync } from 'node:fs';
import { connect } from 'node:http2';
import { join } from 'node:path';
import test from 'node:test';
import { setTimeout as sleep } from 'node:timers/promises';
import { TIMEOUT_MS, settled, status, voters, withServers } from '../e2e/lib/cluster.mjs';
import { SERVER, until } from '../e2e/lib/gateway.mjs';
import { LAST_RELEASE, programIn, released, startReleased, upgrade } from './released.mjs';
import { ROUTE, STOP_AND_START, rejectedUpgrade, serves, startWaiting } from './too_old.mjs';

const CATCH_UP_MS = 10000; // after it, a node without a quorum serves its last state

// The last release checks an upgrade like its predecessors. This build recognizes it by the output file, which the pipe hides.
test('a server that is not the last release keeps serving, and logs what to do', () => withServers(async (servers) => {
    const node = await startReleased(LAST_RELEASE, (options) => servers.start({}, options));
    const program = programIn(node.dir);
    writeFileSync(`${program}.new`, `#!/bin/sh\n'${SERVER}' "$@" | cat\n`, { mode: 0o755 });
    renameSync(`${program}.new`, program);
    assert.match(await rejectedUpgrade(node), STOP_AND_START);
}));

test('a downgrade by SIGUSR2 is rejected, and works by a restart', () => withServers(async (servers) => {
    const node = await startReleased(LAST_RELEASE, (options) => servers.start({}, options));
    const program = programIn(node.dir);
    await upgrade(node);
    copyFileSync(released(LAST_RELEASE), `${program}.new`);
    renameSync(`${program}.new`, program);
    await rejectedUpgrade(node);
    await node.stop();
    await serves(await servers.restart(node));
}));

// Calls Put or DeleteRange for the record of a live node with store format 15, on the etcd of a member.
async function oldNodeRecord(member, method) {
    const [ca, cert, key] = ['ca.pem', 'node.pem', 'node.key'].map((name) => readFileSync(join(member.config.storage.dir, 'cluster', name)));
    const fields = ['/dgate/dgate/nodes/old', ...(method === 'Put' ? ['{"version":"0.2.0","format":15}'] : [])];
    const message = fields.flatMap((text, i) => [(i + 1) << 3 | 2, text.length, ...Buffer.from(text)]);
    const session = connect(`https://127.0.0.1:${member.config.cluster.client_port}`, { ca, cert, key });
    try {
        const call = session.request({ ':method': 'POST', ':path': `/etcdserverpb.KV/${method}`, 'content-type': 'application/grpc', te: 'trailers' });
        const [trailers] = await once(call.end(Buffer.from([0, 0, 0, 0, message.length, ...message])).resume(), 'trailers');
        assert.equal(trailers['grpc-status'], '0');
    } finally {
        session.close();
    }
}

test('a node neither starts nor joins until an older node is gone', () => withServers(async (servers) => {
    const a = await servers.node('a');
    const before = await servers.node('b', a, { cluster: { non_voting: true } });
    await a.put('route?consistency=all', ROUTE);
    await before.stop();
    await oldNodeRecord(a, 'Put');
    const b = await startWaiting(servers, 'old', () => servers.restart(before));
    const c = await startWaiting(servers, 'old', () => servers.node('c', a));
    await until('a reports it', async () => /stop all nodes/.test((await status(a)).members.find((m) => m.id === 'b')?.problem), TIMEOUT_MS);
    await sleep(CATCH_UP_MS + 1000);
    for (const { node } of [b, c]) assert.doesNotMatch(node.log, /ready: proxy/);
    assert.deepEqual(await voters(a), ['a']);
    await serves(a);
    // The old node could drop a route that it cannot decode.
    const written = await a.admin('PUT', '/api/v1/route', { ...ROUTE, name: 'meanwhile', paths: ['/meanwhile'] });
    assert.deepEqual([written.status, written.json.code], [409, 'upgrade_required']);

    await oldNodeRecord(a, 'DeleteRange');
    const nodes = [a, await b.started, await c.started];
    await settled(nodes);
    for (const node of nodes) await serves(node);
}));
