// Helpers for tests of a node that returns with an outdated disk.
import { cpSync, renameSync, rmSync } from 'node:fs';
import { TIMEOUT_MS } from './cluster.mjs';
import { until } from './gateway.mjs';
import { usage } from './quotas.mjs';

/** Stops a node and copies its disk. Returns a function that puts the copy back. */
export async function snapshotDisk(node) {
    const { dir } = node.config.storage;
    await node.stop();
    cpSync(dir, `${dir}.snapshot`, { recursive: true, filter: (path) => !path.endsWith('.sock') });
    return () => {
        rmSync(dir, { recursive: true });
        renameSync(`${dir}.snapshot`, dir);
    };
}

/** Restarts a node on its old admin port, where the others may look for it. */
export const restart = (servers, node) => servers.restart(node, { admin: { ...node.config.admin, port: node.adminPort } });

/** Waits until every node reports these sums of the month, by quota. */
export async function untilUsed(nodes, expected) {
    for (const node of nodes) {
        await until(`${node.config.node_id} reports ${JSON.stringify(expected)}`, async () => {
            const used = Object.fromEntries((await usage(node, 'by=month')).map((row) => [row.quota, row.used]));
            if (Object.entries(expected).some(([name, sum]) => used[name] !== sum)) throw new Error(JSON.stringify(used));
            return true;
        }, TIMEOUT_MS, 100);
    }
}
