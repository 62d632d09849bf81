// dgate-cli with the syntax of DGate 1 and DGate 2, against a real server.
import assert from 'node:assert/strict';
import { readFileSync, writeFileSync } from 'node:fs';
import http from 'node:http';
import { join } from 'node:path';
import test, { after, before } from 'node:test';
import { TestCa } from '../lib/certificates.mjs';
import { CLI, cli } from '../lib/cli.mjs';
import { freePort, Gateway, withGateway, withUpstream } from '../lib/gateway.mjs';
import { versionLine } from '../lib/version.mjs';

const SOURCE = 'export const requestHandler = (ctx: any) => ctx.response().json({ hi: "there" });\n';
const BASE64 = Buffer.from(SOURCE).toString('base64');

let gateway;
const run = (args, options) => cli(gateway.adminUrl, args, { cwd: gateway.dir, ...options });

before(async () => {
    gateway = new Gateway({ workers: 1 });
    await gateway.start();
    writeFileSync(join(gateway.dir, 'hi.ts'), SOURCE);
    writeFileSync(join(gateway.dir, 'schema.json'), '{"type":"object"}');
    writeFileSync(join(gateway.dir, 'route.yaml'), 'paths: [/from-file]\nmethods: [GET]\nmodules: [hi]\nstripPath: true\n');
    writeFileSync(join(gateway.dir, 'paths.txt'), '/one,/two\n');
});
after(() => gateway?.remove());

