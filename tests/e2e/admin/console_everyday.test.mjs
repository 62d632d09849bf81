// Everyday work in the console: what all forms share, who owns their state, and what is shown as fact.
import assert from 'node:assert/strict';
import test, { after, before } from 'node:test';
import { driveChromium, missing as skip } from '../lib/chromium.mjs';
import { check, close, openConsole, write } from '../lib/console.mjs';
import { freePort, Gateway, until } from '../lib/gateway.mjs';

const root = { Authorization: `Basic ${btoa('root:secret')}` };
const PASSWORD = 'a long password';
const UPSTREAM = `127.0.0.1:${await freePort()}`;
const LISTENER_PORT = await freePort();
const SPARE_PORT = await freePort();
const sites = { 'http://a.localhost': { upstream: UPSTREAM, '/deny/**': { access: { deny: ['10.0.0.0/8'] } } }, 'http://b.localhost': { '/only/**': { respond: 200 } } };
const gateway = new Gateway({ workers: 1, sites, proxy: { listener_ports: [LISTENER_PORT, SPARE_PORT].map(String) }, admin: { auth_method: 'basic', basic_auth: { users: [{ username: 'root', password: 'secret' }] } } });
let browser, page;

const call = (method, path, body) => gateway.admin(method, `/api/v1/${path}`, body, { headers: root });
async function api(method, path, body) {
    const response = await call(method, path, body);
    assert.ok(response.status < 300, `${method} ${path}: ${response.text}`);
    return response.json;
}
const button = (name) => page.getByRole('button', { name, exact: true });
const see = (text) => page.getByText(text).first().waitFor();
// Passes an empty page, so that the form is reset.
const go = (address) => page.evaluate(async (hashes) => {
    for (const hash of hashes) {
        globalThis.location.hash = hash;
        await new Promise((done) => globalThis.addEventListener('hashchange', () => setTimeout(done), { once: true }));
    }
}, ['#/none', `#/${address}`]);
async function logIn(user, password = PASSWORD) {
    await page.locator('[name=user]').fill(user);
    await page.locator('.login [name=password]').fill(password);
    await button('Log in').click();
    await page.locator('.account').getByText(user).waitFor();
}
const asksBeforeUnload = () => page.evaluate('!dispatchEvent(new Event("beforeunload", { cancelable: true }))');

const CODE = '.cm-content';
const TAG = '[name="tags[0]"]';
const withTag = (kind, address, fields, field = TAG) => ({ kind, address, field, fields, theirs: { tags: ['theirs'] }, stored: (r) => r.tags[0] });
// The forms of stored things. Each gets the text "mine", and "theirs" from another client.
const STORED = [
    withTag('namespace', 'namespace/team', {}),
    withTag('service', 'service/default/s', { urls: ['http://127.0.0.1:1'] }),
    { ...withTag('route', 'route/default/r', { hosts: ['a.localhost'], paths: ['/r'], service: 's' }), tab: '/settings' },
    withTag('domain', 'domain/team/d', { patterns: ['team.localhost'] }),
    withTag('listener', 'listener/l', { port: LISTENER_PORT, protocol: 'http', namespaces: ['team'] }),
    withTag('collection', 'collection/default/c', {}),
    withTag('secret', 'secret/default/x', { data: 'hidden' }),
    withTag('user', 'user/new', { password: PASSWORD, roles: { '*': 'viewer' } }),
    withTag('token', 'token/t', { roles: { '*': 'viewer' } }),
    { kind: 'module', address: 'module/default/m', field: CODE, fields: { payloadRaw: '// old' }, text: '// mine', theirs: { payloadRaw: '// theirs' }, stored: (r) => atob(r.payload) },
    { kind: 'document', address: 'document/default/c/new', field: '#data', fields: { data: 'old' }, text: '"mine"', theirs: { data: 'theirs' }, stored: (r) => JSON.stringify(r.data) },
].map((form) => ({ text: 'mine', ...form, page: form.address.replace(/new$/, '%6Eew') + (form.tab ?? '') }));
const NEW = [
    ...['namespace', 'service', 'domain', 'listener', 'collection', 'secret', 'user', 'token'].map((kind) => [`${kind}/new`, '[name=name]']),
    ['route/new', '#path'], ['module/new', CODE], ['document/default/c/new', '#data'], ['certificates/new', '[name=cert]'], ['callers/default/private/key', '[name=caller]'],
].map(([address, field]) => ({ page: address, field, text: 'mine' }));
const FORMS = [...STORED, ...NEW];

