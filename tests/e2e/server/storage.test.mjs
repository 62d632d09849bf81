// The storage directory over time and trouble: stores of released versions, backups, damage, disks that go away.
import assert from 'node:assert/strict';
import { spawnSync } from 'node:child_process';
import { copyFileSync, existsSync, mkdirSync, readFileSync, readdirSync, renameSync, rmSync, truncateSync, writeFileSync } from 'node:fs';
import { join, resolve } from 'node:path';
import test from 'node:test';
import { SANITIZED, Gateway, SERVER, temporaryDirectory, until, withGateway } from '../lib/gateway.mjs';
import { assertHas } from '../lib/stored.mjs';

const RELEASED = resolve('tests/released');

async function withHome(fn) {
    const home = temporaryDirectory();
    try {
        return await fn(home);
    } finally {
        rmSync(home, { recursive: true, force: true });
    }
}

const dgate = (...args) => spawnSync(SERVER, args, { encoding: 'utf8', timeout: 60000 });

// A start that must fail: what it says on both streams.
function failsToStart(home, ...command) {
    const file = join(home, 'dgate.json');
    if (!existsSync(file))
        writeFileSync(file, JSON.stringify({ version: 'v1', workers: 1, storage: { type: 'file', dir: join(home, 'data') },
            proxy: { host: '127.0.0.1', port: 0 }, admin: { host: '127.0.0.1', port: 0 }, limits: { client_connections: 1000 } }));
    const [program, ...args] = [...command, SERVER, '-c', file];
    const run = spawnSync(program, args, { encoding: 'utf8', timeout: 60000 });
    assert.equal(run.status, 1, run.stdout + run.stderr);
    return (run.stdout + run.stderr).split('\n').filter((line) => line !== '' && !/ info /.test(line));
}

test('a server leaves alone what another has in memory, whose store it cannot see', () => withGateway({ workers: 1 }, async (first) => {
    const [data, hidden] = ['data', 'hidden'].map((name) => join(first.dir, name));
    const readers = /\/\S+\/lock\.mdb/.exec(readFileSync(`/proc/${first.children('control')[0].pid}/maps`, 'utf8'))[0];
    renameSync(data, hidden);
    await withGateway({ workers: 1 }, () => {});
    renameSync(hidden, data);
    assert.ok(existsSync(readers));
}));

for (const version of readdirSync(RELEASED)) {
    const { want, calls } = JSON.parse(readFileSync(join(RELEASED, version, 'want.json'), 'utf8'));

    test(`what ${version} has stored opens whole`, async () => {
        await withHome(async (home) => {
            assert.equal(spawnSync('tar', ['xzf', join(RELEASED, version, 'data.tar.gz'), '-C', home]).status, 0);
            await withGateway({ workers: 1, limits: { client_connections: 1000 } }, async (gateway) => {
                const { changes, hash, ...lists } = want;
                for (const [path, answer] of Object.entries(lists)) {
                    const got = await gateway.admin('GET', `/api/v1${path}`);
                    assertHas(got.json, answer, path);
                }
                assert.equal((await gateway.admin('GET', '/api/v1/changelog?limit=1000')).json.data.length, changes);
                assert.deepEqual((await gateway.admin('GET', '/changelog')).json, hash);
                const headers = { Host: 'a.shop.example' };
                const hello = await gateway.proxy('/hello/you', { headers });
                assert.equal(hello.status, 200, hello.text);
                assert.equal(hello.json.m, 'hi you ü');
                assert.equal((await gateway.proxy('/old/7', { headers })).json.id, '7');
                assert.doesNotMatch(gateway.log, / (warn|error) /);
            }, { dir: home });
        });
    });

    test(`requests that ${version} took are taken`, async () => {
        await withGateway({ workers: 1 }, async (gateway) => {
            for (const [method, path, body, status] of calls) {
                const answer = await gateway.admin(method, `/api/v1${path}`, body ?? undefined);
                assert.equal(answer.status, status, `${method} ${path}: ${answer.text}`);
            }
        });
    });
}

