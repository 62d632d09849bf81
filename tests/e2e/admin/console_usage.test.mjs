// The console's Usage page, in Chromium. Skipped without Chromium.
import assert from 'node:assert/strict';
import { readFileSync } from 'node:fs';
import test from 'node:test';
import { driveChromium, missing } from '../lib/chromium.mjs';
import { check, close, openConsole, write } from '../lib/console.mjs';
import { withGateway } from '../lib/gateway.mjs';
import { clockAt, quotaRoute } from '../lib/quotas.mjs';

test('an operator finds a used-up quota, resets it, and exports the usage', { skip: missing }, async (t) => {
    const today = new Date().toISOString().slice(0, 10);
    const clock = clockAt(`${today}T12:00:00Z`);
    t.after(() => clock.remove());
    await withGateway({ workers: 1 }, async (gateway) => {
        await gateway.put('collection', { name: 'callers', visibility: 'private' });
        await gateway.put('route', quotaRoute('q', { name: 'plan', limit: 1 }, { policies: { auth: { credentials: 'callers', key: {} } } }));
        const { key } = (await gateway.admin('POST', '/api/v1/credential', { collection: 'callers', caller: '=<b>ada' })).json.data;
        const status = async () => (await gateway.proxy('/q', { headers: { 'X-Api-Key': key } })).status;
        assert.deepEqual([await status(), await status()], [501, 429]);
        const browser = await driveChromium();
        try {
            const page = await openConsole(browser, gateway);
            await page.getByRole('link', { name: 'Usage', exact: true }).click();
            await page.getByRole('row', { name: /=<b>ada used up plan requests 1 1 \/ month/ }).waitFor();
            await check(page);
            await page.getByRole('button', { name: 'Reset plan of' }).click();
            await page.getByRole('dialog').getByRole('button', { name: 'Reset' }).click();
            await page.getByRole('row', { name: /=<b>ada plan requests 0 / }).waitFor();
            assert.equal(await status(), 501);
            await page.getByRole('link', { name: 'By day' }).click();
            await page.getByRole('row', { name: `${today} =<b>ada plan requests 2` }).waitFor();
            await check(page);
            const [download] = await Promise.all([page.waitForEvent('download'), page.getByRole('button', { name: 'Export CSV' }).click()]);
            assert.match(readFileSync(await download.path(), 'utf8'), new RegExp(`\r\ndefault,plan,'=<b>ada,key:[^,]+,${today},2,requests\r\n$`));
            const search = page.getByLabel('Search callers and quotas');
            await write(page, search, 'bob');
            await page.getByText('No matches.').waitFor();
            await write(page, search, 'ada');
            await page.getByRole('row', { name: /=<b>ada/ }).waitFor();
            await search.clear();
            await page.getByLabel('To', { exact: true }).fill('2020-01-31');
            await page.getByText('No usage.').waitFor();
            await close(page);
        } finally {
            await browser.close();
        }
    }, { env: clock.env });
});
