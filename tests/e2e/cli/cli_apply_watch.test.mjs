// apply --watch, and the guards of an undone reload.
import assert from 'node:assert/strict';
import { execFile, spawn } from 'node:child_process';
import { once } from 'node:events';
import { writeFileSync } from 'node:fs';
import { join } from 'node:path';
import test, { describe, it } from 'node:test';
import { setTimeout as pause } from 'node:timers/promises';
import { promisify } from 'node:util';
import { responding } from '../lib/canaries.mjs';
import { CLI, cli } from '../lib/cli.mjs';
import { BIN, until, withGateway, withUpstream } from '../lib/gateway.mjs';

const ROUTE = { name: 'r', paths: ['/x'], methods: ['GET'], service: 's' };
const ALLOW = { access: { allow: ['127.0.0.0/8'] } };
const UNTIL_BAD = '23s'; // the longest watch with a baseline of one second
const CLIENTS = 5;
const SLOW_MS = 4500;
const PAUSE_MS = 50;

// The first path segment is the status.
function upstream(req, res) {
    const [, word] = req.url.split('/');
    if (word === 'slow') setTimeout(() => res.end(), SLOW_MS);
    else res.writeHead(Number(word)).end();
}

async function apply(gateway, resources) {
    const { status, stderr } = await cli(gateway.adminUrl, 'apply -f -', { input: JSON.stringify(resources) });
    assert.equal(status, 0, stderr);
}

// Applies `from`, then watches `to` under load. Both have the service's `target`, fields of the `route`, and other resources.
// The load begins once `meanwhile` has run.
const watch = (from, to, { duration = UNTIL_BAD, clients = CLIENTS, meanwhile, flags = [] } = {}) => withUpstream(upstream, (url) => withGateway({ workers: 1 }, async (gateway) => {
    const file = ({ target = 200, route, routes = [], ...others }) =>
        ({ services: [{ name: 's', urls: [`${url}/${target}`] }], routes: [{ ...ROUTE, ...route }, ...routes], ...others });
    const burst = (length) => Promise.all(Array.from({ length }, () => gateway.proxy('/x')));
    await apply(gateway, file(from));
    for (let i = 0; i < 12; i++) await burst(CLIENTS);
    await until('the baseline is counted', async () => {
        const { minutes } = (await gateway.admin('GET', '/api/v1/stats/route/r?minutes=15')).json.data;
        return minutes.reduce((sum, minute) => sum + minute.requests, 0) >= 12 * CLIENTS;
    });
    const child = spawn(CLI, ['apply', '-f', '-', '--exact', '--watch', duration, ...flags], { env: { HOME: '/nonexistent', DGATE_ADMIN_API: gateway.adminUrl } });
    const closed = once(child, 'close');
    const isRunning = () => child.exitCode === null && child.signalCode === null;
    let text = '';
    child.stdout.resume();
    child.stderr.on('data', (chunk) => (text += chunk));
    child.stdin.end(JSON.stringify(file(to)));
    await until('it watches', () => text.includes('watching for') || !isRunning(), 60000);
    await meanwhile?.(gateway, child);
    // The clients start one after another. Slow responses that end together could all fall between two polls.
    await Promise.all(Array.from({ length: clients }, async (_, i) => {
        await pause(i * PAUSE_MS);
        while (isRunning()) await Promise.all([gateway.proxy('/x'), pause(PAUSE_MS)]);
    }));
    const [exit] = await closed;
    return { exit, text, status: (await gateway.proxy('/x')).status };
}));

