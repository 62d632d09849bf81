// Local cluster nodes, each with a real etcd: the one in PATH, or DGATE_ETCD.
import { freePort, Gateway, until } from './gateway.mjs';

export const TIMEOUT_MS = 60000;

export const status = async (gateway) => (await gateway.admin('GET', '/api/v1/cluster/status?nodes=local')).json.data;
export const voters = async (gateway) => (await status(gateway)).members.filter((m) => m.votes).map((m) => m.id).sort();
export const addressOf = (gateway) => `127.0.0.1:${gateway.adminPort}`;

export class Servers {
    all = [];

    start(config, options) {
        this.all.push(new Gateway({ workers: 1, ...config }, { startMs: TIMEOUT_MS, ...options }));
        return this.all.at(-1).start();
    }

    // Starts a node that joins the cluster of first, or bootstraps one.
    async node(id, first, { cluster, ...config } = {}, options = {}) {
        const own = { client_port: await freePort(), peer_port: await freePort(), etcd: process.env.DGATE_ETCD };
        return this.start({ node_id: id, ...config, cluster: { enabled: true, ...own, join: first && addressOf(first), ...cluster } }, options);
    }

    // Restarts a stopped node with its stored data.
    restart(gateway, config) {
        return this.start({ ...gateway.config, ...config }, { ...gateway.options, dir: gateway.dir });
    }

    async remove() {
        await Promise.all(this.all.filter((n) => n.child).map((n) => n.stop()));
        await Promise.all(this.all.filter((n) => n.child).map((n) => n.remove()));
    }
}

// Waits until every node sees all nodes and a leader.
export const settled = (nodes) => Promise.all(nodes.map((node) => until('all nodes know each other', async () => {
    const { members, leader_id: leader, problem } = await status(node);
    return leader && !problem && members.filter((m) => m.alive && !m.learner && !m.problem).length === nodes.length;
}, TIMEOUT_MS)));

// Runs fn, and always removes the servers that it started. A failure includes the tails of their logs.
export async function withServers(fn) {
    const servers = new Servers();
    try {
        await fn(servers);
    } catch (error) {
        error.message += servers.all.map((n) => `\n--- log of ${n.config.node_id} ---\n${n.log.slice(-3000)}`).join('');
        throw error;
    } finally {
        await servers.remove();
    }
}
