// Nodes with fixed admin ports and etcd addresses of their own, which a test can stop, alter and start again.
import assert from 'node:assert/strict';
import { readFileSync } from 'node:fs';
import { cli } from './cli.mjs';
import { status, TIMEOUT_MS } from './cluster.mjs';
import { freePort, Gateway, until } from './gateway.mjs';

const RUNBOOK = readFileSync('docs/guides/operations/cluster-runbook.md', 'utf8');

export const eventually = (what, check) => until(what, check, TIMEOUT_MS, 100);

export class FleetNode extends Gateway {
    earlier = ''; // the log of previous runs

    get name() {
        return this.config.node_id;
    }
    get adminUrl() {
        return `http://127.0.0.1:${this.config.admin.port}`;
    }

    start() {
        this.earlier += this.log;
        this.log = '';
        this.exit = undefined;
        return super.start();
    }

    // Starts a node that is not expected to become ready soon. The promise never rejects.
    launch() {
        return this.start().catch(() => undefined);
    }

    joins(...others) {
        this.config.cluster.join = others.map((other) => `127.0.0.1:${other.config.admin.port}`).join(',');
        return this;
    }

    // Tries once to create the route /name, and returns the response.
    tryRoute(name, query = '') {
        return this.admin('PUT', `/api/v1/route/${name}${query}`, { paths: [`/${name}`], methods: ['GET'], policies: { respond: { text: name } } });
    }
    route(name, query) {
        return eventually(`${this.name} accepts ${name}`, async () => (await this.tryRoute(name, query)).status < 300);
    }
    async has(name) {
        return (await this.proxy(`/${name}`)).text === name;
    }
    serves(name) {
        return eventually(`${this.name} serves ${name}`, () => this.has(name));
    }

    async metric(name) {
        return Number(new RegExp(`^${name} (\\S+)$`, 'm').exec((await this.admin('GET', '/metrics')).text)[1]);
    }

    async cluster(words, exit = 0) {
        const done = await cli(this.adminUrl, `cluster ${words}`);
        assert.equal(done.status, exit, done.stderr);
        return done.stdout + done.stderr;
    }

    // Waits for a symptom in the log, which the runbook must quote.
    reports(symptom) {
        assert.ok(RUNBOOK.replaceAll('\n', ' ').includes(symptom), `the runbook lacks "${symptom}"`);
        return eventually(`${this.name} logs "${symptom}"`, () => this.log.includes(symptom));
    }
}

// Waits until exactly these nodes vote, each at its configured address, and all are healthy.
export function allVote(nodes) {
    const wanted = nodes.map(({ name, config: { cluster } }) => `${name} https://${cluster.host}:${cluster.peer_port}`).sort();
    return Promise.all(nodes.map((node) => eventually(`${node.name} sees ${wanted}`, async () => {
        const { members, can_write: canWrite, problem } = await status(node);
        const etcd = members.filter((m) => m.addr !== '');
        assert.deepEqual(etcd.map((m) => `${m.id} ${m.addr}`).sort(), wanted);
        return canWrite && !problem && etcd.every((m) => m.votes && m.alive && !m.problem);
    })));
}

export class Fleet {
    all = [];

    // Defines a node without starting it.
    async define(name, cluster = {}, { env, ...config } = {}) {
        const managed = cluster.endpoints ? {} : { host: `127.0.0.${this.all.length + 2}`, client_port: await freePort(), peer_port: await freePort(), etcd: process.env.DGATE_ETCD };
        const node = new FleetNode({
            workers: 1, node_id: name, ...config, admin: { port: await freePort(), ...config.admin }, cluster: { enabled: true, ...managed, ...cluster },
        }, { startMs: 2 * TIMEOUT_MS, env });
        this.all.push(node);
        return node;
    }

    // Starts one voting node per letter. All serve the route "first", and list all in join from their next start on.
    async cluster(names) {
        const nodes = [];
        for (const name of names) nodes.push(await (await this.define(name)).joins(...nodes.slice(0, 1)).start());
        await allVote(nodes);
        await nodes[0].route('first', '?consistency=all');
        return nodes.map((node) => node.joins(...nodes));
    }
}

// Runs fn, and always removes its nodes. A failure includes the tails of their logs.
export async function withFleet(fn) {
    const fleet = new Fleet();
    try {
        await fn(fleet);
        for (const node of fleet.all) assert.doesNotMatch(node.earlier + node.log, /Assertion|Sanitizer|ended with signal/);
    } catch (error) {
        error.message += fleet.all.map((n) => `\n--- log of ${n.name} ---\n${n.log.slice(-3000)}`).join('');
        throw error;
    } finally {
        await Promise.all(fleet.all.map((node) => {
            node.exit ??= node.child ? undefined : {};
            return node.remove();
        }));
    }
}