// Each has what needs its format, and what those before it have.
const FORMATS = {
    2: ['service/default/stock', { hideVia: true }],
    3: ['service/default/quick', { failFast: true }],
    4: ['route/default/limited', { rateLimit: 100, rateScope: 'cluster', rateBlock: 20 }],
    5: ['domain/team/main', { patternTiers: [0, 1], certRestricted: true }],
    6: ['route/default/objects', { rawPath: true, methods: ['PROPFIND'] }],
    7: ['route/default/beta', { listeners: ['partners'], rateWindows: ['10/1s'] }],
    8: ['route/default/metered', { summary: 'List the objects', policies: { quota: { name: 'plan', limit: 1000, per: 'month' } } }],
    9: ['route/default/cached', { policies: { cache: { credentialHeaders: ['X-Tenant'] } } }],
    10: ['route/default/secure', { redirectHttps: true }],
    11: ['route/default/hooks', { modules: ['dgate:webhook'], policies: { upstreamModifier: { name: 'dgate:upstream-auth' } } }],
    12: ['route/default/office', { when: { clients: ['10.0.0.0/8'] }, policies: { errorPages: { html: { '5xx': '<h1>Closed</h1>' } } } }],
    13: ['namespace/stock', { allowedSockets: ['db.internal:5432'] }],
    14: ['route/default/billing', { policies: { headers: { request: { secrets: [{ name: 'X-Token', secret: 'billing', services: ['stock'] }] } } } }],
    15: ['module/default/links', { workersMode: true, bindings: { OPEN: { value: false }, LINKS: { kv: 'links' } } }],
    16: ['route/default/wrapped', { modules: ['wrap'] }],
    17: ['route/default/bucket', { policies: { upstreamModifier: { options: { allowParameters: ['response-content-disposition'] } } } }],
};
for (const format of Object.keys(FORMATS)) {
    test(`a store of format ${format} opens whole`, () => withHome(async (home) => {
        assert.equal(spawnSync('tar', ['xzf', `tests/formats/${format}.tar.gz`, '-C', home]).status, 0);
        await withGateway({ workers: 1, proxy: { wasm_namespaces: ['default'] } }, async (gateway) => {
            for (const [since, [path, want]] of Object.entries(FORMATS))
                if (Number(since) <= Number(format)) assertHas((await gateway.admin('GET', `/api/v1/${path}`)).json.data, want, path);
            if (format >= 5) assertHas((await gateway.admin('GET', '/api/v1/namespace/confined')).json.data, { allowedHosts: ['*.confined.example'] }, 'namespace');
            if (format >= 12) {
                const policies = { quota: { per: 'minute', limitBy: 'group' }, llm: { budgetWaitSeconds: 5, fallbackOn: [429] } };
                assertHas((await gateway.admin('GET', '/api/v1/route/default/chat')).json.data, { policies }, 'chat');
                assertHas((await gateway.admin('GET', '/api/v1/route/default/app')).json.data, { rawPathFallback: true, limitGroup: 'app' }, 'app');
                assertHas((await gateway.admin('GET', '/api/v1/service/default/app')).json.data, { buffering: 'chunked', locationRewrites: ['/ /app/'] }, 'app');
            }
            if (format >= 13) {
                assertHas((await gateway.admin('GET', '/api/v1/module/default/ticker')).json.data, { background: true }, 'ticker');
                assert.equal((await gateway.proxy('/sum')).text, '5');
            }
            if (format >= 16) assert.equal((await gateway.proxy('/wrapped')).text, '[fixed]');
            if (format >= 17) {
                assert.equal((await gateway.proxy('/account')).text, 'account-17');
                const shown = await gateway.admin('GET', '/api/v1/route/default/account', undefined, { headers: { 'X-DGate-Session': 'none' } });
                assert.equal(shown.json.data.policies.respond.text, '(hidden)');
            }
            assert.deepEqual((await gateway.proxy('/count')).json, { visits: Number(format) });
        }, { dir: home });
    }));
}

