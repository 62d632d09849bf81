// The validate policy: request validation with JSON Schema.
import assert from 'node:assert/strict';
import { createHash } from 'node:crypto';
import http from 'node:http';
import test, { after, before } from 'node:test';
import zlib from 'node:zlib';
import { assertError, coded, invalid } from '../lib/errors.mjs';
import { withGateway } from '../lib/gateway.mjs';

let upstream;
let url;

before(async () => {
    upstream = http.createServer((req, res) => {
        let body = '';
        req.on('data', (chunk) => (body += chunk));
        req.on('end', () => res.end(`${req.method} ${req.url} ${body}`));
    });
    await new Promise((done) => upstream.listen(0, '127.0.0.1', done));
    url = `http://127.0.0.1:${upstream.address().port}`;
});
after(() => {
    upstream.closeAllConnections();
    upstream.close();
});

const MOVIE = {
    type: 'object',
    required: ['title'],
    additionalProperties: false,
    properties: { title: { type: 'string', minLength: 2 }, year: { type: 'integer' }, mail: { format: 'email' }, tags: { uniqueItems: true } },
};

test('invalid requests get the error and its location', () =>
    withGateway({}, async (gateway) => {
        await gateway.put('service', { name: 's', urls: [url] });
        const route = { name: 'movies', paths: ['/movies'], methods: ['*'], service: 's' };
        const query = { type: 'object', properties: { limit: { type: 'integer', maximum: 50 }, tag: { type: 'array', items: { type: 'string' } } } };
        await gateway.put('route', { ...route, policies: { validate: { body: MOVIE, query } } });
        const send = (method, path, body, type = 'application/json; charset=utf-8') =>
            gateway.proxy(path, { method, body: typeof body === 'object' ? JSON.stringify(body) : body, headers: body === undefined ? {} : { 'Content-Type': type } });

        assert.equal((await send('POST', '/movies?limit=5&tag=a', { title: 'Heat', year: 1995, mail: 'a@b.example', tags: [1, 2] })).text,
            'POST /movies?limit=5&tag=a {"title":"Heat","year":1995,"mail":"a@b.example","tags":[1,2]}');
        assert.equal((await send('GET', '/movies')).text, 'GET /movies ');
        for (const [method, path, body, error, type] of [
            ['POST', '/movies', {}, "body must have required property 'title'"],
            ['POST', '/movies', { title: 'x' }, 'body/title must NOT have fewer than 2 characters'],
            ['PUT', '/movies', { title: 'Heat', year: 'old' }, 'body/year must be integer'],
            ['POST', '/movies', { title: 'Heat', mail: 'nobody' }, 'body/mail must match format "email"'],
            ['POST', '/movies', { title: 'Heat', tags: [[1], [1]] }, 'body/tags must NOT have duplicate items (items ## 0 and 1 are identical)'],
            ['POST', '/movies', { title: 'Heat', extra: 1 }, 'body must NOT have additional properties: "extra"'],
            ['POST', '/movies', undefined, 'body is missing'],
            ['POST', '/movies', 'title=Heat', 'body must be JSON: its Content-Type is application/x-www-form-urlencoded, not application/json', 'application/x-www-form-urlencoded'],
            ['POST', '/movies', { title: 'Heat' }, 'body must be UTF-8: its charset is utf-7', 'application/json; charset=utf-7'],
            ['POST', '/movies', { title: 'Heat' }, 'body must be UTF-8: its charset is "GBK"', 'application/json; charset=utf-8; CHARSET="GBK"'],
            ...['', ' '.repeat(300000)].flatMap((padding) => [
                ['POST', '/movies', `{"title":"x","\\u0074itle" :"Heat"}${padding}`, 'body must NOT have duplicate members: "title"'],
                ['POST', '/movies', `{"title":"Heat","tags":[{"a":{"b":1},"a":{}}]}${padding}`, 'body must NOT have duplicate members: "a"'],
                ['POST', '/movies', `{"title":"Heat","tags":[{"a":1.5,"a":2.5}]}${padding}`, 'body must NOT have duplicate members: "a"'],
            ]),
            ['GET', '/movies?limit=51', undefined, 'query/limit must be <= 50'],
            ['GET', '/movies?limit=many', undefined, 'query/limit must be integer'],
        ]) {
            const response = await send(method, path, body, type);
            assert.deepEqual([response.status, response.json.error.replace('1 and 0', '0 and 1')], [400, error], response.text);
            assert.equal(response.json.code, 'validation_failed');
            assert.equal(response.json.path, error.split(' ')[0]);
            assert.equal(response.json.request_id, response.headers['x-request-id']);
        }
        for (const [body, type] of [['{"title":"Heat","title":"He\\u0061t"}'], [{ title: 'a": b' }], [{ title: 'Heat' }, 'application/json;charset="ISO-8859-1"']])
            assert.equal((await send('POST', '/movies', body, type)).status, 200);
        assertError(await send('POST', '/movies', '{"title":'), coded('validation_failed', 'body', 'JSON'));

        // A PUT that omits policies keeps the validator. A PUT with other policies removes it.
        await gateway.put('route', { ...route, stripPath: false, tags: ['kept'] });
        assert.equal((await send('POST', '/movies', {})).status, 400);
        const stored = (await gateway.admin('GET', '/api/v1/route/movies')).json.data;
        assert.deepEqual([stored.policies.validate.body, stored.validator], [MOVIE, undefined]);
        await gateway.put('route', { ...route, policies: {} });
        assert.equal((await send('POST', '/movies', {})).status, 200);
    }));

