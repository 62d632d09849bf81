// Countries from a GeoIP database: in access, variables, modules and the access log, and while its file changes.
import assert from 'node:assert/strict';
import { spawnSync } from 'node:child_process';
import { copyFileSync, readFileSync, renameSync, rmSync, truncateSync, writeFileSync } from 'node:fs';
import { join } from 'node:path';
import test, { after } from 'node:test';
import { assertError, invalid } from '../lib/errors.mjs';
import { BIN, temporaryDirectory, until, withGateway, withUpstream } from '../lib/gateway.mjs';
import { LAYOUTS, writeDatabases } from '../lib/geoip.mjs';
import { jobFails, jobRecovers } from '../lib/jobs.mjs';
import { reload, signalAndWait } from '../lib/store_folder.mjs';

const dir = temporaryDirectory();
after(() => rmSync(dir, { recursive: true }));

const [DE, FR, NO, UNKNOWN] = ['192.0.2.7', '198.51.100.7', '2001:db8::7', '10.0.0.7'];
const NETWORKS = { '192.0.2.0/25': 'DE', '198.51.100.0/24': 'FR', '2001:db8::/48': 'NO' };
const FILES = writeDatabases(dir, {
    maxmind: { networks: { ...NETWORKS, '203.0.113.0/25': 'ZZ', '203.0.113.128/25': { registered_country: { iso_code: 'DE' } } } },
    dbip: { networks: { '192.0.2.0/25': 'DE', '32.0.0.0/8': 'US' }, layout: LAYOUTS.dbip, version: 4 },
    ipinfoLite: { networks: NETWORKS, layout: LAYOUTS.ipinfoLite },
    ipinfo: { networks: NETWORKS, layout: LAYOUTS.ipinfo },
    next: { networks: { '192.0.2.0/24': 'AT' } },
    asn: { networks: { '192.0.2.0/24': { autonomous_system_number: 64496 } } },
});
const DATABASE = FILES.maxmind;

const configOf = (file, more) => ({ proxy: { geoip_file: file, x_forwarded_for_depth: 1, ...more } });
const from = (gateway, client, path = '/', headers = {}) => gateway.proxy(path, { headers: { 'X-Forwarded-For': client, ...headers } });
const routeOf = (access) => ({ name: 'r', paths: ['/'], policies: { access, respond: { text: 'in' }, headers: { response: { set: { 'X-Country': '{client.country}' } } } } });
const countryOf = async (gateway, client) => (await from(gateway, client)).headers['x-country'];
const outcomes = (gateway, ...clients) => Promise.all(clients.map(async (client) => {
    const response = await from(gateway, client);
    return response.status === 200 ? 'in' : `${response.status} ${response.json.code}`;
}));
const REJECTED = '403 country_not_allowed';

test('the country reaches access, upstreams, the cache, modules and the log', () => withGateway(configOf(DATABASE, { access_log: 'json' }), async (gateway) => {
    for (const [access, expected] of [
        [{ allowCountries: ['DE', 'NO'] }, ['in', REJECTED, 'in', REJECTED]],
        [{ denyCountries: ['DE', 'NO'] }, [REJECTED, 'in', REJECTED, 'in']],
        [{ allowCountries: ['DE'], allow: ['10.0.0.0/8'] }, ['in', REJECTED, REJECTED, 'in']],
        [{ allowCountries: ['DE', 'FR'], deny: [DE] }, ['403 address_not_allowed', 'in', REJECTED, REJECTED]],
        [{ allowCountries: ['FR', 'NO'], allow: [DE], denyCountries: ['DE', 'FR'] }, [REJECTED, REJECTED, 'in', REJECTED]],
    ]) {
        await gateway.put('route', routeOf(access));
        assert.deepEqual(await outcomes(gateway, DE, FR, NO, UNKNOWN), expected, JSON.stringify(access));
    }
    assert.deepEqual(await Promise.all(['203.0.113.1', '203.0.113.200', `::ffff:${DE}`].map((client) => countryOf(gateway, client))), [undefined, undefined, 'DE']);
    for (const code of ['de', 'UK', 'Germany', 'ZZ'])
        assertError(await gateway.admin('PUT', '/api/v1/route', routeOf({ denyCountries: [code] })), invalid('policies.access.denyCountries[0]', 'invalid_value'));

    // A route's list adds to that of its namespace.
    await gateway.put('namespace', { name: 'default', policies: { access: { denyCountries: ['FR'] } } });
    await gateway.put('route', routeOf({ deny: [DE] }));
    assert.deepEqual(await outcomes(gateway, DE, FR, NO), ['403 address_not_allowed', REJECTED, 'in']);
    await gateway.put('namespace', { name: 'default', policies: { access: { denyCountries: ['AQ'] } } });
    await gateway.put('route', routeOf(undefined)); // its guard would cover the routes below

    await withUpstream((req, res) => res.writeHead(200, { 'Cache-Control': 'max-age=600' }).end(req.headers['x-country'] ?? 'none'), async (url) => {
        await gateway.put('service', { name: 's', urls: [url] });
        await gateway.put('route', { name: 'up', paths: ['/up'], service: 's', policies: { cache: {}, headers: { request: { set: { 'X-Country': '{client.country}' } } } } });
        for (const [client, country] of [[DE, 'DE'], [FR, 'FR'], [UNKNOWN, 'none'], [DE, 'DE']])
            assert.equal((await from(gateway, client, '/up', { 'X-Country': 'US' })).text, country);
    });

    await gateway.module('m', 'export const requestHandler = (ctx) => Response.json(ctx.request().country);');
    await gateway.put('route', { name: 'm', paths: ['/m'], modules: ['m'] });
    assert.deepEqual([(await from(gateway, NO, '/m')).json, (await from(gateway, UNKNOWN, '/m')).json], ['NO', null]);
    const lineOf = (client) => until('the request is logged', () => gateway.log.split('\n').find((line) => line.includes(`"client":"${client}"`) && line.includes('"target":"/m"')));
    assert.equal(JSON.parse(await lineOf(NO)).country, 'NO');
    assert.equal(JSON.parse(await lineOf(UNKNOWN)).country, undefined);
}));

