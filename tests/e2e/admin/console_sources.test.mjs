// The console with resources from the server's file. Skipped without Chromium (Debian package chromium).
import assert from 'node:assert/strict';
import { readFileSync, writeFileSync } from 'node:fs';
import { join } from 'node:path';
import test from 'node:test';
import { driveChromium, missing } from '../lib/chromium.mjs';
import { cli } from '../lib/cli.mjs';
import { check, close, openConsole, write } from '../lib/console.mjs';
import { freePort, withGateway, withUpstream } from '../lib/gateway.mjs';
import { withTeams } from '../lib/teams.mjs';

const anyHost = `:${await freePort()}`;
const sites = {
    [anyHost]: '127.0.0.1:1',
    'http://shop.test, http://www.shop.test': { upstream: '127.0.0.1:1', policies: { compress: {} }, '/api/**': '127.0.0.1:2' },
    'http://blog.test': '127.0.0.1:3',
};

test('routes are grouped by site, fields name their lines, and an edit warns', { skip: missing }, async (t) => {
    const browser = await driveChromium();
    t.after(() => browser.close());
    await withGateway({ workers: 1, sites }, async (gateway) => {
        const placeOf = (key) => `dgate.json:${readFileSync(gateway.file, 'utf8').split('\n').findIndex((line) => line.includes(`"${key}"`)) + 1}`;
        await gateway.put('route', { name: 'any', paths: ['/any'], service: 'blog.test' });
        await gateway.put('route', { name: 'feed', hosts: ['blog.test'], paths: ['/feed'], service: 'blog.test' });
        const page = await openConsole(browser, gateway, '#/route');
        const api = page.getByRole('link', { name: 'shop.test/api/**' });
        await api.waitFor();
        assert.deepEqual(await page.locator('tbody h2, tbody .name a').allInnerTexts(),
            [anyHost, `${anyHost}/**`, 'blog.test', 'blog.test/**', 'feed', 'shop.test, www.shop.test', 'shop.test/**', 'shop.test/api/**', 'Other routes', 'any']);
        await check(page);
        for (const state of ['detached', 'detached', 'visible']) {
            await page.getByRole('button', { name: /^Name/ }).click();
            await page.getByRole('heading', { name: 'Other routes' }).waitFor({ state });
        }

        await api.click();
        await page.getByRole('heading', { name: 'shop.test/api/**' }).waitFor();
        await page.getByText(`From the site http://shop.test, http://www.shop.test in ${placeOf('/api/**')}.`).waitFor();
        assert.doesNotMatch(await page.getByRole('list', { name: 'Chain' }).innerText(), /blog\.test|test_api/);
        await page.getByRole('link', { name: 'Policies' }).click();
        await page.locator('[data-policy=compress]').getByText(placeOf('compress')).waitFor();
        await page.getByRole('button', { name: 'Delete' }).click();
        await page.getByText('A reload creates it again').waitFor();
        await page.getByRole('dialog').getByRole('button', { name: 'Delete' }).click();
        await page.getByText(`a reload will restore it (${placeOf('/api/**')})`).waitFor();
        await page.getByRole('button', { name: 'Dismiss' }).click();
        await page.getByRole('link', { name: 'History' }).click();
        await page.getByText('deleted route shop.test/api/**').waitFor();

        await page.getByRole('link', { name: 'Services' }).click();
        await page.getByRole('region', { name: 'Services' }).getByRole('link', { name: 'shop.test/**' }).click();
        await page.getByRole('heading', { name: 'shop.test/**' }).waitFor();
        await write(page, page.locator('[name="urls[0]"]'), 'http://127.0.0.1:4');
        await page.getByRole('button', { name: 'Save' }).click();
        await page.getByText(`a reload will restore urls (${placeOf('upstream')})`).waitFor();
        assert.deepEqual(await page.locator('.file-line').allInnerTexts(), [placeOf('upstream')]);
        await check(page);

        for (const name of ['blog.test_old', 'shadowed']) await gateway.put('route', { name, hosts: ['blog.test'], paths: ['/old'], order: name, service: 'blog.test' });
        await page.getByRole('link', { name: 'Overview' }).click();
        await page.getByRole('button', { name: 'Check the configuration' }).click();
        await page.getByText('route blog.test/old wins over it').waitFor();

        // The middleware template runs on a path, whose row shows the site's target.
        await page.goto(`${gateway.adminUrl}/ui/#/module/new`);
        await page.getByText('const requestHandler').waitFor();
        await page.getByLabel('Template').selectOption('Middleware');
        await page.getByText('X-Hello').waitFor();
        writeFileSync(join(gateway.dir, 'hello.ts'), await page.getByRole('textbox', { name: /^Source of/ }).innerText());
        await close(page);
        await withUpstream((req, res) => res.end('ok'), async (upstream) => {
            writeFileSync(join(gateway.dir, 'admit.js'), 'export const requestModifier = () => true;');
            const file = join(gateway.dir, 'app.json');
            writeFileSync(file, JSON.stringify({ sites: { 'http://app.test': { upstream, '/**': { module: './hello.ts', guard: './admit.js' } } } }));
            const { status, stderr } = await cli(gateway.adminUrl, ['apply', '-f', file, '--yes']);
            assert.equal(status, 0, stderr);
            const { text, headers } = await gateway.proxy('/', { headers: { Host: 'app.test' } });
            assert.deepEqual([text, headers['x-hello']], ['ok', 'world']);
            const list = await openConsole(browser, gateway, '#/route');
            await list.getByRole('cell', { name: `module hello.ts may pass on to ${new URL(upstream).host}` }).waitFor();
            assert.deepEqual(await list.getByRole('link', { name: /app\.test|target/ }).allInnerTexts(), ['app.test/**']);
            await list.getByRole('link', { name: 'Overview' }).click();
            const routes = (await gateway.admin('GET', '/api/v1/route')).json.data;
            await list.locator('.facts a[href="#/route"]').getByText(String(routes.length - 1), { exact: true }).waitFor();

            // Modules and the server's errors have the site's names too.
            await list.getByRole('link', { name: 'Modules' }).click();
            await list.getByRole('link', { name: 'admit.js' }).click();
            await list.getByRole('button', { name: 'Delete' }).click();
            await list.getByRole('dialog').getByRole('button', { name: 'Delete' }).click();
            await list.getByRole('alert').getByText('route app.test/**').waitFor();
            await close(list);
        });
    });
});

test('an account without a role in all namespaces sees its own sites', { skip: missing }, async (t) => {
    const browser = await driveChromium();
    t.after(() => browser.close());
    await withTeams({ team: 'default:editor,a:viewer,absent:viewer' }, { sites: { 'http://shop.test': { '/api/**': '127.0.0.1:2' } } }, async (teams) => {
        await teams.addHosts();
        const page = await openConsole(browser, teams.gateway, '#/route');
        await page.context().setExtraHTTPHeaders(teams.headers.team);
        await page.reload();
        await page.getByRole('row', { name: 'shop.test/api/** 127.0.0.1:2 Open' }).waitFor();
        assert.deepEqual(await page.locator('tbody .name').allInnerTexts(), ['shop.test/api/**', 'all a']);
        await page.getByRole('link', { name: 'Services' }).click();
        await page.getByRole('region', { name: 'Services' }).getByRole('link', { name: 'shop.test/api/**' }).waitFor();
        await page.getByRole('link', { name: 'Overview' }).click();
        await page.locator('.facts div').filter({ hasText: /^Routes2$/ }).waitFor();
        await close(page);
    });
});