test('a namespace\'s validator covers all its routes, runs before modules, and has its own status', () =>
    withGateway({}, async (gateway) => {
        const payload = Buffer.from('export const requestHandler = (ctx) => ctx.response().json(ctx.request().readJson());').toString('base64');
        await gateway.put('module', { name: 'm', payload });
        await gateway.put('route', { name: 'a', paths: ['/a'], methods: ['POST'], modules: ['m'] });
        await gateway.put('route', { name: 'b', paths: ['/b'], methods: ['POST'], modules: ['m'], policies: { validate: false } });
        const status = async (path, body) => (await gateway.proxy(path, { method: 'POST', body, headers: { 'Content-Type': 'application/json' } })).status;
        assert.equal(await status('/a', '[]'), 200);
        await gateway.put('namespace', { name: 'default', policies: { validate: { status: 422, body: { type: 'object' } } } });
        assert.deepEqual([await status('/a', '[]'), await status('/a', '{}'), await status('/b', '[]')], [422, 200, 200]);
        await gateway.put('namespace', { name: 'default', policies: { validate: { body: { type: 'array' } } } });
        assert.deepEqual([await status('/a', '[]'), await status('/a', '{}')], [200, 400]);
    }));

test('a compressed body is checked decoded, within the size limit, and forwarded unchanged', () =>
    withGateway({}, async (gateway) => {
        await gateway.module('echo', 'export const requestHandler = (ctx) => ctx.response().send(Buffer.from(ctx.request().readBody()).toString("hex"));');
        await gateway.put('route', { name: 'r', paths: ['/r'], methods: ['POST'], modules: ['echo'], policies: { validate: { body: MOVIE } } });
        const send = (coding, body) => gateway.proxy('/r', { method: 'POST', body, headers: { 'Content-Type': 'application/json', 'Content-Encoding': coding } });
        const movie = Buffer.from('{"title":"Heat"}');
        const padded = (mib) => zlib.gzipSync(`${movie}${' '.repeat(mib * 2 ** 20)}`);
        for (const [coding, body] of [
            ['gzip', zlib.gzipSync(movie)],
            ['gzip', padded(7)],
            ['deflate', zlib.deflateSync(movie)],
            ['br', zlib.brotliCompressSync(movie)],
            ['gzip, br', zlib.brotliCompressSync(zlib.gzipSync(movie))],
            ['identity', movie],
            ['utf-8', movie],
            ['gzip', movie],
        ])
            assert.equal((await send(coding, body)).text, body.toString('hex'), coding);
        for (const [coding, body, error] of [
            ['gzip', zlib.gzipSync('{}'), /required property 'title'/],
            ['gzip', '{}', /required property 'title'/],
            ['gzip', zlib.gzipSync('{'), /is not JSON/],
            ['gzip', zlib.gzipSync(''), /is not JSON/],
            ['gzip', padded(9), /size limit .* Content-Encoding/],
            ['gzip', zlib.gzipSync(movie).subarray(0, -4), /Content-Encoding: gzip$/],
            ['compress', zlib.gzipSync(movie), /Content-Encoding: compress$/],
        ]) {
            const { json } = await send(coding, body);
            assert.deepEqual([json.status, json.code], [400, 'validation_failed']);
            assert.match(json.error, error);
        }
    }));