const module = (source) => [{ name: 'm', payloadRaw: source }];
const GUARD = 'export const requestModifier = (ctx) => { if (ctx.request().headers.get("X-Bad")) return new Response("", { status: 403 }); return true; };';
const declared = (header) => ({ modules: module(GUARD.replace('403', '404').replace('X-Bad', header)), route: { guards: ['m'] } });
const library = (header) => ({
    modules: [
        ...module('import { check } from "./rules"; export const requestModifier = (ctx) => { check(ctx.request()); };'),
        { name: 'rules', payloadRaw: `export const check = (request) => JSON.parse(request.headers.get("${header}") || "0");` },
    ],
    route: { modules: ['m', 'rules'] },
});
const handler = (status) => ({ modules: module(responding(status)), route: { service: '', modules: ['m'] } });
const HOOK = 'export const responseModifier = (ctx) => { ctx.missing.member; };';
const REDACTION = 'export const responseModifier = (ctx) => { ctx.upstream().headers.del("X-Internal"); };';
const chain = (sources, route) => ({
    modules: Object.entries(sources).map(([name, payloadRaw]) => ({ name, payloadRaw })),
    route: { modules: Object.keys(sources), ...route },
});
const guarded = (status, g = GUARD) => chain({ g, m: responding(status) }, { service: '' });
const IMPORTER = 'import * as m from "./m"; export const requestHandler = () => m.requestHandler();';
const OTHER = { name: 'other', paths: ['/other'], methods: ['GET'], service: 's' };
const beside = (prefix) => ({ routes: [{ ...OTHER, name: 'guard', paths: ['/g/**'], policies: ALLOW }, { ...OTHER, hosts: ['second.test'], paths: ['/other/**'], policies: { rewrite: { path: `${prefix}/{*}` } } }] });
const secret = (data) => ({ secrets: [{ name: 'key', data }] });
const LATER = { meanwhile: (gateway) => cli(gateway.adminUrl, 'service patch s tags=later') };
const SHORT = { duration: '10s' };

describe('apply --watch', { concurrency: 4 }, () => {
    // name, from, to, exit status, the route's status afterwards, message, options
    for (const [name, from, to, exit, status, message, options] of [
        ['reverts latency', {}, { target: 'slow' }, 7, 200, /median latency/, { clients: SLOW_MS / PAUSE_MS, duration: '100s' }],
        ['keeps a good change', {}, { target: 201 }, 0, 201, /service default\/s was modified during.*\n.*passed/, { ...SHORT, ...LATER }],
        ['keeps a change during an outage', { target: 503 }, { target: 500 }, 0, 500, /passed/, SHORT],
        ['only warns about rejections', {}, { target: 403 }, 0, 403, /warning: .* 401, 403 or 429/, SHORT],
        ['reverts errors behind an unchanged guard', { route: { policies: ALLOW } }, { target: 500, route: { policies: ALLOW, preserveHost: true } }, 7, 200, /route default\/r: \d+ of \d+ requests failed/],
        ['reverts a lost path', {}, { route: { paths: ['/y'] } }, 7, 200, /namespace default: .* got 4xx/],
        ['reverts a module', handler(200), handler(500), 7, 200, /reverted revision/],
        ['reverts a handler behind a guard module', guarded(200), guarded(500), 7, 200, /reverted revision/],
        ['reverts a new response hook beside a guard module', chain({ g: GUARD }), chain({ g: GUARD, m: HOOK }), 7, 200, /reverted revision/],
        ['keeps a handler that another module imports', guarded(200, IMPORTER), guarded(500, IMPORTER), 9, 500, /guard of module default\/m/],
        ['needs traffic on what changed', {}, { routes: [OTHER] }, 8, 200, /route default\/other: 0 requests/, { duration: '1s' }],
        ['keeps a new guard', {}, { target: 500, route: { policies: ALLOW } }, 9, 500, /guard of route default\/r\n.*revert \d+/],
        ['reverts a guard on request', {}, { target: 500, route: { policies: ALLOW } }, 7, 200, /reverting, although .*guard of route/, { flags: ['--revert', 'always'] }],
        ['opens no guard gap', beside('/g'), { target: 500, ...beside('/y') }, 9, 500, /would open a guard gap/],
        ['keeps a redaction', {}, { target: 500, ...chain({ m: REDACTION }) }, 9, 500, /guard of route[^]*--revert always/],
        ['keeps a new guarded route', {}, { target: 500, routes: [{ ...OTHER, rateLimit: 5 }] }, 9, 500, /guard of route default\/other/],
        ['keeps a guard module', {}, { target: 500, modules: module(GUARD.replace('403', '410')), route: { modules: ['m'] } }, 9, 500, /guard of route/],
        ['keeps the new source of a declared guard', declared('X-A'), { target: 500, ...declared('X-B') }, 9, 500, /guard of module/],
        ['keeps the library of a guard that throws', library('X-A'), { target: 500, ...library('X-B') }, 9, 500, /guard of module default\/rules/],
        ['keeps the guard of a namespace', {}, { target: 500, namespaces: [{ name: 'default', policies: ALLOW }] }, 9, 500, /guard of namespace/],
        ['restores no exception', { namespaces: [{ name: 'default', policies: ALLOW }], route: { policies: { access: false } } }, { target: 500 }, 9, 500, /guard of route/],
        ['keeps the new value of a secret', secret('leaked'), { target: 500, ...secret('new') }, 7, 200, /secret default\/key keeps its current value/],
        ['overwrites no later change', {}, { target: 500 }, 9, 500, /modified by a later change/, LATER],
        ['names the revert command when it is interrupted', {}, { target: 201 }, 1, 201, /interrupted\n.*revert \d+/, { meanwhile: (gateway, child) => child.kill('SIGINT') }],
    ]) {
        it(name, async () => {
            const result = await watch(from, to, options);
            assert.deepEqual([result.exit, result.status], [exit, status], result.text);
            assert.match(result.text, message);
        });
    }
});

