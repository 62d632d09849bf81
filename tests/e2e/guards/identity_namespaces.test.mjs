// A route gets a warning if its upstream trusts an identity header of another namespace.
import assert from 'node:assert/strict';
import test from 'node:test';
import { withTeams } from '../lib/teams.mjs';

const WARNING = /its own Remote-User to the upstream, which trusts it from route a\/admin; add the tag drop-header:Remote-User/;
const CONFIG = {
    namespaces: [{ name: 'a' }, { name: 'b' }],
    services: [
        { namespace: 'a', name: 'shared', urls: ['http://localhost:3000'], sharedWith: ['b'] },
        { namespace: 'b', name: 'app', urls: ['http://127.0.0.1:3000/base'] },
        { namespace: 'b', name: 'other', urls: ['http://localhost:3001'] },
    ],
    modules: [{ namespace: 'b', name: 'any', payloadRaw: 'export function requestModifier() {}' }],
    routes: [{ namespace: 'b', name: 'file', paths: ['/file'], service: 'app' }],
    sites: {
        'http://a.test': { namespace: 'a', '/admin/**': { name: 'admin', upstream: 'localhost:3000', auth: { forward: { url: 'http://localhost:3002', responseHeaders: ['Remote-User'] } } } },
    },
};

test('the start, writes and doctor warn those who may read both namespaces', () => withTeams({ b: 'b:editor', reader: 'b:editor,a:viewer' }, CONFIG, async ({ gateway, ok }) => {
    await gateway.logged(WARNING);
    let count = 0;
    async function expect(isWarned, fields, who = 'root') {
        const name = `r${++count}`;
        const { warnings = [] } = await ok(who, 'PUT', `route/b/${name}`, { paths: [`/${name}`], service: 'app', ...fields });
        const findings = (await ok(who, 'GET', 'doctor?namespace=b')).data.filter((f) => f.name === name);
        assert.deepEqual([WARNING.test(warnings.join()), findings.some((f) => WARNING.test(f.message))], [isWarned, isWarned], `${who}: ${JSON.stringify(fields)}`);
    }
    await expect(true, {});
    await expect(true, {}, 'reader');
    await expect(false, {}, 'b');
    await expect(true, { service: 'a/shared' });
    await expect(true, { modules: ['any'] });
    await expect(true, { service: undefined, backends: [{ service: 'other' }, { service: 'app' }] });
    await expect(true, { service: 'other', policies: { split: { service: 'app', percent: 1 } } });
    await expect(false, { service: 'other' });
    await expect(false, { tags: ['drop-header:remote-user'] });
    await expect(false, { tags: ['accept:identity_header_passed'] });
    await expect(false, { policies: { headers: { request: { remove: ['Remote-User'] } } } });
    const moved = await ok('root', 'PUT', 'service/b/other', { urls: ['http://localhost:3000'] });
    assert.match(moved.warnings.find((text) => text.includes('route b/r8')), WARNING);
    // One claim protects its whole namespace.
    await expect(false, { tags: ['identity-header:Remote-User'] });
    await expect(false, {});
}));
