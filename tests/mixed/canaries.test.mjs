// Module canaries over an upgrade from the last release.
import assert from 'node:assert/strict';
import test from 'node:test';
import { addCanary, canaryStatus, compare, verdictOf } from '../e2e/lib/canaries.mjs';
import { Gateway, until } from '../e2e/lib/gateway.mjs';
import { LAST_RELEASE, startReleased, upgrade } from './released.mjs';

test('a canary that was rolled back stays so, and a running one is still checked', async () => {
    const node = await startReleased(LAST_RELEASE, (options) => new Gateway({ workers: 1 }, options).start());
    try {
        await addCanary(node, 'failed', 410);
        await addCanary(node, 'running', 410);
        await compare(node, 'failed');
        await until('it is rolled back', async () => (await verdictOf(node, 'failed'))?.verdict === 'rolled_back');
        await upgrade(node);
        assert.equal((await node.admin('PATCH', '/api/v1/module/failed-2', { tags: ['compiled again'] })).status, 200);
        assert.deepEqual([await canaryStatus(node, 'failed'), await canaryStatus(node, 'running')], [200, 410]);
        await compare(node, 'running');
        assert.equal(await canaryStatus(node, 'running'), 200);
    } finally {
        await node.remove();
    }
});
