// The console's form for a route's hosts and conditions, in Chromium.
import assert from 'node:assert/strict';
import test from 'node:test';
import { driveChromium, missing } from '../lib/chromium.mjs';
import { until, withGateway } from '../lib/gateway.mjs';

test('the route form shows, changes and removes conditions', { skip: missing }, () => withGateway({ workers: 1 }, async (gateway) => {
    const headers = { A: { exact: ['1', '2'], ignoreCase: true }, B: '' };
    await gateway.put('route', { name: 'r', paths: ['/r'], methods: ['*'], hosts: ['a.example'], when: { headers }, policies: { respond: { text: 'r' } } });
    const browser = await driveChromium();
    try {
        const page = await browser.newPage();
        const save = async (isSaved) => {
            await page.getByRole('button', { name: 'Save' }).click();
            await page.getByText('Saved').waitFor();
            return until('the route is saved', async () => [(await gateway.admin('GET', '/api/v1/route/default/r')).json.data].find(isSaved), 60000);
        };
        page.setDefaultTimeout(60000);
        await page.goto(`${gateway.adminUrl}/ui/#/route/default/r/settings`);
        await page.getByText('More settings').click();
        assert.equal(await page.getByLabel('Headers: value 1', { exact: true }).inputValue(), '1\n2');
        await page.getByLabel('Cookies: name 1').fill('beta');
        await page.getByLabel('Cookies: test 1').selectOption('absent');
        assert.deepEqual((await save((r) => r.when.cookies)).when, { headers, cookies: { beta: { present: false } } });
        await page.reload();
        await page.getByText('More settings').click();
        for (const name of ['A', 'B', 'beta', 'a.example']) await page.getByRole('button', { name: `Remove ${name}`, exact: true }).click();
        assert.equal((await save((r) => r.when === undefined)).hosts, undefined);
    } finally {
        await browser.close();
    }
}));