// Rows run in order: [command line, exit status, expected output]. An object must be a subset of the JSON on stdout, a
// string must equal stdout, and a pattern must match stderr.
const route = (fields) => ({ methods: ['GET'], preserveHost: false, stripPath: false, namespace: 'shop', ...fields });
const DGATE1 = [
    // 7.1
    ['', 0, /^$/],
    ['--version', 0, `dgate-cli version ${versionLine()}`],
    ['route frobnicate', 3, /unknown action frobnicate/],
    ['-V namespace list', 0, /^HTTP\/1\.1 GET http:\S+\/api\/v1\/namespace - 200 \d+\.\dms\n/],
    // 7.2, as written in DGate 1's own tests
    ['-Vf namespace create name=shop', 0, { name: 'shop' }],
    ['ns mk name=gone tags=a,b', 0, { name: 'gone', tags: ['a', 'b'] }],
    ['namespace list', 0, [{ name: 'default' }, { name: 'gone' }, { name: 'shop' }]],
    ['namespace get name=gone', 0, { name: 'gone' }],
    ['namespace delete gone', 0, ''],
    ['ns get gone', 1, /404 error from server: .*gone/],
    ['domain create name=dm namespace=shop priority:=123 patterns="7.example.com"', 0, { name: 'dm', priority: 123, patterns: ['7.example.com'] }],
    [`dom mk name=dm2 patterns:='["performance.example.com"]' namespace=shop priority:=100`, 0, { patterns: ['performance.example.com'] }],
    ['dom get name=dm namespace=shop', 0, { name: 'dm', namespace: 'shop' }],
    ['dom rm name=dm2 namespace=shop', 0, ''],
    ['dom ls namespace=shop', 0, [{ name: 'dm' }]],
    [`service create name=svc urls:='["http://localhost:8888"]' namespace=shop retries:=3 retryTimeout=50ms`, 0, { retries: 3, retryTimeout: 50000000 }],
    ['svc mk name=all urls="http://localhost:8888/a","http://localhost:8888/b" namespace=shop', 0, { urls: ['http://localhost:8888/a', 'http://localhost:8888/b'] }],
    ['svc get name=svc namespace=shop', 0, { name: 'svc' }],
    ['svc rm name=all namespace=shop', 0, ''],
    ['svc ls namespace=shop', 0, [{ name: 'svc' }]],
    ['svc ls', 0, '[]\n'],
    ['module create name=hi payload@=hi.ts namespace=shop', 0, { name: 'hi', payload: BASE64 }],
    [`mod mk name=hi2 payload="${BASE64.replace(/.{76}/g, '$&\n')}\n" namespace=shop`, 0, { name: 'hi2', payload: BASE64 }],
    ['mod get name=hi namespace=shop', 0, { name: 'hi' }],
    ['mod rm name=hi2 namespace=shop', 0, ''],
    ['mod ls namespace=shop', 0, [{ name: 'hi' }]],
    ['route create name=rt service=svc namespace=shop paths="/,/{},/7,/7/{id}" methods=GET,POST,PUT modules=hi preserveHost:=false stripPath:=true', 0,
        route({ methods: ['GET', 'POST', 'PUT'], paths: ['/', '/{}', '/7', '/7/{id}'], modules: ['hi'], stripPath: true })],
    [`rt mk name=rt2 paths:='["/modtest","/modview"]' methods:='["GET"]' modules:='["hi"]' stripPath:=false namespace=shop`, 0, route({ paths: ['/modtest', '/modview'] })],
    ['rt get name=rt namespace=shop', 0, { name: 'rt' }],
    ['rt rm name=rt2 namespace=shop', 0, ''],
    ['rt ls namespace=shop', 0, [{ name: 'rt' }]],
    ['svc rm name=svc namespace=shop', 1, /409 error from server: service shop\/svc: still used by route shop\/rt/],
    [`collection create schema:='{"type":"object","properties":{"url":{"type":"string"}}}' name=links type=document namespace=shop`, 0, { name: 'links', schema: { type: 'object' } }],
    ['col get name=links namespace=shop', 0, { name: 'links' }],
    ['col ls namespace=shop', 0, [{ name: 'links' }]],
    [`document create id=1 collection=links data:='{"url":"a"}' namespace=shop`, 0, { id: '1', data: { url: 'a' } }],
    [`doc mk id=2 collection=links data='{"url":"b"}' namespace=shop`, 0, { id: '2', data: { url: 'b' } }],
    ['doc get id=1 collection=links namespace=shop', 0, { id: '1' }],
    ['doc ls collection=links namespace=shop', 0, [{ id: '1' }, { id: '2' }]],
    ['doc rm id=1 collection=links namespace=shop', 0, ''],
    ['doc delete --all collection=links namespace=shop', 0, ''],
    ['doc ls collection=links namespace=shop', 0, '[]\n'],
    ['col rm name=links namespace=shop', 0, ''],
    ['secret create name=token data=s3cret namespace=shop', 0, { name: 'token', data: '**redacted**' }],
    ['sec get name=token namespace=shop', 0, { data: '**redacted**' }],
    ['sec ls namespace=shop', 0, [{ name: 'token' }]],
    ['sec rm name=token namespace=shop', 0, ''],
    // 7.3
    ['namespace create name=123', 0, { name: '123' }],
    ['route create name=numbered paths=/x/{id:[0-9]{1,3}},/y methods=GET modules=hi namespace=shop', 0, route({ paths: ['/x/{id:[0-9]{1,3}}', '/y'] })],
    ['service create name=a=b:=c@=d urls=http://h/?x:=y@=z', 0, /./], // the first "=" counts
    ['service get name=a=b:=c@=d', 0, { name: 'a=b:=c@=d', urls: ['http://h/?x:=y@=z'] }],
    ['service create name=x URLS=http://h retry_timeout_ms=50', 0, { retryTimeout: 50000000 }],
    ['service create =x', 2, /=x: expected FIELD=TEXT, FIELD:=JSON or FIELD@=FILE/],
    ['service create urls=http://h', 2, /missing required keys: name\n.*service create --help/],
    ['service create name=x urls=http://h colour=red', 2, /a service has no field colour; valid fields: name, urls,/],
    ['service create name=x urls=http://h retrys=3', 2, /a service has no field retrys; did you mean retries\?/],
    ['service create name=x urls=http://h retries=many', 2, /retries=many: expected NUMBER: maximum retries, capped by limits.retries_max \(0 to 100; default 3\)/],
    ['service create name=x urls=http://h retries:=[', 2, /retries: invalid JSON: line 1/],
    ['module create name=x payload@=missing.ts', 2, /payload: error reading file: missing\.ts: No such file/],
    ['service delete name=x retries=3', 2, /unused keys found - retries/],
    ['service create name=x urls=http://h retries=101', 1, /400 error from server: retries: must be 0 to 100/],
];

