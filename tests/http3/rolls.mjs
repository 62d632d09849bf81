// Reloads and upgrades under load.
import assert from 'node:assert/strict';
import { freePort } from '../e2e/lib/gateway.mjs';
import { withSite } from './site.mjs';

// Both kinds of port get long connections and new ones.
export const rollUnderLoad = (t, rolls) => withSite({}, async (site) => {
    const port = await freePort();
    await site.listen('l', port);
    await site.route('on-l', { listeners: ['l'] });
    const loads = [site.port, port].flatMap((each) => [site.load({ c: 3, m: 2, pause: '20ms' }, each), site.load({ fresh: true, pause: '30ms' }, each)]);
    const progress = () => Promise.all(loads.map((load) => load.more(5)));
    for (let i = 0; i < rolls; i++) {
        await progress();
        await (i % 2 === 0 ? site.reload() : site.upgrade());
    }
    await progress();
    for (const load of loads) {
        const { requests, dials, failures } = await site.assertNoLoss(load);
        t.diagnostic(`${requests} requests on ${dials} connections; ${failures.length} met a GOAWAY before they were sent`);
    }
    assert.doesNotMatch(site.gateway.log, /ended with|closing its remaining connections/);
});
