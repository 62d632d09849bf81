// Many reloads and upgrades, and the upgrade from the last release.
import assert from 'node:assert/strict';
import { writeFileSync } from 'node:fs';
import test from 'node:test';
import { freePort } from '../../e2e/lib/gateway.mjs';
import { LAST_RELEASE, startReleased, upgrade } from '../../mixed/released.mjs';
import { rollUnderLoad } from '../rolls.mjs';
import { curl, withSite } from '../site.mjs';

test('no accepted request fails during 50 reloads and upgrades', (t) => rollUnderLoad(t, 50));

test('an upgrade from the last release can turn HTTP/3 on', () => startReleased(LAST_RELEASE, async (options) => {
    await withSite({ proxy: { enable_http3: undefined } }, async (site) => {
        const { gateway } = site;
        const port = await freePort();
        gateway.ownsDir = true;
        await site.listen('l', port);
        await site.route('on-l', { listeners: ['l'] });
        gateway.config.proxy.enable_http3 = true;
        writeFileSync(gateway.file, JSON.stringify(gateway.config));
        await upgrade(gateway);
        for (const each of [site.port, port]) assert.equal(await curl(`https://127.0.0.1:${each}/`), 'ok 3');
    }, options);
    return {};
}));
