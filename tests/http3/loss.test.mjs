// curl and ngtcp2's client on a path that loses packets, and the handshakes that only the latter can make.
import assert from 'node:assert/strict';
import { execFile } from 'node:child_process';
import { readFileSync, writeFileSync } from 'node:fs';
import { join } from 'node:path';
import { test } from 'node:test';
import { promisify } from 'node:util';
import { pattern, withOrigin } from './origin.mjs';
import { curl, startRelay } from './site.mjs';

const SIZE = 300000;

test('other clients', (t) => withOrigin({}, async (site) => {
    const { dir } = site.gateway;
    const [upload, download] = [join(dir, 'upload'), join(dir, 'echo')];
    writeFileSync(upload, pattern(SIZE));
    const assertEchoed = () => {
        assert.ok(readFileSync(download).equals(pattern(SIZE)));
        writeFileSync(download, '');
    };
    const gtlsclient = async (port, ...flags) => {
        const common = ['-q', '--exit-on-all-streams-close', '--handshake-timeout=30s', '-m', 'POST', '-d', upload, '--download', dir];
        await promisify(execFile)('gtlsclient', [...common, ...flags, '127.0.0.1', String(port), 'https://localhost/echo'], { timeout: 60000 });
        assertEchoed();
    };

    await t.test('curl, with a tenth of the packets lost', async () => {
        const { port } = await startRelay(site.port, 10);
        assert.equal(await curl(`https://127.0.0.1:${port}/echo`, '--data-binary', `@${upload}`, '-o', download), ' 3');
        assertEchoed();
    });

    await t.test('aioquic, with a tenth of the packets lost', async () => {
        const session = site.connect({ port: (await startRelay(site.port, 10)).port });
        const responses = await Promise.all([1, 2, 3].map(() => session.fetch('/echo', { method: 'POST', body: pattern(SIZE / 3) })));
        assert.ok(responses.every(({ bytes }) => bytes.equals(pattern(SIZE / 3))));
    });

    await t.test('ngtcp2, with a tenth of the packets lost', async () => gtlsclient((await startRelay(site.port, 10)).port));
    await t.test('a HelloRetryRequest', () => gtlsclient(site.port, '--groups=-GROUP-ALL:+GROUP-FFDHE8192:+GROUP-X25519'));
    await t.test('a client that starts with QUIC version 2', () => gtlsclient(site.port, '--version=v2', '--preferred-versions=v2,v1'));
}));