test('each layout agrees with mmdblookup', () => Promise.all(Object.entries({
    maxmind: ['country', 'iso_code'], dbip: ['country', 'iso_code'], ipinfoLite: ['country_code'], ipinfo: ['country'],
}).map(([name, member]) => {
    const file = FILES[name];
    return withGateway({ workers: 1, ...configOf(file) }, async (gateway) => {
        await gateway.put('route', routeOf({ denyCountries: ['AQ'] }));
        assert.equal(await countryOf(gateway, DE), 'DE', name);
        for (const client of ['192.0.2.127', '192.0.2.128', FR, NO, '2001:db8:1::', UNKNOWN]) {
            const { stdout, error } = spawnSync('mmdblookup', ['--file', file, '--ip', client, ...member], { encoding: 'utf8' });
            assert.ifError(error);
            const { status, headers } = await from(gateway, client);
            assert.deepEqual([status, headers['x-country']], [200, /"(\w+)" <utf8_string>/.exec(stdout)?.[1]], `${name} ${client}`);
        }
    });
})));

test('workers share one copy, follow the file, and keep the last good version', () => {
    const file = join(dir, 'changing.mmdb');
    copyFileSync(DATABASE, file);
    return withGateway(configOf(file), async (gateway) => {
        await gateway.put('route', routeOf({ allowCountries: ['DE', 'AT'] }));
        const workers = () => gateway.children('worker').map(({ pid }) => pid);
        const copies = () => new Set(workers().flatMap((pid) => readFileSync(`/proc/${pid}/maps`, 'utf8').match(/\d+(?= +\/memfd:dgate-geoip)/g)));
        const before = workers();
        let isDone = false;
        const load = (async () => {
            while (!isDone) assert.deepEqual(await outcomes(gateway, DE, FR), ['in', REJECTED]);
        })();
        load.catch(() => {});
        try {
            truncateSync(file, 100);
            await jobFails(gateway, 'geoip', /previous database stays in use.*not a complete MMDB file/);
            writeFileSync(file, readFileSync(FILES.next)); // in place
            await until('the overwritten file is in use', async () => await countryOf(gateway, DE) === 'AT');
            await jobRecovers(gateway, 'geoip');
            copyFileSync(DATABASE, `${file}.new`);
            renameSync(`${file}.new`, file);
            await until('the replaced file is in use', async () => await countryOf(gateway, DE) === 'DE');
            await until('one copy is left', () => copies().size === 1 && !copies().has(null));
            assert.deepEqual(workers(), before);

            rmSync(file);
            await reload(gateway);
            await signalAndWait(gateway, 'SIGUSR2', /upgraded/);
            await jobFails(gateway, 'geoip', /previous database stays in use.*No such file/);
            assert.equal(await countryOf(gateway, DE), 'DE');
        } finally {
            isDone = true;
        }
        await load;
    });
});

test('without a usable database, country lists fail closed and are reported', () => {
    return Promise.all([undefined, FILES.asn].map((file) => withGateway({ workers: 1, ...configOf(file) }, async (gateway) => {
        const missing = async () => (await gateway.admin('GET', '/api/v1/doctor')).json.data.filter((f) => f.check === 'geoip_missing').map((f) => f.name);
        await gateway.put('route', routeOf({ allowCountries: ['DE'], allow: [UNKNOWN] }));
        assert.deepEqual(await outcomes(gateway, DE, UNKNOWN), ['503 geoip_unavailable', 'in']);
        assert.match((await gateway.admin('PUT', '/api/v1/route', routeOf({ denyCountries: ['FR'] }))).text, /lists countries, but proxy.geoip_file/);
        assert.deepEqual(await outcomes(gateway, DE), ['503 geoip_unavailable']);
        assert.deepEqual(await missing(), ['r']);
        if (file === undefined) return;
        await jobFails(gateway, 'geoip', /no country codes/);
        await until('the log has the reason', () => /no country is known.*no country codes/.test(gateway.log));
        copyFileSync(DATABASE, file);
        await until('the file is in use', async () => await countryOf(gateway, DE) === 'DE');
        assert.deepEqual(await missing(), []);
    })));
});

test('a module test gives each request its country', () => {
    writeFileSync(join(dir, 'where.ts'), 'export const requestHandler = (ctx: any) => Response.json(ctx.request().country);');
    writeFileSync(join(dir, 'where.test.ts'), `
        import { expect, route, test } from "dgate/test";
        import * as where from "./where";
        test("countries", async () => {
            const r = route(where, { policies: { access: { denyCountries: ["AQ"] } } });
            const all = await Promise.all(["DE", "FR", undefined].map((country) => r.get("/", { country })));
            expect(all.map((response) => response.json())).toEqual(["DE", "FR", null]);
            expect((await r.get("/", { country: "AQ" })).status).toBe(403);
            expect(await r.get("/", { country: "de" }).catch((error) => error.message)).toMatch(/ISO 3166-1/);
        });`);
    const { status, stdout, stderr } = spawnSync(join(BIN, 'dgate-runtime'), ['test', '--timeout', '30000', 'where.test.ts'], { cwd: dir, encoding: 'utf8' });
    assert.equal(status, 0, stdout + stderr);
    assert.match(stdout, /^ok 1 - countries/m);
});