// Returns the text of a form's field, after it has opened the form.
async function open(form) {
    await go(form.page);
    const field = page.locator(form.field);
    await field.waitFor({ state: 'attached' });
    return field.evaluate((e) => (e.closest('details')?.setAttribute('open', ''), e.value ?? e.textContent));
}
const type = (form) => (form.field === CODE ? write(page, page.locator(CODE), form.text) : page.locator(form.field).fill(form.text));

before(async () => {
    await gateway.start();
    for (const { address, fields } of STORED) await api('PUT', address, fields);
    await api('PUT', 'collection/default/private', { visibility: 'private' });
    await api('PUT', 'user/guest', { password: PASSWORD, roles: { default: 'viewer' } });
    if (skip) return;
    browser = await driveChromium();
    page = await openConsole(browser, gateway);
    await page.route(/module-check/, (route) => route.fulfill({ json: { data: { problems: [] } } })); // each costs a CPU second
    await logIn('root', 'secret');
});
after(async () => {
    await browser?.close();
    await gateway.remove();
});

test('every form keeps its edit when the user leaves, and Cancel discards it', { skip }, async () => {
    for (const form of FORMS) {
        const original = await open(form);
        await type(form);
        assert.equal(await open(form), form.text, form.page);
        assert.ok(await asksBeforeUnload(), form.page);
        await page.locator('a.button:text-is("Cancel")').dispatchEvent('click');
        assert.equal(await open(form), original, form.page);
        assert.ok(!await asksBeforeUnload(), form.page);
    }
});

test('every form offers both versions after a conflict', { skip }, async () => {
    for (const form of STORED) {
        await open(form);
        await type(form);
        await api('PATCH', form.address, form.theirs);
        await page.locator('button.main').dispatchEvent('click');
        await page.locator('.error-box:focus del', { hasText: 'theirs' }).waitFor();
        await page.locator('.error-box ins', { hasText: 'mine' }).waitFor();
        if (form.kind === 'module') await check(page);
        await page.locator('button:text-is("Save my version")').dispatchEvent('click');
        await until(`${form.kind} is saved`, async () => form.stored((await api('GET', form.address)).data) === form.text);
    }
    const form = STORED.find((f) => f.kind === 'module');
    await open(form);
    await type({ ...form, text: '// again' });
    await api('PATCH', form.address, form.theirs);
    await button('Save').click();
    await button('Load the current version').click();
    await page.locator(CODE, { hasText: '// theirs' }).waitFor();

    await go('namespace/new');
    await page.locator('[name=name]').fill('team');
    await button('Create namespace').click();
    await see('this namespace exists already');
    await page.getByRole('link', { name: 'Cancel' }).click();
});

test('every form can save its edit after another client has deleted the resource', { skip }, async () => {
    for (const form of STORED) {
        const address = form.address.replace(/[^/]+$/, 'gone');
        const own = { domain: { patterns: ['gone.localhost'] }, listener: { port: SPARE_PORT }, route: { paths: ['/gone'] } }[form.kind];
        await api('PUT', address, { ...form.fields, ...own });
        await open({ ...form, page: address + (form.tab ?? '') });
        await type(form);
        await api('DELETE', address);
        const saveMine = () => page.locator('.error-box', { hasText: 'was deleted after' }).locator('button').dispatchEvent('click');
        await saveMine();
        const secret = { secret: '[name=data]', user: '[name=password]' }[form.kind];
        if (secret) { // the console has never had it
            await page.locator('.error-box', { hasNotText: 'was deleted after' }).waitFor();
            assert.equal((await call('GET', address)).status, 404);
            await page.locator(secret).fill(PASSWORD);
            await page.locator('button.main').dispatchEvent('click');
        }
        await until(`${form.kind} is saved`, async () => form.stored((await api('GET', address)).data) === form.text);
        await api('DELETE', address);
    }
});