test('the plan of a revert says whether it opens a guard gap', () => withGateway({ workers: 1 }, async (gateway) => {
    await apply(gateway, { services: [{ name: 's', urls: ['http://127.0.0.1:1'] }], ...beside('/g') });
    for (const [path, hasGuardGap] of [['/y', true], ['/z', false]]) {
        const { revision } = (await gateway.admin('POST', '/api/v1/apply', beside(path))).json.data;
        const { json } = await gateway.admin('POST', '/api/v1/rollback', { undo: revision, dryRun: true });
        assert.deepEqual([json.data.hasGuardGap, /guard gap/.test(json.warnings)], [hasGuardGap, hasGuardGap]);
    }
}));

test('a watch that cannot work changes nothing', () => withGateway({ workers: 1, metrics: { series_max: 0 } }, async (gateway) => {
    const input = JSON.stringify({ namespaces: [{ name: 'n' }] });
    for (const [args, exit, message] of [['5', 2, /such as 2m/], ['25h', 2, /1s to 24h/], ['1s --dry-run', 2, /--dry-run/], ['1s --revert x', 2, /safe, always/], ['1s', 1, /nothing was changed/]]) {
        const { status, stderr } = await cli(gateway.adminUrl, `apply -f - --watch ${args}`, { input });
        assert.equal(status, exit, stderr);
        assert.match(stderr, message);
    }
    assert.equal((await gateway.admin('GET', '/api/v1/namespace/n')).status, 404);
}));

for (const guard of [{ policies: ALLOW }, { module: './guard.ts' }]) {
    test(`undoing a reload restores the ${Object.keys(guard)} of a path for its other spellings too`, () => withUpstream(upstream, (url) => withGateway({ workers: 1 }, async (gateway) => {
        writeFileSync(join(gateway.dir, 'guard.ts'), GUARD);
        for (const paths of [{ '/admin/**': { upstream: `${url}/200`, ...guard } }, {}]) {
            writeFileSync(gateway.file, JSON.stringify({ ...gateway.config, sites: { 'http://app.test': { upstream: `${url}/200`, ...paths } } }));
            await promisify(execFile)(join(BIN, 'dgate'), ['reload', '-c', gateway.file]);
        }
        const [{ revision }] = JSON.parse((await cli(gateway.adminUrl, 'history --limit 1')).stdout);
        const status = async () => (await gateway.proxy('/ADMIN/x', { headers: { host: 'app.test' } })).status;
        assert.equal(await status(), 200);
        assert.doesNotMatch((await cli(gateway.adminUrl, `revert ${revision}`)).stderr, /warning/);
        assert.equal(await status(), 400);
    })));
}
