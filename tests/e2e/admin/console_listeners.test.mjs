// The console's pages for listeners. Skipped without Chromium (Debian package chromium).
import assert from 'node:assert/strict';
import net from 'node:net';
import test from 'node:test';
import { driveChromium, missing } from '../lib/chromium.mjs';
import { freePort, withGateway } from '../lib/gateway.mjs';
import { LISTENER_PORTS } from '../lib/listeners.mjs';

test('a listener is created in its form, and the list shows why its port is not bound', { skip: missing }, async (t) => {
    const port = await freePort();
    const other = net.createServer();
    await new Promise((done) => other.listen(port, '127.0.0.1', done));
    t.after(() => other.close());
    const browser = await driveChromium();
    t.after(() => browser.close());
    await withGateway({ workers: 1, proxy: { listener_ports: LISTENER_PORTS } }, async (gateway) => {
        const page = await browser.newPage();
        page.setDefaultTimeout(60000);
        await page.goto(`${gateway.adminUrl}/ui/#/listener/new`);
        await page.getByLabel(/^Name\b/).fill('internal');
        await page.getByLabel(/^Port\b/).fill(String(port));
        await page.getByLabel(/^Namespaces\b/).first().fill('default');
        await page.getByRole('button', { name: 'Create listener' }).click();
        await page.getByText('Created listener internal').waitFor();
        const { data } = (await gateway.admin('GET', '/api/v1/listener/internal')).json;
        assert.deepEqual(data, { name: 'internal', port, protocol: 'http', namespaces: ['default'] });
        await page.goto(`${gateway.adminUrl}/ui/#/listener`);
        await page.getByText('address already in use').waitFor();
        other.close();
        await page.getByText('listening', { exact: true }).waitFor();
        await page.close();
    });
});
