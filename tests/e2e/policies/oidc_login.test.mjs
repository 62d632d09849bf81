// OIDC login (auth.login), with oidc-provider and Chromium.
import assert from 'node:assert/strict';
import { spawnSync } from 'node:child_process';
import { join, resolve } from 'node:path';
import test from 'node:test';
import { assertError, invalid } from '../lib/errors.mjs';
import { missing, openChromium } from '../lib/chromium.mjs';
import { Gateway, request, withGateway, withUpstream } from '../lib/gateway.mjs';
import { IdentityProvider } from '../lib/provider.mjs';

// Follows redirects and stores cookies like a browser. The gateway is localhost and the provider 127.0.0.1, so they are
// different sites.
class Browser {
    cookies = new Map();
    lines = [];

    async get(url, headers = {}) {
        const { hostname } = new URL(url);
        const mine = [...this.cookies].filter(([key]) => key.startsWith(`${hostname} `)).map(([key, value]) => `${key.slice(hostname.length + 1)}=${value}`);
        const response = await request(url, { headers: { Accept: 'text/html', ...(mine.length > 0 && { Cookie: mine.join('; ') }), ...headers }, method: headers.method ?? 'GET' });
        for (const line of response.headers['set-cookie'] ?? []) {
            const [, name, value] = /^([^=]+)=([^;]*)/.exec(line);
            this.lines.push(line);
            if (/max-age=0|expires=thu, 01 jan 1970/i.test(line)) this.cookies.delete(`${hostname} ${name}`);
            else this.cookies.set(`${hostname} ${name}`, value);
        }
        return response;
    }

    // Follows redirects until a page loads or the URL has the given prefix.
    async follow(url, stop = 'never') {
        for (let i = 0; i < 12; i++) {
            const response = await this.get(url);
            if (response.status === 200 && response.text.includes('<form method="post">')) {
                const posted = await this.post(url);
                url = new URL(posted.headers.location, url).href;
            } else if (response.status >= 300 && response.status < 400) {
                url = new URL(response.headers.location, url).href;
            } else {
                return { url, ...response, json: response.status === 200 ? response.json : undefined };
            }
            if (url.startsWith(stop)) return { url };
        }
        throw new Error(`led in a circle: ${url}`);
    }

    async post(url) {
        const { hostname } = new URL(url);
        const Cookie = [...this.cookies].filter(([key]) => key.startsWith(`${hostname} `)).map(([key, value]) => `${key.slice(hostname.length + 1)}=${value}`).join('; ');
        return request(url, { method: 'POST', headers: { Cookie } });
    }
}

const names = (browser) => [...browser.cookies.keys()].filter((key) => key.startsWith('localhost ')).map((key) => key.slice(10));

async function withLogin(auth, fn, handler = (req, res) => res.end(JSON.stringify({ url: req.url, headers: req.headers }))) {
    const gateway = new Gateway({});
    let provider;
    try {
        await withUpstream(handler, async (url) => {
            await gateway.start();
            const home = `http://localhost:${gateway.proxyPort}`;
            provider = await new IdentityProvider().start([`${home}/_login`]);
            const login = { issuer: provider.url, clientId: 'shop', secret: 'shop' };
            await gateway.put('secret', { name: 'shop', data: 'a secret: with %' });
            await gateway.put('service', { name: 's', urls: [url] });
            await gateway.put('route', { name: 'app', paths: ['/app/**'], methods: ['*'], service: 's', policies: { auth: { login, headers: { 'X-User': 'email' }, ...auth } } });
            await gateway.put('route', { name: 'open', paths: ['/open'], methods: ['GET'], service: 's' });
            await fn({ gateway, home, provider, login });
        });
    } catch (error) {
        error.message += `\n--- log ---\n${gateway.log.slice(-6000)}`;
        throw error;
    } finally {
        await gateway.remove();
        await provider?.stop();
    }
}

