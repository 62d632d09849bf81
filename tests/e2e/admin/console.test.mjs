// The console in Chromium, against one server. Skipped without Chromium (Debian package chromium).
import assert from 'node:assert/strict';
import { writeFileSync } from 'node:fs';
import { join } from 'node:path';
import test, { after, before } from 'node:test';
import { gunzipSync } from 'node:zlib';
import { driveChromium, missing } from '../lib/chromium.mjs';
import { settled, withServers } from '../lib/cluster.mjs';
import { check, close, openConsole, WAIT, write } from '../lib/console.mjs';
import { Gateway, request, until } from '../lib/gateway.mjs';

const HOSTILE = '<img src=x onerror=document.title=1>';
const admin = { Authorization: `Basic ${Buffer.from('root:secret').toString('base64')}` };

const gateway = new Gateway({ admin: { auth_method: 'basic', basic_auth: { users: [{ username: 'root', password: 'secret' }] } }, test_server: { port: 0 } });
let browser;
const api = async (method, path, body) => {
    const response = await gateway.admin(method, `/api/v1/${path}`, body, { headers: admin });
    assert.ok(response.status < 300, `${method} ${path}: ${response.text}`);
    return response.json.data;
};

before(async () => {
    await gateway.start();
    await api('PUT', 'service/test', { urls: [`http://127.0.0.1:${gateway.testPort}`] });
    await api('PUT', `route/${encodeURIComponent(HOSTILE)}`, { paths: ['/x'], methods: ['GET'], service: 'test', tags: [HOSTILE] });
    await api('PUT', 'user/eve', { password: 'only looks', roles: { '*': 'viewer' } });
    if (!missing) browser = await driveChromium();
});
after(async () => {
    await browser?.close();
    await gateway.remove();
});

const open = (path = '', server = gateway) => openConsole(browser, server, path);

async function logIn(page, user = 'root', password = 'secret') {
    await page.getByLabel('User').fill(user);
    await page.getByLabel('Password').fill(password);
    await page.getByRole('button', { name: 'Log in' }).click();
}

test('static files are precompressed, have ETags and a strict CSP', async () => {
    const send = (path, headers, method = 'GET') => request(`${gateway.adminUrl}${path}`, { headers, method });
    const compressed = await send('/ui/app.js', { 'Accept-Encoding': 'gzip, br' });
    const plain = await send('/ui/app.js');
    assert.equal(compressed.headers['content-encoding'], 'gzip');
    assert.equal(plain.headers['content-encoding'], undefined);
    assert.deepEqual(gunzipSync(compressed.bytes), plain.bytes);
    assert.match(plain.headers['content-security-policy'], /default-src 'none'; script-src 'self'/);
    assert.equal((await send('/ui/app.js', { 'If-None-Match': plain.headers.etag })).status, 304);
    assert.equal((await send('/ui/none.js')).status, 404);
    assert.equal((await send('/ui/', {}, 'PUT')).status, 405);
    const first = await send('/', { Accept: 'text/html,*/*' });
    assert.deepEqual([first.status, first.headers.location], [303, 'ui/']);
    let size = 0;
    for (const file of ['', 'app.js', 'chunk.js', 'app.css', 'icon.svg']) size += (await send(`/ui/${file}`, { 'Accept-Encoding': 'gzip' })).bytes.length;
    assert.ok(size <= 60 * 1024, `${size} bytes for the first screen`);
});

test('a session needs its cookie and its key, and ends with the account', async () => {
    const opened = await gateway.admin('POST', '/api/v1/session', undefined, { headers: { Authorization: `Basic ${Buffer.from('eve:only looks').toString('base64')}` } });
    assert.equal(opened.status, 201, opened.text);
    const [line] = opened.headers['set-cookie'];
    assert.match(line, new RegExp(`^dgate_session_${gateway.adminPort}=[0-9a-f]{64}; Path=/; Max-Age=\\d+; HttpOnly; SameSite=Strict$`));
    const Cookie = line.split(';')[0];
    const key = { 'X-DGate-Session': opened.json.data.key };
    const who = async (headers) => (await gateway.admin('GET', '/api/v1/whoami', undefined, { headers }));
    assert.equal((await who({ Cookie, ...key })).json.data.author, 'eve');
    for (const headers of [{ Cookie }, key, { Cookie, 'X-DGate-Session': 'a'.repeat(64) }]) assert.equal((await who(headers)).status, 401);
    assert.equal((await who({ Cookie, 'X-DGate-Session': 'none' })).headers['www-authenticate'], 'Session realm="Access to DGate Admin API"');
    assert.equal((await gateway.admin('PUT', '/api/v1/secret/a', { data: 'b' }, { headers: { Cookie, ...key } })).status, 403);
    await api('PATCH', 'user/eve', { password: 'looks only' });
    assert.equal((await who({ Cookie, ...key })).status, 401);
    await api('PATCH', 'user/eve', { password: 'only looks' });
});

