// Failures outside requests show in doctor and in /metrics, until an attempt succeeds.
import assert from 'node:assert/strict';
import { readFileSync, writeFileSync } from 'node:fs';
import { join } from 'node:path';
import { describe, it } from 'node:test';
import { TestCa } from '../lib/certificates.mjs';
import { driveChromium, missing } from '../lib/chromium.mjs';
import { cli } from '../lib/cli.mjs';
import { Clock } from '../lib/clock.mjs';
import { check, close, openConsole } from '../lib/console.mjs';
import { temporaryDirectory, until, withGateway, withUpstream } from '../lib/gateway.mjs';
import { metrics } from '../lib/metrics.mjs';
import { MockAcme, problem } from '../lib/mock_acme.mjs';
import { Teams, teamsConfig } from '../lib/teams.mjs';

const ca = new TestCa();
const findings = async (gateway, job) => (await gateway.admin('GET', '/api/v1/attention')).json.data.filter((f) => f.job === job);
const fails = (gateway, job) => until(`${job} fails`, async () => (await findings(gateway, job))[0]);
const recovers = (gateway, job) => until(`${job} recovers`, async () => (await findings(gateway, job)).length === 0);
const gauge = async (gateway, name, job) => (await metrics(gateway)).value(`dgate_job_${name}`, `name="${job}"`);
const want = (gateway) => gateway.put('domain', { name: 'shop', patterns: ['shop.example.test'], acme: true });
const retry = (gateway, name = 'shop') => gateway.admin('POST', `/api/v1/domain/default/${name}/retry`);
const rejectOrders = (...answer) => ({ path }) => (path === '/new-order' ? problem(...answer) : undefined);

async function withCa(fn, { config = {}, env } = {}) {
    const acme = await MockAcme.listen(ca);
    acme.intercept = rejectOrders(400, 'malformed', { detail: 'not today' });
    try {
        await withGateway({ workers: 1, proxy: { tls: { port: 0, auto_generate: true } }, acme: { directory: acme.directory }, ...config },
            (gateway) => fn(gateway, acme), { env: { SSL_CERT_FILE: join(ca.dir, 'ca.pem'), ...env } });
    } finally {
        acme.close();
    }
}

async function reload(gateway, changes) {
    const at = gateway.log.length;
    writeFileSync(gateway.file, JSON.stringify({ ...gateway.config, ...changes }));
    gateway.child.kill('SIGHUP');
    await gateway.logged(/reloaded: |nothing to reload/, at);
}

