// The console's Usage page in Chromium: reports, the CSV export and the reset of a count.
import assert from 'node:assert/strict';
import { readFileSync } from 'node:fs';
import test, { after, before } from 'node:test';
import { driveChromium, missing as skip } from '../lib/chromium.mjs';
import { check, close, openConsole, write } from '../lib/console.mjs';
import { Gateway, until } from '../lib/gateway.mjs';
import { clockAt, quotaRoute, usage } from '../lib/quotas.mjs';

const HOSTILE = '=<img src=x onerror=alert(1)>';
const clock = clockAt('2035-01-15T10:00:00Z');
const gateway = new Gateway({ workers: 1 }, { env: clock.env });
const callers = {};
let browser;

const callAs = async (name) => (await gateway.proxy('/prices', { headers: { 'X-Api-Key': callers[name] } })).status;
const rowOf = (page, text) => page.getByRole('row').filter({ hasText: text });

before(async () => {
    await gateway.start();
    await gateway.put('collection', { name: 'partners', visibility: 'private' });
    await gateway.put('route', quotaRoute('prices', { name: 'plan', limit: 3, per: 'month' }, { policies: { auth: { credentials: 'partners', key: {} } } }));
    for (const [caller, calls] of [['acme', 3], [HOSTILE, 1]]) {
        callers[caller] = (await gateway.admin('POST', '/api/v1/credential', { collection: 'partners', caller })).json.data.key;
        for (let i = 0; i < calls; i++) await callAs(caller);
    }
    await until('all calls are reported', async () => (await usage(gateway)).reduce((sum, row) => sum + row.used, 0) === 4);
    if (!skip) browser = await driveChromium();
});
after(async () => {
    await browser?.close();
    await gateway.remove();
    clock.remove();
});

test('the report by day has a search and a CSV export', { skip }, async () => {
    const page = await openConsole(browser, gateway, '#/usage/day');
    await rowOf(page, HOSTILE).getByText('2035-01-15').waitFor();
    await check(page);
    const [download] = await Promise.all([page.waitForEvent('download'), page.getByRole('button', { name: 'Export CSV' }).click()]);
    const csv = readFileSync(await download.path(), 'utf8');
    assert.match(csv, /^default,plan,acme,[^,]+,2035-01-15,3,requests\r?$/m);
    assert.doesNotMatch(csv, /,"?=/, 'no cell is a formula');
    await write(page, page.getByLabel('Search callers and quotas'), 'acme');
    await rowOf(page, HOSTILE).waitFor({ state: 'detached' });
    assert.equal(await rowOf(page, 'acme').count(), 1);
    await close(page);
});

test('a used-up quota is marked, and a reset admits the caller again', { skip }, async () => {
    const page = await openConsole(browser, gateway, '#/usage');
    await rowOf(page, 'acme').getByText('used up').waitFor();
    assert.equal(await callAs('acme'), 429);
    await check(page);
    await page.getByRole('button', { name: 'Reset plan of acme' }).click();
    await page.getByRole('dialog').getByRole('button', { name: 'Reset' }).click();
    await page.getByText('used up').waitFor({ state: 'detached' });
    await until('acme is admitted', async () => (await callAs('acme')) === 501);
    await close(page);
});
