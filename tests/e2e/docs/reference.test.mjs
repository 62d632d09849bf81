// The generated reference tables match the programs, and the admin guides work as written.
import assert from 'node:assert/strict';
import { spawnSync } from 'node:child_process';
import { readFileSync, rmSync, writeFileSync } from 'node:fs';
import { join } from 'node:path';
import test from 'node:test';
import { BIN, Gateway, temporaryDirectory } from '../lib/gateway.mjs';
import { follow } from '../lib/transcript.mjs';

const reference = (...args) => spawnSync(process.execPath, ['tools/reference.mjs', ...args], { encoding: 'utf8' });

test('every generated table is in the manual and up to date', () => {
    const { status, stderr } = reference('--check');
    assert.equal(status, 0, stderr);
});

test('the generator detects drift and bad markers', (t) => {
    const dir = temporaryDirectory();
    t.after(() => rmSync(dir, { recursive: true }));
    const file = join(dir, 'page.md');
    const region = (key) => `<!-- generated: ${key} -->\n<!-- end generated -->\n`;
    const rejects = (text, pattern) => {
        writeFileSync(file, text);
        const { status, stderr } = reference('--check', file);
        assert.equal(status, 1);
        assert.match(stderr, pattern);
        assert.equal(readFileSync(file, 'utf8'), text);
    };

    writeFileSync(file, `before\n${region('policy compress')}after\n`);
    assert.equal(reference(file).status, 0);
    const filled = readFileSync(file, 'utf8');
    assert.match(filled, /^before\n.*\| `minSize` \(or `min`\) \| size, 0 to \d+ \| `1024` \|.*after\n$/s);
    assert.equal(reference('--check', file).status, 0);

    rejects(filled.replace('1024', '1000'), /out of date/);
    rejects(region('policy nothing'), /is not a policy/);
    rejects(region('config nothing'), /matches nothing/);
    rejects(region('nothing'), /is unknown/);
    rejects(`<!-- generated: policy cors -->\ntext\n${region('policy cache')}`, /lacks its end marker/);
});

// The page's first YAML block is part of the server's configuration, or else the file that it names.
const GUIDES = [['security/admin-api-and-rbac'], ['security/multi-tenancy'], ['operations/declarative-configuration', 'mail.yaml']];

for (const [name, file] of GUIDES) {
    const page = `docs/guides/${name}.md`;
    test(page, async (t) => {
        const yaml = /^```yaml\n(.*?)^```/ms.exec(readFileSync(page, 'utf8'))[1];
        const gateway = new Gateway({}, { env: { ROOT_PASSWORD: 'secret' } });
        t.after(() => gateway.remove());
        if (file === undefined) {
            const config = (/^proxy:/m.test(yaml) ? yaml : `${yaml}proxy:\n`).replace(/^(admin|proxy):\n/gm, '$&  host: 127.0.0.1\n  port: 0\n');
            gateway.file = join(gateway.dir, 'dgate.yaml');
            writeFileSync(gateway.file, `workers: 1\n${config}`);
            await gateway.startFile();
        } else {
            writeFileSync(join(gateway.dir, file), yaml);
            await gateway.start();
        }
        const admin = file === undefined ? { ROOT_PASSWORD: 'secret', DGATE_ADMIN_AUTH: 'root:secret' } : {};
        const env = { ...admin, HOME: gateway.dir, DGATE_ADMIN_API: gateway.adminUrl, PATH: `${BIN}:${process.env.PATH}` };
        await follow(page, { cwd: gateway.dir, env });
    });
}