describe('job failures', { concurrency: 2 }, () => {
    it('the manual lists every job', () => {
        const manual = readFileSync('docs/reference/admin-api-diagnostics.md', 'utf8');
        for (const [, name] of readFileSync('src/core/base/job_failures.def', 'utf8').matchAll(/^X\(\w+, "(\w+)"/gm)) assert.ok(manual.includes(`\`${name}\``), name);
    });

    it('a failed ACME order shows everywhere, outlasts a reload, and can be retried', () => withCa(async (gateway, acme) => {
        await want(gateway);
        const first = await fails(gateway, 'acme');
        const pauseOf = (f) => Date.parse(f.nextAttemptAt) - Date.parse(f.failedAt);
        assert.deepEqual([first.check, first.severity, first.kind, first.name, pauseOf(first)], ['job_failed', 'error', 'domain', 'shop', 20 * 60000]);
        const doctor = await cli(gateway.adminUrl, 'doctor');
        assert.equal(doctor.status, 1);
        assert.match(doctor.stdout, /domain shop \(job_failed\).*not today.*next attempt at \d{4}.*dgate domain retry shop/s);
        assert.equal(await gauge(gateway, 'failing', 'acme'), 1);
        assert.equal(await gauge(gateway, 'next_attempt_timestamp_seconds', 'acme'), Math.floor(Date.parse(first.nextAttemptAt) / 1000));
        assert.equal(await gauge(gateway, 'last_failure_timestamp_seconds', 'acme'), Math.floor(Date.parse(first.failedAt) / 1000));
        const listed = (await gateway.admin('GET', '/api/v1/certificates')).json.data.find((c) => c.name === 'shop');
        assert.deepEqual(listed.failure, { error: first.message, failedAt: first.failedAt, nextAttemptAt: first.nextAttemptAt });

        await reload(gateway, { tags: ['reloaded'] });
        assert.deepEqual(await fails(gateway, 'acme'), first);

        assert.equal((await retry(gateway)).status, 202);
        const second = await until('the retry has failed', async () => (await findings(gateway, 'acme')).find((f) => f.failedAt !== first.failedAt));
        assert.equal(pauseOf(second), pauseOf(first), 'a retry does not lengthen the backoff');

        acme.intercept = () => undefined;
        assert.equal((await cli(gateway.adminUrl, 'domain retry shop')).status, 0);
        await recovers(gateway, 'acme');
        assert.equal(await gauge(gateway, 'failing', 'acme'), 0);
        assert.match((await retry(gateway)).json.error, /has no failed order/);
        assert.equal(acme.sentTo('/new-order').length, 3);
        await gateway.put('domain', { name: 'plain', patterns: ['plain.example.test'] });
        assert.deepEqual([(await retry(gateway, 'plain')).status, (await retry(gateway, 'absent')).status], [409, 404]);
    }));

    it('a retry adds the hosts that a certificate lacks', () => withCa(async (gateway, acme) => {
        acme.intercept = () => undefined;
        acme.validate = (host) => (host === 'b.example.test' ? 'no such host' : undefined);
        await gateway.put('domain', { name: 'shop', patterns: ['a.example.test', 'b.example.test'], acme: true });
        const finding = await fails(gateway, 'acme');
        assert.equal(finding.severity, 'warning');
        assert.match(finding.message, /for some hosts.*b\.example\.test/);
        acme.validate = () => undefined;
        assert.equal((await retry(gateway)).status, 202);
        await recovers(gateway, 'acme');
        assert.deepEqual(acme.issued, [['a.example.test'], ['a.example.test', 'b.example.test']]);
    }));

    it("a retry waits for the CA's Retry-After", async (t) => {
        const clock = new Clock();
        t.after(() => clock.remove());
        await withCa(async (gateway, acme) => {
            acme.intercept = rejectOrders(429, 'rateLimited', {}, { 'Retry-After': '600' });
            await want(gateway);
            await fails(gateway, 'acme');
            acme.intercept = () => undefined;
            const early = await retry(gateway);
            assert.deepEqual([early.status, early.json.code], [429, 'retry_too_early']);
            assert.ok(early.headers['retry-after'] > 0 && early.headers['retry-after'] <= 600);
            const refused = await cli(gateway.adminUrl, 'domain retry shop');
            assert.notEqual(refused.status, 0);
            assert.match(refused.stderr, /the CA has asked for a pause until/);
            assert.equal(acme.sentTo('/new-order').length, 1);
            clock.advance(601);
            await until('the pause is over', async () => (await retry(gateway)).status === 202);
            await recovers(gateway, 'acme');
        }, { env: clock.env });
    });

    it('the console shows a failed order, and retries it', { skip: missing }, () => withCa(async (gateway, acme) => {
        await want(gateway);
        await fails(gateway, 'acme');
        const browser = await driveChromium();
        try {
            const page = await openConsole(browser, gateway);
            await page.getByText(/next attempt in/).waitFor();
            await page.getByRole('link', { name: 'Certificate of domain shop' }).click();
            await page.getByRole('row').getByText(/not today/).waitFor();
            await check(page);
            acme.intercept = () => undefined;
            await page.getByRole('button', { name: 'Retry now: shop' }).click();
            await recovers(gateway, 'acme');
            await close(page);
        } finally {
            await browser.close();
        }
    }));

    it("a viewer sees only its namespace's failures, until the resource is deleted", () => withCa(async (gateway) => {
        const teams = new Teams(gateway);
        const { ok, call } = teams;
        const seen = async (who) => (await ok(who, 'GET', 'attention')).data.filter((f) => f.job).map((f) => `${f.job} ${f.namespace ?? ''}`);
        for (const ns of ['a', 'b']) {
            await ok('root', 'PUT', `namespace/${ns}`, {});
            await ok('root', 'PUT', `domain/${ns}/main`, { patterns: [`${ns}.example.test`], acme: true });
        }
        await teams.token('viewer', 'a:viewer');
        await reload(gateway, { workers: 'many' });
        await until('all three fail', async () => (await seen('root')).length === 3);
        assert.deepEqual(await seen('viewer'), ['acme a']);
        assert.equal((await call('viewer', 'POST', 'domain/a/main/retry')).status, 403);
        await ok('root', 'DELETE', 'domain/a/main');
        assert.deepEqual(await seen('viewer'), []);
    }, { config: teamsConfig() }));

    it('a failed reload shows until the file loads', () => withGateway({ workers: 1 }, async (gateway) => {
        await reload(gateway, { workers: 'many' });
        const finding = await fails(gateway, 'reload');
        assert.match(finding.message, /not reloaded: .*workers/);
        assert.equal(finding.nextAttemptAt, undefined);
        await reload(gateway, {});
        await recovers(gateway, 'reload');
    }));

    it('each OTLP signal fails and recovers', () => {
        let status = 503;
        return withUpstream((req, res) => req.resume().on('end', () => res.writeHead(status).end('{}')), (endpoint) =>
            withGateway({ workers: 1, otlp: { endpoint, logs: true, metrics_interval_ms: 1000 } }, async (gateway) => {
                const jobs = ['otlp_traces', 'otlp_metrics', 'otlp_logs'];
                await gateway.module('talk', 'export const requestHandler = () => { console.log("hello"); return new Response("ok"); };');
                await gateway.put('route', { name: 'talk', paths: ['/'], methods: ['GET'], modules: ['talk'] });
                await gateway.proxy('/');
                for (const job of jobs) {
                    const finding = await fails(gateway, job);
                    assert.match(finding.message, /the collector responded with 503/);
                    assert.ok(finding.nextAttemptAt > finding.failedAt);
                }
                status = 200;
                for (const job of jobs) await recovers(gateway, job);
            }));
    });

    it('a failed scheduled run shows until one succeeds', () => withGateway({ workers: 1 }, async (gateway) => {
        const upload = (body) => gateway.module('report', `export function scheduled() { ${body} }`, { schedules: ['0 0 29 2 *'] });
        await upload('throw new Error("no rows");');
        await cli(gateway.adminUrl, 'module run report');
        const finding = await fails(gateway, 'schedule');
        assert.match(finding.message, /no rows/);
        assert.match(finding.nextAttemptAt, /-02-29T00:00/);
        await upload('');
        await cli(gateway.adminUrl, 'module run report');
        await recovers(gateway, 'schedule');
    }));

    it('a failed JWKS fetch names the URL', () => withUpstream((req, res) => res.writeHead(500).end(), (url) => withGateway({ workers: 1 }, async (gateway) => {
        const part = (value) => Buffer.from(JSON.stringify(value)).toString('base64url');
        await gateway.put('service', { name: 'api', urls: [url] });
        await gateway.put('route', { name: 'api', paths: ['/'], methods: ['GET'], service: 'api', policies: { auth: { jwt: { issuer: url, audience: 'api', jwksUri: `${url}/keys` } } } });
        await gateway.proxy('/', { headers: { Authorization: `Bearer ${part({ alg: 'RS256', kid: 'k' })}.${part({ iss: url, aud: 'api', exp: 2 ** 32 })}.AAAA` } });
        const finding = await fails(gateway, 'jwks');
        assert.deepEqual([finding.namespace, finding.message], ['default', `cannot fetch JWKS of ${url}: response status is not 200`]);
    })));

    it('an unusable certificate file shows until it is corrected', () => {
        const { cert, key } = ca.issue(['localhost']);
        const dir = temporaryDirectory();
        const tls = { port: 0, cert_file: join(dir, 'cert.pem'), key_file: join(dir, 'key.pem') };
        writeFileSync(tls.cert_file, cert);
        writeFileSync(tls.key_file, key);
        return withGateway({ workers: 1, proxy: { tls } }, async (gateway) => {
            writeFileSync(tls.cert_file, '');
            assert.match((await fails(gateway, 'file_watch')).message, /proxy\.tls .*cert\.pem is empty/);
            writeFileSync(tls.cert_file, cert);
            await recovers(gateway, 'file_watch');
        });
    });
});