test('a backup of a running server is whole, and another server starts with it', async () => {
    await withHome(async (home) => {
        await withGateway({ workers: 1 }, async (gateway) => {
            await gateway.put('collection', { name: 'c' });
            let stop = false;
            let written = 0;
            const writer = (async () => {
                for (let i = 0; !stop; i++) {
                    const answer = await gateway.admin('PUT', `/api/v1/document/d${i % 200}?collection=c`, { i, pad: 'p'.repeat((i * 37) % 5000) });
                    assert.ok(answer.status < 300, answer.text);
                    written = i;
                }
            })();
            await until('there is something', () => written > 250, 60000);
            for (const name of ['one', 'two', 'three']) {
                const before = written;
                const run = dgate('-c', gateway.file, '--backup', join(home, name));
                assert.equal(run.status, 0, run.stderr);
                assert.match(run.stdout, /a copy of .*data at revision \d+\n$/);
                const data = join(home, `home-${name}`, 'data');
                mkdirSync(join(home, `home-${name}`));
                renameSync(join(home, name), data);
                const copy = new Gateway({ workers: 1 }, { dir: join(home, `home-${name}`) });
                await copy.start();
                const list = (await copy.admin('GET', '/api/v1/document?collection=c&limit=1000')).json;
                await copy.stop();
                assert.equal(list.data.length, 200);
                assert.ok(Math.max(...list.data.map((d) => d.data.i)) >= before, 'what was acknowledged before is in it');
            }
            stop = true;
            await writer;
        });
    });
});

test('--backup says why there is none', async () => {
    await withHome(async (home) => {
        const gateway = new Gateway({ workers: 1 }, { dir: home });
        await gateway.start();
        await gateway.stop();
        const backup = (dir) => {
            const run = dgate('-c', gateway.file, '--backup', dir);
            assert.equal(run.stderr === '', run.status === 0);
            return run.stderr;
        };
        assert.equal(backup(join(home, 'well/made')), ''); // of a server that does not run
        assert.match(backup(join(home, 'well/made')), /backup failed: .*well\/made already contains a store\n$/);
        assert.match(backup(join(home, 'data')), /already contains a store/);
        writeFileSync(join(home, 'file'), '');
        assert.match(backup(join(home, 'file')), /backup failed: .*file.*\n$/);
        assert.match(backup(''), /backup failed: /);
        rmSync(join(home, 'data'), { recursive: true });
        assert.match(backup(join(home, 'other')), /backup failed: there is no store in .*data\n$/);
        assert.ok(!existsSync(join(home, 'other')));
        writeFileSync(gateway.file, '{"version":"v1","storage":{"type":"memory"}}');
        assert.match(backup(join(home, 'other')), /storage.type is memory/);
    });
});

test('data that is cut short or damaged ends the start with one line', async () => {
    await withHome(async (home) => {
        const gateway = new Gateway({ workers: 1, limits: { client_connections: 1000 } }, { dir: home });
        await gateway.start();
        await gateway.put('service', { name: 's', urls: ['http://127.0.0.1:1'] });
        await gateway.stop();
        const data = join(home, 'data/data.mdb');
        copyFileSync(data, join(home, 'good'));
        for (const damage of [() => truncateSync(data, 3 * 4096), () => writeFileSync(data, readFileSync(data).fill(0x41, 2 * 4096))]) {
            damage();
            const said = failsToStart(home);
            assert.equal(said.length, 1, said.join('\n'));
            assert.match(said[0], /^dgate-server: storage: .*data\.mdb is damaged: .*--backup/);
            const checked = dgate('-c', gateway.file, '--check');
            assert.equal(checked.status, 1);
            assert.match(checked.stderr, /data\.mdb is damaged/);
            copyFileSync(join(home, 'good'), data);
        }
        await withGateway({ workers: 1 }, async (again) => {
            assert.equal((await again.admin('GET', '/api/v1/service/s')).status, 200);
        }, { dir: home });
    });
});

test('too little address space ends the start with one line', { skip: SANITIZED && 'ASan needs terabytes of address space' }, async () => {
    await withHome(async (home) => {
        const said = failsToStart(home, 'prlimit', `--as=${8 * 1024 ** 3}`);
        assert.equal(said.length, 1, said.join('\n'));
        assert.match(said[0], /16384 MiB of address space.* limits\.store_map_mb/);
    });
});

