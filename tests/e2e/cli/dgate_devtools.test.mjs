// dgate dev --inspect with Chromium's DevTools, operated by keyboard and mouse.
import assert from 'node:assert/strict';
import test from 'node:test';
import { driveChromium } from '../lib/chromium.mjs';
import { FREE_PORTS, startDev } from '../lib/dgate.mjs';
import { request } from '../lib/gateway.mjs';
import { npmProject, writeFiles } from '../lib/npm_project.mjs';

const APP = `import { Hono } from "hono";
const app = new Hono();
app.get("/:name", async (c) => {
    const user: { name: string } = await Promise.resolve({ name: c.req.param("name") });
    let text = "hello " + user.name;
    return c.text(text);
});
export default app;
`;

test('DevTools stops in TypeScript, steps, evaluates, and stops again after a save', async (t) => {
    const dir = npmProject(t, { 'app.ts': APP, 'dgate.yaml': 'modules: [{name: app, payloadFile: app.ts}]\nroutes: [{name: app, paths: ["/**"], modules: [app]}]' });
    const dev = await startDev(t, dir, [...FREE_PORTS, '--inspect-port', '0']);
    const get = (path) => dev.get(path, { timeout: 300000 }).catch((error) => error);
    const [{ devtoolsFrontendUrl }] = (await request(`${dev.url('debugger ws').replace('ws', 'http')}/json`)).json;
    const browser = await driveChromium();
    t.after(() => browser.close());
    const page = await browser.newPage();
    page.setDefaultTimeout(60000);
    const pausedAt = (text) => page.locator('.cm-executionLine', { hasText: text }).waitFor();
    await page.goto(`${devtoolsFrontendUrl}&panel=sources`);
    await page.getByText('Call Stack').waitFor();
    await page.keyboard.press('Control+p');
    await page.locator('.filtered-list-widget').getByText('app.ts').first().click();
    await page.locator('.cm-lineNumbers').getByText('5', { exact: true }).click();
    await page.locator('.cm-breakpoint:not(.cm-breakpoint-unbound)').waitFor();

    let response = get('/ada');
    await pausedAt('let text');
    await page.keyboard.press('F10');
    await pausedAt('return c.text');
    await page.getByRole('treeitem').getByText('"hello ada"').waitFor();
    await page.keyboard.press('Escape');
    await page.getByRole('textbox', { name: 'Console prompt' }).pressSequentially('text += "!"\n');
    await page.locator('.console-user-command-result', { hasText: 'hello ada!' }).waitFor();
    await page.keyboard.press('F8');
    assert.equal((await response).text, 'hello ada!');

    await dev.save(() => writeFiles(dir, { 'app.ts': APP.replace('hello', 'welcome') }));
    response = get('/bob');
    await pausedAt('welcome');
    await page.keyboard.press('F8');
    assert.equal((await response).text, 'welcome bob');
});
