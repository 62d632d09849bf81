// Stored resources that the last release serves, and whose requests would fail after an upgrade.
import assert from 'node:assert/strict';
import { spawnSync } from 'node:child_process';
import test from 'node:test';
import { Gateway, SERVER } from '../e2e/lib/gateway.mjs';
import { install, LAST_RELEASE, startReleased, upgrade } from './released.mjs';

const route = (name, more) => ({ name, paths: [`/${name}`], ...more });
const respond = { text: 'ok' };
const urls = ['http://127.0.0.1:1'];
const LIBRARY = route('library', { modules: ['check', 'app'] });

/** Each has its kind, its mistake, the line about it, and the fix. */
const MISTAKES = [
    ['service', { name: 'plain', urls, tlsServerName: 'app.test' }, /service default\/plain: .* tlsServerName: /, { name: 'plain', urls }],
    ['route', route('typo', { policies: { redirect: { to: '/{userId}' } } }), /route default\/typo: .* unknown variable \{userId\}/, route('typo', { policies: { respond } })],
    ['route', LIBRARY, /route default\/library: .* "check" is a library/, { ...LIBRARY, tags: ['accept:handler_skipped'] }],
];

test('an upgrade is rejected until each stored mistake is fixed', async () => {
    const node = await startReleased(LAST_RELEASE, (options) => new Gateway({ workers: 1 }, options).start());
    const statuses = () => Promise.all(['/library'].map(async (path) => (await node.proxy(path)).status));
    try {
        await node.module('check', 'export const USER = "ada"; export const requestModifier = () => new Response(null, { status: 403 });');
        await node.module('app', 'export const requestHandler = () => new Response("app");');
        await node.put('route', LIBRARY);
        await node.module('app', 'import { USER } from "./check"; export const requestHandler = () => new Response(USER);');
        for (const [kind, mistake] of MISTAKES) await node.put(kind, mistake);
        await install(node.dir);
        node.child.kill('SIGUSR2');
        await node.logged('--check ended with exit status');
        assert.deepEqual(await statuses(), [200]);

        const { status, stderr } = spawnSync(SERVER, ['--check', '-c', node.file], { cwd: node.dir, encoding: 'utf8' });
        assert.deepEqual([status, stderr.match(/after the upgrade, its requests fail/g)?.length], [1, MISTAKES.length], stderr);
        for (const [kind, , line, fix] of MISTAKES) {
            assert.match(stderr, line);
            await node.put(kind, fix);
        }
        await upgrade(node);
        assert.deepEqual(await statuses(), [200]);
    } finally {
        await node.remove();
    }
});