test('a page redirects to the login and back, and a logout ends the session', () => withLogin({ groups: ['staff'] }, async ({ gateway, home, provider }) => {
    const browser = new Browser();
    const script = await browser.get(`${home}/app/data`, { Accept: '*/*' });
    assert.equal(script.status, 401);
    assert.equal(script.headers['www-authenticate'], 'Login realm="dgate", uri="/_login"');
    assert.equal((await browser.get(`${home}/app/data`, { 'Sec-Fetch-Mode': 'cors' })).status, 401);
    const redirect = await browser.get(`${home}/app/a?b=%2F&c`);
    assert.equal(redirect.status, 302);
    assert.equal(redirect.headers['cache-control'], 'no-store');
    const authorizeUrl = new URL(redirect.headers.location);
    assert.equal(authorizeUrl.origin, provider.url);
    assert.equal(authorizeUrl.searchParams.get('redirect_uri'), `${home}/_login`);
    assert.equal(authorizeUrl.searchParams.get('scope'), 'openid profile email');
    assert.equal(authorizeUrl.searchParams.get('code_challenge_method'), 'S256');
    const page = await browser.follow(redirect.headers.location);
    assert.equal(page.url, `${home}/app/a?b=%2F&c`);
    assert.equal(page.json.headers['x-user'], 'ada@example.org');
    assert.equal(page.json.headers['x-dgate-caller'], 'ada');
    assert.equal(page.json.headers['x-dgate-caller-groups'], 'staff');
    assert.equal(page.json.headers.cookie, undefined);
    // One opaque cookie remains, and no upstream gets it.
    const [name, ...others] = names(browser);
    assert.match(name, /^dgate-session-/);
    assert.deepEqual(others, []);
    assert.match(browser.lines.find((line) => line.startsWith(name)), /^[^=]+=dg_[\w-]{43}; Path=\/; Max-Age=28800; HttpOnly; SameSite=Lax$/);
    const session = browser.cookies.get(`localhost ${name}`);
    browser.cookies.set('localhost theme', 'dark');
    for (const path of ['/app/b', '/open']) assert.equal((await browser.get(home + path)).json.headers.cookie, 'theme=dark');
    const bye = await browser.get(`${home}/_logout`);
    assert.equal(bye.status, 302);
    const end = new URL(bye.headers.location);
    assert.equal(end.origin + end.pathname, `${provider.url}/session/end`);
    assert.equal(end.searchParams.get('client_id'), 'shop');
    assert.equal(end.searchParams.get('id_token_hint').split('.').length, 3);
    assert.deepEqual(names(browser), ['theme']);
    // A copy of the cookie is useless now.
    for (let i = 0; i < 6; i++) assert.equal((await gateway.proxy('/app/b', { headers: { Cookie: `${name}=${session}` } })).status, 401);
}));

test('concurrent logins in tabs work, and a login cannot be hijacked or replayed', () => withLogin({}, async ({ home, provider }) => {
    const browser = new Browser();
    const tabs = [];
    for (const path of ['/app/one', '/app/two', '/app/three']) tabs.push((await browser.get(home + path)).headers.location);
    const back = await browser.follow(tabs[1], `${home}/_login`);
    // The callback in another browser, and in the right browser with a foreign state.
    const other = new Browser();
    const lost = await other.get(back.url);
    assert.equal(lost.status, 400);
    assert.equal(lost.json.code, 'login_expired');
    const forged = await browser.get(back.url.replace(/state=.{8}/, (text) => `${text}xx`));
    assert.equal(forged.status, 400);
    // Values that were never issued to a browser.
    const state = new URL(back.url).searchParams.get('state');
    for (const value of ['', '.', 'a', `${'a'.repeat(12000)}.Lw`, `a.${'a'.repeat(9000)}`, 'a.Lw'])
        assert.equal((await other.get(back.url, { Cookie: `dgate-login-${state.slice(0, 8)}=${value}` })).status, 400);
    assert.equal(provider.tokens, 0);
    assert.equal((await browser.follow(back.url)).url, `${home}/app/two`);
    assert.equal((await browser.follow(tabs[0])).url, `${home}/app/one`);
    assert.equal((await browser.follow(tabs[2])).url, `${home}/app/three`);
    assert.equal(provider.tokens, 3);
    const again = await browser.get(back.url); // "back" in the browser
    assert.equal(again.headers.location, '/');
    assert.equal(provider.tokens, 3);
    // Abandoned logins do not accumulate cookies.
    const lazy = new Browser();
    for (let i = 0; i < 12; i++) await lazy.get(`${home}/app/${i}`);
    assert.ok(names(lazy).length <= 9, `${names(lazy).length}`);
    const old = new URL(tabs[0]).searchParams.get('state');
    assert.equal((await browser.get(`${home}/_login?error=access_denied&state=${old}`)).status, 302); // has a session
    const rejected = new URL((await other.get(`${home}/app/x`)).headers.location).searchParams.get('state');
    const response = await other.get(`${home}/_login?error=access_denied&error_description=no&state=${rejected}`);
    assert.equal(response.status, 403);
    assert.equal(response.json.code, 'login_denied');
}));

