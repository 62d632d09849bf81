// Hidden fields while a cluster upgrades: no write waits for them, and a reload adds them afterwards.
import assert from 'node:assert/strict';
import test from 'node:test';
import { cli } from '../e2e/lib/cli.mjs';
import { settled, TIMEOUT_MS, withServers } from '../e2e/lib/cluster.mjs';
import { newKey } from '../e2e/lib/encryption.mjs';
import { until, withUpstream } from '../e2e/lib/gateway.mjs';
import { LAST_RELEASE, startReleased, upgrade } from './released.mjs';

const route = (name) => ({ name, paths: [`/${name}`], service: 'up', policies: { headers: { request: { set: { 'X-Account': '${ACCOUNT}', Authorization: 'Bearer literal' } } } } });
const HASH = '$6$saltstring$svn8UoSVapNtMuq1ukKS4tPQd8iKwSMHWjl/O817G3uBnIFNjnQJuesI68u4OTLiBFdcbYEdFCoEOfaS35inz1';
const LOGIN = { headers: { Authorization: `Basic ${btoa('ada:Hello world!')}` } };
const env = { ACCOUNT: 'first-value' };

test('both versions serve and write resources with secret variables', () => withServers((servers) => withUpstream((req, res) => res.end(req.headers['x-account']), async (url) => {
    const config = {
        services: [{ name: 'up', urls: [url] }],
        routes: [route('file'), { name: 'users', paths: ['/users'], service: 'up', policies: { auth: { credentials: 'callers', basic: {} } } }],
        collections: [{ name: 'callers', visibility: 'private' }],
        documents: [{ id: 'user:ada', collection: 'callers', data: { caller: 'ada', password: HASH } }],
    };
    const { text } = newKey();
    const nodes = [];
    for (const name of ['a', 'b']) {
        nodes.push(await startReleased(LAST_RELEASE, (options) =>
            servers.node(name, nodes[0], { ...config, storage: { dir: `${options.dir}/data`, encryption_key: text } }, { ...options, env })));
    }
    const apply = async (node, name, command = 'apply') => {
        const { status, stdout, stderr } = await cli(node.adminUrl, `${command} -f -`, { input: JSON.stringify({ routes: [route(name)] }), env });
        assert.equal(status, 0, stdout + stderr);
    };
    const shown = async (name) => (await nodes[0].admin('GET', `/api/v1/route/default/${name}`, undefined, { headers: { 'X-DGate-Session': 'none' } })).json.data.policies.headers.request.set;
    await settled(nodes);
    await upgrade(nodes[0]);
    await settled(nodes);
    await apply(nodes[0], 'new');
    await apply(nodes[1], 'old');
    await apply(nodes[0], 'old', 'diff');
    for (const node of nodes) {
        for (const path of ['/file', '/new', '/old']) await until(`${path} is served`, async () => (await node.proxy(path)).text === env.ACCOUNT, TIMEOUT_MS);
    }
    for (const node of nodes) assert.equal((await node.proxy('/users', LOGIN)).status, 200);
    assert.equal((await shown('file')).Authorization, '(hidden)');
    assert.equal((await nodes[0].admin('GET', '/api/v1/cluster/compare')).json.data.equal, true);

    const keyChanges = (await nodes[0].admin('GET', '/api/v1/changelog?limit=100')).json.data.filter(({ source }) => source === 'encryption').length;
    await upgrade(nodes[1]);
    await until('an apply hides the value', async () => {
        await apply(nodes[0], 'old');
        return (await shown('old'))['X-Account'] === '(hidden)';
    }, TIMEOUT_MS, 200);
    await until('password hashes are encrypted too', async () => (await nodes[0].admin('GET', '/api/v1/changelog?limit=100')).json.data.filter(({ source }) => source === 'encryption').length > keyChanges, TIMEOUT_MS, 500);
    for (const node of nodes) assert.equal((await node.proxy('/users', LOGIN)).status, 200);
    nodes[0].child.kill('SIGHUP');
    await until('a reload hides the value', async () => (await shown('file'))['X-Account'] === '(hidden)', TIMEOUT_MS);
})));
