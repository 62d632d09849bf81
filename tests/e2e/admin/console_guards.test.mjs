// The console's policy picker, callers, certificates and completion, in Chromium, and the
// credential list that it uses.
import assert from 'node:assert/strict';
import { rmSync } from 'node:fs';
import test, { after, before } from 'node:test';
import { TestCa } from '../lib/certificates.mjs';
import { driveChromium, missing } from '../lib/chromium.mjs';
import { check, close, openConsole, WAIT, write } from '../lib/console.mjs';
import { assertError, coded } from '../lib/errors.mjs';
import { Gateway, until } from '../lib/gateway.mjs';

const gateway = new Gateway({ workers: 1, test_server: { port: 0 } });
const skip = missing;
let browser;
let page;

const stored = async (path) => (await gateway.admin('GET', `/api/v1/${path}`)).json.data;
const go = (path) => page.goto(`${gateway.adminUrl}/ui/#/${path}`);
const click = (name, role = 'button') => page.getByRole(role, { name, exact: true }).click();
const card = (name) => page.getByRole('group', { name, exact: true });

async function pick(search) {
    await click('Add policy');
    await page.getByLabel('Search policies').fill(search);
    await page.keyboard.press('Enter');
    await page.getByRole('dialog').waitFor({ state: 'detached' });
}

async function save() {
    await click('Save');
    await page.getByText('edits not applied').waitFor({ state: 'detached' });
}

before(async () => {
    await gateway.start();
    if (missing) return;
    browser = await driveChromium();
    page = await openConsole(browser, gateway);
});
after(async () => {
    try {
        if (page) await close(page);
    } finally {
        await browser?.close();
        await gateway.remove();
    }
});

test('the credential list has callers, but no secrets and no other documents', async () => {
    await gateway.put('namespace', { name: 'list' });
    await gateway.put('collection', { name: 'c', namespace: 'list', visibility: 'private' });
    const create = async (body) => (await gateway.admin('POST', '/api/v1/credential', { namespace: 'list', collection: 'c', ...body })).json.data;
    const { id } = await create({ caller: 'acme', groups: ['gold'], rateLimit: 7, expires: '2999-01-01T00:00:00Z' });
    await create({ user: 'ada', password: '$2y$05$abcdefghijklmnopqrstuu7nFISH/8YdwlXD3lw69A4iBUf6fvWAW' });
    await gateway.put('document', { namespace: 'list', collection: 'c', id: 'jwt:app', data: { caller: { a: 1 }, groups: [1, 'g'], secret: 'name' } });
    await gateway.put('document', { namespace: 'list', collection: 'c', id: 'other', data: { caller: 'x' } });
    const list = (query) => gateway.admin('GET', `/api/v1/credential?namespace=list&${query}`);
    const { data, count } = (await list('collection=c')).json;
    assert.equal(count, 3);
    for (const credential of data) {
        assert.ok(Date.parse(credential.createdAt) > 0);
        delete credential.createdAt;
    }
    assert.deepEqual(data, [
        { id: 'jwt:app', type: 'jwt', groups: ['g'] },
        { id, type: 'key', caller: 'acme', groups: ['gold'], expires: '2999-01-01T00:00:00.000Z', rateLimit: 7 },
        { id: 'user:ada', type: 'password', groups: [] },
    ]);
    assert.deepEqual((await list('collection=c&offset=1&limit=1')).json.data.map((c) => c.id), [id]);
    assertError(await list('collection=none'), coded('not_found'));
    assertError(await list(''), coded('collection_required'));
});