test('module test runs have no more access than stored modules', async () => {
    const strict = new Gateway({ limits: { module_timers: 3 }, proxy: { client_transport: { disable_private_ips: true } } });
    await strict.start();
    try {
        const secret = join(strict.dir, 'own.js'); // in the server's folder
        writeFileSync(secret, 'export const secret = "of the server";');
        const tried = async (payloadRaw, more = {}) => {
            const response = await strict.admin('POST', '/api/v1/module-run', { modules: [{ name: 'lib/a', payloadRaw }, { name: 'b', payloadRaw: 'export const b = "mine";' }], request: { path: '/' }, ...more });
            assert.equal(response.status, 200, response.text);
            return response.json.data;
        };
        assert.equal((await tried('import { b } from "../b"; export const requestHandler = (ctx) => ctx.response().send(b);')).body, 'mine');
        for (const name of [secret, `../../../..${secret}`, 'own'])
            assert.doesNotMatch(JSON.stringify(await tried(`import { secret } from ${JSON.stringify(name)}; export const requestHandler = (ctx) => ctx.response().send(secret);`)), /of the server/);
        const timers = await tried('export const requestHandler = () => { for (;;) setTimeout(() => 0, 60000); };');
        assert.match(timers.log.join(), /may have at most 3 active timers/);
        const upstream = `http://127.0.0.1:${gateway.testPort}`;
        const fetched = await tried(`export const requestHandler = async (ctx) => ctx.response().send(await fetch("${upstream}").then(() => "reached", (e) => "refused"));`);
        assert.equal(fetched.body, 'refused');
        assert.equal((await tried('export const requestModifier = () => {};', { upstream })).status, 502);
    } finally {
        await strict.remove();
    }
});

test('a new user logs in and creates a working route', { skip: missing }, async () => {
    const page = await open();
    await logIn(page, 'root', 'wrong');
    await page.getByText('invalid user name or password').waitFor();
    await check(page);
    await logIn(page);
    await page.getByRole('link', { name: 'New route' }).click();
    await page.locator('#path:focus').waitFor();
    await page.getByLabel('Path').fill('hello');
    await page.getByRole('button', { name: 'Create route' }).click();
    await page.getByText("must begin with '/'").waitFor();
    await check(page);
    await page.getByLabel('Path').fill('/hello');
    await page.getByRole('button', { name: 'Create route' }).click();
    await page.getByRole('heading', { name: 'hello' }).waitFor();
    assert.equal(await page.getByRole('link', { name: `${gateway.proxyUrl}/hello` }).getAttribute('href'), `${gateway.proxyUrl}/hello`);
    const response = await gateway.proxy('/hello?name=Ada');
    assert.deepEqual([response.status, response.json], [200, { message: 'Hello, Ada!' }]);
    await check(page);
    await page.getByRole('list', { name: 'Chain' }).getByRole('link', { name: 'hello', exact: true }).click();
    await page.getByRole('textbox', { name: 'Source of hello' }).waitFor();
    await page.getByRole('button', { name: 'Log out' }).click();
    await page.getByLabel('User').waitFor();
    await close(page);
});

