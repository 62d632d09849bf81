// The console on three nodes, in Chromium. Skipped without Chromium.
import assert from 'node:assert/strict';
import { writeFileSync } from 'node:fs';
import { join } from 'node:path';
import test from 'node:test';
import { driveChromium, missing } from '../lib/chromium.mjs';
import { cli } from '../lib/cli.mjs';
import { settled, TIMEOUT_MS, withServers } from '../lib/cluster.mjs';
import { check, close, openConsole } from '../lib/console.mjs';
import { freePort, until, withUpstream } from '../lib/gateway.mjs';

const SLOW_MS = 300;
const respond = (req, res) => setTimeout(() => res.end('ok'), req.url === '/slow' ? SLOW_MS : 0);

test('three clicks undo the change that broke a route, and the totals cover all nodes', { skip: missing }, (t) => withUpstream(respond, (url) => withServers(async (servers) => {
    const a = await servers.node('a');
    const [b, c] = await Promise.all([servers.node('b', a), servers.node('c', a)]);
    await settled([a, b, c]);
    const served = (api) => Promise.all([a, b, c].map((node) => until('the node has the change', async () =>
        (await node.admin('GET', '/api/v1/service/default/shop.test_api')).json.data?.urls[0] === api, TIMEOUT_MS)));
    const deploy = async (api) => {
        const file = join(a.dir, 'sites.json');
        writeFileSync(file, JSON.stringify({ sites: { 'http://shop.test': { upstream: url, '/api/**': api, '/old': { redirect: '/new' }, '/private/**': { respond: 403 } } } }));
        const { status, stderr } = await cli(a.adminUrl, ['apply', '-f', file, '--yes']);
        assert.equal(status, 0, stderr);
        await served(api);
    };
    const sent = [];
    const send = (node, path, status) => until(`${path} gets ${status}`, async () => {
        sent.push({ node, path, status: (await node.proxy(path, { headers: { Host: 'shop.test' } })).status });
        return sent.at(-1).status === status;
    });
    const sentWith = (isCounted) => String(sent.filter(isCounted).length);
    const dead = `http://127.0.0.1:${await freePort()}`;
    await deploy(url);
    for (const node of [a, b, b, c, c, c]) await send(node, '/', 200);
    await send(c, '/slow', 200);
    await send(b, '/private/x', 403);
    await deploy(dead);
    for (const node of [a, b, b, c]) await send(node, '/api/x', 502);

    const browser = await driveChromium();
    t.after(() => browser.close());
    const page = await openConsole(browser, a);
    const total = (name, value) => page.getByRole('region', { name: 'Traffic' }).locator('.facts div').filter({ hasText: new RegExp(`^${name}${value}$`) }).waitFor();
    await total('Requests', sent.length);
    await page.locator('.partial[title=incomplete]').first().waitFor({ state: 'attached' }); // the nodes' start
    await total('5xx', sentWith((r) => r.status === 502));
    const { latencyMs } = (await a.admin('GET', '/api/v1/traffic')).json.data.total;
    assert.ok(latencyMs.p999 > 0.9 * SLOW_MS, 'the percentile is no average of the nodes');
    const items = page.getByRole('list', { name: 'Needs attention' }).getByRole('listitem').filter({ hasText: /(Route|Service) shop/ });
    await items.getByRole('link', { name: 'Route shop.test/api/**' }).waitFor();
    assert.equal(await items.count(), 1);
    await check(page);

    await page.getByRole('link', { name: /^Change \d+ at/ }).last().click();
    const change = page.locator('.change[aria-current]');
    await change.locator('ins').getByText(dead).waitFor();
    await change.getByRole('button', { name: /^Undo/ }).click();
    await page.getByRole('dialog').filter({ hasText: 'service shop.test/api/** will be reverted' }).getByRole('button', { name: 'Undo' }).click();
    await served(url);
    for (const node of [a, b, c]) await send(node, '/api/x', 200);

    const open = (name) => page.getByRole('navigation', { name: 'Console' }).getByRole('link', { name }).click();
    const row = (path) => page.getByRole('row').filter({ hasText: `shop.test${path}` });
    await open('Routes');
    for (const [path, name] of [['/api/**', new URL(url).host], ['/old', 'redirect to /new'], ['/private/**', 'status 403']])
        await row(path).getByRole('cell').nth(1).getByText(name).waitFor();
    await row('/api/**').locator('.number .bad').getByText(sentWith((r) => r.status === 502)).waitFor();
    await row('/private/**').getByText(/ ago$|^just now$/).waitFor({ state: 'attached' }); // it was used only on b
    await page.getByLabel('Node').selectOption('b');
    await row('/api/**').locator('.number .bad').getByText(sentWith((r) => r.status === 502 && r.node === b)).waitFor();
    await open('Overview');
    await total('Requests', sentWith((r) => r.node === b));
    await open('Cluster');
    await page.getByText(/this node$/).waitFor();

    // While the request to all nodes hangs, the page shows this node's part.
    const held = [];
    await page.route(/traffic.*nodes=all/, (route) => held.push(route), { times: 1 });
    await open('Overview');
    await page.getByLabel('Node').selectOption('all');
    await page.getByRole('region', { name: 'Traffic' }).getByText('only this node is included').waitFor();
    await total('Requests', sentWith((r) => r.node === a));
    await c.killAll();
    await held[0].continue();
    await page.getByRole('region', { name: 'Traffic' }).getByText('does not include node c').waitFor();
    await total('Requests', sentWith((r) => r.node !== c));
    for (const path of ['traffic', 'stats/server']) {
        const warnings = async (id) => String((await a.admin('GET', `/api/v1/${path}?nodes=${id}`)).json.warnings ?? '');
        assert.deepEqual([await warnings('a'), await warnings('b')], ['', '']);
        assert.match(await warnings('c'), /node c/);
    }
    await close(page);
})));
