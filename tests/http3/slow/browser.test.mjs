// Chromium finds HTTP/3 by Alt-Svc, and keeps using it through reloads and packet loss.
import assert from 'node:assert/strict';
import { X509Certificate, createHash } from 'node:crypto';
import test from 'node:test';
import { driveChromium } from '../../e2e/lib/chromium.mjs';
import { until } from '../../e2e/lib/gateway.mjs';
import { identity, startRelay, withSite } from '../site.mjs';

const key = new X509Certificate(identity.cert).publicKey.export({ type: 'spki', format: 'der' });

// Without the second flag, Chromium uses QUIC only with a public CA.
async function withPage(forcedPort, fn) {
    const browser = await driveChromium([
        `--ignore-certificate-errors-spki-list=${createHash('sha256').update(key).digest('base64')}`,
        `--origin-to-force-quic-on=localhost:${forcedPort}`,
        '--host-resolver-rules=MAP localhost 127.0.0.1, MAP * ~NOTFOUND',
        '--no-proxy-server',
    ]);
    try {
        await fn(await browser.newPage());
    } finally {
        await browser.close();
    }
}

// Returns the protocol of a POST, if it is echoed.
const post = (page, size) => page.evaluate(async (size) => {
    const url = `${globalThis.location.origin}/${crypto.randomUUID()}`;
    const body = 'x'.repeat(size);
    const timing = new Promise((done) => new PerformanceObserver((list) => list.getEntriesByName(url).forEach(done)).observe({ type: 'resource' }));
    const text = await (await fetch(url, { method: 'POST', body })).text();
    return text === body && (await timing).nextHopProtocol;
}, size);

test('Chromium follows Alt-Svc, and stays on HTTP/3 through a reload and an upgrade', () => withSite({}, (site) => withPage(1, async (page) => {
    await page.goto(`https://localhost:${site.port}/`);
    assert.equal(await page.evaluate(() => performance.getEntriesByType('navigation')[0].nextHopProtocol), 'h2');
    const switches = () => until('Chromium uses HTTP/3', async () => (await post(page, 100)) === 'h3', 60000);
    await switches();
    assert.equal(await post(page, 3000000), 'h3');
    for (const replace of [() => site.reload(), () => site.upgrade()]) {
        const held = page.evaluate(async () => (await fetch('/held')).text());
        await until('the upstream has the request', () => site.held.length === 1);
        await replace();
        site.held.pop().end('late');
        assert.equal(await held, 'late');
        await until('the old workers have exited', () => site.gateway.children('worker').length === 2, 60000);
        await switches();
    }
})));

const LIVE = `import { eventStream, publish } from "dgate/pubsub";
    export default { fetch(request) {
        if (request.headers.get("accept") === "text/event-stream") return eventStream("news", { retry: 100, initial: [{ data: request.cf.httpProtocol }] });
        const [client, server] = new WebSocketPair();
        server.accept();
        server.onmessage = ({ data }) => publish("news", data);
        return new Response(null, { status: 101, webSocket: client });
    } };`;

test('a page on HTTP/3 has WebSockets, and its EventSource reconnects after a reload', () => withSite({ limits: { drain_timeout_ms: 1000 } }, (site) => withPage(site.port, async (page) => {
    await site.gateway.module('live', LIVE);
    await site.route('live', { paths: ['/live'], modules: ['live'] });
    await page.goto(`https://localhost:${site.port}/`);
    await page.evaluate(() => {
        globalThis.events = [];
        new globalThis.EventSource('/live').onmessage = ({ data }) => globalThis.events.push(data);
    });
    const eventsAre = (...expected) => until(`the events are ${expected}`, async () => String(await page.evaluate(() => globalThis.events)) === String(expected));
    await eventsAre('HTTP/3');
    await page.evaluate(() => (new globalThis.WebSocket('/live').onopen = ({ target }) => target.send('hello')));
    await eventsAre('HTTP/3', 'hello');
    await site.reload();
    await eventsAre('HTTP/3', 'hello', 'HTTP/3');
})));

test('Chromium completes its requests with 10 % packet loss', () => withSite({}, async (site) => {
    const relay = await startRelay(site.port, 10);
    await withPage(relay.port, async (page) => {
        await page.goto(`https://localhost:${relay.port}/`);
        for (let i = 0; i < 10; i++) assert.equal(await post(page, 100000), 'h3');
    });
}));
