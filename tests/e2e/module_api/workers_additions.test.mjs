// The APIs of Cloudflare Workers that all modules have. The expected results were recorded on workerd.
import assert from 'node:assert/strict';
import { readFileSync } from 'node:fs';
import test from 'node:test';
import { withGateway } from '../lib/gateway.mjs';

const read = (name) => readFileSync(new URL(`../../interop/packages/tasks/${name}`, import.meta.url), 'utf8');

test('streams, scheduler, getAll() and encodings work as on workerd, beside the globals of tslib', () => withGateway({ workers: 1 }, async (gateway) => {
    await gateway.module('m', `globalThis.__awaiter = null;\n${read('ex-additions.js')}`, { moduleType: 'javascript' });
    await gateway.put('route', { name: 'm', paths: ['/'], methods: ['GET'], modules: ['m'] });
    assert.deepEqual((await gateway.proxy('/')).json, JSON.parse(JSON.parse(read('expected.json'))['ex-additions'].body));
}));