const DGATE2 = [
    ['-o json namespace create name=two', 0, { name: 'two' }],
    ['--output yaml namespace get two', 0, 'name: two\n'],
    [`-o yaml service create name=s urls='["http://h/a,b"]' namespace=two retries=5 hide_dgate_headers=true request_timeout_ms=1500`, 0, /service two\/s created/],
    ['service get s -n two', 0, { urls: ['http://h/a,b'], retries: 5, hideDGateHeaders: true, requestTimeout: 1500000000 }],
    ['-o table service list --namespace two', 0,
        'name  namespace  urls          retries  attemptTimeout  hideDGateHeaders\ns     two        http://h/a,b  5        1500ms          true\n'],
    ['-o table service list', 0, /^$/],
    ['-o table module list', 0, /No resources found/],
    ['collection create name=notes namespace=two visibility=private', 0, { visibility: 'private' }],
    [`document create collection=notes id=1 namespace=two data='{"a":1}'`, 0, { data: { a: 1 } }],
    ['document list -c notes -n two', 1, /403 error from server/],
    ['document delete 1 --collection notes --namespace two', 0, ''],
    ['collection delete notes -n two', 0, ''],
    ['service delete s -n two', 0, /service two\/s deleted/],
    // documented there, though it never worked
    ['module create --name flags --namespace two --file hi.ts', 0, { name: 'flags', namespace: 'two', payload: BASE64 }],
    ['route create --name flags --namespace two --paths /flags --methods GET,POST --modules flags --strip-path', 0, { stripPath: true, methods: ['GET', 'POST'] }],
    ['route create flags -n two --paths=/flags --methods=GET --modules=flags --strip_path=false --tags a', 0, { stripPath: false }],
    ['-o xml namespace list', 2, /--output must be table, wide, json, yaml or name, not xml/],
];

const MORE = [
    ['route create from-file -n shop --file route.yaml paths@=paths.txt', 0, { paths: ['/one', '/two'], stripPath: true }],
    ['collection create checked schema@=schema.json', 0, { schema: { type: 'object' } }],
    ['-n shop routes ls -o name', 0, 'from-file\nnumbered\nrt\n'],
    ['route get rt -n shop namespace=two', 2, /conflicting namespaces: two and shop/],
    ['route get rt2 rt3', 2, /expected one route name, got rt2 and rt3/],
    ['route get', 2, /missing name of the route/],
    ['route list rt', 2, /rt: expected FIELD=VALUE/],
    ['document list', 2, /missing collection; use --collection NAME/],
    ['document delete 1 --all -c notes', 2, /--all cannot be used with an id \(1\)/],
    ['route list --file x', 2, /--file is only valid for create/],
    ['get users-route', 2, /get needs a kind, such as route: dgate get KIND/],
    ['ruote list', 2, /unknown command ruote; did you mean route\?/],
    ['route list --frob', 2, /--frob requires a value/],
    ['namespace create ..', 0, { name: '..' }],
    ['namespace get ..', 0, { name: '..' }],
    ['namespace delete ..', 0, ''],
    ['namespace get a/b?c', 1, /404 error from server/],
];

async function checkRow([line, status, expected]) {
    const result = await run(line);
    const shown = `${line}\n${result.stdout}${result.stderr}`;
    assert.equal(result.status, status, shown);
    if (expected instanceof RegExp) assert.match(result.stderr, expected, shown);
    else if (typeof expected === 'string') assert.equal(result.stdout, expected, shown);
    else {
        const actual = JSON.parse(result.stdout);
        assert.equal(result.stdout, `${JSON.stringify(actual, null, 2)}\n`, 'two spaces for each level');
        if (Array.isArray(expected)) assert.equal(actual.length, expected.length, shown);
        for (const [i, object] of [expected].flat().entries())
            for (const [key, value] of Object.entries(object))
                if (key === 'schema') assert.equal([actual].flat()[i].schema.type, value.type, shown);
                else assert.deepEqual([actual].flat()[i][key], value, shown);
    }
}

for (const [name, rows] of Object.entries({ 'DGate 1': DGATE1, 'DGate 2': DGATE2, more: MORE }))
    test(`commands: ${name}`, async (t) => {
        for (const row of rows) await t.test(row[0] === '' ? 'nothing' : row[0], () => checkRow(row));
    });

test('help is generated from the field table', async () => {
    for (const line of ['service create --help', 'help service create', 'service help create', 'svc mk -h']) {
        const { stdout, status } = await run(line);
        assert.equal(status, 0, line);
        assert.match(stdout, /^usage: dgate service create /, line);
        assert.match(stdout, /--urls LIST +required: upstream URLs/, line);
        assert.match(stdout.replace(/\s+/g, ' '), /--failTimeout DURATION how long a URL stays ejected; then one request at a time probes it \(1ms to 24h; default 10s\)/, line);
        assert.match(stdout.replace(/\s+/g, ' '), /\(round_robin, least_conn, hash, peak_ewma; default round_robin\)/, line);
    }
    assert.match((await run('service')).stdout, /^usage: dgate service ACTION/);
    assert.match((await run('')).stdout, /\n {2}route +manage routes/);
});

