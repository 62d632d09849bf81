// Files with sites keep the meaning that they had in the last release, except that a guard covers the paths below it.
import assert from 'node:assert/strict';
import test from 'node:test';
import { withGateway } from '../e2e/lib/gateway.mjs';
import { clientOf, withoutLine, withSites } from '../e2e/lib/random_sites.mjs';
import { LAST_RELEASE, released } from './released.mjs';

const SEEDS = Array.from({ length: 60 }, (_, i) => 1000 + i);
const AMBIGUOUS = ['/ADMIN/users', '/admin/users/', '//admin/users', '/admin%2Fusers', '/admin;a/7', '/en//admin/users', '/shop/USERS'];

// Without the line and stripPath, no path has anything new to inherit.
function plain({ sites, ...config }) {
    const kept = Object.entries(sites).map(([host, site]) => [host, withoutLine(site)]);
    return { ...config, sites: JSON.parse(JSON.stringify(Object.fromEntries(kept)).replaceAll('"stripPath":true', '"stripPath":false')) };
}

const isBelowGuard = (site, { path }) => (path === '/admin/api/x' && '~/admin/[a-z]+' in site) || path === '/admin/users/' ||
    (/^\/shop\/users/i.test(path) && '/{app}/users' in site && '/shop/**' in site);

// A login precedes a fixed 403.
const alike = (response) => ({ ...response, status: response.status === 401 ? 403 : response.status });

test(`random sites respond as on ${LAST_RELEASE}, also to ambiguous paths`, () => withSites(SEEDS, (all) => {
    const config = plain(all);
    return withGateway(config, (old) => withGateway(config, async (current) => {
        for (const seed of SEEDS) {
            const isKept = (response) => !isBelowGuard(config.sites[`http://n${seed}`], response);
            for (const paths of [undefined, AMBIGUOUS]) {
                const [before, now] = await Promise.all([old, current].map(async (gateway) => (await clientOf(gateway, seed, paths))()));
                assert.deepEqual({ seed, responses: now.filter(isKept).map(alike) }, { seed, responses: before.filter(isKept).map(alike) });
            }
        }
    }), { command: [released(LAST_RELEASE)] });
}));