test('unusable schemas are rejected with the error location', () =>
    withGateway({}, async (gateway) => {
        const route = { name: 'r', paths: ['/r'], methods: ['POST'], policies: {} };
        for (const [validate, text] of [
            [{}, invalid('policies.validate', 'invalid_value', 'body')],
            [{ status: 200, body: {} }, invalid('policies.validate.status', 'invalid_value', '400', '499')],
            [{ body: 'object' }, invalid('policies.validate.body', 'compile_error', 'JSON')],
            [{ body: { type: 'objekt' } }, invalid('policies.validate.body', 'compile_error', 'type', 'equal')],
            [{ query: { $ref: '#/definitions/none' } }, invalid('policies.validate.query', 'compile_error')],
            [{ body: { pattern: '(' } }, invalid('policies.validate.body', 'compile_error')],
            [{ body: { $async: true } }, invalid('policies.validate.body', 'compile_error', '$async')],
            [{ schema: {} }, invalid('policies.validate.schema', 'unknown_field', 'fields', 'body', 'status')],
        ]) {
            const response = await gateway.admin('PUT', '/api/v1/route', { ...route, policies: { validate } });
            assert.equal(response.status, 400, JSON.stringify(validate));
            assertError(response, text);
        }
    }));

test('a route stores only its schemas, and the generated code in a backup of 0.3.0 is skipped', () =>
    withGateway({ workers: 1 }, async (gateway) => {
        const policies = { validate: { query: { required: ['q'] } } };
        const route = { name: 'r', paths: ['/r'], methods: ['GET'], service: 's', policies };
        const backup = async () => (await gateway.admin('GET', '/api/v1/backup')).json;
        await gateway.put('service', { name: 's', urls: [url] });
        await gateway.put('route', route);
        const file = await backup();
        assert.doesNotMatch(JSON.stringify(file), /"validator"/);

        const validator = { js: 'exports.requestModifier=()=>{}', exports: ['requestModifier'], flavour: 'dgate1' };
        const [stored] = file.routes;
        file.routes = [{ ...stored, validator }, { ...stored, name: 'inherits', paths: ['/inherits'], policies: {} }];
        file.namespaces = [{ name: 'default', policies: { validate: { query: { required: ['n'] } } }, validator }];
        delete file.digest;
        file.digest = createHash('sha256').update(JSON.stringify(file)).digest('hex');
        const restored = await gateway.admin('POST', '/api/v1/restore', { file });
        assert.equal(restored.status, 200, restored.text);
        assert.equal((await gateway.proxy('/r')).json.error, "query must have required property 'q'");
        assert.equal((await gateway.proxy('/inherits')).json.error, "query must have required property 'n'");
        assert.doesNotMatch(JSON.stringify(await backup()), /"validator"/);
        assert.match((await gateway.admin('PUT', '/api/v1/route', { ...route, validator })).text, /validator: unknown field/);
    }));
