// Connections of requests that a limit stops, or that do not close their client.
import assert from 'node:assert/strict';
import test, { after, before } from 'node:test';
import { Gateway, until } from '../e2e/lib/gateway.mjs';
import { deploy } from './deploy.mjs';
import { startPostgres, startRedis } from './servers.mjs';

let gateway, postgres, redis;
before(async () => {
    postgres = await startPostgres();
    redis = await startRedis();
    gateway = await new Gateway({ workers: 1 }).start();
    postgres.query('create table stock as select 1 as n');
});
after(() => Promise.all([gateway?.remove(), postgres?.stop(), redis?.stop()]));

const LIMITS = { limits: { wall: '5s' } };
const STOPS = { cpu: 503, wall: 504 };
const get = (path) => gateway.proxy(path, { timeout: 60000 });

// source defines run(word).
const program = ({ port, password }, source) => `
    const options = { host: "127.0.0.1", port: ${port}, user: "app", password: "${password}", database: "postgres" };
    async function stop(how) {
        while (how === "cpu");
        if (how === "wall") await scheduler.wait(60000);
    }
    ${source}
    export default { fetch: async (request) => new Response(await run(request.url.split("/").pop())) };`;

const TRANSACTIONS = {
    pg: `import pg from "pg";
        const pool = new pg.Pool({ ...options, max: 1 }).on("error", () => {}).on("connect", (client) => client.on("error", () => {}));
        async function run(how) {
            const client = await pool.connect();
            try {
                await client.query("begin");
                await client.query("update stock set n = n + 1");
                await stop(how);
                await client.query("commit");
            } finally {
                client.release();
            }
        }`,
    postgres: `import postgres from "postgres";
        const sql = postgres({ ...options, max: 1 });
        const run = (how) => sql.begin((sql) => sql\`update stock set n = n + 1\`.then(() => stop(how)));`,
};

for (const [name, source] of Object.entries(TRANSACTIONS))
    test(`${name}: a stopped transaction is rolled back, and the pool recovers`, async () => {
        await deploy(gateway, `${name}-app`, program(postgres, source), LIMITS);
        assert.equal((await get(`/${name}-app/commit`)).status, 200);
        for (const [how, status] of Object.entries(STOPS)) {
            const n = postgres.query('select n from stock');
            assert.equal((await get(`/${name}-app/${how}`)).status, status);
            await until(`the row is unlocked after ${how}`, () => postgres.query('select n from stock for update skip locked') === n);
            assert.equal((await get(`/${name}-app/commit`)).status, 200, gateway.log.slice(-2000));
            assert.equal(Number(postgres.query('select n from stock')), Number(n) + 1);
        }
    });

test('ioredis: a shared client reconnects, and never mixes replies', async () => {
    await deploy(gateway, 'shared', program(redis, `import Redis from "ioredis";
        const redis = new Redis(options).on("error", (error) => console.error(error.message));
        async function run(word) {
            const reply = await redis.echo(word);
            if (word === "cpu") redis.echo("unread");
            await stop(word);
            return reply;
        }`), LIMITS);
    assert.equal((await get('/shared/first')).text, 'first');
    assert.equal((await get('/shared/wall')).status, 504);
    await gateway.logged(/ECONNRESET .* a limit stopped the request that last used it/);
    assert.equal((await get('/shared/again')).text, 'again');
    let next = 0, answered = 0;
    await Promise.all(Array.from({ length: 8 }, async () => {
        while (next < 400) {
            const word = ++next % 100 === 50 ? 'cpu' : String(next);
            const { status, text } = await get(`/shared/${word}`);
            if (status === 200) assert.equal(text, word);
            answered += status === 200;
        }
    }));
    assert.ok(answered >= 400 - 4 * 8, `${answered} responses`);
});

test('Workers mode: clients that requests do not close leave no connection', async () => {
    const count = () => [postgres.query("select count(*) from pg_stat_activity where application_name = 'worker'"), redis.command('client', 'list').includes('name=worker')];
    await deploy(gateway, 'worker', program(postgres, `import pg from "pg";
        import postgres from "postgres";
        import Redis from "ioredis";
        const clients = {
            pg: () => new pg.Pool({ ...options, application_name: "worker" }).query("select 1"),
            postgres: () => postgres({ ...options, connection: { application_name: "worker" } })\`select 1\`,
            redis: () => new Redis({ ...options, port: ${redis.port}, connectionName: "worker" }).ping(),
        };
        const run = (name) => clients[name]().then(() => "ok");`), { workersMode: true, background: false });
    const logged = gateway.log.length;
    for (let i = 0; i < 5; i++)
        for (const name of ['redis', 'pg', 'postgres']) assert.equal((await get(`/worker/${name}`)).text, 'ok', gateway.log.slice(logged));
    await until('the connections are closed', () => count().join() === '0,false');
    assert.doesNotMatch(gateway.log.slice(logged), /unhandled|in a listener/i);
});
