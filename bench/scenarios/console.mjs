// Console load time with 5,000 routes and an empty browser cache.
import { join } from 'node:path';
import { driveChromium } from '../../tests/e2e/lib/chromium.mjs';
import { median, RUNS, spread } from '../lib/measure.mjs';
import { addValue } from '../lib/report.mjs';
import { startGateway } from '../lib/sides.mjs';

export const names = ['console'];

const SCREENS = [
    ['#/route', 'a[href^="#/route/default/"]', 'the first of them are shown'],
    ['', 'section .dot', 'the overview shows what needs attention'],
];

export async function run({ dir, upstream }) {
    const { gateway, stop } = await startGateway(join(dir, 'dgate-console'), upstream, 'dgate', { routes: 5000 });
    for (const path of ['route-status', 'attention', 'doctor']) {
        const durations = [];
        for (let i = 0; i < RUNS; i++) {
            const began = performance.now();
            await gateway.admin('GET', `/api/v1/${path}`);
            durations.push(performance.now() - began);
        }
        addValue('console', `GET /api/v1/${path} with 5,000 routes`, median(durations), 'ms', { target: path === 'doctor' ? 1000 : 200 });
    }
    const browser = await driveChromium();
    for (const [path, selector, what] of SCREENS) {
        const times = [];
        for (let i = 0; i < RUNS; i++) {
            const page = await browser.newPage();
            const began = performance.now();
            await page.goto(`${gateway.adminUrl}/ui/${path}`, { waitUntil: 'commit' });
            await page.locator(selector).first().waitFor();
            times.push(performance.now() - began);
            await page.close();
        }
        addValue('console', `console with 5,000 routes, until ${what}`, median(times), 'ms', { target: 1000, note: spread(times).map(Math.round).join('–') });
    }
    await browser.close();
    await stop();
}