test('public pages, and no open redirect', () => withLogin({ optional: true }, async ({ home }) => {
    const browser = new Browser();
    assert.equal((await browser.get(`${home}/app/a`)).json.headers['x-user'], undefined);
    assert.equal((await browser.follow(`${home}/_login?to=%2Fapp%2Fb%3Fc%3Dd`)).json.url, '/app/b?c=d');
    assert.equal((await browser.get(`${home}/app/a`)).json.headers['x-user'], 'ada@example.org');
    for (const to of ['//evil.example', 'https://evil.example', '/\\evil.example', '/\t/evil.example', 'evil']) {
        const page = await browser.follow(`${home}/_login?to=${encodeURIComponent(to)}`);
        assert.equal(page.url, `${home}/`);
    }
}));

test('sessions survive a restart and a provider outage', () => withLogin({}, async ({ gateway, home, provider }) => {
    const browser = new Browser();
    assert.equal((await browser.follow(`${home}/app/a`)).status, 200);
    const [name] = names(browser);
    const Cookie = `${name}=${browser.cookies.get(`localhost ${name}`)}`;
    await gateway.stop();
    await provider.stop();
    const second = await new Gateway({ proxy: { x_forwarded_for_depth: 1 } }, { dir: gateway.dir }).start();
    try {
        assert.equal((await second.proxy('/app/a', { headers: { Cookie } })).status, 200);
        // Over https, a sibling host cannot set the cookies.
        const redirect = await second.proxy('/app/a', { headers: { Accept: 'text/html', 'X-Forwarded-Proto': 'https', 'X-Forwarded-Host': 'shop.example' } });
        assert.equal(new URL(redirect.headers.location).searchParams.get('redirect_uri'), 'https://shop.example/_login');
        assert.match(redirect.headers['set-cookie'][0], /^__Host-dgate-login-[^;]+; Path=\/; Max-Age=3600; HttpOnly; SameSite=Lax; Secure$/);
        await second.admin('PATCH', '/api/v1/route/app', { policies: { auth: { login: { clientId: 'other' } } } });
        assert.equal((await second.proxy('/app/a', { headers: { Cookie } })).status, 401); // it was for the other one
    } finally {
        await second.stop();
    }
}));

// The server's clock advances at each restart, so that a refresh is due.
test('a session lasts as long as the provider confirms it', () => withLogin({}, async ({ gateway, home, provider }) => {
    const library = join(gateway.dir, 'later.so');
    const built = spawnSync('cc', ['-shared', '-fPIC', resolve('tests/e2e/shim/later.c'), '-o', library, '-ldl'], { encoding: 'utf8' });
    assert.equal(built.status, 0, built.stderr);
    await gateway.admin('PATCH', '/api/v1/route/app', { policies: { auth: { login: { refresh: '5m' } } } });
    const browser = new Browser();
    assert.equal((await browser.follow(`${home}/app/a`)).json.headers['x-dgate-caller-groups'], 'staff');
    const [name] = names(browser);
    const headers = { Cookie: `${name}=${browser.cookies.get(`localhost ${name}`)}` };
    const later = async (seconds, fn) => {
        await gateway.stop();
        const next = await new Gateway({}, { dir: gateway.dir, env: { LD_PRELOAD: library, DGATE_SHIM_LATER_S: `${seconds}` } }).start();
        await fn(() => next.proxy('/app/a', { headers }), next).finally(() => next.stop());
    };
    await later(600, async (send) => {
        provider.isLong = true; // it is ignored, but the rotated token is stored, because the old one is spent
        assert.equal((await send()).json.headers['x-dgate-caller-groups'], 'staff');
        provider.isLong = false;
    });
    await later(1200, async (send) => {
        provider.groups = undefined; // as Keycloak reports a user who lost the last one
        provider.host = 'new.example';
        provider.tokens = 0;
        const responses = await Promise.all(Array.from({ length: 12 }, send));
        assert.deepEqual([...new Set(responses.map(({ json }) => `${json.headers['x-user']} ${json.headers['x-dgate-caller-groups']}`))], ['ada@new.example undefined']);
        assert.equal(provider.tokens, 1); // single use
    });
    await later(1800, async (send, next) => {
        provider.isDown = true;
        assert.equal((await send()).status, 200);
        await next.logged('cannot refresh a session');
        provider.isDown = false;
    });
    await later(2400, async (send, next) => {
        provider.isBlocked = true;
        // A failed callback does not postpone that in any worker.
        const lost = await Promise.all(Array.from({ length: 12 }, () => next.proxy('/_login?code=a&state=b', { headers })));
        assert.deepEqual([...new Set(lost.map((response) => response.headers.location))], ['/']);
        assert.equal((await send()).status, 401);
        assert.equal((await send()).status, 401);
    });
}));