test('SIGUSR2 refuses a program that cannot read the store', async () => {
    await withHome(async (home) => {
        const program = join(home, 'dgate-server');
        copyFileSync(SERVER, program);
        await withGateway({ workers: 1 }, async (gateway) => {
            writeFileSync(`${program}.new`, '#!/bin/sh\n[ "$1" = --check ] || printf "dgate-upgrade 1 2 9.9.9\\nstore-format 15\\n"\n', { mode: 0o755 });
            renameSync(`${program}.new`, program);
            gateway.child.kill('SIGUSR2');
            await until('it is refused', () => /upgrade failed, .*cannot read store format 16\n/.test(gateway.log));
            assert.equal((await gateway.admin('GET', '/readyz')).status, 200);
        }, { command: [program] });
    });
});

test('without its storage control is tried again, and traffic goes on', async () => {
    await withGateway({ workers: 1 }, async (gateway) => {
        await gateway.module('m', 'export const requestHandler = (c: any) => c.response().send("well");');
        await gateway.put('route', { name: 'r', paths: ['/r'], methods: ['GET'], modules: ['m'] });
        const data = join(gateway.dir, 'data');
        renameSync(data, `${data}.away`);
        writeFileSync(data, 'not a directory');
        process.kill(gateway.children('control')[0].pid, 'SIGKILL');
        await until('control failed several times', () => (gateway.log.match(/control ended with exit status/g) ?? []).length >= 3);
        assert.equal((await gateway.proxy('/r')).text, 'well');
        rmSync(data);
        renameSync(`${data}.away`, data);
        await until('the admin API is back', async () => (await gateway.admin('GET', '/readyz', undefined, { timeout: 1000 })).status === 200);
        assert.equal((await gateway.proxy('/r')).text, 'well');
    });
});

test('no process waits for a disk that is frozen', async () => {
    // Such a wait needs a page of the disk that is mapped for writing.
    await withGateway({ workers: 1 }, async (gateway) => {
        await gateway.module('m', 'import * as s from "dgate/storage"; export const requestHandler = (c: any) => c.response().json(s.get("k"));');
        await gateway.put('route', { name: 'r', paths: ['/r'], methods: ['GET'], modules: ['m'] });
        assert.equal((await gateway.proxy('/r')).status, 200);
        for (const { pid, role } of gateway.children()) {
            const maps = readFileSync(`/proc/${pid}/maps`, 'utf8').split('\n').filter((line) => line.includes(join(gateway.dir, 'data')));
            if (/^(worker|control)/.test(role)) assert.ok(maps.length > 0, role);
            assert.deepEqual(maps.filter((line) => / .w/.test(line)), [], role);
        }
    });
});

test('what the configuration no longer has, and the data of DGate 1, are named', async () => {
    const secrets = ['a', 'b'].map((name) => ({ name, data: 'x' }));
    await withGateway({ workers: 1, proxy: { init_resources: { secrets } } }, async (gateway) => {
        assert.doesNotMatch(gateway.log, /no longer has/);
        writeFileSync(join(gateway.dir, 'data/dgate.db'), '');
        gateway.config.proxy.init_resources.secrets = secrets.slice(1);
        writeFileSync(gateway.file, JSON.stringify(gateway.config));
        const pattern = /proxy\.init_resources no longer has secret default\/a: /;
        const checked = dgate('-c', gateway.file, '--check');
        assert.equal(checked.status, 0, checked.stderr);
        assert.match(checked.stderr, pattern);
        assert.match(checked.stderr, /data\/dgate\.db holds DGate 1 data/);
        gateway.child.kill('SIGHUP');
        await until('the reload names it', () => pattern.test(gateway.log));
        await until('it is done', () => /reloaded/.test(gateway.log));
        delete gateway.config.proxy.init_resources;
        await gateway.stop();
        delete gateway.exit;
        gateway.log = '';
        await gateway.start();
        await gateway.logged(/no longer has secret default\/a, secret default\/b: /);
        await gateway.logged(/data\/dgate\.db holds DGate 1 data.*from-dgate-1-and-2\.md/);
        assert.equal((await gateway.admin('GET', '/api/v1/secret/a')).status, 200);
    });
});
