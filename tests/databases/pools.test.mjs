// Top-level pools under load, with clients that disconnect and a database that restarts.
import assert from 'node:assert/strict';
import { readFileSync } from 'node:fs';
import { Agent } from 'node:http';
import net from 'node:net';
import test from 'node:test';
import { openFilesOf } from '../e2e/lib/descriptors.mjs';
import { until, withGateway } from '../e2e/lib/gateway.mjs';
import { deploy } from './deploy.mjs';
import { startMariadb, startPostgres, startRedis } from './servers.mjs';

const REQUESTS = Number(process.env.REQUESTS ?? 10000);
const WORKERS = 2;
const CLIENTS = 32;

// query(id) resolves to the ID as the database returns it. Every third query is a transaction on a checked-out connection.
const POOLS = {
    pg: { start: startPostgres, size: 4, source: `import pg from "pg";
        const pool = new pg.Pool({ host: "127.0.0.1", port, user: "app", password, database: "postgres", ssl: { ca }, max: 4 });
        pool.on("error", () => {}).on("connect", (client) => client.on("error", () => {}));
        async function query(id) {
            if (id % 3) return (await pool.query("select $1::int as id", [id])).rows[0].id;
            const client = await pool.connect();
            try {
                await client.query("begin");
                await client.query("select set_config('app.id', $1, true), pg_sleep(0.002)", [id]);
                return (await client.query("select current_setting('app.id') as id")).rows[0].id;
            } finally {
                await client.query("rollback").then(() => client.release(), client.release);
            }
        }` },
    postgres: { start: startPostgres, size: 4, source: `import postgres from "postgres";
        // Until its next attempt to connect, it fails each query with the last error. The default backoff grows to 20 s.
        const sql = postgres({ host: "127.0.0.1", port, user: "app", password, database: "postgres", max: 4, backoff: 0.05 });
        const query = async (id) => (await (id % 3 ? sql\`select \${id}::int as id\` : sql.begin((sql) => sql\`select \${id}::int as id, pg_sleep(0.002)\`)))[0].id;` },
    ioredis: { start: startRedis, size: 1, source: `import Redis from "ioredis";
        const redis = new Redis({ host: "127.0.0.1", port, password }).on("error", () => {});
        const query = (id) => redis.echo(id);` },
    mysql2: { start: startMariadb, size: 4, source: `import { createPool } from "mysql2/promise";
        const pool = createPool({ host: "127.0.0.1", port, user: "app", password, ssl: { ca }, connectionLimit: 4, disableEval: true });
        const query = async (id) => (await pool.query("select ? as id, sleep(?)", [id, id % 3 ? 0 : 0.002]))[0][0].id;` },
};

// Returns the inodes of the sockets that are connected to that port.
function connectionsTo(port) {
    const suffix = `:${port.toString(16).toUpperCase().padStart(4, '0')}`;
    const rows = readFileSync('/proc/net/tcp', 'utf8').split('\n').map((line) => line.trim().split(/\s+/));
    return new Set(rows.filter((row) => row[2]?.endsWith(suffix) && row[9] !== '0').map((row) => row[9]));
}

// A connection that two readings show was open between them. One reading is not atomic.
function countConnections(port) {
    const first = connectionsTo(port);
    return [...connectionsTo(port)].filter((inode) => first.has(inode)).length;
}

const disconnect = (port, path) => new Promise((done) => {
    const socket = net.connect(port, '127.0.0.1').on('error', () => {}).on('close', done);
    socket.write(`GET ${path} HTTP/1.1\r\nHost: test\r\n\r\n`, () => setTimeout(() => socket.destroy(), Math.random() * 4));
});

async function load(gateway, server) {
    const agent = new Agent({ keepAlive: true });
    const totals = { answered: 0, failed: 0, disconnected: 0, connections: 0 };
    let next = 0, restart;
    const client = async () => {
        while (next < REQUESTS) {
            const id = next++;
            if (id % 100 === 0) totals.connections = Math.max(totals.connections, countConnections(server.port));
            if (id === REQUESTS / 2) restart = server.restart();
            if (id % 10 === 7) {
                await disconnect(gateway.proxyPort, `/app/${id}`);
                totals.disconnected++;
                continue;
            }
            const { status, text } = await gateway.proxy(`/app/${id}`, { agent, timeout: 60000 });
            if (status === 502 && restart !== undefined) {
                totals.failed++;
                await new Promise((done) => setTimeout(done, 200)); // or the outage would use up the requests
            } else {
                assert.deepEqual([status, text], [200, `${id} ${id}`], gateway.log.slice(-3000));
                totals.answered++;
            }
        }
    };
    await Promise.all(Array.from({ length: CLIENTS }, client)).finally(() => agent.destroy());
    await restart;
    return totals;
}

for (const [name, { start, size, source }] of Object.entries(POOLS))
    test(`${name}: ${REQUESTS} requests keep to ${size} connections per worker`, async (t) => {
        const server = await start();
        t.after(server.stop);
        await withGateway({ workers: WORKERS }, async (gateway) => {
            await deploy(gateway, 'app', `import { AsyncLocalStorage } from "node:async_hooks";
                const { port, password, ca } = ${JSON.stringify(server)};
                ${source}
                const store = new AsyncLocalStorage();
                export default { fetch(request) {
                    const id = Number(request.url.split("/").pop());
                    return store.run(id, () => query(id).then(
                        (result) => new Response(result + " " + store.getStore()),
                        (error) => new Response(error.message, { status: 502 }),
                    ));
                } };`);
            const descriptors = () => gateway.children('worker').flatMap(({ pid }) => openFilesOf(pid));
            const sockets = () => descriptors().filter((target) => target.startsWith('socket:')).length;
            const workers = gateway.children('worker').map(({ pid }) => pid);
            const before = sockets();
            const totals = await load(gateway, server);
            t.diagnostic(JSON.stringify(totals));
            assert.ok(totals.connections >= 1 && totals.connections <= size * WORKERS);
            assert.ok(totals.answered > REQUESTS * 0.7);

            // No connection of a pool stays checked out.
            const all = await Promise.all(Array.from({ length: CLIENTS }, (_, i) => gateway.proxy(`/app/${3 * i}`)));
            assert.deepEqual(all.map(({ text }) => text), all.map((_, i) => `${3 * i} ${3 * i}`));
            if (start === startPostgres) await until('no transaction is open', () => server.query("select count(*) from pg_stat_activity where state like 'idle in%'") === '0');
            assert.deepEqual(gateway.children('worker').map(({ pid }) => pid), workers);
            assert.doesNotMatch(gateway.log, /unhandled|\(limit |in a listener|callback:/);

            await gateway.admin('DELETE', '/api/v1/route/app');
            await until('the connections end with the instance', () => connectionsTo(server.port).size === 0);
            await until('the descriptors are closed', () => sockets() <= before);
        });
    });
