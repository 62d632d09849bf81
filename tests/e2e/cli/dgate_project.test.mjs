// A project on the developer's machine: the site that init writes, and .env.
import assert from 'node:assert/strict';
import { appendFileSync } from 'node:fs';
import { join } from 'node:path';
import test from 'node:test';
import { FREE_PORTS, dgate, startDev } from '../lib/dgate.mjs';
import { withGateway } from '../lib/gateway.mjs';
import { npmProject, writeFiles } from '../lib/npm_project.mjs';

test('a new project takes no requests of other routes or projects, and works beside a second site', (t) => withGateway({ workers: 1 }, async (gateway) => {
    const dir = npmProject(t, { 'other.yaml': 'sites:\n  http://*:\n    name: other\n    /other: { respond: other }\n' });
    const apply = async (...args) => {
        const { status, stderr } = await dgate(dir, ['--admin', gateway.adminUrl, 'apply', '-f', ...args]);
        assert.equal(status, 0, stderr);
        assert.doesNotMatch(stderr, /warning/);
    };
    const texts = (Host) => Promise.all(['/hello/world', '/old', '/other'].map(async (path) => (await gateway.proxy(path, { headers: { Host } })).text));
    await gateway.put('route', { name: 'old', paths: ['/**'], methods: ['GET'], policies: { respond: { text: 'old' } } });
    await apply('other.yaml');
    await dgate(dir, ['init']);
    for (const added of ['', '  http://shop.test: { respond: shop }\n']) {
        appendFileSync(join(dir, 'dgate.yaml'), added);
        await apply('dgate.yaml', '--prune', '--yes');
        for (const host of ['127.0.0.1', 'localhost', 'api.test']) assert.deepEqual(await texts(host), ['{"message":"Hello, world!"}', 'old', 'other']);
    }
    assert.deepEqual(await texts('shop.test'), ['shop', 'shop', 'shop']);
    assert.match((await gateway.proxy('/hello/world')).headers['server-timing'], /^total;dur=\d+$/);
}));

test('dev, check and test take missing variables from .env, and run does not', async (t) => {
    const dir = npmProject(t, {
        'dgate.yaml': 'storage: { type: memory }\nproxy: { host: 127.0.0.1, port: 0 }\nadmin: { port: 0 }\nsites:\n  http://${HOST}:\n    respond: "${A}|${B}|${SET}|${OTHER:-default}"\n',
        '.env': '# A=0\nexport HOST = 127.0.0.1 # local\r\nA="one\\n#"\nB=\'$A\ntwo\'\nnonsense\nSET=file\nOTHER=file\nDG_DISABLE_ENV_PARSER=true',
        'site.test.js': `import { expect, gateway, it } from "dgate/test";
            it("has the variables", async () => expect((await gateway("./dgate.yaml").get("http://127.0.0.1/")).status).toBe(200));`,
    });
    const env = { SET: 'shell' };
    const checked = await dgate(dir, ['check', '--strict'], { env });
    assert.equal(checked.status, 0, checked.stderr);
    assert.deepEqual(/note: (.*) come from \.env, which dgate run/.exec(checked.stderr)[1].split(', ').sort(), ['A', 'B', 'HOST']);
    assert.match((await dgate(dir, ['test'], { env })).stdout, /^ok 1 /m);
    assert.match((await dgate(dir, ['run'], { env })).stderr, /variable A is not set/);

    const dev = await startDev(t, dir, FREE_PORTS, env);
    assert.equal((await dev.get('/')).text, 'one\n#|$A\ntwo|shell|default');
    await dev.save(() => writeFiles(dir, { '.env': 'HOST=127.0.0.1\nA=new\nB=' }));
    assert.equal((await dev.get('/')).text, 'new||shell|default');
    assert.match(await dev.save(() => writeFiles(dir, { '.env': '' })), /variable A is not set[^]*not live/);
});
