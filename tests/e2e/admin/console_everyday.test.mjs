// Everyday work in the console: what all forms share, who owns their state, and what is shown as fact.
import assert from 'node:assert/strict';
import { createHmac } from 'node:crypto';
import test, { after, before } from 'node:test';
import { driveChromium, missing as skip } from '../lib/chromium.mjs';
import { check, close, openConsole, WAIT, write } from '../lib/console.mjs';
import { freePort, Gateway, until, withUpstream } from '../lib/gateway.mjs';
import { mockProvider, signToken } from '../lib/mock_provider.mjs';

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

test("every form follows another client's change, and offers both versions after a conflict", { skip }, async () => {
    for (const form of STORED) {
        await open(form);
        await api('PATCH', form.address, JSON.stringify(form.theirs).replace('theirs', 'news'));
        await until(`${form.kind} shows the change`, () => page.locator(form.field).evaluate((e) => (e.closest('details')?.setAttribute('open', ''), e.value ?? e.textContent).includes('news')), WAIT, 200);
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

test('every form can save its edit after another client has deleted the resource, and every list follows', { skip }, async () => {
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
        await page.evaluate(`location.hash = "#/${form.kind === 'document' ? 'collection/default/c' : form.kind}"`);
        const link = page.locator(`main a[href="#/${address}"]`);
        await link.waitFor();
        await api('DELETE', address);
        await link.waitFor({ state: 'detached' });
    }
});

test('every JSON field keeps its digits and keys, or rejects the text', { skip }, async () => {
    const EXACT = '{"const":[9007199254740993,0.30000000000000004,1.0]}';
    const policies = { respond: { json: {} } };
    const respond = { field: '[name="policies.respond.json"]', card: '[data-policy=respond] button:text-is("Edit")' };
    const fields = [
        { page: 'document/default/c/new', field: '#data', id: 'typed', address: 'document/default/c/typed', hasPositions: true },
        { address: 'document/default/c/json', fields: { data: 1 }, field: '#data', hasPositions: true },
        { address: 'collection/default/json', fields: {}, field: '[name=schema]' },
        { address: 'route/default/json', page: 'route/default/json/policies', fields: { hosts: ['a.localhost'], paths: ['/json'], policies }, ...respond },
        { address: 'namespace/json', fields: { policies }, ...respond },
    ];
    const rejected = [
        ['{"const":{"item":"a",\n"item":"b"}}', /"item" is given twice/, /line 2 .*duplicate/],
        ['{"const":\n 1234567890.123456789}', /number would lose precision/, /line 2 column 2: number would lose precision/],
    ];
    for (const { address, page: path = address, field, ...form } of fields) {
        if (form.fields) await api('PUT', address, form.fields);
        await go(path);
        if (form.id) await page.locator('#id').fill(form.id);
        if (form.card) await page.locator(form.card).dispatchEvent('click');
        const save = (text) => page.locator(field).evaluate(async (e, value) => {
            Object.assign(e, { value }).dispatchEvent(new Event('input'));
            await new Promise((done) => setTimeout(done));
            e.form.requestSubmit();
        }, text);
        for (const [text, error, positioned] of rejected) {
            await save(text);
            await page.locator('[role=alert]', { hasText: form.hasPositions ? positioned : error }).first().waitFor();
        }
        await save(EXACT);
        await until(`${address} is saved`, async () => (await call('GET', address)).text.includes(EXACT));
        await page.locator('a.button:text-is("Back")').waitFor();
        await api('DELETE', address);
    }
});

test('a private collection, and names that a browser cannot address', { skip }, async () => {
    await api('POST', 'apply', { documents: [{ id: '..', collection: 'c', data: 1 }, { id: '50%', collection: 'c', data: 1 }] });
    await go('document/default/c/..');
    await see('A browser cannot address');
    await go('document/default/c/50%');
    await page.getByRole('heading', { name: '50%' }).waitFor();

    await go('document/default/private/new');
    await page.locator('#id').fill('unread');
    await button('Create document').click();
    await page.getByRole('complementary', { name: 'Documents' }).getByText('This collection is private').waitFor();
    await go('callers');
    await button('Create the collection callers').waitFor();
});

test('every page says what the router does with a path', { skip }, async () => {
    await api('PUT', 'service/default/canary', { urls: ['http://127.0.0.1:2'], backupUrls: ['http://127.0.0.1:3'] });
    await api('PATCH', 'namespace/team', { policies: { respond: { status: 503 } } });
    const onA = (path, fields) => ({ hosts: ['a.localhost'], paths: [path], service: 's', ...fields });
    const paths = [
        { route: 'default/a.localhost_deny', host: 'a', path: '/deny/', target: UPSTREAM, access: 'Deny list' },
        { route: 'default/split', fields: onA('/split', { policies: { split: { service: 'canary', percent: 100 } } }), host: 'a', path: '/split', target: 'canary (100 %): 127.0.0.1:2, 127.0.0.1:3 (backup)' },
        { route: 'default/keyed', fields: onA('/keyed', { policies: { auth: { credentials: 'private', key: {} } } }), host: 'a', path: '/keyed', target: '127.0.0.1:1', access: 'API key', status: 401 },
        { route: 'default/moved', fields: onA('/old', { service: undefined, policies: { redirect: { to: '/new', status: 307 } } }), host: 'a', path: '/old', target: 'redirect to /new', status: 307 },
        { route: 'team/closed', fields: { paths: ['/closed'], policies: { static: false } }, host: 'team', path: '/closed', target: 'status 503', status: 503 },
    ];
    for (const { route, fields } of paths) if (fields) await api('PUT', `route/${route}`, fields);
    await go('route');
    for (const { route, target, access = 'Open' } of paths) {
        const cells = page.locator(`tr:has(a[href="#/route/${route}"]) td`);
        await cells.nth(1).filter({ hasText: target }).waitFor();
        assert.deepEqual([await cells.nth(1).textContent(), await cells.nth(2).textContent()], [target, access]);
    }
    for (const { route, host, path, status, access = 'Open' } of paths) {
        await go(`route/${route}`);
        await see(`Served at http://${host}.localhost:${gateway.proxyPort}${path}`);
        await page.locator('main > header .tag', { hasText: access }).waitFor();
        if (status) assert.equal((await gateway.proxy(path, { headers: { Host: `${host}.localhost` } })).status, status, route);
    }
    await api('DELETE', 'route/default/keyed');
});

test('every write says that its route gets no request', { skip }, async () => {
    const lost = { paths: ['/lost'], service: 's' };
    const warningsOf = async (...request) => String((await api(...request)).warnings ?? '');
    const submit = async () => {
        await page.locator('button.main').dispatchEvent('click');
        await page.locator('.notice button').waitFor();
        return page.locator('.notice').evaluate((e) => (e.querySelector('button').click(), e.textContent));
    };
    const reached = () => api('PUT', 'route/default/lost', { ...lost, hosts: ['a.localhost'] });
    const writes = {
        PUT: () => warningsOf('PUT', 'route/default/lost', lost),
        PATCH: () => reached().then(() => warningsOf('PATCH', 'route/default/lost', { hosts: null })),
        apply: () => warningsOf('POST', 'apply', { routes: [{ name: 'lost', ...lost }] }),
        async 'New route'() {
            await go('route/new');
            await page.locator('#site').selectOption('');
            await page.locator('[name=target]').last().dispatchEvent('click');
            await page.locator('#url').fill(`http://${UPSTREAM}`);
            await page.locator('#path').fill('/lost');
            return submit().finally(() => see('Not served at'));
        },
        async Settings() {
            await reached();
            await go('route/default/lost/settings');
            await page.locator('[aria-label="Remove a.localhost"]').dispatchEvent('click');
            return submit();
        },
    };
    await api('PUT', 'route/default/all', { hosts: ['b.localhost'], paths: ['/**'], service: 's' });
    for (const [name, write] of Object.entries(writes)) {
        assert.match(await write(), /route default\/lost: it gets no requests: route \S+ wins over it; give it the hosts of its site/, name);
        await api('DELETE', 'route/default/lost');
    }
    await api('DELETE', 'route/default/all');
    assert.equal(await writes.PUT(), '', 'b.localhost reaches it');
    await api('DELETE', 'route/default/lost');
});

test('a service shows the failures of its own routes, with their time', { skip }, () => withUpstream((req, res) => res.writeHead(500).end(), async (url) => {
    await api('POST', 'apply', { services: ['erring', 'unused'].map((name) => ({ name, urls: [url] })), routes: [{ name: 'erring', hosts: ['a.localhost'], paths: ['/erring'], service: 'erring' }] });
    await until('the route fails', async () => (await gateway.proxy('/erring', { headers: { Host: 'a.localhost' } }), (await api('GET', 'route-status/default/erring')).data.health === 'failing'));
    await go('service');
    const reason = (name) => page.locator(`tr:has(a[href="#/service/default/${name}"]) .reason`);
    await reason('erring').filter({ hasText: /(ago|now): route erring: upstream responded with 500/ }).waitFor();
    assert.equal(await reason('unused').count(), 0);
}));

test('the keyboard keeps its place when a control disappears, and Back keeps the search', { skip }, async () => {
    const confirm = (name) => page.locator(`dialog button:text-is("${name}")`);
    await go('service/default/unused');
    await page.locator('[name=healthPath]').fill('/health');
    await page.locator('[name="urls[1]"]').fill('http://127.0.0.1:1');
    const remove = page.locator('main > header button');
    const steps = [
        [[page.locator('[aria-label="Remove http://127.0.0.1:1"]')], 'fieldset:focus-within [name="urls[0]"]'],
        [[page.locator('button.main')], '.buttons:focus:has(a:text-is("Back"))'],
        [[remove, confirm('Cancel')], 'main > header button:focus'],
        [[remove, confirm('Delete')], 'main:focus:has(h1:text-is("Services"))'],
    ];
    for (const [controls, focused] of steps) {
        for (const control of controls) await control.press('Enter');
        await page.locator(focused).waitFor({ state: 'attached' });
    }
    await page.locator('.search').fill('erring');
    await page.locator('tbody a', { hasText: 'erring' }).press('Enter');
    await page.locator('main:focus form').waitFor();
    await page.goBack();
    assert.equal(await page.locator('.search').inputValue(), 'erring');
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
    await page.getByLabel('Route', { exact: true }).selectOption('Without a route');
    await button('Send').click();
    await see('"url": "/api/users"');

    await api('PUT', 'module/team/inherited', { payloadRaw: 'export const requestModifier = () => {};' });
    await api('PATCH', 'namespace/team', { modules: ['inherited'] });
    await go('module/team/inherited');
    await see('Used by closed');
    await see(/^Median–$/);
});

const checkCookie = ({ headers }, res) => res.writeHead(headers.cookie === 'in' ? 200 : 401).end(['namespace', 'route', 'service'].map((name) => headers[`x-dgate-${name}`]).join());

test("Send shows what a client gets, and leaves the client's limits and cache alone", { skip }, (t) => withUpstream(checkCookie, async (authUrl) => {
    const stamp = (name) => `export const requestModifier = (ctx) => {
        const { headers } = ctx.request();
        headers.set("X-Seen", (headers.get("X-Seen") ?? "") + "${name}" + (ctx.options.n ?? "") + ",");
    };`;
    const reply = (text) => `export const requestModifier = (ctx) => ctx.request().headers.has("X-Next") || new Response(ctx.request().headers.get("X-Seen") + ctx.caller()?.name + " ${text}");`;
    const modules = {
        ...Object.fromEntries(['all', 'skipped', 'log'].map((name) => [name, stamp(name)])),
        gate: 'export const requestModifier = (ctx) => ctx.request().headers.has("X-Deny") ? new Response("no", { status: 403 }) : true;',
        reply: reply('stored'),
        reads: `import { getDocument, getDocuments } from "dgate/state";
            export const requestModifier = async (ctx) => ctx.request().headers.set("X-Seen", JSON.stringify([
                (await getDocument("1", "pub")).data, (await getDocument("large", "pub")).data.length, await getDocument("none", "pub"),
                (await getDocuments({ collection: "pub", offset: 1, limit: 1 })).map((d) => d.id), (await getDocument("1", "lent/pub")).data,
                await getDocuments({ collection: "lent/own" }).catch((e) => e.message), await getDocuments({ collection: "none" }).catch((e) => e.message),
            ]));`,
    };
    const SECRET = 'k'.repeat(32);
    await api('PUT', 'namespace/run', { rateLimits: { plan: { windows: ['7/1h'] } } });
    await api('PUT', 'domain/run/d', { patterns: ['run.localhost'] });
    await api('PUT', 'collection/run/callers', { visibility: 'private' });
    await api('PUT', 'secret/run/hmac', { data: SECRET });
    await api('PUT', 'document/run/callers/jwt:app', { data: { caller: 'app', algorithm: 'HS256', secret: 'hmac' } });
    await api('PUT', 'namespace/lent', {});
    for (const [name, visibility] of [['run/pub', 'public'], ['lent/pub', 'public'], ['lent/own', 'private']]) await api('PUT', `collection/${name}`, { visibility });
    for (const [name, data] of [['run/pub/1', 'one'], ['run/pub/2', 'two'], ['run/pub/large', 'x'.repeat(300_000)], ['lent/pub/1', 'lent']]) await api('PUT', `document/${name}`, { data });
    for (const [name, payloadRaw] of Object.entries(modules)) await api('PUT', `module/run/${name}`, { payloadRaw });
    await api('PATCH', 'namespace/run', { modules: [{ name: 'all', options: { n: 1 } }, 'skipped'], policies: { cors: { origins: ['https://app.example'] } } });
    const issue = async (fields) => (await api('POST', 'credential', { namespace: 'run', collection: 'callers', ...fields })).data;
    const { key } = await issue({ caller: 'acme', rateLimit: 5 });
    await issue({ user: 'ada', password: PASSWORD });
    const signed = [{ alg: 'HS256' }, { iss: 'app', aud: 'a', sub: 'bob', exp: 2 ** 32 }].map((part) => Buffer.from(JSON.stringify(part)).toString('base64url')).join('.');
    const bearer = { Authorization: `Bearer ${signed}.${createHmac('sha256', SECRET).update(signed).digest('base64url')}` };

    const provider = await mockProvider(t);
    const auth = (methods) => ({ auth: { credentials: 'callers', ...methods } });
    const routes = {
        chain: { guards: ['gate'], skipModules: ['skipped'], modules: [{ name: 'log', options: { n: 2 } }, 'reply'], policies: { headers: { response: { set: { 'X-Policy': 'ran' } } } } },
        callers: { policies: auth({ key: {}, basic: {}, jwt: { keyClaim: 'iss', audience: 'a' } }), rateLimit: 1, ratePeriod: '1h', limitBy: 'caller', sharedLimits: ['plan'], rateHeaders: 'legacy', maxConcurrent: 1 },
        hmac: { policies: { auth: { jwt: { issuer: 'app', audience: 'a', secret: 'hmac' } } } },
        issuer: { policies: { auth: { jwt: { issuer: provider.url, audience: 'a' } } } },
        forward: { policies: { auth: { forward: { url: authUrl } } } },
        cached: { service: 'up', policies: { cache: { ttl: '1h' } } },
        named: { service: 'up' },
        unnamed: { service: 'quiet' },
        wide: { paths: ['/wide', '/wide/**'], service: 'up' },
        narrow: { paths: ['/wide/admin/**'], service: 'up', policies: auth({ key: {} }) },
        documents: { modules: ['reads', 'reply'] },
        secret: { policies: { headers: { request: { secrets: [{ name: 'X-Key', secret: 'hmac' }], set: { 'X-Token': SECRET } }, response: { set: { 'X-Policy': 'ran' } } } } },
    };
    const cases = [
        ['chain', {}, 200, 'all1,log2,undefined'],
        ['chain', { 'X-Deny': '1' }, 403],
        ['callers', { 'X-Api-Key': key }, 200, 'acme'],
        ['callers', { 'X-Api-Key': `${key}x` }, 401],
        ['callers', { Authorization: `Basic ${btoa(`ada:${PASSWORD}`)}` }, 200, 'ada'],
        ['callers', bearer, 200, 'app'],
        ['hmac', bearer, 200, 'bob'],
        ['issuer', { Authorization: `Bearer ${signToken({ iss: provider.url, aud: 'a', sub: 'eve', exp: 2 ** 32 })}` }, 200, 'eve'],
        ['forward', { Cookie: 'out' }, 401],
        ['named', { Cookie: 'in', 'X-Next': '1' }, 200, 'run,named,up'],
        ['unnamed', { Cookie: 'in', 'X-Next': '1' }, 200, ',,'],
        ['documents', {}, 200, '["one",300000,null,["2"],"lent","collection lent/own is not public'],
        ['cached', { Cookie: 'in', 'X-Next': '1' }, 200],
    ];
    await api('PUT', 'service/run/up', { urls: [authUrl] });
    await api('PUT', 'service/run/quiet', { urls: [authUrl], hideDGateHeaders: true });
    for (const [name, fields] of Object.entries(routes)) await api('PUT', `route/run/${name}`, { paths: [`/${name}`], modules: ['reply'], ...fields });
    await go('module/run/reply');
    await write(page, page.locator(CODE), reply('draft'));
    await page.getByText('Headers and body').click();
    const send = async (route, headers) => {
        await page.locator('[aria-label=Route]').selectOption(route);
        await page.locator('[aria-label="Test request"] textarea').first().fill(Object.entries(headers).map((h) => h.join(': ')).join('\n'));
        const [response] = await Promise.all([page.waitForResponse(/module-run/), page.locator('button:text-is("Send")').dispatchEvent('click')]);
        const { data } = await response.json();
        await page.locator('button:text-is("Send")').waitFor();
        return { data, shown: await page.locator('.test-response').textContent() };
    };
    for (const [route, more, status, text = ''] of cases) {
        const headers = { Host: 'run.localhost', Origin: 'https://app.example', ...more };
        const { data, shown } = await send(route, headers);
        const real = await gateway.proxy(`/${route}`, { headers });
        const withoutId = (body) => body.replace(/[\da-f]{32}/, '');
        assert.deepEqual([real.status, data.status, withoutId(data.body), data.skippedPolicies, data.notRouted, data.log], [status, status, withoutId(real.text.replace('stored', 'draft')), undefined, undefined, []], route);
        assert.ok(shown.startsWith(status) && shown.includes(text) && !real.text.includes('draft'), shown);
        for (const name of ['X-Policy', 'Access-Control-Allow-Origin', 'WWW-Authenticate', 'X-RateLimit-Limit', 'Cache-Status']) {
            const value = real.headers[name.toLowerCase()] ?? null;
            assert.equal(new Headers(data.headers).get(name), value, `${route}: ${name}`);
            assert.ok(value === null || shown.includes(name), shown);
        }
        if (route === 'callers' && status === 200) assert.ok(real.headers['x-ratelimit-limit'], 'the limit applies');
        if (route === 'cached') assert.match(real.headers['cache-status'], /fwd=.*miss/);
    }

    for (const [path, host, status, pattern] of [
        ['/wide/admin/x', 'run.localhost', 401, /would go to route run\/narrow\. Route wide: /],
        ['/wide//admin/x', 'run.localhost', 400, /would be rejected with ambiguous_path\. Route wide: .*narrow/],
        ['/wide/x', 'b.localhost', 404, /would be rejected with no_route/],
    ]) {
        await page.locator('[aria-label="Request path"]').fill(path);
        assert.match((await send('wide', { Host: host })).shown, pattern);
        assert.equal((await gateway.proxy(path, { headers: { Host: host } })).status, status, path);
    }
    await page.locator('[aria-label="Request path"]').fill('');

    const { data, shown } = await send('secret', { 'X-Next': '1' });
    assert.match(shown, /cannot run these policies of the route: headers\.request\..*"url": "\/secret"/s);
    assert.deepEqual(data.skippedPolicies.toSorted(), ['headers.request.secrets', 'headers.request.set.X-Token']);
    assert.deepEqual([new Headers(data.headers).get('X-Policy'), (await gateway.proxy('/secret', { headers: { Host: 'run.localhost' } })).headers['x-policy']], ['ran', 'ran']);
    assert.ok(!shown.includes(SECRET));
    await page.locator('a.button:text-is("Cancel")').dispatchEvent('click');
    const foreign = await call('POST', 'module-run?namespace=run', { route: 'split', modules: [{ name: 'reply', payloadRaw: reply('') }], request: { path: '/' } });
    assert.match(foreign.text, /expected the name of a route in namespace run/);

    await api('PUT', 'user/runner', { password: PASSWORD, roles: { run: 'editor' } });
    const run = (body) => gateway.admin('POST', '/api/v1/module-run?namespace=run', body, { headers: { Authorization: `Basic ${btoa(`runner:${PASSWORD}`)}` } });
    const draft = [{ name: 'reply', payloadRaw: reply('draft') }];
    const elsewhere = await run({ namespace: 'lent', modules: draft, request: { path: '/' } });
    assert.deepEqual([elsewhere.status, /is .+lent.+, but .+run.+ in the path or query/.test(elsewhere.text)], [400, true], elsewhere.text);
    const extra = [{ name: 'reply', payloadRaw: `import "used"; ${reply('draft')}` }, ...['used', 'unused'].map((name) => ({ name, payloadRaw: 'export {};' }))];
    const { log } = (await run({ namespace: 'run', route: 'chain', modules: extra, request: { path: '/chain' } })).json.data;
    assert.match(log.join('\n'), /^note: module unused\S* does not run: [^\n]+$/);
    await api('PUT', 'listener/run', { port: SPARE_PORT, protocol: 'http', namespaces: ['run'] });
    for (const [name, paths] of [['port', ['/wide/**']], ['inner', ['/wide/in']]]) await api('PUT', `route/run/${name}`, { paths, listeners: ['run'], modules: ['reply'] });
    for (const [route, path, headers, pattern] of [
        ['wide', '/wide/x', {}, /^undefined$/],
        ['wide', '/wide/admin/x', {}, /route run\/narrow/],
        ['wide', '/wide/x', { host: 'a.localhost' }, /a namespace in which you are not a viewer/],
        ['port', '/wide/admin/x', {}, /^undefined$/],
        ['port', '/wide/in', {}, /route run\/inner/],
    ]) assert.match(String((await run({ route, modules: draft, request: { path, headers } })).json.data.notRouted), pattern, `${route} ${path}`);
    for (const address of ['route/run/port', 'route/run/inner', 'listener/run']) await api('DELETE', address);
    const payloadRaw = `import * as state from "dgate/state"; import * as storage from "dgate/storage";
        export const requestHandler = async () => {
            await state.addDocument({ id: "2", collection: "pub", data: "new" });
            await state.addDocument({ id: "0", collection: "pub", data: "added" });
            await state.deleteDocument("1", "pub");
            const page = (await state.getDocuments({ collection: "pub", limit: 2 })).map((d) => d.data);
            const errors = await Promise.all([state.deleteCollection("pub"), state.getDocument("1", "lent/pub"), state.getDocuments({ collection: "callers" })].map((p) => p.catch((e) => e.message)));
            return Response.json([page, await state.getDocument("1", "pub"), storage.get("k"), ...errors]);
        };`;
    const before = await api('GET', 'document?namespace=run&collection=pub');
    const written = (await run({ modules: [{ name: 'writes', payloadRaw }], request: { path: '/' } })).json.data;
    assert.match(written.body, /^\[\["added","new"\],null,null,"collection run\/pub: still has 3 documents",".*needs the role viewer.*","collection run\/callers is private/);
    assert.deepEqual(written.log, ["note: storage is the test request's own, and starts empty"]);
    assert.deepEqual(await api('GET', 'document?namespace=run&collection=pub'), before);
}));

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
