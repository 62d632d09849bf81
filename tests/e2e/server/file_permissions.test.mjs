// --check and the start agree about files that the server's user cannot use.
import assert from 'node:assert/strict';
import { spawnSync } from 'node:child_process';
import { chmodSync, existsSync, mkdirSync, readFileSync, rmSync, writeFileSync } from 'node:fs';
import { dirname, join } from 'node:path';
import test from 'node:test';
import { freePort, Gateway, SERVER } from '../lib/gateway.mjs';

// Without these capabilities, permissions apply to root too.
const UNPRIVILEGED = process.getuid() === 0 ? ['setpriv', '--bounding-set=-dac_override,-dac_read_search'] : [];

function run(gateway, ...args) {
    const [program, ...rest] = [...UNPRIVILEGED, SERVER, '-c', gateway.file, ...args];
    const { status, stdout, stderr } = spawnSync(program, rest, { encoding: 'utf8', timeout: 60000 });
    return { status, output: stdout + stderr };
}

for (const [name, mode, isCluster] of [
    ['parent/', 0o500], ['parent/data/', 0o500], ['parent/data/lock', 0o400], ['parent/data/data.mdb', 0o400], ['logs/access.log', 0o400],
    ['parent/data/cluster/node.pem', 0o000, true], ['parent/data/cluster/data/member/snap/db', 0o400, true],
]) {
    test(`${name} with mode ${mode.toString(8)} is rejected`, async (t) => {
        const gateway = new Gateway({ workers: 1, cluster: { enabled: isCluster, client_port: await freePort(), peer_port: await freePort(), etcd: process.env.DGATE_ETCD } });
        const path = join(gateway.dir, name);
        t.after(() => rmSync(gateway.dir, { recursive: true }));
        gateway.config.storage.dir = join(gateway.dir, 'parent/data');
        Object.assign(gateway.config.proxy, { access_log: 'json', access_log_file: join(gateway.dir, 'logs/access.log') });
        writeFileSync(gateway.file, JSON.stringify(gateway.config));
        for (const dir of [join(gateway.dir, 'logs'), dirname(`${path}x`)]) mkdirSync(dir, { recursive: true });
        assert.equal(run(gateway, '--check').status, 0);
        if (!existsSync(path)) writeFileSync(path, '');
        chmodSync(path, mode);
        const results = [run(gateway, '--check'), run(gateway)];
        chmodSync(path, 0o700);
        for (const { status, output } of results) {
            assert.equal(status, 1, output);
            assert.match(output, /Permission denied/);
        }
        if (isCluster) assert.equal(readFileSync(path, 'utf8'), '');
    });
}
