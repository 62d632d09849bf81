// Cluster nodes, each on its own host.
import { storageWith } from '../e2e/lib/encryption.mjs';
import { childrenOf, Gateway, SERVER, until } from '../e2e/lib/gateway.mjs';

export const TIMEOUT_MS = 180000;
const [PROXY_PORT, ADMIN_PORT] = [8080, 9080];
const KEY = 'the key of this test';

export const eventually = (what, check) => until(what, check, TIMEOUT_MS, 200);
export const allHealthy = (nodes) => Promise.all(nodes.map((node) => eventually(`${node.name} is a voter of ${nodes.length} and current`, () => node.isHealthy(nodes.length))));

export class Node extends Gateway {
    // others: the hosts through which it joins.
    constructor(host, others, etcd) {
        super({
            node_id: host.name,
            workers: 1,
            proxy: { host: host.address, port: PROXY_PORT },
            admin: { host: host.address, port: ADMIN_PORT, auth_method: 'key', key_auth: { header_name: 'X-Key', keys: [KEY] } },
            cluster: { enabled: true, host: host.address, token: 'the token of this test', etcd },
        }, { dir: host.dir, command: [...host.enter, SERVER], startMs: TIMEOUT_MS });
        this.host = host;
        this.name = host.name;
        this.earlier = ''; // the log of previous runs
        this.outages = 0; // incremented on each outage and recovery: odd while the node may be unavailable
        this.others = others;
        this.keys = []; // for encryption at rest, from the next start on
    }

    get proxyUrl() {
        return `http://${this.host.address}:${PROXY_PORT}`;
    }
    get adminUrl() {
        return `http://${this.host.address}:${ADMIN_PORT}`;
    }
    get control() {
        return this.children('control')[0].pid;
    }
    get etcd() {
        return childrenOf(this.control).find((child) => child.role.startsWith('--data-dir')).pid;
    }
    get pids() {
        return [this.supervisorPid, ...this.children().map((child) => child.pid), this.etcd];
    }

    admin(method, path, body, options = {}) {
        return super.admin(method, path, body, { timeout: TIMEOUT_MS / 3, ...options, headers: { 'X-Key': KEY, ...options.headers } });
    }

    async status() {
        return (await this.admin('GET', '/api/v1/cluster/status')).json.data;
    }

    start() {
        this.earlier += this.log;
        this.log = '';
        this.exit = undefined;
        this.config.cluster.join = this.others.map((other) => `${other.address}:${ADMIN_PORT}`).join(',');
        this.config.storage = storageWith(this.dir, this.keys);
        return super.start();
    }

    // Starts a node that may never become ready. The promise never rejects.
    launch() {
        return this.start().catch(() => undefined);
    }

    async killAll() {
        await super.killAll();
        await until('its ports are free', () => !this.host.listens(), TIMEOUT_MS, 100);
    }

    // Whether its etcd runs and votes like all others, at its address, and the node has caught up.
    async isHealthy(count) {
        const { json, text } = await this.admin('GET', '/api/v1/cluster/status?consistency=linearizable');
        const members = json.data?.members.filter((member) => member.addr !== '') ?? [];
        const isWhole = members.length === count && members.every((member) => member.votes && member.alive && !member.problem);
        const isListed = members.some((member) => member.id === this.name && new URL(member.addr).hostname === this.host.address);
        if (!isWhole || !isListed || !json.data.can_write || json.data.problem) throw new Error(text);
        return (await this.admin('GET', '/readyz')).status === 200;
    }
}