test('a document keeps its digits and keys, or is rejected at their place', { skip }, async () => {
    await go('document/default/c/new');
    await page.locator('#id').fill('typed');
    for (const [text, error] of [['{"item":"a",\n"item":"b"}', /line 2 .*duplicate/], ['[1,\n 1234567890.123456789]', 'line 2 column 2: number would lose precision']]) {
        await page.locator('#data').fill(text);
        await button('Create document').click();
        await see(error);
    }
    await page.locator('#data').fill('[9007199254740993, 0.30000000000000004, 1.5e300]');
    await button('Create document').click();
    await page.getByRole('heading', { name: 'typed' }).waitFor();
    assert.match((await call('GET', 'document/default/c/typed')).text, /\[9007199254740993,0.30000000000000004,1.5e\+?300\]/);

    await go('document/default/private/new');
    await page.locator('#id').fill('unread');
    await button('Create document').click();
    await page.getByRole('complementary', { name: 'Documents' }).getByText('This collection is private').waitFor();
    await go('callers');
    await button('Create the collection callers').waitFor();
});

test('a write says that its route gets no request, and the status names targets and guards', async () => {
    const put = async (name, fields) => String((await api('PUT', `route/default/${name}`, { service: 's', ...fields })).warnings ?? '');
    await api('PUT', 'route/default/all', { hosts: ['b.localhost'], paths: ['/**'], service: 's' });
    assert.match(await put('lost', { paths: ['/lost'] }), /route default\/lost: it gets no requests: route \S+ wins over it; give it the hosts of its site/);
    await api('DELETE', 'route/default/all');
    assert.equal(await put('lost', { paths: ['/lost'], tags: ['b.localhost reaches it'] }), '');
    await api('DELETE', 'route/default/lost');

    await api('PUT', 'service/default/canary', { urls: ['http://127.0.0.1:2'], backupUrls: ['http://127.0.0.1:3'] });
    await put('split', { hosts: ['a.localhost'], paths: ['/split'], policies: { split: { service: 'canary', percent: 100 } } });
    await api('PATCH', 'namespace/team', { policies: { respond: { status: 503 } } });
    await api('PUT', 'route/team/closed', { paths: ['/'], policies: { static: false } });
    const status = async (path) => (await api('GET', `route-status/${path}`)).data;
    assert.deepEqual((await status('default/split')).targets, [{ service: 'canary', percent: 100 }]);
    assert.deepEqual((await status('team/closed')).targets, [{ status: 503 }]);
    assert.deepEqual((await status('default/a.localhost_deny')).guards, ['deny']);
});

test('a new route joins a site, by keyboard alone, and pages follow the router', { skip }, async () => {
    const tabTo = async (target) => {
        for (let i = 0; !await target.evaluate((e) => e === e.ownerDocument.activeElement); i++) {
            assert.ok(i < 40, `Tab reaches ${target}`);
            await page.keyboard.press('Tab');
        }
    };
    const press = (target) => tabTo(target).then(() => page.keyboard.press('Enter'));
    await api('PUT', 'module/default/quick', { payloadRaw: '// takes the name' });
    await go('route');
    for (const [path, text] of [['/deny/**', 'Deny list'], ['/split', 'canary (100 %): 127.0.0.1:2, 127.0.0.1:3 (backup)']])
        await page.getByRole('row').filter({ hasText: path }).getByRole('cell', { name: text }).first().waitFor();
    await page.reload();
    await press(page.getByRole('link', { name: 'Skip to the page' }));
    await page.locator('main:focus').waitFor();
    await page.getByRole('navigation', { name: 'Console' }).getByRole('link', { name: 'Routes' }).press('Enter');
    await page.locator('main:focus').waitFor();
    await press(page.getByRole('link', { name: 'New route' }));
    await see("The server's file owns this site");
    await check(page);
    await tabTo(page.locator('#path'));
    await page.keyboard.press('Control+A');
    await page.keyboard.type('/quick\n');
    await page.getByRole('link', { name: `http://a.localhost:${gateway.proxyPort}/quick` }).waitFor();
    assert.equal((await gateway.proxy('/quick', { headers: { Host: 'a.localhost' } })).status, 200);
    await api('PATCH', 'route/default/quick-2', { paths: ['/moved'] });
    await page.getByRole('link', { name: /a.localhost:\d+\/moved/ }).waitFor();
    await press(button('Delete'));
    await press(page.getByRole('dialog').getByRole('button', { name: 'Delete' }));
    await until('its module is deleted too', async () => (await call('GET', 'module/default/quick-2')).status === 404);

    await gateway.proxy('/onyl/x', { headers: { Host: 'b.localhost' } });
    await go('failures/unmatched');
    await button('Explain /onyl/x').click();
    await see('Similar: /only/** of route b.localhost/only/**');
    assert.equal(await page.locator('.fault').getByText('a.localhost').count(), 0);

    await api('PATCH', 'service/default/s', { connectTimeout: '1500ms' });
    await go('history');
    await page.locator('ins', { hasText: '1s500ms' }).waitFor();
    await page.locator('del', { hasText: '/moved' }).first().waitFor({ state: 'attached' }); // of the deleted route
});

