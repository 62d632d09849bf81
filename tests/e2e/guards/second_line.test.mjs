// A line of a site that does not name a guard admits no rejected request. SEED and SITES choose other sites.
import assert from 'node:assert/strict';
import { writeFileSync } from 'node:fs';
import { join } from 'node:path';
import test from 'node:test';
import { cli } from '../lib/cli.mjs';
import { withGateway } from '../lib/gateway.mjs';
import { clientOf, directOf, withConditions, withoutLine, withSites } from '../lib/random_sites.mjs';

const range = (length, first = 1) => Array.from({ length }, (_, i) => first + i);
const seedsOf = (count) => range(Number(process.env.SITES ?? count), Number(process.env.SEED ?? 1));
const isRejected = ({ status }) => status === 401 || status === 403;

// A request is opened if it was rejected, or if the upstream now gets a path that it got for no request before.
function openedBy(before, after, guardStrips) {
    return after.filter(({ client, status, text }, i) => {
        const earlier = before.filter((each) => each.client === client);
        const wasGuarded = !guardStrips && earlier.some((each) => isRejected(each) && text === `app ${each.path}`) && !earlier.some((each) => each.text === text);
        return status === 200 && (isRejected(before[i]) || wasGuarded);
    });
}

// Resolves to false if the site is rejected for its guards.
async function applySite(gateway, site, edit = (text) => text) {
    const file = join(gateway.dir, 'site.json');
    const modules = JSON.stringify(site).includes('closed') ? [{ name: 'closed', namespace: site.namespace, payloadRaw: 'export const requestModifier = () => 403;' }] : [];
    writeFileSync(file, edit(JSON.stringify({ modules, sites: { [`http://${site.namespace}`]: site } })));
    const { status, stderr } = await cli(gateway.adminUrl, ['apply', '-f', file]);
    if (status !== 0) assert.match(stderr, /of the same upstream as|reaches \S+ of route \S+ without its|replaces the one above|differs: set|both conditions/, JSON.stringify(site) + stderr);
    return status === 0;
}

// Applies the versions of each site in turn, and compares each with the first. edit changes the file.
const run = (seeds, versionsOf, edit) => withSites(seeds, ({ sites, ...config }) => withGateway(config, async (gateway) => {
    const results = [];
    for (const seed of seeds) {
        const [first, ...others] = versionsOf(sites[`http://n${seed}`], seed);
        if (!await applySite(gateway, first)) continue;
        const send = await clientOf(gateway, seed);
        const before = await send();
        for (const site of others) {
            const isAccepted = await applySite(gateway, site, edit);
            const after = isAccepted ? await send() : [];
            assert.deepEqual(after.filter(({ isClosed }) => isClosed), [], JSON.stringify(site));
            const opened = openedBy(before, after, JSON.stringify(first).includes('"stripPath":true')).find((response) => !isIntended(site, response));
            results.push({ seed, site: JSON.stringify(site), isAccepted, opened });
        }
    }
    return results;
}));

// The manual's exception: a guard with `when` leaves the other requests to another way of logging in.
function isIntended(site, { client }) {
    const guarded = Object.values(site).flat().find((block) => block?.name === 'guarded');
    return guarded.when && guarded.auth?.basic && site.auth && client === 2;
}

const withLine = (site) => [directOf(site, false), directOf(site, true)];
const withGate = (site, seed) => [withoutLine(site), withoutLine(withConditions(site, seed)), withConditions(site, seed)].map((each) => directOf(each, true));
const tagged = (name, ...tags) => (text) => text.replace(`"name":"${name}"`, `$&,"tags":${JSON.stringify(tags)}`);

for (const [name, versionsOf, count, plant] of [
    ['no line opens a guard', withLine, 100, () => run(range(12), withLine, tagged('added', 'accept:path_bypass'))],
    ['conditions on a guarded path do not open it', withGate, 40, () => run(range(6, 8), withGate, tagged('guarded', 'accept:method_bypass', 'accept:condition_bypass'))],
]) {
    test(name, async (t) => {
        const results = await run(seedsOf(count), versionsOf);
        const accepted = results.filter((r) => r.isAccepted).length;
        t.diagnostic(`${accepted} of ${results.length} files are accepted`);
        assert.deepEqual(results.filter((r) => r.opened), []);
        assert.ok(accepted > results.length / 2);
        assert.ok((await plant()).some((r) => r.opened), 'finds a planted fault');
    });
}
