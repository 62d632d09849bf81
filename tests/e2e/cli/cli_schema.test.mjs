// dgate-cli schema: the JSON Schema for editors accepts what the server accepts.
import assert from 'node:assert/strict';
import { spawnSync } from 'node:child_process';
import { rmSync, writeFileSync } from 'node:fs';
import { join } from 'node:path';
import test from 'node:test';
import Ajv from 'ajv';
import { cli } from '../lib/cli.mjs';
import { SERVER, temporaryDirectory } from '../lib/gateway.mjs';

const resources = (lists) => ({ proxy: { init_resources: lists } });
const GOOD = [
    { version: 'v1', workers: 2, storage: { type: 'memory' }, proxy: { port: '${PORT:-80}', host: ['127.0.0.1', '::1'], rate_limit: { requests: 5, period: '1m' } } },
    { admin: { auth_method: 'basic', basic_auth: { users: [{ username: 'a', password: 'b' }] } }, limits: { module_cpu_ms: 50, header_timeout_ms: '1.5s' } },
    { LogLevel: 'warn', PROXY: { Rate_Limit: { Requests: 5 }, InitResources: { Services: [{ NAME: 's', URLs: ['http://h'], 'Retry-Delay': '1s' }] } } },
    resources({
        services: [{ name: 's', urls: ['http://h'], retries: 2, requestTimeout: '5s', connect_timeout_ms: 100 }],
        routes: [{ name: 'r', paths: ['/a'], methods: ['GET'], service: 's', strip_path: true }, { name: 'q', paths: ['/b'], methods: ['GET'], service: 's', stripPath: '${STRIP:-true}' }],
        modules: [{ name: 'm', payloadRaw: 'export const requestModifier = () => {};', limits: { cpu: '50ms' } }, { name: 'f', payload_file: 'f.ts' }],
        collections: [{ name: 'c', schema: { type: 'object' } }],
        documents: [{ id: '1', collection: 'c', data: {} }],
    }),
];
const BAD = [
    { proxy: { prot: 80 } },
    { loglevel: 'warn' },
    { Proxy: { Port: 65536 } },
    resources({ routes: [{ Name: 'r', Methods: ['GET'] }] }),
    resources({ services: [{ name: 's', urls: ['http://h'], RETRIES: 101 }] }),
    { proxy: { port: 65536 } },
    { proxy: { port: 'eighty' } },
    { storage: { type: 'disk' } },
    { limits: { header_timeout_ms: 'soon' } },
    resources({ routes: [{ name: 'r', methods: ['GET'] }] }),
    resources({ routes: [{ name: 'r', paths: ['/a'], methods: ['GET'], pathz: [] }] }),
    resources({ services: [{ name: 's', urls: ['http://h'], retries: 101 }] }),
    resources({ services: [{ name: 's', urls: ['http://h'], balance: 'random' }] }),
    resources({ modules: [{ name: 'm' }] }),
];

test('the schema and the server agree', async () => {
    const schema = JSON.parse((await cli('', 'schema')).stdout);
    const validate = new Ajv.default({ strict: false, inlineRefs: false, code: { optimize: false } }).compile(schema);
    const dir = temporaryDirectory();
    const file = join(dir, 'dgate.json');
    writeFileSync(join(dir, 'f.ts'), 'export const requestModifier = () => {};');
    const check = (config) => {
        writeFileSync(file, JSON.stringify(config));
        return spawnSync(SERVER, ['--check', '-c', file], { cwd: dir, encoding: 'utf8' });
    };
    for (const config of GOOD) {
        assert.ok(validate(config), `${JSON.stringify(config)}\n${JSON.stringify(validate.errors)}`);
        const { status, stderr, stdout } = check(config);
        assert.equal(status, 0, `${JSON.stringify(config)}\n${stdout}${stderr}`);
    }
    assert.ok(validate({ services: [{ name: 's', urls: ['http://h'] }] }), 'as for apply');
    for (const config of BAD) {
        assert.ok(!validate(config), JSON.stringify(config));
        const { status, stderr, stdout } = check(config);
        assert.ok(status !== 0 || /unknown key/.test(stdout + stderr), JSON.stringify(config));
    }
    rmSync(dir, { recursive: true });
});