test('no limit drops its period, a refused Undo says why in place, and Load more repeats nothing', { skip }, async () => {
    await api('PATCH', 'route/default/r', { rateLimit: 5, ratePeriod: '1m' });
    await go('route/default/r/policies');
    await button('Edit Rate limit').click();
    await page.locator('[name=rateLimit]').fill('0');
    await button('Save').click();
    await until('the limit is gone', async () => !(await api('GET', 'route/default/r')).data.rateLimit);

    await go('history');
    const change = page.locator('.change', { hasText: 'updated route r' }).nth(1);
    await change.getByRole('button', { name: /^Undo/ }).click();
    await change.getByRole('alert').getByText('later change').waitFor();

    const documents = Array.from({ length: 101 }, (_, i) => ({ id: `d${i}`, collection: 'many', data: i }));
    await api('POST', 'apply', { collections: [{ name: 'many' }], documents });
    await go('collection/default/many');
    await button('Load more').evaluate((e) => (e.click(), e.click()));
    await button('Load more').waitFor({ state: 'detached' });
    assert.equal(await page.locator('.documents li').count(), documents.length);
});

test('Send shows the headers of middleware without a route, and follows the route that it gets', { skip }, async () => {
    await go('module/new');
    await page.getByLabel('Template').selectOption('Middleware');
    await page.locator('summary:text-is("Settings")').waitFor();
    await page.locator('[name=name]').fill('wrap');
    await button('Send').click();
    await page.locator('.test-response', { hasText: /^200.*X-Hello: world/is }).waitFor();
    await page.getByText('More settings').click();
    await page.locator('[name=namespace]').fill('defaul');
    await button('Create module').waitFor();
    await page.locator('[name=namespace]').fill('default');
    await button('Create module').click();
    await see('No route uses this module');
    await api('PUT', 'route/default/wrapped', { hosts: ['a.localhost'], paths: ['/api/**'], modules: ['wrap'], backends: [{ service: 's' }], stripPath: true });
    await see('Used by');
    await page.getByLabel('Request path').fill('/api/users');
    await button('Send').click();
    await see('"url": "/users"');

    const policies = { headers: { response: { set: { 'X-Policy': 'ran' } } }, cache: {} };
    await api('PATCH', 'route/default/wrapped', { policies });
    await button('Send').click();
    await page.locator('.test-response', { hasText: /cannot run these policies of the route: Cache.*X-Policy: ran/is }).waitFor();
    await page.getByLabel('Route', { exact: true }).selectOption('Without a route');
    await button('Send').click();
    await see('"url": "/api/users"');

    await api('PUT', 'module/team/inherited', { payloadRaw: 'export const requestModifier = () => {};' });
    await api('PATCH', 'namespace/team', { modules: ['inherited'] });
    await go('module/team/inherited');
    await see('Used by closed');
    await see(/^Median–$/);
});

