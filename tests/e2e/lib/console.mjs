// Helpers for tests of the console in Chromium.
import assert from 'node:assert/strict';
import { readFileSync } from 'node:fs';
import { createRequire } from 'node:module';

const AXE = readFileSync(createRequire(import.meta.url).resolve('axe-core/axe.min.js'), 'utf8');
export const WAIT = 60000; // allows for a slow, busy machine

// Opens a page in a fresh browser profile. Any script error or CSP violation fails close().
export async function openConsole(browser, server, path = '') {
    const context = await browser.newContext({ viewport: { width: 1280, height: 800 } });
    context.setDefaultTimeout(WAIT);
    const page = await context.newPage();
    page.problems = [];
    page.on('pageerror', error => page.problems.push(error.stack));
    page.on('console', message => /Content Security Policy|Trusted/.test(message.text()) && page.problems.push(message.text()));
    await page.goto(`${server.adminUrl}/ui/${path}`);
    return page;
}

// Types like a user: with fill(), Chromium inserts style attributes, which the CSP rejects.
export async function write(page, field, text) {
    await field.focus();
    await page.keyboard.press('Control+A');
    await page.keyboard.press('Delete');
    await page.keyboard.insertText(text);
}

export async function close(page) {
    assert.deepEqual(page.problems, []);
    await page.context().close();
}

// Runs axe in both color schemes, and checks that the page fits a phone screen.
let checks = 0;
export async function check(page) {
    const colorScheme = checks++ % 2 === 0 ? 'light' : 'dark';
    await page.emulateMedia({ colorScheme });
    if (!await page.evaluate('"axe" in globalThis')) await page.context().newCDPSession(page).then(s => s.send('Runtime.evaluate', { expression: AXE }));
    const found = await page.evaluate(async () => (await globalThis.axe.run()).violations.map(v => [v.id, v.nodes.map(n => n.html.slice(0, 200))]));
    assert.deepEqual(found, [], `${page.url()} ${colorScheme}`);
    await page.setViewportSize({ width: 360, height: 700 });
    assert.equal(await page.evaluate('document.documentElement.scrollWidth'), 360, page.url());
    await page.setViewportSize({ width: 1280, height: 800 });
}