test('lists and forms: counts, search, field errors, updates and deletion', { skip: missing }, async () => {
    const page = await open('#/route');
    await logIn(page);
    const row = page.getByRole('row').filter({ hasText: HOSTILE });
    await row.waitFor();
    await gateway.proxy('/x');
    await row.getByText('just now').waitFor();
    await check(page);
    await api('PUT', 'route/later', { paths: ['/later'], methods: ['GET'], service: 'test' }); // a concurrent change
    await page.getByRole('link', { name: 'later' }).waitFor();
    await page.getByLabel('Search routes').fill('nothing of this kind');
    await page.getByText('No matches.').waitFor();
    await page.getByLabel('Search routes').fill('onerror');
    await row.getByRole('link').click();
    await page.getByRole('heading', { name: HOSTILE }).waitFor();
    await page.getByRole('link', { name: 'Settings' }).click();
    await page.getByLabel('Paths 2').fill('y');
    await page.getByRole('button', { name: 'Save' }).click();
    await page.getByText("must begin with '/'").waitFor();
    assert.equal(await page.getByLabel('Paths 2').getAttribute('aria-invalid'), 'true');
    await page.getByLabel('Paths 2').fill('/y');
    await page.getByRole('link', { name: 'Services' }).click();
    await page.getByRole('link', { name: 'test' }).waitFor();
    await page.goBack(); // the input is preserved
    assert.equal(await page.getByLabel('Paths 2').inputValue({ timeout: WAIT }), '/y');
    await page.getByRole('link', { name: 'Policies' }).click();
    await page.getByRole('button', { name: 'Add policy' }).click();
    await page.getByRole('button', { name: /^CORS/ }).click();
    await page.getByLabel('Origins 1').fill('https://app.example');
    await check(page);
    await page.getByRole('button', { name: 'Save' }).click();
    await page.getByText('Saved').waitFor();
    const stored = await api('GET', `route/${encodeURIComponent(HOSTILE)}`);
    assert.deepEqual([stored.paths, stored.policies], [['/x', '/y'], { cors: { origins: ['https://app.example'] } }]);
    await page.getByRole('button', { name: 'Delete' }).click();
    await page.getByRole('dialog').getByRole('button', { name: 'Delete' }).click();
    await page.getByRole('heading', { name: 'Routes' }).waitFor();
    await until('it is gone', async () => (await gateway.proxy('/x')).status === 404);
    for (const kind of ['service', 'module', 'domain', 'collection', 'secret', 'namespace', 'user', 'token']) {
        await page.goto(`${gateway.adminUrl}/ui/#/${kind}/new`);
        await page.getByRole('button', { name: `Create ${kind}` }).waitFor();
        await check(page);
    }
    assert.notEqual(await page.title(), '1');
    await close(page);
});

test('module editor: type errors at their line, a test run before saving, and the log', { skip: missing }, async () => {
    await api('PUT', 'module/lib', { payloadRaw: 'export const five = 5;' });
    const page = await open('#/module/new');
    await logIn(page);
    const source = page.getByRole('textbox', { name: /^Source of/ });
    await source.getByText('const requestHandler').waitFor();
    await page.getByLabel('Template').selectOption('Application');
    await source.getByText('searchParams').waitFor();
    await write(page, source, `import { five } from "./lib";\n\nexport const requestHandler = (ctx: any) => {\n    const text: string = five;\n    console.log(${JSON.stringify(HOSTILE)});\n    ctx.response().json({ text });\n};\n`);
    await page.getByRole('button', { name: '4:11' }).waitFor();
    await page.getByText("Type 'number' is not assignable to type 'string'").first().waitFor();
    await page.getByRole('button', { name: 'Send' }).click();
    await page.getByText('"text": 5').waitFor();
    await check(page);
    await page.getByRole('textbox', { name: 'Name', exact: true }).fill('five');
    await page.getByRole('button', { name: 'Create module' }).click();
    await page.getByRole('heading', { name: 'five' }).waitFor();
    await api('PUT', 'route/five', { paths: ['/five'], methods: ['GET'], modules: ['five', 'lib'] });
    assert.equal((await gateway.proxy('/five')).text, '{"text":5}');
    await page.getByRole('log').getByText(HOSTILE).waitFor();
    await write(page, source, 'export const requestHandler = (');
    await page.getByRole('button', { name: 'Save' }).click();
    await page.getByRole('button', { name: /^1:\d+$/ }).first().waitFor();
    await check(page);
    await close(page);
});