test('a new route is guarded from its first revision, and a caller gets and loses a key', { skip }, async () => {
    await go('route/new');
    await page.getByLabel('Path').fill('/paid');
    await page.getByLabel('Upstream server').check();
    await page.getByLabel('Upstream URL').fill(`http://127.0.0.1:${gateway.testPort}`);
    await click('Add policy');
    await check(page);
    await page.getByRole('button', { name: /^API key/ }).click();
    await click('Create route');
    await page.locator('[name="policies.auth.credentials"][aria-invalid=true]').waitFor();
    assert.equal((await gateway.proxy('/paid')).status, 404);
    await click('Create collection');
    await page.getByRole('button', { name: 'Create collection' }).waitFor({ state: 'detached' });
    await pick('rate limit');
    await check(page);
    await click('Create route');
    await page.getByRole('img', { name: 'Guarded: API key' }).waitFor();
    const route = await stored('route/paid');
    assert.deepEqual([route.policies, route.rateLimit], [{ auth: { credentials: 'callers', key: {} } }, 100]);
    assert.equal((await gateway.proxy('/paid')).status, 401);

    await click('Callers', 'link');
    await page.getByRole('link', { name: 'paid' }).waitFor();
    await click('New API key', 'link');
    await page.getByLabel('Caller').fill('acme');
    await page.getByLabel('Expires').fill('soon');
    await click('Create API key');
    await page.locator('[name=expires][aria-invalid=true]').fill('30d');
    await click('Create API key');
    const headers = { 'X-Api-Key': await page.locator('.secret').textContent() };
    assert.equal((await gateway.proxy('/paid', { headers })).status, 200);
    await click('Done', 'link');
    const row = page.getByRole('row').filter({ hasText: 'acme' });
    await row.getByText(/^in (29|30) d$/).waitFor();
    await check(page);
    await row.getByRole('button').click();
    await click('Revoke');
    await row.waitFor({ state: 'detached' });
    assert.equal((await gateway.proxy('/paid', { headers })).status, 401);
});

test('the picker offers every policy of the schema, and JWT has a short form', { skip }, async () => {
    const untouched = { respond: { json: { list: [], text: '', none: null } } };
    await gateway.put('route', { name: 'jwt', paths: ['/jwt'], methods: ['GET'], policies: untouched });
    await go('route/default/jwt/policies');
    await click('Add policy');
    const { properties } = (await gateway.admin('GET', '/api/v1/openapi.json')).json.components.schemas.Route.properties.policies;
    const methods = Object.values(properties.auth.anyOf[0].properties).filter((s) => s.properties);
    assert.equal(await page.locator('.choices button').count(), Object.keys(properties).length - 1 + methods.length + 1); // with the rate limit
    await page.getByRole('button', { name: /^JWT/ }).click();
    await page.locator('[name="policies.auth.jwt.issuer"]:focus').fill('https://id.example');
    assert.deepEqual(await card('JWT').locator('label').allTextContents(), ['Issuer', 'Audience', 'JWKS URI']);
    await card('JWT').getByLabel('Audience').fill('shop');
    await click('More JWT options');
    await card('JWT').getByLabel('Scopes 1').fill('read');
    await save();
    assert.deepEqual((await stored('route/jwt')).policies, { ...untouched, auth: { jwt: { issuer: 'https://id.example', audience: 'shop', scopes: ['read'] } } });
});

test('fields and policies that take one value or a list', { skip }, async () => {
    const auth = { credentials: 'keys', key: { header: 'X-A' } };
    await gateway.put('collection', { name: 'keys', visibility: 'private' });
    await gateway.put('route', { name: 'plans', paths: ['/plans'], methods: ['GET'], tags: ['accept:quota_not_booked'], policies: { auth, quota: { name: 'daily', limit: 10, per: 'day' } } });
    await go('route/default/plans/policies');
    await click('Edit Authentication');
    await page.getByText('(default: X-Api-Key)').waitFor();
    await page.getByLabel('Header 2').fill('X-B');
    await click('Edit Quota');
    await click('Add another Quota');
    const second = card('Quota 2');
    await second.getByRole('button', { name: 'More Quota options' }).click();
    for (const [name, value] of Object.entries({ name: 'monthly', limit: '99', unit: 'cost' })) await second.locator(`[name$=".${name}"]`).fill(value);
    await second.getByLabel('Groups: name 1').fill('gold');
    await second.getByLabel('Groups: value 1').fill('1.5');
    await save();
    assert.deepEqual((await stored('route/plans')).policies, {
        auth: { ...auth, key: { header: ['X-A', 'X-B'] } },
        quota: [{ name: 'daily', limit: 10, per: 'day' }, { name: 'monthly', limit: 99, unit: 'cost', groups: { gold: 1.5 } }],
    });
});

