// A handler with one pooled query, beside Bun: the same bundle, one process on each side.
import { join } from 'node:path';
import { deploy } from '../../tests/databases/deploy.mjs';
import { startPostgres, startRedis } from '../../tests/databases/servers.mjs';
import { compare } from '../lib/measure.mjs';
import { addLoad, addRatio } from '../lib/report.mjs';
import { startBun, startGateway } from '../lib/sides.mjs';

const TARGET = 1.5;
const SCENARIOS = [
    {
        name: 'socket-redis',
        title: 'one GET with ioredis',
        start: startRedis,
        source: `import Redis from "ioredis";
            const redis = new Redis({ host: "127.0.0.1", port, password });
            redis.set("session", "x".repeat(100));
            export default { async fetch() { return new Response(await redis.get("session")); } };`,
    },
    {
        name: 'socket-postgres',
        title: 'one query with a pg.Pool',
        start: startPostgres,
        source: `import pg from "pg";
            const pool = new pg.Pool({ host: "127.0.0.1", port, user: "app", password, database: "postgres" });
            export default { async fetch() { return Response.json((await pool.query("select $1::int as id, 'ada' as name", [7])).rows); } };`,
    },
];

export const names = SCENARIOS.map((s) => s.name);

export async function run({ dir, upstream, wanted }) {
    for (const { name, title, start, source } of SCENARIOS.filter((s) => wanted(s.name))) {
        const server = await start();
        const dgate = await startGateway(join(dir, name), upstream, 'dgate', { workers: 1 });
        const bundle = await deploy(dgate.gateway, 'query', `const port = ${server.port}, password = "${server.password}";\n${source}`);
        const bun = await startBun(join(dir, `${name}-bun`), bundle, '/query');
        const rows = await compare([dgate, bun].map((side) => ({ ...side, url: `${side.url}/query` })), { warmSeconds: 5 }, 'bun');
        addLoad(name, title, rows, TARGET);
        addRatio(name, `${title}: CPU, dgate / bun`, rows[0], 'bun', TARGET);
        await dgate.stop();
        await bun.stop();
        await server.stop();
    }
}