test('invalid auth.login settings are rejected', () => withGateway({}, async (gateway) => {
    const login = { issuer: 'https://id.example', clientId: 'a' };
    const rows = [
        [{ login: {} }, invalid('policies.auth.login.issuer', 'required')],
        [{ login: { issuer: 'https://id.example' } }, invalid('policies.auth.login.clientId', 'required')],
        [{ login: { ...login, secret: 'none' } }, invalid('policies.auth.login.secret', 'reference_not_found', 'secret', 'none')],
        [{ login: { ...login, callback: '/a//b' } }, invalid('policies.auth.login.callback', 'invalid_value')],
        [{ login: { ...login, callback: '/a?b' } }, invalid('policies.auth.login.callback', 'invalid_value')],
        [{ login: { ...login, callback: '/_logout' } }, invalid('policies.auth.login.logout', 'invalid_value', 'callback')],
        [{ login: { ...login, session: '1s' } }, invalid('policies.auth.login.session', 'invalid_value', '60s')],
        [{ login: { ...login, scopes: ['a b'] } }, invalid('policies.auth.login.scopes[0]', 'invalid_value')],
        [{ login, forward: { url: 'http://a/' } }, invalid('policies.auth.login', 'invalid_value', 'forward')],
    ];
    for (const [auth, text] of rows) {
        const response = await gateway.admin('PUT', '/api/v1/namespace', { name: 'n', policies: { auth } });
        assert.equal(response.status, 400, response.text);
        assertError(response, text);
    }
}));

// The page fetches data, logs out, fetches again, and reports the results.
async function probe() {
    const data = async () => {
        const response = await fetch('/app/data');
        return response.status === 200 ? (await response.json()).who : response.status;
    };
    const seen = { cookies: globalThis.document.cookie, path: globalThis.location.pathname + globalThis.location.search, before: await data() };
    await fetch('/_logout', { redirect: 'manual' });
    seen.after = await data();
    await fetch('/open', { method: 'POST', body: JSON.stringify(seen) });
}

test('a browser logs in and out', { skip: missing, timeout: 120000 }, async () => {
    let report;
    const reported = new Promise((done) => (report = done));
    const upstream = async (req, res) => {
        if (req.url === '/app/data') return res.end(JSON.stringify({ who: req.headers['x-user'] }));
        if (req.method === 'GET') return res.setHeader('Content-Type', 'text/html').end(`<script>(${probe})()</script>`);
        let text = '';
        for await (const chunk of req) text += chunk;
        res.end();
        report(JSON.parse(text));
    };
    await withLogin({}, async ({ gateway, home }) => {
        await gateway.put('route', { name: 'open', paths: ['/open'], methods: ['GET', 'POST'], service: 's' });
        const close = openChromium(`${home}/app/page?a=b`);
        try {
            assert.deepEqual(await reported, { cookies: '', path: '/app/page?a=b', before: 'ada@example.org', after: 401 });
        } finally {
            await close();
        }
    }, upstream);
});
