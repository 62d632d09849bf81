// The clients of the module workloads. Costs differ a hundredfold, so a round has a fixed CPU time instead of a fixed count.
import assert from 'node:assert/strict';
import { createHmac } from 'node:crypto';
import { join } from 'node:path';
import { BODIES } from './bodies';
import { curl, h2load } from './requests';
import { SCALE } from './settings';
import type { Side } from './side';
import { messages, openEditedEvents, openEventsEditedByPath } from './sockets';

const ROUND_US = 200e3;
const WARM_UP_US: Record<string, number> = { dgate: 2e6, bun: 2e6, workerd: 1e6 }; // for the JIT compilers

const asArguments = (headers: string[]): string[] => headers.flatMap((header) => ['-H', header]);
const FORGED = asArguments(['Cookie: sid=bad', `X-Signature: ${'0'.repeat(64)}`]);
const HEADERS = asArguments([
    'Accept: application/json',
    'Accept-Language: en-GB,en;q=0.9',
    'Origin: https://shop.example',
    'Referer: https://shop.example/list',
    'X-Name: Ada',
    'Cookie: theme=dark; sid=good',
    `X-Signature: ${createHmac('sha256', 'key').update('/hmac/items-2k').digest('hex')}`,
]);

/** cost() returns the CPU time for each of about count operations. A side's first round warms it up, and finds the count. */
function calibrated(cost: (side: Side, count: number) => Promise<number>): (side: Side) => Promise<number> {
    const counts: Record<string, number> = {};
    return async (side) => {
        let left = side.name in counts ? 0 : (WARM_UP_US[side.name] ?? ROUND_US / 2) * SCALE;
        while (left > 0) {
            const count = counts[side.name] ?? 4;
            const us = await cost(side, count);
            left -= count * us;
            counts[side.name] = Math.ceil(ROUND_US * SCALE / us);
        }
        return cost(side, counts[side.name]);
    };
}

function checkBody(work: string, sent: string, received: string): void {
    const eventsOf = (text: string): unknown[] => text.trim().split('\n\n').map((event) => JSON.parse(event.slice('data: '.length)));
    if (work === 'json') assert.deepEqual(JSON.parse(received), { ...JSON.parse(sent.replace(/"cost":\d+,/g, '')), source: 'gateway' }, 'wrong body');
    else if (work === 'field') assert.deepEqual(JSON.parse(received), { ...JSON.parse(sent), source: 'gateway' }, 'wrong body');
    else if (work === 'validate') assert.equal(received, String(BODIES.small));
    else if (work === 'fan') assert.deepEqual(JSON.parse(received), Array(3).fill(JSON.parse(sent).items[0]));
    else if (work === 'script') assert.equal(received, sent.replace('</head>', '<script src="/app.js"></script></head>'), 'wrong body');
    else if (work === 'stream') assert.deepEqual(eventsOf(received), eventsOf(sent.replaceAll('internal-7b', 'public')));
    else assert.equal(received, sent.replaceAll('/old/', '/new/'), 'wrong body');
}

const uploadOf = (side: Side, body: string): string => join(side.setup.upstreams.www, 'static', body);

/** A side that skips a part of the work must not be measured. Returns the size of the response body. */
async function checkWork(side: Side, url: string, work: string, body: string): Promise<number> {
    if (work === 'store' && side.name === 'dgate') await curl(new URL('/login/small', url).href);
    if (work === 'validate') assert.match((await curl(url, ['-d', '{"items":[{}]}'])).head, /^http\/1.1 400/);
    const { head, rest } = await curl(url, work === 'validate' ? [...HEADERS, '--data-binary', `@${uploadOf(side, body)}`] : HEADERS);
    assert.ok(head.startsWith('http/1.1 200'), head);
    checkBody(work, String(BODIES[body]), String(rest));
    const isGuard = ['store', 'hmac', 'hono'].includes(work);
    if (isGuard) assert.match((await curl(url, FORGED)).head, /^http\/1.1 401/);
    if (isGuard || work === 'header' || work === 'three') assert.match(head, /x-seen: ada/);
    if (['header', 'hono', 'three', 'folder'].includes(work)) assert.match(head, /x-frame-options: deny/);
    if (work === 'three') for (const line of ['x-content-type-options: nosniff', 'referrer-policy: no-referrer']) assert.ok(head.includes(line), line);
    return rest.length;
}

/** work is the peers' route. DGate may have several for the same work. */
export function moduleRequests(work: string, body: string, ownRoute: string = work): (side: Side) => Promise<number> {
    const sizes: Record<string, number> = {};
    return calibrated(async (side, count) => {
        const url = `http://127.0.0.1:${side.setup.ports.plain}/${side.name === 'dgate' ? ownRoute : work}/${body}`;
        const size = (sizes[side.name] ??= await checkWork(side, url, work, body));
        const clients = size > 1e5 ? 4 : 16;
        const n = Math.max(count, clients);
        const upload = work === 'validate' ? ['-H', 'Content-Type: application/json', '-d', uploadOf(side, body)] : [];
        const expected = { ok: n, rejected: 0, bytes: n * size };
        return await side.cpuOf(async () => assert.deepEqual(await h2load(side, [url], n, [...HEADERS, ...upload, '--h1', `-c${clients}`]), expected)) / n;
    });
}

/** messages() scales its count. */
export const moduleEvents = calibrated((side, count) => messages(openEditedEvents, count / SCALE)(side));
export const moduleEventsByPath = calibrated((side, count) => messages(openEventsEditedByPath, count / SCALE)(side));
