// The console's profiler, in Chromium.
import assert from 'node:assert/strict';
import { readFileSync } from 'node:fs';
import test from 'node:test';
import { handler, loop, underLoad } from '../lib/busy_modules.mjs';
import { driveChromium } from '../lib/chromium.mjs';
import { check, close, openConsole } from '../lib/console.mjs';
import { withGateway } from '../lib/gateway.mjs';

test('the console shows a flame graph', (t) => withGateway({ workers: 1 }, async (gateway) => {
    await gateway.module('app', loop('heavy', 900000) + loop('light', 300000) + handler('heavy() + light()'));
    await gateway.put('route', { name: 'app', paths: ['/'], modules: ['app'] });
    const browser = await driveChromium();
    t.after(() => browser.close());
    const page = await openConsole(browser, gateway, '#/profiler');
    const heavy = page.getByRole('button', { name: /^heavy default\/app:[123] / }).first();
    await page.getByLabel('Duration').selectOption('1');
    await underLoad(() => gateway.proxy('/'), () => page.getByRole('button', { name: 'Record' }).click().then(() => heavy.waitFor()));
    await heavy.click();
    await page.getByRole('status').filter({ hasText: 'heavy' }).waitFor();
    await check(page);
    const [download] = await Promise.all([page.waitForEvent('download'), page.getByRole('link', { name: 'Download' }).click()]);
    assert.equal(JSON.parse(readFileSync(await download.path(), 'utf8')).nodes[0].callFrame.functionName, '(root)');
    await close(page);
}));
