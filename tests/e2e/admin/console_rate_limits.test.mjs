// The console's forms for rate limits, in Chromium. Skipped without Chromium.
import assert from 'node:assert/strict';
import test from 'node:test';
import { driveChromium, missing } from '../lib/chromium.mjs';
import { until, withGateway } from '../lib/gateway.mjs';

test('the forms remove rate limits, which a PUT keeps if it omits them', { skip: missing }, () => withGateway({ workers: 1 }, async (gateway) => {
    const rateLimits = { plan: { windows: ['5/1h'] } };
    await gateway.put('namespace', { name: 'default', rateLimits });
    await gateway.put('route', { name: 'r', paths: ['/'], methods: ['GET'], rateWindows: ['9/1m'], sharedLimits: ['plan'], limitIpv6Prefix: 64 });
    const browser = await driveChromium();
    try {
        const page = await browser.newPage();
        page.setDefaultTimeout(60000);
        const open = async (path, name, button) => {
            await page.goto(`${gateway.adminUrl}/ui/#/${path}`);
            if (button) await page.getByRole('button', { name: button }).click();
            const field = page.locator(`[name="${name}"]`);
            await field.waitFor({ state: 'attached' });
            await page.locator('details').evaluateAll((all) => all.forEach((details) => (details.open = true)));
            return field;
        };
        const save = async (path, names) => {
            await page.getByRole('button', { name: 'Save' }).click();
            await until(`${names} are removed`, async () => {
                const { data } = (await gateway.admin('GET', `/api/v1/${path}`)).json;
                return names.every((name) => data[name] === undefined);
            }, 60000);
            await page.getByText('Saved').first().waitFor();
        };
        await (await open('route/default/r/policies', 'limitIpv6Prefix', 'Edit Rate limit')).fill('');
        for (const value of ['9/1m', 'plan']) await page.getByRole('button', { name: `Remove ${value}` }).click();
        await save('route/r', ['rateWindows', 'sharedLimits', 'limitIpv6Prefix']);
        const limits = await open('namespace/default', 'rateLimits');
        assert.deepEqual(JSON.parse(await limits.inputValue()), rateLimits);
        await limits.fill('');
        await save('namespace/default', ['rateLimits']);
    } finally {
        await browser.close();
    }
}));