test('module editor: an edit cancels the running type check, and a busy server is asked again', { skip: missing }, async () => {
    const page = await open('#/module/new');
    const checks = [];
    await page.route(/module-check/, (route) => checks.push(route));
    await logIn(page);
    await until('the sample is being checked', () => checks.length > 0, 60000);
    const cancelled = page.waitForEvent('requestfailed', (request) => request === checks[0].request());
    await write(page, page.getByRole('textbox', { name: /^Source of/ }), 'edited');
    await cancelled;
    const ofEdit = (n) => until(`check ${n} of the edit`, () => checks.filter((route) => route.request().postData().includes('edited'))[n], 60000);
    await (await ofEdit(0)).fulfill({ status: 503, json: { code: 'busy', error: 'too many module checks or runs at once: try again' } });
    await (await ofEdit(1)).fulfill({ json: { data: { problems: [{ line: 1, column: 2, text: 'unknown name' }] } } });
    await page.getByRole('button', { name: '1:2' }).waitFor();
    await close(page);
});

test('history with diffs and rollback, statistics, and documents', { skip: missing }, async () => {
    const upstream = `http://127.0.0.1:${gateway.testPort}`;
    await api('PUT', 'service/moved', { urls: [`${upstream}/old`], tags: [HOSTILE] });
    await api('PATCH', 'service/moved', { urls: [`${upstream}/new`] });
    await api('PUT', 'collection/notes', { visibility: 'public' });
    const page = await open('#/history');
    await logIn(page);
    const change = page.getByRole('listitem').filter({ hasText: '/old' }).filter({ has: page.getByRole('button') }).first();
    await change.getByText('/new').waitFor();
    await check(page);
    await change.getByRole('button', { name: /Undo/ }).click();
    await page.getByRole('dialog').getByRole('button', { name: 'Undo' }).click();
    await page.getByText('Change undone').waitFor();
    assert.deepEqual((await api('GET', 'service/moved')).urls, [`${upstream}/old`]);
    await page.getByRole('link', { name: 'Statistics' }).click();
    await page.getByRole('img', { name: /^Requests in the last/ }).waitFor();
    await check(page);
    await page.goto(`${gateway.adminUrl}/ui/#/collection/default/notes`);
    await page.getByRole('link', { name: 'New document' }).click();
    await page.getByLabel('ID').fill('a/b');
    await page.getByLabel('Data (JSON)').fill('{"text":');
    await page.getByRole('button', { name: 'Create document' }).click();
    await page.getByRole('alert').waitFor();
    await page.getByLabel('Data (JSON)').fill(JSON.stringify({ text: HOSTILE }));
    await page.getByRole('button', { name: 'Create document' }).click();
    await page.getByRole('heading', { name: 'a/b' }).waitFor();
    await check(page);
    assert.deepEqual((await api('GET', 'document/default/notes/a%2Fb')).data, { text: HOSTILE });
    await close(page);
});

test('cluster page: nodes, a node failure, and loss of quorum', { skip: missing }, () => withServers(async (servers) => {
    const a = await servers.node('a');
    const [b, c, d] = await Promise.all([servers.node('b', a), servers.node('c', a), servers.node('d', a, { cluster: { watch_only: true } })]);
    await settled([a, b, c, d]);
    const page = await open('', d);
    const row = (id) => page.getByRole('listitem').filter({ has: page.getByText(id, { exact: true }) });
    await page.getByRole('navigation').getByRole('link', { name: 'Cluster' }).click();
    await row('d').getByText('non-voting, this node').waitFor();
    await page.getByText(/^leader\b/).waitFor();
    await c.stop();
    await row('c').getByText('down').waitFor();
    await page.getByText('This node accepts writes.').waitFor();
    await check(page);
    await b.killAll();
    await page.getByText('no quorum: this node serves').waitFor();
    await check(page);
    await page.getByRole('link', { name: 'Overview' }).click();
    await page.getByRole('list', { name: 'Needs attention' }).getByText('no quorum').waitFor();
    await close(page);
}));

