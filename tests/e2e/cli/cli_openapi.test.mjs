// dgate-cli import of OpenAPI: each output is applied twice, and then gets requests.
import assert from 'node:assert/strict';
import { mkdirSync, symlinkSync, writeFileSync } from 'node:fs';
import { join } from 'node:path';
import test from 'node:test';
import { cli } from '../lib/cli.mjs';
import { assertError, invalid } from '../lib/errors.mjs';
import { Gateway, withUpstream } from '../lib/gateway.mjs';
import { mockProvider } from '../lib/mock_provider.mjs';

const ref = (name) => ({ $ref: `#/components/schemas/${name}` });
const json = (schema, more) => ({ content: { 'application/json': { schema, ...more } } });
const post = (schema) => ({ post: { requestBody: { required: true, ...json(schema) } } });
const spec = (paths, more) => ({ openapi: '3.0.3', info: { title: 'Pet Shop', version: '1' }, paths, ...more });
const object = (properties, required) => ({ type: 'object', properties, required });

test('OpenAPI import', async (t) => {
    const gateway = new Gateway({ workers: 1 });
    t.after(() => gateway.remove());
    await gateway.start();
    const folder = join(gateway.dir, 'api');
    mkdirSync(folder);
    const write = (name, value) => writeFileSync(join(folder, name), typeof value === 'string' || Buffer.isBuffer(value) ? value : JSON.stringify(value));
    const run = (args, input) => cli(gateway.adminUrl, args, { cwd: folder, input });

    async function convert(document, options, status = 0) {
        const name = typeof document === 'string' ? 'openapi.yaml' : 'openapi.json';
        write(name, document);
        const result = await run(`import ${options} ${name}`);
        assert.equal(result.status, status, result.stderr);
        return result;
    }
    // Returns the report.
    async function deploy(document, options = '--mock', status = 0) {
        const { stdout, stderr } = await convert(document, options, status);
        const apply = () => run('apply -f - --set api --prune --max-deletes 100', stdout);
        const first = await apply();
        assert.equal(first.status, 0, first.stderr);
        assert.match((await apply()).stdout, /^0 to create, 0 to change, 0 to delete/);
        return stderr;
    }
    const send = (line, body, headers) => {
        const [method, path] = line.split(' ');
        const isJson = body !== undefined && typeof body !== 'string';
        return gateway.proxy(path, { method, body: isJson ? JSON.stringify(body) : body, headers: { ...(isJson && { 'Content-Type': 'application/json' }), ...headers } });
    };
    async function expect(rows) {
        for (const [status, ...request] of rows) {
            const response = await send(...request);
            assert.equal(response.status, status, `${JSON.stringify(request)}: ${response.text}`);
        }
    }
    const credential = async (more) => (await gateway.admin('POST', '/api/v1/credential', { collection: 'pet-shop-callers', ...more })).json.data;

    await t.test('operations become routes to the first server, with their texts', () => withUpstream((req, res) => res.end(req.url), async (url) => {
        const text = 'Costs ${PRICE} or $${PRICE}';
        const id = { name: 'pet id', in: 'path', description: text, schema: { type: 'integer' } };
        const paths = {
            '/pets/{pet id}': { parameters: [id], get: { operationId: 'pets/get', summary: text, tags: ['pets', 'public', 'accept:path_bypass'], deprecated: true, callbacks: {}, 'x-own': 1 } },
            '/pets?beta=true': { get: { operationId: 'pets/get', servers: [{ url: `${url}/beta` }] } },
            '/files/*/:raw': { get: {} },
        };
        const servers = [{ url: `${url}/{v}/`, variables: { v: { default: 'v1' } } }, { url: 'http://127.0.0.1:1' }];
        const report = await deploy(spec(paths, { servers }), '');
        for (const word of ['callbacks', 'x-own', 'only the first', 'the tag public']) assert.ok(report.includes(word), report);
        assert.equal((await send('GET /pets/7')).text, '/v1/pets/7');
        assert.equal((await send('GET /pets?beta=true')).text, '/beta/pets?beta=true');
        await expect([[400, 'GET /pets/x'], [404, 'GET /pets'], [405, 'PUT /pets/7'], [200, 'GET /files/*/:raw'], [200, 'GET /files/a/:raw'], [404, 'GET /files/*/b']]);
        const route = (await gateway.admin('GET', '/api/v1/route/pet-shop-pets-get')).json.data;
        assert.deepEqual([route.summary, route.parameters[0].description, route.tags], [text, text, ['deprecated', 'pets', 'openapi:Pet Shop', 'guard-source:openapi:pet-shop']]);

        const relative = spec({ '/a': { get: {} } }, { servers: [{ url: '/v3' }] });
        assert.match(await deploy(relative, '', 1), /--url/);
        await expect([[503, 'GET /a']]);
        for (const [option, path] of [[url, '/v3/a'], [`${url}/`, '/a']]) {
            await deploy(relative, `--url ${option}`);
            assert.equal((await send('GET /a')).text, path);
        }
    }));

    await t.test('parameters are checked in their styles', async () => {
        const integers = { type: 'array', items: { type: 'integer' } };
        const parameters = [
            { name: 'ids', in: 'path', schema: integers },
            { name: 'many', in: 'query', schema: integers },
            { name: 'csv', in: 'query', explode: false, schema: integers },
            { name: 'pipes', in: 'query', style: 'pipeDelimited', schema: integers },
            { name: 'either', in: 'query', schema: { oneOf: [{ type: 'integer' }, { type: 'string' }] } },
            { name: 'level', in: 'query', allowEmptyValue: true, schema: { enum: [1, 2] } },
            { name: 'filter', in: 'query', required: true, style: 'deepObject', schema: { type: 'object' } },
            { name: 'X-Version', in: 'header', required: true, schema: { type: 'integer', maximum: 2 } },
            { name: 'debug', in: 'cookie', schema: { type: 'boolean' } },
        ];
        const overridden = [{ name: 'x-version', in: 'header', schema: { const: 'never' } }];
        assert.match(await deploy(spec({ '/p/{ids}': { parameters: overridden, get: { parameters } } })), /filter is not checked/);
        const get = (status, path, headers) => [status, `GET /p/${path}`, undefined, { 'X-Version': '2', ...headers }];
        await expect([
            get(200, '1,2?many=1&many=2&csv=1,2&pipes=1|2&either=5&level=2&filter[a]=b', { Cookie: 'a=b; debug=true' }),
            get(200, '1?many=1&csv=1&level='),
            ...['1,x', '1?many=1,2', '1?csv=1,x', '1?pipes=1,2', '1?level=3'].map((path) => get(400, path)),
            get(400, '1', { 'X-Version': '3' }), get(400, '1', { Cookie: 'debug=maybe' }), [400, 'GET /p/1'],
        ]);
    });

    await t.test('schemas of 3.0 keep their meaning', async () => {
        const schemas = {
            Id: object({ id: { type: 'integer', readOnly: true } }),
            Needs: { required: ['id', 'name'] },
            Node: object({ next: ref('Node'), value: { type: 'number', minimum: 0, exclusiveMinimum: true } }),
            Pet: { ...object({ kind: { type: 'string' } }, ['kind']), oneOf: [ref('Cat'), ref('Dog')], discriminator: { propertyName: 'kind', mapping: { cat: ref('Cat').$ref, dog: 'Dog' } } },
            Cat: { allOf: [ref('Pet'), object({ lives: { type: 'integer' } })] },
            Dog: { allOf: [ref('Pet'), object({ bark: { type: 'boolean' } })] },
            Loop: { allOf: [ref('Loop'), { type: 'object' }] },
        };
        const nullable = object({ a: { type: 'string', enum: ['x'], nullable: true }, b: { allOf: [ref('Node')], nullable: true }, c: { type: 'string', pattern: '^[\\w-.]+\\_$' }, constructor: { type: 'string' } });
        const optional = { post: { requestBody: { content: { ...json(ref('Node')).content, 'text/*': {} } } }, delete: post({ type: 'object' }).post };
        await deploy(spec({ '/read-only': post({ allOf: [ref('Id'), ref('Needs')] }), '/node': post(ref('Node')), '/pet': post(ref('Pet')), '/loop': post(ref('Loop')), '/null': post(nullable), '/optional': optional }, { components: { schemas } }));
        await expect([
            [200, 'POST /read-only', { name: 'a' }], [400, 'POST /read-only', { id: 1 }], [400, 'POST /read-only'],
            [200, 'POST /node', { next: { next: { value: 1 } } }], [400, 'POST /node', { next: { next: { value: 0 } } }],
            [200, 'POST /pet', { kind: 'dog', lives: 'any' }], [400, 'POST /pet', { kind: 'cat', lives: 'any' }], [400, 'POST /pet', { kind: 'eel' }], [400, 'POST /pet', {}],
            [200, 'POST /loop', {}], [400, 'POST /loop', []],
            [200, 'POST /null', { a: null, b: null, c: 'a-b._' }], [400, 'POST /null', { a: 'y' }], [400, 'POST /null', { c: null }], [400, 'POST /null', { c: 'a' }],
            [200, 'POST /optional'], [400, 'POST /optional', { value: 0 }], [400, 'DELETE /optional'],
            [200, 'POST /optional', 'a,b', { 'Content-Type': 'text/csv' }], [400, 'POST /optional', '<a/>', { 'Content-Type': 'application/xml' }],
            [400, 'POST /optional', '{"value":0}', { 'Content-Type': 'text/csv, application/json' }],
        ]);
    });

    await t.test('schemas of 3.1 are kept, and what cannot be checked is reported', async () => {
        const schema = object({ a: { ...ref('Text'), maxLength: 2 }, b: { prefixItems: [{ const: 1 }], items: false }, c: { pattern: '(?i)x', minLength: 'two', maxlength: 1 } });
        const report = await deploy(spec({ '/a': post(schema) }, { openapi: '3.1.0', components: { schemas: { Text: { type: ['string', 'null'] } } } }), '--mock', 1);
        for (const word of ['pattern', 'minLength', 'maxlength']) assert.match(report, new RegExp(`POST /a: ${word} `));
        await expect([[200, 'POST /a', { a: null, b: [1], c: 'y' }], [400, 'POST /a', { a: 'abc' }], [400, 'POST /a', { a: 1 }], [400, 'POST /a', { b: [1, 2] }]]);
    });

    await t.test('security schemes become policies or close the route; mocks respond last', async (t) => {
        const provider = await mockProvider(t);
        const securitySchemes = {
            user: { type: 'apiKey', in: 'header', name: 'X-Key' }, admin: { type: 'http', scheme: 'Bearer' }, basic: { type: 'http', scheme: 'basic' },
            cookie: { type: 'apiKey', in: 'cookie', name: 'k' }, oauth: { type: 'oauth2', flows: {} },
        };
        const guarded = (...security) => ({ get: { security } });
        const closed = {
            '/cookie': guarded({ cookie: [] }), '/both': guarded({ user: [], basic: [] }), '/undefined': guarded({ other: [] }), '/roles': guarded({ user: ['boss'] }),
            '/malformed': { get: { security: { user: [] } } }, '/typo': { get: { security: [], securty: [] } }, '/kong': { get: { security: [], 'x-kong-plugin-acl': {} } },
        };
        const document = spec({
            ...closed, '/{any}': guarded(), '/user': post(object({}, ['a'])), '/admin': guarded({ admin: [] }), '/basic': guarded({ cookie: [] }, { basic: [] }),
            '/optional': guarded({}, { user: [] }), '/oauth': guarded({ oauth: ['write'] }), '/twin/{a}': guarded(), '/twin/{b}': guarded({ user: [] }),
        }, { security: [{ user: [] }], components: { securitySchemes } });
        assert.match(await deploy(document, '--mock', 1), /oauth: .*--issuer[^]*route pet-shop-get-oauth is closed/);
        const user = await credential({ caller: 'u', groups: ['user'] });
        const admin = await credential({ caller: 'a', groups: ['admin'] });
        await expect([
            ...[...Object.keys(closed), '/oauth', '/twin/1'].map((path) => [503, `GET ${path}`, undefined, { 'X-Key': user.key }]),
            [200, 'GET /open'], [401, 'POST /user', {}], [400, 'POST /user', {}, { 'X-Key': user.key }], [200, 'POST /user', { a: 1 }, { 'X-Key': user.key }],
            [200, 'GET /admin', undefined, { Authorization: `Bearer ${admin.key}` }], [403, 'GET /admin', undefined, { Authorization: `Bearer ${user.key}` }],
            [401, 'GET /basic'], [200, 'GET /optional'], [401, 'GET /optional', undefined, { 'X-Key': 'wrong' }],
        ]);
        await deploy(document, `--mock --issuer ${provider.url} --audience app`, 1);
        const bearer = (scope) => ({ Authorization: `Bearer ${provider.token({ scope })}` });
        await expect([[401, 'GET /oauth'], [403, 'GET /oauth', undefined, bearer('read')], [200, 'GET /oauth', undefined, bearer('write')]]);
        await gateway.admin('DELETE', '/api/v1/document?collection=pet-shop-callers');
        await deploy(document, '--mock --no-auth', 1);
        await expect([[200, 'GET /oauth'], [200, 'GET /cookie']]);
    });

    await t.test('an encoded separator does not lead to an operation with other security', () => withUpstream((req, res) => res.end(), async (url) => {
        const guarded = { get: { security: [{ key: [] }] } };
        const list = { get: { parameters: [{ name: 'ids', in: 'path', schema: { type: 'array', items: { type: 'string' } } }] } };
        const document = spec({
            '/users/{name}': { get: {}, put: {} }, '/users/{name}/keys': guarded, '/jobs/{ids}': list, '/jobs/{id}:log': guarded, '/files/{path}': { get: {} },
            '/any/{rest+}': { get: {} }, '/any/a/b': guarded,
        }, { servers: [{ url }], components: { securitySchemes: { key: { type: 'apiKey', in: 'header', name: 'X-Key' } } } });
        const report = await deploy(document, '');
        for (const word of ['--allow-encoded-slashes', 'pet-shop-get-any-rest: ']) assert.ok(report.includes(word), report);
        await expect([
            [401, 'GET /users/ada/keys'], [400, 'GET /users/ada%2fkeys'], [401, 'GET /jobs/1:log'], [400, 'GET /jobs/1,2%3Alog'],
            [200, 'GET /users/a:b'], [200, 'PUT /users/a%2Fb'], [200, 'GET /jobs/1,2'], [200, 'GET /files/a%2Fb'], [200, 'GET /any/c/d'],
        ]);
        await deploy(document, '--allow-encoded-slashes');
        await expect([[200, 'GET /users/a%2Fb']]);
    }));

    await t.test('unknown fields of parameters, bodies and components are listed', async () => {
        const parameters = [{ name: 'n', in: 'query', type: 'integer' }];
        const requestBody = { requierd: true, content: { 'application/json': { shema: {} } } };
        const report = await deploy(spec({ '/a': { post: { parameters, requestBody } } }), '--mock', 1);
        for (const field of ['type', 'requierd', 'shema']) assert.ok(report.includes(`POST /a: unknown field ${field}`), report);
        await deploy(spec({ '/a': { get: {} } }, { components: { security: [{ key: [] }] } }), '--mock', 1);
        await expect([[503, 'GET /a']]);
    });

    await t.test('a respond policy without afterValidation waits for authentication too', async () => {
        await gateway.put('collection', { name: 'keys', visibility: 'private' });
        const route = (policies) => ({ name: 'early', paths: ['/early/x'], methods: ['GET'], policies });
        await gateway.put('route', route({ auth: { credentials: 'keys', key: {} }, respond: { status: 418 } }));
        await expect([[401, 'GET /early/x']]);
        for (const [policies, error] of [
            [{ respond: { contentType: 'a/b' } }, invalid('policies.respond.contentType', 'invalid_value')],
            [{ validate: { query: {}, otherTypes: ['a/b'] } }, invalid('policies.validate.otherTypes', 'invalid_value')],
            [{ validate: { headers: { required: ['X-Id'] } } }, invalid('policies.validate.headers', 'compile_error')],
            [{ validate: { query: {}, separators: { 'path.id': ',' } } }, invalid('policies.validate.separators.path.id', 'compile_error')],
        ]) assertError(await gateway.admin('PUT', '/api/v1/route', route(policies)), error);
    });

    await t.test('mocks use examples, or else the schema', async () => {
        const get = (responses) => ({ get: { responses } });
        const Tree = object({ id: { type: 'integer', minimum: 3 }, at: { type: 'string', format: 'date' }, secret: { type: 'string', writeOnly: true }, name: { example: 'oak' }, children: { type: 'array', items: ref('Tree') } });
        await deploy(spec({
            '/named': get({ 404: json({}, { example: 'no' }), 201: json({}, { examples: { one: { $ref: '#/components/examples/one' } } }) }),
            '/csv': get({ '2XX': { content: { 'text/csv': { example: 'a,${b}\n' } } } }),
            '/built': get({ default: json(ref('Tree')) }),
            '/empty': get({ 204: json({}, { example: 1 }) }),
        }, { components: { schemas: { Tree }, examples: { one: { value: { a: [null, '${HOME}'] } } } } }));
        const [named, csv, built, empty] = await Promise.all(['named', 'csv', 'built', 'empty'].map((path) => send(`GET /${path}`)));
        assert.deepEqual([named.status, named.json], [201, { a: [null, '${HOME}'] }]);
        assert.deepEqual([csv.status, csv.headers['content-type'], csv.text], [200, 'text/csv', 'a,${b}\n']);
        assert.deepEqual(built.json, { id: 3, at: '2024-01-01', name: 'oak', children: [] });
        assert.deepEqual([empty.status, empty.text], [204, '']);
    });

    await t.test('references stay in the folder', () => withUpstream(() => assert.fail('fetched'), async (url) => {
        mkdirSync(join(folder, 'parts'));
        writeFileSync(join(gateway.dir, 'outside.json'), '{"const":"leaked"}');
        symlinkSync(join(gateway.dir, 'outside.json'), join(folder, 'link.json'));
        write('parts/item.yaml', 'post:\n  requestBody: {content: {application/json: {schema: {$ref: "a%20b.yaml#/A"}}}}\n');
        write('parts/a b.yaml', 'A: {properties: {n: {$ref: "../openapi.json#/components/schemas/N"}}}\n');
        const refs = ['../outside.json', 'parts/%2e%2e/%2e%2e/outside.json', join(gateway.dir, 'outside.json'), 'link.json', `${url}/a.json`, 'absent.json', '#/absent'];
        const paths = Object.fromEntries(refs.map(($ref, i) => [`/bad${i}`, post({ $ref })]));
        const document = spec({ ...paths, '/good': { $ref: 'parts/item.yaml' }, '/item': { $ref: '../outside.json' }, '/cycle': { $ref: '#/paths/~1cycle' } }, { components: { schemas: { N: { type: 'integer' } } } });
        const report = await deploy(document, '--mock', 1);
        for (const $ref of refs) assert.ok(report.includes(`$ref ${$ref} is not followed`), report);
        assert.doesNotMatch((await run('export')).stdout, /leaked/);
        await expect([...[...Object.keys(paths), '/item', '/cycle'].map((path) => [503, `POST ${path}`, {}]), [200, 'POST /good', { n: 1 }], [400, 'POST /good', { n: 'x' }]]);
        assert.match((await run('import --mock -', JSON.stringify(document))).stderr, /parts\/item\.yaml is not followed/);
    }));

    await t.test('the output is linear in the specification', async () => {
        // Inlined, this would have 2^30 leaves.
        const schemas = Object.fromEntries(Array.from({ length: 30 }, (_, i) => [`S${i}`, object({ a: ref(`S${i + 1}`), b: ref(`S${i + 1}`) }, ['a'])]));
        schemas.S30 = { type: 'string' };
        const doubling = spec({ '/a': { post: { ...post(ref('S0')).post, responses: { 200: json(ref('S0')) } } } }, { components: { schemas } });
        assert.ok(JSON.stringify(JSON.parse((await convert(doubling, '--mock -o json')).stdout)).length < 20000);
        assert.match(await deploy(doubling, '--mock --schema-max 1024', 1), /only \d+ levels/);
        await expect([[400, 'POST /a', { a: 1 }], [200, 'POST /a', Array.from({ length: 20 }).reduce((a) => ({ a }), 1)]]);

        const Big = object({ inner: { enum: Array.from({ length: 50 }, (_, i) => `${i}`.repeat(500)) } });
        const shared = spec(Object.fromEntries(Array.from({ length: 400 }, (_, i) => [`/p${i}`, post(ref('Big'))])), { components: { schemas: { Big } } });
        const { stdout, stderr } = await convert(shared, '--mock -o json', 1);
        assert.equal(JSON.parse(stdout).routes.length, 400);
        assert.ok(stdout.length < 8 << 20);
        assert.match(stderr, /share large schemas/);
    });

    await t.test('files from editors give the same result, and other input a clear error', async () => {
        const yaml = 'openapi: 3.1\ninfo: {title: é}\npaths:\n  /a:\n    get:\n      description: |\n        one\n        two\n      responses:\n        200: {description: ok}\n';
        const { stdout } = await convert(yaml, '--mock');
        assert.equal((await convert(`\ufeff---\r\n${yaml.replaceAll('\n', '\r\n')}`, '--mock')).stdout, stdout);
        const tabs = JSON.stringify({ openapi: '3.1.0', info: { title: 'é' }, paths: { '/a': { get: { description: 'one\ntwo\n', responses: { 200: {} } } } } }, null, '\t');
        assert.equal((await run('import --mock -', `\ufeff${tabs}`)).stdout, stdout);
        for (const [document, options, pattern] of [
            [Buffer.from(`\ufeff${yaml}`, 'utf16le'), '', /not UTF-8/],
            [{ swagger: '2.0' }, '', /Swagger 2\.0/],
            [{ openapi: '4.0.0' }, '', /4\.0\.0/],
            [{ openapi: '3.0.0' }, '', /no paths/],
            [yaml, '--route-order strict', /--route-order/],
            [{ _format_version: '3.0' }, '--mock', /--mock/],
            [yaml, '--url nowhere', /--url/],
            [yaml, '--issuer https://id.example', /--audience/],
        ]) {
            const result = await convert(document, options, 2);
            assert.equal(result.stdout, '');
            assert.match(result.stderr, pattern);
        }
    });
});
