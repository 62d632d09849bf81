// ACME with CAs that refuse, ask to wait or change, and with hosts that fail.
import assert from 'node:assert/strict';
import { writeFileSync } from 'node:fs';
import { join } from 'node:path';
import { describe, it } from 'node:test';
import { TestCa } from '../lib/certificates.mjs';
import { Clock } from '../lib/clock.mjs';
import { request, tlsPortOf, until, withGateway } from '../lib/gateway.mjs';
import { MockAcme, problem } from '../lib/mock_acme.mjs';
import { Pebble } from '../lib/pebble.mjs';
import { shown } from '../lib/tls_client.mjs';
import { stays } from '../lib/upstream.mjs';

const ca = new TestCa();
const trusted = { SSL_CERT_FILE: join(ca.dir, 'ca.pem') };
const proxy = { tls: { port: 0, auto_generate: true } };
const [MINUTE, HOUR, DAY] = [60, 3600, 86400];
const TICK_MS = 1500; // the gateway reads the clock once a second

async function withMock(fn, settings = {}, more = {}) {
    const acme = await MockAcme.listen(ca);
    const clock = new Clock();
    try {
        await withGateway({ workers: 1, proxy, acme: { directory: acme.directory, ...settings }, ...more }, async (gateway) => {
            gateway.tlsPort = await tlsPortOf(gateway);
            await fn(gateway, acme, clock);
        }, { env: { ...trusted, ...clock.env } });
    } finally {
        acme.close();
        clock.remove();
    }
}

async function reload(gateway, acme) {
    const at = gateway.log.length;
    gateway.config.acme = { ...gateway.config.acme, ...acme };
    writeFileSync(gateway.file, JSON.stringify(gateway.config));
    gateway.child.kill('SIGHUP');
    await gateway.logged(/reloaded: control and/, at);
}

const want = (gateway, name, patterns = [`${name}.example.test`]) => gateway.put('domain', { name, patterns, acme: true });
const served = (gateway, acme, host) => until(`${host} has a certificate`, () => shown(gateway.tlsPort, host, { ca: acme.issuer.cert }), 30000);

async function order(gateway, acme, name) {
    await want(gateway, name);
    await served(gateway, acme, `${name}.example.test`);
}

// Waits for a failure, and returns the seconds until the next attempt.
async function failure(gateway, name) {
    const pattern = new RegExp(`no certificate for domain default/${name}: .*next attempt at (\\S+)`);
    await gateway.logged(pattern);
    return (Date.parse(pattern.exec(gateway.log)[1]) - Date.now()) / 1000;
}

