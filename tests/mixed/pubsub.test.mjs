// An upgrade keeps the shared memory, and its inboxes work.
import assert from 'node:assert/strict';
import test from 'node:test';
import { withServers } from '../e2e/lib/cluster.mjs';
import { addNamespace, getIn } from '../e2e/lib/namespaces.mjs';
import { SOURCE, listen, onEachWorker, publish, received } from '../e2e/lib/pubsub.mjs';
import { LAST_RELEASE, startReleased, upgrade } from './released.mjs';

const COUNTER = `import { getCache, setCache } from "dgate/storage";
    export function requestHandler(ctx) { setCache("n", (getCache("n") ?? 0) + 1); ctx.response().json(getCache("n")); }`;

test(`workers exchange messages after an upgrade from ${LAST_RELEASE}`, () => withServers(async (servers) => {
    const gateway = await startReleased(LAST_RELEASE, (options) => servers.start({ workers: 2 }, options));
    await addNamespace(gateway, 'counter', COUNTER);
    assert.equal((await getIn(gateway, 'counter')).json, 1);
    await upgrade(gateway);
    assert.equal((await getIn(gateway, 'counter')).json, 2);
    await addNamespace(gateway, 'a', SOURCE);
    const clients = await onEachWorker(2, () => listen(gateway, '/events?topic=x'));
    await publish(gateway, { topic: 'x', data: 'hello' });
    await received(clients, 1);
    for (const client of clients) client.close();
    assert.deepEqual(clients.map((client) => client.messages), [['hello'], ['hello']]);
}));
