// auth.oidc.keepFragment, with oidc-provider and Chromium.
import assert from 'node:assert/strict';
import test from 'node:test';
import { driveChromium, missing } from '../lib/chromium.mjs';
import { withGateway, withUpstream } from '../lib/gateway.mjs';
import { IdentityProvider } from '../lib/provider.mjs';

const application = (req, res) => res.setHeader('Content-Type', 'text/html').end('<h1>application</h1>');

test('a browser returns to the fragment that it opened', { skip: missing }, (t) => withUpstream(application, (url) => withGateway({ workers: 1 }, async (gateway) => {
    const home = `http://localhost:${gateway.proxyPort}`;
    const provider = await new IdentityProvider().start([`${home}/_login`]);
    t.after(() => provider.stop());
    const browser = await driveChromium();
    t.after(() => browser.close());
    await gateway.put('secret', { name: 'shop', data: 'a secret: with %' });
    await gateway.put('service', { name: 's', urls: [url] });
    const oidc = { issuer: provider.url, clientId: 'shop', clientSecret: 'shop', keepFragment: true };
    await gateway.put('route', { name: 'app', paths: ['/app/**'], methods: ['GET'], service: 's', policies: { auth: { oidc } } });
    const page = await browser.newPage();
    for (const [path, expected = path] of [
        [`/app/a?b=1&lt;=2#/orders/7?q=${'x'.repeat(9000)}`],
        [`/app/long?q=${'y'.repeat(6000)}#end`],
        ['/app/a?b=1&lt;=2'],
        [`/_login?to=${encodeURIComponent('/app/"><i>#own')}`, '/app/%22%3E%3Ci%3E#own'],
    ]) {
        await page.context().clearCookies();
        await page.goto('about:blank');
        await page.goto(home + path, { waitUntil: 'commit' });
        await page.locator('h1', { hasText: 'application' }).waitFor();
        assert.equal(page.url(), home + expected);
        assert.deepEqual(await page.evaluate('[sessionStorage.length, document.referrer]'), [0, '']);
    }
    assert.equal((await gateway.proxy('/app/a')).status, 401);
})));