describe('ACME', { concurrency: 4 }, () => {
    it('replaces a certificate of another directory at once, also during a backoff', () => withMock(async (gateway, staging) => {
        const production = await MockAcme.listen(ca);
        try {
            await order(gateway, staging, 'a');
            staging.intercept = () => problem(500, 'serverInternal');
            await want(gateway, 'b');
            await failure(gateway, 'b');
            await reload(gateway, { directory: production.directory });
            for (const host of ['a.example.test', 'b.example.test']) await served(gateway, production, host);
            assert.deepEqual(production.sentTo('/new-order').map((r) => r.payload.replaces), [undefined, undefined]);
        } finally {
            production.close();
        }
    }));

    it('replaces a deactivated account, but not one whose order was refused', () => withMock(async (gateway, acme) => {
        await order(gateway, acme, 'a');
        acme.intercept = ({ path }) => (path === '/new-order' ? problem(403, 'unauthorized', { detail: 'not :accountDoesNotExist' }) : undefined);
        await want(gateway, 'refused');
        await failure(gateway, 'refused');
        assert.equal(acme.accounts, 1);

        acme.intercept = ({ account }) => (account?.endsWith('/1') ? problem(403, 'unauthorized') : undefined);
        await order(gateway, acme, 'b');
        assert.equal(acme.accounts, 2);

        // A CA that refuses every account gets one more, and then a pause.
        acme.intercept = ({ account }) => (account ? problem(400, 'accountDoesNotExist') : undefined);
        await want(gateway, 'c');
        await failure(gateway, 'c');
        assert.equal(acme.accounts, 3);
    }));

    it('creates an account for new EAB credentials, and updates the email address', () => withMock(async (gateway, acme) => {
        await order(gateway, acme, 'a');
        await reload(gateway, { email: 'new@example.test' });
        await order(gateway, acme, 'b');
        assert.deepEqual(acme.sentTo('/account/1').map((r) => r.payload), [{ contact: ['mailto:new@example.test'] }]);
        await reload(gateway, { eab_kid: 'second' });
        await order(gateway, acme, 'c');
        const kids = acme.sentTo('/new-account').map((r) => JSON.parse(Buffer.from(r.payload.externalAccountBinding.protected, 'base64url')).kid);
        assert.deepEqual(kids, ['first', 'second']);
        assert.equal(acme.issued.length, 3);
    }, { eab_kid: 'first', eab_hmac_key: 'c2VjcmV0c2VjcmV0', email: 'old@example.test' }));

    it('notices a failed challenge of a pending authorization, as from step-ca', () => withMock(async (gateway, acme) => {
        acme.validate = (host, type) => type === 'http-01' && 'port 80 is closed';
        await order(gateway, acme, 'a');
        await gateway.logged(/port 80 is closed; tls-alpn-01 is tried/);
    }));

    it('pauses when every new certificate is due at once', () => withMock(async (gateway, acme, clock) => {
        const past = (hours) => new Date(Date.now() - hours * HOUR * 1000).toISOString();
        acme.intercept = ({ path }) => (path.startsWith('/renewal') ? { body: { suggestedWindow: { start: past(2), end: past(1) } } } : undefined);
        await want(gateway, 'a');
        await until('the second certificate is asked about', () => acme.sentTo('/renewal').length === 2, 60000);
        assert.equal(await stays(() => acme.sentTo('/new-order').length, TICK_MS), 2);
        clock.advance(HOUR);
        await until('the third certificate is asked about', () => acme.sentTo('/renewal').length === 3, 30000);
        clock.advance(HOUR); // the pause has doubled
        assert.equal(await stays(() => acme.sentTo('/new-order').length, TICK_MS), 3);
    }));

    it('pauses after a certificate for another key, or one that is about to expire', () => withMock(async (gateway, acme, clock) => {
        acme.intercept = ({ path }) => (path === '/certificate' ? { body: ca.issue(['a.example.test']).cert } : undefined);
        await want(gateway, 'a');
        assert.ok(await failure(gateway, 'a') > 15 * MINUTE);
        await gateway.admin('DELETE', '/api/v1/domain/a');
        acme.intercept = () => undefined;
        clock.advance(90 * DAY - MINUTE);
        await want(gateway, 'b');
        await failure(gateway, 'b');
        assert.equal(acme.issued.length, 2);
    }));

    it('honours Retry-After as seconds and as a date, at every step', () => withMock(async (gateway, acme, clock) => {
        const inFiveHours = () => new Date(Date.now() + 5 * HOUR * 1000).toUTCString();
        const steps = ['/directory', '/nonce', '/new-account', '/new-order', '/authorization', '/challenge', '/order', '/finalize', '/certificate'];
        for (const [i, step] of steps.entries()) {
            const headers = { 'Retry-After': i % 2 ? inFiveHours() : 5 * HOUR };
            acme.intercept = ({ path }) => (path.startsWith(step) ? problem(429, 'rateLimited', {}, headers) : undefined);
            await want(gateway, `d${i}`);
            const wait = await failure(gateway, `d${i}`) - clock.offset[0];
            assert.ok(Math.abs(wait - 5 * HOUR) < 5 * MINUTE, `${step}: ${wait} s`);
            await gateway.admin('DELETE', `/api/v1/domain/d${i}`);
            if (i === 0) {
                // Before an order, the pause applies to all domains.
                await want(gateway, 'd1');
                assert.equal(await stays(() => acme.requests.length), 1);
                await gateway.admin('DELETE', '/api/v1/domain/d1');
            }
            if (i < 3) clock.advance(5 * HOUR + MINUTE);
        }
    }));

    it('honours Retry-After while it polls', () => withMock(async (gateway, acme) => {
        let retryAfter = 2;
        acme.intercept = (request) => {
            if (request.path !== '/finalize') return undefined;
            const { body } = acme.respond(request);
            return { headers: { 'Retry-After': retryAfter }, body: { ...body, status: 'processing' } };
        };
        await order(gateway, acme, 'a');
        assert.ok(acme.sentTo('/order').at(-1).at - acme.sentTo('/finalize')[0].at >= 1900);
        retryAfter = DAY;
        await want(gateway, 'b');
        assert.ok(await failure(gateway, 'b') > 23 * HOUR);
    }));

    it('honours Retry-After of the renewal information', () => withMock(async (gateway, acme, clock) => {
        const inDays = (days) => new Date(Date.now() + days * DAY * 1000).toISOString();
        const body = { suggestedWindow: { start: inDays(60), end: inDays(61) } };
        acme.intercept = ({ path }) => (path.startsWith('/renewal') ? { headers: { 'Retry-After': 20 * HOUR }, body } : undefined);
        const polls = () => acme.sentTo('/renewal').length;
        await order(gateway, acme, 'a');
        await until('the first poll', () => polls() === 1, 30000);
        await order(gateway, acme, 'b'); // the response to the poll is stored by then
        await until('the poll for the second domain', () => polls() === 2, 30000);
        await gateway.admin('DELETE', '/api/v1/domain/b');
        clock.advance(19 * HOUR);
        assert.equal(await stays(polls, TICK_MS), 2);
        clock.advance(HOUR + MINUTE);
        await until('the next poll', () => polls() === 3, 30000);
    }));

    it('leaves out a dead or rejected host, and adds it when it works', () => withMock(async (gateway, acme, clock) => {
        const hosts = ['dead', 'a', 'forbidden'].map((name) => `${name}.example.test`);
        const subproblems = [{ detail: 'forbidden by policy', identifier: { type: 'dns', value: hosts[2] } }];
        acme.intercept = ({ payload }) => (payload?.identifiers?.some((i) => i.value === hosts[2]) ? problem(400, 'rejectedIdentifier', { subproblems }) : undefined);
        acme.validate = (host) => host === hosts[0] && 'NXDOMAIN';
        const failures = (n) => until(`${n} failures`, () => gateway.log.split('no certificate for some hosts of domain default/a').length > n, 30000);
        await want(gateway, 'a', hosts);
        await failures(1);
        await served(gateway, acme, hosts[1]);
        clock.advance(HOUR);
        await failures(2);
        assert.deepEqual(acme.issued, [[hosts[1]]]);

        acme.intercept = acme.validate = () => undefined;
        clock.advance(HOUR);
        for (const host of hosts) await served(gateway, acme, host);
    }));

    it('keeps a valid certificate through a short outage of one host', () => withMock(async (gateway, acme, clock) => {
        const hosts = ['a.example.test', 'b.example.test'];
        await want(gateway, 'a', hosts);
        await until('it is asked about', () => acme.sentTo('/renewal').length > 0);
        acme.validate = (host) => host === hosts[1] && 'NXDOMAIN';
        for (const seconds of [61 * DAY, HOUR, HOUR]) {
            const at = gateway.log.length;
            assert.equal(acme.issued.length, 1);
            clock.advance(seconds);
            await gateway.logged(/no certificate for some hosts of domain default\/a: host b.example.test failed: NXDOMAIN/, at);
        }
        assert.deepEqual(acme.issued, [hosts, [hosts[0]]]);
    }));

    it('renews the lease during a long order', () => withMock(async (gateway, acme, clock) => {
        acme.intercept = ({ path }) => (path === '/order' ? { body: { status: 'pending' } } : undefined);
        await want(gateway, 'a');
        await until('the order is polled', () => acme.sentTo('/order').length > 0);
        for (const minutes of [4, 4, -5, 9]) {
            const at = gateway.log.length;
            clock.advance(minutes * MINUTE);
            await gateway.logged(/renewed the order lease/, at);
        }
        acme.intercept = () => undefined;
        await served(gateway, acme, 'a.example.test');
        assert.equal(acme.sentTo('/new-order').length, 1);
    }, {}, { log_level: 'debug' }));

    it('orders a host without its final dot, and not again for another order or spelling', () => withMock(async (gateway, acme) => {
        await want(gateway, 'a', ['a.example.test.', 'www.example.test']);
        assert.equal((await served(gateway, acme, 'a.example.test')).subjectaltname, 'DNS:a.example.test, DNS:www.example.test');
        await want(gateway, 'a', ['WWW.example.test', 'a.example.test']);
        await order(gateway, acme, 'b'); // a due domain would go first
        assert.equal(acme.sentTo('/new-order').length, 2);
    }));

    it('does not wait for its own lease after a crash', () => withMock(async (gateway, acme) => {
        acme.intercept = ({ path }) => (path === '/order' ? { body: { status: 'pending' } } : undefined);
        await want(gateway, 'a');
        await until('the order is polled', () => acme.sentTo('/order').length > 0);
        process.kill(gateway.children('control')[0].pid, 'SIGKILL');
        await until('it orders again', () => acme.sentTo('/new-order').length === 2, 30000);
        acme.intercept = () => undefined;
        await served(gateway, acme, 'a.example.test');
    }));

    it('gets a certificate from Pebble for the hosts that work', async () => {
        const pebble = await new Pebble(ca).choosePorts();
        try {
            await withGateway({ workers: 1, proxy, acme: { directory: pebble.directory } }, async (gateway) => {
                const tlsPort = await tlsPortOf(gateway);
                await pebble.start({ httpPort: gateway.proxyPort, tlsPort });
                const unresolvable = await request(`http://127.0.0.1:${pebble.hostsPort}/set-servfail`, { method: 'POST', body: JSON.stringify({ host: 'dead.example.test.' }) });
                assert.equal(unresolvable.status, 200);
                await want(gateway, 'a', ['dead.example.test', 'a.example.test']);
                const { subjectaltname } = await until('it is shown', () => shown(tlsPort, 'a.example.test', { ca: pebble.root }), 40000);
                assert.equal(subjectaltname, 'DNS:a.example.test');
            }, { env: trusted });
        } finally {
            pebble.stop();
        }
    });
});
