// Unchanged database clients against real servers, with passwords and TLS.
import assert from 'node:assert/strict';
import test from 'node:test';
import { until, withGateway } from '../e2e/lib/gateway.mjs';
import { deploy } from './deploy.mjs';
import { startLdap, startMariadb, startPostgres, startRedis } from './servers.mjs';

const LARGE = 1 << 20;

// Serves each of clients, top-level expressions by name, at /app/NAME. use is the source of (client, request) => result.
async function withClients(start, imports, clients, use, check) {
    const server = await start();
    const env = { SSL_CERT_FILE: server.caFile };
    try {
        await withGateway({ workers: 1 }, async (gateway) => {
            await deploy(gateway, 'app', `${imports}
                const { port, tlsPort, password, ca } = ${JSON.stringify(server)};
                const clients = { ${Object.entries(clients).map(([name, source]) => `${name}: ${source}`).join(',\n')} };
                const use = ${use};
                export default { async fetch(request) {
                    const url = new URL(request.url);
                    try {
                        return Response.json(await use(clients[url.pathname.slice(5)], "x".repeat(url.searchParams.get("size") ?? 1)));
                    } catch (error) {
                        return Response.json({ error: error.message || error.code });
                    }
                } };`);
            const get = async (path) => {
                const response = await gateway.proxy(`/app/${path}`);
                assert.equal(response.status, 200, response.text + gateway.log);
                return response.json;
            };
            await check(get, server);
        }, { env });
    } finally {
        await server.stop();
    }
}

// The result has the size of the echoed value, whether TLS is used, and the ID of the connection.
async function checkPools(get, server) {
    for (const name of ['plain', 'secure']) {
        const first = await get(name);
        assert.deepEqual(first, { size: 1, tls: name === 'secure', id: first.id });
        assert.deepEqual(await get(`${name}?size=${LARGE}`), { ...first, size: LARGE });
    }
    await server.restart();
    for (const name of ['plain', 'secure']) await until(`${name} reconnects`, async () => (await get(name)).size === 1);
}

const POSTGRES = 'host: "localhost", port, user: "app", password, database: "postgres", max: 1';

test('pg', () => withClients(startPostgres, `import pg from "pg";
    const pool = (options) => new pg.Pool({ ${POSTGRES}, ...options }).on("error", () => {});`,
{ plain: 'pool()', secure: 'pool({ ssl: { ca }, enableChannelBinding: true })', wrong: 'pool({ password: "no" })', foreign: 'pool({ host: "127.0.0.1", ssl: { ca, servername: "other" } })' },
`async (pool, text) => {
    const { rows: [{ echo, ...row }] } = await pool.query("select $1::text as echo, ssl as tls, pid as id from pg_stat_ssl where pid = pg_backend_pid()", [text]);
    return { size: echo.length, ...row };
}`, async (get, server) => {
    assert.match((await get('wrong')).error, /password authentication failed/);
    assert.match((await get('foreign')).error, /hostname mismatch/);
    await checkPools(get, server);
}));

test('postgres.js', () => withClients(startPostgres, `import postgres from "postgres";
    const pool = (options) => postgres({ ${POSTGRES}, ...options });`,
{ plain: 'pool()', secure: 'pool({ ssl: "verify-full" })', node: 'pool({ socket: undefined, ssl: { ca } })', wrong: 'pool({ password: "no" })' },
`async (sql, text) => {
    const [{ echo, ...row }] = await sql\`select \${text}::text as echo, ssl as tls, pid as id from pg_stat_ssl where pid = pg_backend_pid()\`;
    return { size: echo.length, ...row };
}`, async (get, server) => {
    assert.match((await get('wrong')).error, /password authentication failed/);
    assert.equal((await get('node')).tls, true);
    await checkPools(get, server);
}));

test('ioredis', () => withClients(startRedis, `import Redis from "ioredis";
    const client = (options) => new Redis({ host: "localhost", port, password, ...options }).on("error", () => {});`,
{ plain: 'client()', secure: 'client({ port: tlsPort, tls: { ca } })', wrong: 'client({ password: "no", lazyConnect: true })' },
`async (redis, text) => {
    const [, [, echo], [, info]] = await redis.multi().set("key", text).get("key").client("info").exec();
    return { size: echo.length, tls: info.includes(":" + tlsPort + " "), id: /id=(\\d+)/.exec(info)[1] };
}`, async (get, server) => {
    assert.ok((await get('wrong')).error);
    await checkPools(get, server);
}));

test('mysql2', () => withClients(startMariadb, `import { createPool } from "mysql2/promise";
    const pool = (options) => createPool({ host: "localhost", port, user: "app", password, connectionLimit: 1, disableEval: true, ...options });`,
{ plain: 'pool()', secure: 'pool({ ssl: { ca, verifyIdentity: true } })', wrong: 'pool({ password: "no" })' },
`async (pool, text) => {
    const [[{ echo, id }]] = await pool.execute("select ? as echo, connection_id() as id", [text]);
    const [[cipher]] = await pool.query("show session status like 'Ssl_cipher'");
    return { size: echo.length, tls: cipher.Value !== "", id };
}`, async (get, server) => {
    assert.match((await get('wrong')).error, /Access denied/);
    await checkPools(get, server);
}));

test('ldapts', () => withClients(startLdap, 'import { Client } from "ldapts";',
    { plain: '{ url: "ldap://localhost:" + port }', secure: '{ url: "ldaps://localhost:" + tlsPort, tlsOptions: { ca } }', upgraded: '{ url: "ldap://localhost:" + port, upgrades: true }', wrong: '{ url: "ldap://localhost:" + port, secret: "no" }' },
    `async ({ upgrades, secret = password, ...options }) => {
        const client = new Client(options);
        try {
            if (upgrades) await client.startTLS({ ca });
            await client.bind("cn=app,dc=test", secret);
            return (await client.exop("1.3.6.1.4.1.4203.1.11.3")).value;
        } finally {
            await client.unbind();
        }
    }`, async (get) => {
        for (const name of ['plain', 'secure', 'upgraded']) assert.equal(await get(name), 'dn:cn=app,dc=test', name);
        assert.match((await get('wrong')).error, /0x31/);
    }));