test('write-only fields are preserved when other fields change', { skip: missing }, async () => {
    await api('PUT', 'user/ada', { password: 'stays as it is', roles: { '*': 'editor', default: 'admin' } });
    const page = await open('#/user/ada');
    await logIn(page);
    await page.getByRole('button', { name: 'Remove default' }).waitFor(); // the login form has a password field too
    assert.equal(await page.getByLabel('Password').inputValue(), '');
    await page.getByRole('button', { name: 'Remove default' }).click();
    await page.getByRole('button', { name: 'Save' }).click();
    await page.getByText('Saved').waitFor();
    const ada = await gateway.admin('GET', '/api/v1/whoami', undefined, { headers: { Authorization: `Basic ${Buffer.from('ada:stays as it is').toString('base64')}` } });
    assert.deepEqual(ada.json.data.roles, { '*': 'editor' });
    await close(page);
});

test('a route explains why it serves no requests', { skip: missing }, async () => {
    await api('PUT', 'route/idle', { paths: ['/idle'], methods: ['GET'] });
    await api('PUT', 'namespace/apart', {});
    await api('PUT', 'route/apart/lost', { paths: ['/lost'], methods: ['GET'] });
    const page = await open('#/route/default/idle');
    await logIn(page);
    await page.getByText('no service or module configured').waitFor();
    await page.goto(`${gateway.adminUrl}/ui/#/route/apart/lost`);
    await page.getByText('namespace apart has no domain').waitFor();
    await api('PUT', 'domain/apart/main', { patterns: ['*.apart.example', 'www.apart.example'] });
    await page.reload();
    await page.getByRole('link', { name: `http://www.apart.example:${gateway.proxyPort}/lost` }).waitFor();
    await check(page);
    await close(page);
});

test('a viewer sees no edit controls', { skip: missing }, async () => {
    const page = await open('#/service/default/test');
    await logIn(page, 'eve', 'only looks');
    await page.getByLabel('URLs 1').waitFor();
    assert.ok(await page.getByLabel('URLs 1').isDisabled());
    assert.equal(await page.getByRole('button', { name: 'Save' }).count(), 0);
    await page.goto(`${gateway.adminUrl}/ui/#/service`);
    await page.getByRole('link', { name: 'test' }).waitFor();
    assert.equal(await page.getByRole('link', { name: 'New service' }).count(), 0);
    await close(page);
});

test('an editor of one namespace creates a route there', { skip: missing }, async () => {
    await api('PUT', 'namespace/team', {});
    await api('PUT', 'user/ed', { password: 'edits a team', roles: { team: 'editor', default: 'viewer' } });
    const page = await open();
    await logIn(page, 'ed', 'edits a team');
    await page.getByRole('link', { name: 'New route' }).click();
    assert.equal(await page.getByRole('link', { name: 'Users' }).count(), 0);
    await page.getByLabel('Path').fill('/ours');
    await page.getByRole('button', { name: 'Create route' }).click();
    await page.getByRole('heading', { name: 'ours' }).waitFor();
    assert.deepEqual((await api('GET', 'route/team/ours')).modules, ['ours']);
    await page.getByRole('link', { name: 'History' }).click();
    await page.getByRole('heading', { name: 'History of team' }).waitFor();
    await page.getByRole('listitem').getByRole('link', { name: 'ours' }).first().waitFor();
    await close(page);
});

test('saving shows the server\'s warnings, and can clear allowedHosts', { skip: missing }, async () => {
    await api('PUT', 'namespace/confined', { allowedHosts: ['*.confined.example'] });
    await api('PUT', 'domain/confined/main', { patterns: ['www.confined.example'] });
    const page = await open('#/domain/confined/main');
    await logIn(page);
    await page.getByLabel('Patterns 2').fill('outside.example');
    await page.getByRole('button', { name: 'Save' }).click();
    await page.getByText('outside.example is not within allowedHosts').waitFor();
    await check(page);
    await page.getByRole('button', { name: 'Dismiss' }).click();
    await page.getByText('Saved').waitFor({ state: 'hidden' });

    await page.goto(`${gateway.adminUrl}/ui/#/namespace/confined`);
    await page.getByRole('heading', { name: 'confined' }).waitFor();
    await page.getByText('More settings').click();
    await page.getByRole('button', { name: 'Remove *.confined.example' }).click();
    await page.getByRole('button', { name: 'Save' }).click();
    await page.getByText('Saved').waitFor();
    assert.equal((await api('GET', 'namespace/confined')).allowedHosts, undefined);
    await close(page);
});