test('the server address, with and without a scheme', async () => {
    const port = gateway.adminPort;
    const nowhere = `http://127.0.0.1:${await freePort()}`;
    for (const url of [`http://127.0.0.1:${port}`, `http://localhost:${port}/`, `127.0.0.1:${port}`])
        assert.equal((await cli(nowhere, ['--admin', url, 'ns', 'ls'])).status, 0, url);
    for (const [url, text] of [[':9080', /host is missing/], ['ftp://localhost', /must be http or https/], ['http://localhost/?a', /a query/]]) {
        const { status, stderr } = await cli(nowhere, ['--admin', url, 'ns', 'ls']);
        assert.equal(status, 2);
        assert.match(stderr, text);
    }
    const { status, stderr } = await cli(nowhere, 'ns ls');
    assert.equal(status, 4);
    assert.match(stderr, /no response from .*\n.*is the server running\? Set its address with --admin URL or \$DGATE_ADMIN_API/);
});

test('user and password', () => withGateway({ workers: 1, admin: { auth_method: 'basic', basic_auth: { users: [{ username: 'ada', password: 'a:b' }] } } }, async ({ adminUrl }) => {
    assert.equal((await cli(adminUrl, '-a ada:a:b ns ls')).status, 0);
    assert.equal((await cli(adminUrl, 'ns ls', { env: { DGATE_ADMIN_AUTH: 'ada:a:b' } })).status, 0);
    const piped = await cli(adminUrl, '--auth ada ns ls', { input: 'a:b\n' });
    assert.equal(piped.status, 0, piped.stderr);
    assert.match(piped.stderr, /^password for ada: /);
    const typed = await cli(adminUrl, '--auth ada ns ls', { input: 'a:b\n', terminal: true });
    assert.equal(typed.status, 0, typed.stdout);
    assert.match(typed.stdout, /password for ada: [^]*default/);
    const rejected = await cli(adminUrl, '-a ada:b ns ls');
    assert.equal(rejected.status, 1);
    assert.match(rejected.stderr, /401 error from server: .*\n.*--auth USER:PASSWORD or \$DGATE_ADMIN_AUTH/);
}));

// A local proxy responds for every host, so no request leaves this machine.
test('a password is sent unencrypted to a remote host only when explicitly allowed', async () => {
    const seen = [];
    const respond = (req, res) => {
        seen.push([req.url, req.headers.authorization]);
        res.end('{"data":[],"count":0}');
    };
    await withUpstream(respond, async (proxy) => {
        const env = { http_proxy: proxy, no_proxy: '' };
        const url = 'http://gateway.test:9080';
        const rejected = await cli(url, '-a ada:b route ls', { env });
        assert.equal(rejected.status, 2);
        assert.match(rejected.stderr, /the password would be sent to http:\/\/gateway\.test\S+ unencrypted\n.*--yes/);
        const no = await cli(url, '-a ada:b route ls', { env, input: 'n\n', terminal: true });
        assert.equal(no.status, 1);
        assert.match(no.stdout, /is not encrypted: others can read the password\. Send it\? \[y\/N\]/);
        assert.deepEqual(seen, []);
        const basic = `Basic ${Buffer.from('ada:b').toString('base64')}`;
        assert.equal((await cli(url, '-y -a ada:b route ls', { env })).status, 0);
        assert.equal((await cli(url, '-a ada:b route ls', { env, input: 'y\n', terminal: true })).status, 0);
        assert.equal((await cli(url, 'route ls', { env })).status, 0);
        assert.deepEqual(seen.map(([, auth]) => auth), [basic, basic, undefined]);
        // loopback requests bypass the proxy
        assert.equal((await run('ns ls', { env })).status, 0);
        assert.equal(seen.length, 3);
    });
});