test('a test request on a route gets what a client gets', async () => {
    const stamp = (name) => `export const requestModifier = (ctx) => {
        const { headers } = ctx.request();
        headers.set("X-Seen", (headers.get("X-Seen") ?? "") + "${name}" + (ctx.options.n ?? "") + ",");
    };`;
    const reply = (text) => `export const requestHandler = (ctx) => new Response(ctx.request().headers.get("X-Seen") + "${text}");`;
    const modules = {
        ...Object.fromEntries(['all', 'skipped', 'log'].map((name) => [name, stamp(name)])),
        gate: 'export const requestModifier = (ctx) => ctx.request().headers.has("X-Deny") ? new Response("no", { status: 403 }) : true;',
        reply: reply('stored'),
    };
    await api('PUT', 'namespace/run', {});
    await api('PUT', 'domain/run/d', { patterns: ['run.localhost'] });
    for (const [name, payloadRaw] of Object.entries(modules)) await api('PUT', `module/run/${name}`, { payloadRaw });
    await api('PATCH', 'namespace/run', { modules: [{ name: 'all', options: { n: 1 } }, 'skipped'], policies: { cors: { origins: ['https://app.example'] } } });
    await api('PUT', 'route/run/r', {
        paths: ['/r/{id}'], methods: ['GET'], guards: ['gate'], skipModules: ['skipped'], modules: [{ name: 'log', options: { n: 2 } }, 'reply'],
        policies: { headers: { response: { set: { 'X-Policy': 'ran' } } } },
    });
    const run = (route, headers, text = 'stored') => call('POST', 'module-run?namespace=run', { route, modules: [{ name: 'reply', payloadRaw: reply(text) }], request: { path: '/r/7', headers } });
    for (const [more, status] of [[{}, 200], [{ 'X-Deny': '1' }, 403]]) {
        const headers = { Host: 'run.localhost', Origin: 'https://app.example', ...more };
        const real = await gateway.proxy('/r/7', { headers });
        const { data } = (await run('r', headers)).json;
        assert.deepEqual([real.status, data.status, data.body, data.skippedPolicies], [status, status, real.text, undefined], String(data.log));
        for (const name of ['X-Policy', 'Access-Control-Allow-Origin']) assert.equal(new Headers(data.headers).get(name), real.headers[name.toLowerCase()], name);
    }

    await api('PUT', 'secret/run/key', { data: 'k'.repeat(32) });
    await api('PATCH', 'route/run/r', { policies: { cache: {}, auth: { jwt: { issuer: 'https://id.example', audience: 'a', secret: 'key' } } } });
    const { data } = (await run('r', {}, 'unsaved')).json;
    assert.deepEqual([data.body, data.skippedPolicies.sort()], ['all1,log2,unsaved', ['auth', 'cache']]);
    assert.match((await run('split', {})).text, /expected the name of a route in namespace run/);
});

test('drafts survive an expiry for the same account, and reach no other', { skip }, async () => {
    const typeAll = async (forms) => { for (const form of forms) await open(form).then(() => type(form)); };
    const expire = async () => {
        await page.context().clearCookies();
        await page.evaluate('location.hash = "#/stats"');
    };
    const some = FORMS.filter((form) => /^(secret|module)\/default/.test(form.page)).map((form) => ({ ...form, text: '// unsaved' }));
    await typeAll(some);
    await expire();
    await logIn('root', 'secret');
    for (const form of some) assert.equal(await open(form), form.text);
    await page.getByLabel('Namespace', { exact: true }).first().selectOption('team');
    await expire();
    await logIn('guest');
    assert.ok(!await asksBeforeUnload());
    assert.equal(await open(some[1]), '// theirs');
    await go('service');
    await page.getByRole('link', { name: 'canary' }).waitFor();
    assert.equal(await page.getByRole('link', { name: 'Secrets' }).count(), 0);

    // A logout that fails says so, and is repeated. It also clears the other tabs.
    const key = await page.evaluate('localStorage["dgate-session"]');
    const [{ name, value }] = await page.context().cookies();
    const status = async () => (await gateway.admin('GET', '/api/v1/whoami', undefined, { headers: { Cookie: `${name}=${value}`, 'X-DGate-Session': key } })).status;
    await page.route('**/session', (route) => route.abort(), { times: 1 });
    await button('Log out').click();
    await see('the session is still valid');
    await until('the session has ended', async () => await status() === 401);

    await logIn('root', 'secret');
    await typeAll(FORMS.map((form) => ({ ...form, text: '"unsaved"' })));
    const other = await page.context().newPage();
    await other.goto(`${gateway.adminUrl}/ui/#/secret/new`);
    await other.locator('[name=data]').fill('unsaved');
    await Promise.all([page.waitForEvent('load'), button('Log out').click()]);
    await other.locator('[name=user]').waitFor();
    await other.close();
    await logIn('root', 'secret');
    assert.ok(!await asksBeforeUnload());
    await close(page);
});
