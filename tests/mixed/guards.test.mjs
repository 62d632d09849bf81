// Stored routes that the last release serves without the guards of their paths.
import assert from 'node:assert/strict';
import { spawnSync } from 'node:child_process';
import test from 'node:test';
import { freePort, Gateway, SERVER } from '../e2e/lib/gateway.mjs';
import { install, LAST_RELEASE, startReleased, upgrade } from './released.mjs';

const access = { allow: ['10.0.0.0/8'] };
const ok = { respond: { text: 'ok', afterValidation: true } };
const route = (name, path, policies, more) => ({ name, paths: [path], policies: { ...ok, ...policies }, ...more });
const ROUTES = [
    route('all', '/**'), route('upload', '/admin/upload'), route('php', '~/files/.*\\.php'), route('container', '/admin/app', {}, { tags: ['docker:Container/app'] }),
    route('admin', '/admin/**', { access }), route('private', '/files/private/**', { access }), route('page', '/page', { access }), route('reads', '/items/**', { access }, { methods: ['GET'] }),
    route('beta', '/beta/**', { access }, { when: { headers: { Version: '2' } } }), route('keys', '/keys', { access }, { hosts: ['127.0.0.1'] }),
];
const REQUESTS = ['GET /admin/upload', 'GET /files/private/a.php', 'GET /admin/app', 'GET /page/a', 'POST /items/1', 'GET /beta/a', 'GET /keys/a'];

test('an upgrade is rejected until no route would get 403', async () => {
    const node = await startReleased(LAST_RELEASE, (options) => new Gateway({ workers: 1 }, options).start());
    const check = () => spawnSync(SERVER, ['--check', '-c', node.file], { cwd: node.dir, encoding: 'utf8' });
    const assertServed = async () => {
        for (const [method, path] of REQUESTS.map((text) => text.split(' '))) assert.equal((await node.proxy(path, { method })).status, 200, path);
    };
    try {
        for (const each of ROUTES) await node.put('route', each);
        await install(node.dir);
        node.child.kill('SIGUSR2');
        await node.logged('route default/upload: after the upgrade, GET /admin/upload gets 403');
        await node.logged('--check ended with exit status');
        await assertServed();

        const { status, stderr } = check();
        const lines = [...stderr.matchAll(/after the upgrade.* or (?:add the tag (\S+) to|set policies\.(\w+) to false on) route (\w+)/g)];
        assert.deepEqual([status, lines.map((line) => line[3]).sort()], [1, ['beta', 'keys', 'page', 'php', 'reads', 'upload']], stderr);
        for (const [, tag, policy, name] of lines) {
            const stored = ROUTES.find((each) => each.name === name);
            await node.put('route', tag ? { ...stored, tags: [tag] } : { ...stored, policies: { ...stored.policies, [policy]: false } });
        }
        await upgrade(node);
        await assertServed();

        await node.put('route', route('later', '/later', { access }));
        assert.deepEqual([(await node.proxy('/later/a')).json.code, check().status], ['path_guarded', 0]);
    } finally {
        await node.remove();
    }
});

test('an upgrade is rejected until each response that gains a module accepts it', async () => {
    const node = await startReleased(LAST_RELEASE, (options) => new Gateway({ workers: 1 }, options).start());
    const routes = {
        health: { modules: ['check'], policies: { respond: { text: 'ok' } } }, moved: { modules: ['check'], policies: { redirect: { to: '/a' } } },
        edited: { modules: ['edit', 'app'] }, plain: { modules: ['check', 'app'] }, typo: { modules: ['typo', 'app'] },
    };
    try {
        await node.module('check', 'export const requestModifier = (ctx) => ctx.request().headers.has("X-Token") || new Response(null, { status: 401 });');
        await node.module('edit', 'export function responseModifier(ctx) { ctx.upstream().headers.set("X-Edited", "1"); }');
        await node.module('app', 'export const requestHandler = () => new Response("app");');
        await node.module('typo', 'const lib = Object({}); export const requestModifier = lib.check;');
        for (const [name, fields] of Object.entries(routes)) await node.put('route', { name, paths: [`/${name}`], ...fields });
        await install(node.dir);
        const { status, stderr } = spawnSync(SERVER, ['--check', '-c', node.file], { cwd: node.dir, encoding: 'utf8' });
        const lines = [...stderr.matchAll(/also runs around .* add the tag (\S+) to route (\w+)/g)];
        assert.deepEqual([status, lines.map((line) => line[2])], [1, ['edited', 'health', 'moved']], stderr);
        assert.match(stderr, /after the upgrade, module default\/typo cannot run: requestModifier is exported but has no value/);
        for (const [, tag, name] of lines) await node.put('route', { name, paths: [`/${name}`], ...routes[name], tags: [tag] });
        await node.module('typo', 'export function requestModifier() {}');
        await upgrade(node);
        assert.deepEqual([(await node.proxy('/health')).status, (await node.proxy('/edited')).headers['x-edited']], [401, '1']);
    } finally {
        await node.remove();
    }
});

test('the list has rewrites into a guarded path, and the guards of other namespaces on a listener', async () => {
    const port = await freePort();
    const node = await startReleased(LAST_RELEASE, (options) => new Gateway({ workers: 1, proxy: { listener_ports: [`${port}`] } }, options).start());
    try {
        await node.put('namespace', { name: 'team' });
        await node.put('listener', { name: 'both', port, namespaces: ['default', 'team'] });
        await node.put('service', { name: 'app', urls: ['http://127.0.0.1:1'] });
        for (const each of [
            { name: 'admin', paths: ['/admin/**'], service: 'app', policies: { access } }, { name: 'en', paths: ['/en/**'], service: 'app', stripPath: true },
            route('ops', '/ops/**', { access }, { listeners: ['both'] }), route('below', '/ops/x', {}, { namespace: 'team', listeners: ['both'] }),
            route('apart', '/admin/x', {}, { namespace: 'team' }),
        ]) await node.put('route', each);
        const { status, stderr } = spawnSync(SERVER, ['--check', '-c', node.file], { cwd: node.dir, encoding: 'utf8' });
        assert.deepEqual([status, stderr.match(/\S+(?=: after the upgrade)/g)], [1, ['default/en', 'team/below']], stderr);
    } finally {
        await node.remove();
    }
});
