// Files with sites keep the meaning that they had in the last release.
import assert from 'node:assert/strict';
import test from 'node:test';
import { withGateway } from '../e2e/lib/gateway.mjs';
import { clientOf, withSites } from '../e2e/lib/random_sites.mjs';
import { LAST_RELEASE, released } from './released.mjs';

const SEEDS = Array.from({ length: 60 }, (_, i) => 1000 + i);
const AMBIGUOUS = ['/ADMIN/users', '/admin/users/', '//admin/users', '/admin%2Fusers', '/admin;a/7', '/en//admin/users', '/shop/USERS'];

test(`random sites respond as on ${LAST_RELEASE}, also to ambiguous paths`, () => withSites(SEEDS, (config) => withGateway(config, (old) => withGateway(config, async (current) => {
    for (const seed of SEEDS) {
        for (const paths of [undefined, AMBIGUOUS]) {
            const [before, now] = await Promise.all([old, current].map(async (gateway) => (await clientOf(gateway, seed, paths))()));
            assert.deepEqual({ seed, responses: now }, { seed, responses: before });
        }
    }
}), { command: [released(LAST_RELEASE)] })));