test('a route overrides, disables and inherits the policy of its namespace', { skip }, async () => {
    const cors = { origins: ['https://app.example'] };
    await gateway.put('namespace', { name: 'shop', policies: { cors } });
    await gateway.put('route', { name: 'r', namespace: 'shop', paths: ['/r'], methods: ['GET'] });
    const policies = async () => (await stored('route/shop/r')).policies;
    await go('route/shop/r');
    await page.getByRole('list', { name: 'Chain' }).getByText('CORS inherited from shop').waitFor();
    await click('Policies', 'link');
    await click('Disable CORS');
    await save();
    assert.deepEqual(await policies(), { cors: false });
    await click('Inherit CORS');
    await click('Override CORS');
    await page.getByLabel('Origins 2').fill('https://b.example');
    await save();
    assert.deepEqual(await policies(), { cors: { origins: [...cors.origins, 'https://b.example'] } });
    await click('Remove CORS');
    await save();
    assert.equal(await policies(), undefined);
});

test('a domain gets a certificate, and the overview warns before it expires', { skip }, async (t) => {
    const ca = new TestCa();
    t.after(() => rmSync(ca.dir, { recursive: true }));
    const { cert, key } = ca.issue(['www.example'], { days: 2 });
    await gateway.put('domain', { name: 'www', patterns: ['www.example'] });
    await go('certificates');
    await click('Add certificate', 'link');
    await page.getByLabel('Domain').selectOption('default/www');
    await page.getByLabel('Certificate chain').fill(cert);
    await page.getByLabel('Private key').fill('no key');
    await click('Save');
    await page.locator('[name=key][aria-invalid=true]').fill(key);
    await click('Save');
    await page.getByRole('row').filter({ hasText: 'www.example' }).getByText(/^expires in [12] d$/).waitFor();
    assert.equal((await stored('domain/www')).cert.trim(), cert.trim());
    await check(page);
    await click('Overview', 'link');
    await click('Certificate of domain www', 'link');
    await page.getByText('expires soon').waitFor();
});

test('the editor completes the module API', { skip }, async () => {
    await go('module/new');
    const source = page.getByRole('textbox', { name: /^Source of/ });
    const labels = page.locator('.cm-completionLabel');
    // The text's "|" marks the cursor.
    const completes = async (text, expected, unexpected) => {
        await write(page, source, text.replace('|', ''));
        for (let i = text.indexOf('|') + 1; i < text.length; i++) await page.keyboard.press('ArrowLeft');
        await page.keyboard.press('Control+Space');
        const all = await until(`${text} offers ${expected}`, async () => [await labels.allTextContents()].find((found) => found.includes(expected)), WAIT);
        assert.ok(!all.includes(unexpected), `${text}: ${all}`);
    };
    await completes('export const requestHandler = (c) => { c.|}', 'pathParam', 'statusCode');
    await completes('function f(x: Context) { const r = x.response().status(1); r.headers.|}', 'append', 'status');
    await completes('import { getDocument as d } from "dgate/state"; async function f() { (await d("a", "b"))?.|}', 'collection', 'getSecret');
    await completes('import storage from "dgate/storage"; storage.|', 'delete', 'remove');
    await completes('import { ver|} from "dgate/crypto"', 'verifyJwt', 'fetch');
    await completes('import a from "dgate/st|"', 'dgate/state', 'dgate/http');
    await completes('requestMod|', 'requestModifier', 'fetch');
    await completes('export function requestModifier(ctx) { ctx.request().readJ|}', 'readJson', 'path');
    await page.getByRole('option', { name: /^readJson/ }).click();
    assert.match(await source.textContent(), /\.readJson\}/);
});