test('redirects are followed on request, with method, body and password', async () => {
    const seen = [];
    const leader = http.createServer((req, res) => {
        const chunks = [];
        req.on('data', (chunk) => chunks.push(chunk));
        req.on('end', () => {
            seen.push([req.method, req.url, Buffer.concat(chunks).toString(), req.headers.authorization !== undefined, req.headers['user-agent']]);
            res.writeHead(201).end('{"data":{"name":"a"}}');
        });
    });
    await new Promise((done) => leader.listen(0, '127.0.0.1', done));
    const target = `//127.0.0.1:${leader.address().port}`;
    const follower = (req, res) => res.writeHead(307, { Location: req.url === '/loop/api/v1/namespace' ? req.url : target + req.url }).end();
    await withUpstream(follower, async (url) => {
        const stays = await cli(url, 'ns create a');
        assert.equal(stays.status, 1);
        assert.match(stays.stderr, /redirect from server; retry with the --follow flag/);
        assert.deepEqual(seen, []);
        for (const [line, env] of [['-f -a u:p ns create a', {}], ['--follow --auth u:p ns create a', {}], ['-a u:p ns create a', { DGATE_FOLLOW_REDIRECTS: 'true' }]]) {
            assert.equal((await cli(url, line, { env })).status, 0, line);
            const [method, path, body, authorized, agent] = seen.pop();
            assert.deepEqual([method, path, body, authorized], ['PUT', '/api/v1/namespace', '{"name":"a"}', true]);
            assert.match(agent, /^DGate CLI [\d.]+;os=linux;arch=\w+$/);
        }
        assert.match((await cli(`${url}/loop`, '-f ns ls')).stderr, /more than 10 redirects/);
        assert.equal((await cli(url, 'ns ls', { env: { DGATE_FOLLOW_REDIRECTS: 'perhaps' } })).status, 2);
    });
    leader.close();
});

test('server output cannot control the terminal', async () => {
    const acts = (text) => ['\u001b', '\u009b', '\u202e'].some((c) => text.includes(c));
    const evil = 'a\u001b[2J\u009b31m\u202eb';
    const respond = (req, res) => (req.url.includes('bad') ? res.writeHead(400).end(JSON.stringify({ error: evil })) : res.end(JSON.stringify({ data: [{ name: evil, tags: [evil] }] })));
    await withUpstream(respond, async (url) => {
        for (const line of ['ns ls', '-o table ns ls', '-o yaml ns ls', '-o name ns ls', 'ns get bad']) {
            const { stdout } = await cli(url, line, { terminal: true });
            assert.ok(!acts(stdout), line);
            assert.match(stdout, /a\\(u001b|e)\[2J/i, line);
        }
        const { stdout } = await cli(url, 'ns ls');
        assert.deepEqual(JSON.parse(stdout), [{ name: evil, tags: [evil] }]);
        assert.ok(!acts(stdout));
    });
});

test('a terminal gets human-readable output, and a progress line after one second', async () => {
    const { stdout } = await run('-n shop route ls', { terminal: true });
    assert.match(stdout, /^name +namespace +paths/);
    assert.match((await run('-n shop module get hi', { terminal: true })).stdout, /payloadRaw: \|\r?\n {2}export const/);
    const slow = (req, res) => setTimeout(() => res.end('{"data":[]}'), 1500);
    await withUpstream(slow, async (url) => {
        assert.match((await cli(url, 'ns ls', { terminal: true })).written, /waiting for http:\S+, 1 s/);
        assert.equal((await cli(url, 'ns ls')).stderr, '');
    });
});

test('a server that is not an admin API', () => withUpstream((req, res) => res.end('<html>hello'), async (url) => {
    const { status, stderr } = await cli(url, 'ns ls');
    assert.equal(status, 1);
    assert.match(stderr, /not a DGate admin API response: <html>hello/);
}));

test('a result that cannot be written is an error', async () => {
    const { status, stdout } = await cli(gateway.adminUrl, 'ns ls', {});
    assert.equal(status, 0);
    assert.notEqual(stdout, '');
    const full = await new Promise((done) => {
        import('node:child_process').then(({ exec }) => exec(`${CLI} ns ls >/dev/full`, { env: { DGATE_ADMIN_API: gateway.adminUrl } }, (error, _, stderr) => done({ status: error?.code, stderr })));
    });
    assert.equal(full.status, 1);
    assert.match(full.stderr, /cannot write to standard output/);
});

test('the program has no JavaScript engine', () => {
    assert.ok(!readFileSync(CLI).includes('libjavascriptcoregtk'));
});

test('a table shows the first of several lines', async () => {
    const { cert, key } = new TestCa().issue(['shop.test']);
    await withGateway({ workers: 1 }, async (gateway) => {
        await gateway.put('domain', { name: 'shop', patterns: ['shop.test'], cert, key });
        const { stdout } = await cli(gateway.adminUrl, 'domain list -o table');
        assert.match(stdout, /^name +namespace +patterns +cert.*\nshop +default +shop\.test +-----BEGIN CERTIFICATE-----…[^\n]*\n$/);
    });
});
