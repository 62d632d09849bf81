// Service discovery in the console, in Chromium. Skipped without Chromium.
import test from 'node:test';
import { driveChromium, missing } from '../lib/chromium.mjs';
import { Dnsmasq, srv } from '../lib/dnsmasq.mjs';
import { withGateway } from '../lib/gateway.mjs';

test('the form sets up discovery, and the page shows its endpoints and its error', { skip: missing }, async (t) => {
    const dns = new Dnsmasq();
    t.after(() => dns.remove());
    await dns.start([srv('_http._tcp.test', 'local.test', 1, 0, 5), srv('_http._tcp.test', 'missing.test', 1)], { 'local.test': '127.0.0.1' });
    await withGateway({ workers: 1, proxy: { client_transport: { dns_server: dns.address } } }, async (gateway) => {
        const browser = await driveChromium();
        t.after(() => browser.close());
        const page = await browser.newPage();
        page.setDefaultTimeout(60000);
        await page.goto(`${gateway.adminUrl}/ui/#/service/new`);
        await page.locator('[name="name"]').fill('app');
        await page.getByText('More settings').click();
        await page.locator('[name="discover.srv"]').fill('_http._tcp.test');
        await page.getByRole('button', { name: 'Create' }).click();
        await page.getByRole('list', { name: 'Upstreams' }).getByText('http://127.0.0.1:1 not checked, weight 5').waitFor();
        await page.getByText(/service discovery: cannot resolve missing\.test/).waitFor();
    });
});
