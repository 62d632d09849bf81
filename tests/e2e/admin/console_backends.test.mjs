// The console's form for lists of objects, in Chromium. Skipped without Chromium.
import assert from 'node:assert/strict';
import test from 'node:test';
import { driveChromium, missing } from '../lib/chromium.mjs';
import { until, withGateway } from '../lib/gateway.mjs';

test("the form adds, changes and removes a route's backends", { skip: missing }, () => withGateway({ workers: 1 }, async (gateway) => {
    for (const name of ['blue', 'green', 'red']) await gateway.put('service', { name, urls: ['http://127.0.0.1:1'] });
    const policies = { headers: { request: { set: { 'X-A': 'b' } } } };
    await gateway.put('route', { name: 'r', paths: ['/'], methods: ['GET'], backends: [{ service: 'red' }, { service: 'blue', weight: 9, policies }] });
    const browser = await driveChromium();
    try {
        const page = await browser.newPage();
        page.setDefaultTimeout(60000);
        await page.goto(`${gateway.adminUrl}/ui/#/route/default/r`);
        await page.getByRole('link', { name: 'blue (9)' }).waitFor();
        await page.getByRole('link', { name: 'Settings' }).click();
        await page.locator('[name="backends"]').waitFor({ state: 'attached' });
        await page.locator('details:has([name="backends"])').evaluateAll((all) => all.forEach((details) => (details.open = true)));
        await page.getByRole('button', { name: 'Remove backends 1' }).click();
        await page.getByRole('button', { name: 'Add to backends' }).click();
        await page.locator('[name="backends[1].service"]').fill('none');
        await page.locator('[name="backends[1].weight"]').fill('2');
        await page.getByRole('button', { name: 'Save' }).click();
        await page.locator('[name="backends[1].service"][aria-invalid="true"]').fill('green');
        await page.getByRole('button', { name: 'Save' }).click();
        const stored = async () => (await gateway.admin('GET', '/api/v1/route/r')).json.data.backends;
        await until('the route is saved', async () => (await stored())[1].service === 'green');
        assert.deepEqual(await stored(), [{ service: 'blue', weight: 9, policies }, { service: 'green', weight: 2 }]);
    } finally {
        await browser.close();
    }
}));
