// Cluster faults. Each fault gets the nodes in random order, with the leader first half of the time, and hold(), which
// lets the clients run for a while. It returns after it has reverted the fault.
import { spawn } from 'node:child_process';
import { randomBytes } from 'node:crypto';
import { once } from 'node:events';
import { writeFileSync } from 'node:fs';
import { setTimeout as rest } from 'node:timers/promises';
import { until } from '../e2e/lib/gateway.mjs';
import { wipeDisk } from '../e2e/lib/operator_actions.mjs';
import { startedWithoutQuorum } from './claims.mjs';
import { eventually, TIMEOUT_MS } from './nodes.mjs';

export const all = (nodes, fn) => Promise.all(nodes.map(fn));
export const minority = (nodes) => nodes.slice(0, (nodes.length - 1) / 2);
export const majority = (nodes) => nodes.slice(0, (nodes.length + 1) / 2);

// The node may respond with state_unavailable until it has a quorum and has caught up.
async function catchUp(node) {
    node.mayStall = true;
    await eventually(`${node.name} has caught up`, async () => {
        const { status, json } = await node.admin('GET', '/readyz');
        return status === 200 && json.can_write && (await node.proxy('/proxied')).status === 200;
    });
    node.mayStall = false;
}

// The proxies of these nodes may be unavailable meanwhile. All others must respond, whatever the fault.
export async function whileDown(nodes, fn) {
    for (const node of nodes) node.outages++;
    await fn();
    for (const node of nodes) node.outages++;
    await all(nodes.filter(startedWithoutQuorum), catchUp);
}

const kill = (nodes, hold) => whileDown(nodes, async () => {
    await all(nodes, (node) => node.killAll());
    await hold();
    await all(nodes, (node) => node.start());
});

async function pause(pids, hold) {
    for (const pid of pids) process.kill(pid, 'SIGSTOP');
    await hold();
    for (const pid of pids) process.kill(pid, 'SIGCONT');
}

async function cut(nodes, isLost, hold) {
    for (const to of nodes) to.host.ignore(nodes.filter((from) => from !== to && isLost(from, to)).map((from) => from.host));
    await hold();
    for (const node of nodes) node.host.ignore([]);
}

// Each sync of the store and of etcd takes a quarter of a second.
async function slowDisks(nodes, hold) {
    const pids = nodes.flatMap((node) => ['-p', node.control, '-p', node.etcd]);
    const tracer = spawn('strace', ['-f', '-e', 'trace=fsync,fdatasync', '-e', 'inject=fsync,fdatasync:delay_exit=250ms', ...pids]);
    let output = '';
    tracer.stderr.on('data', (text) => (output += text));
    await until('a sync is slow', () => output.includes('DELAYED'), TIMEOUT_MS);
    await hold();
    tracer.kill('SIGKILL');
    await once(tracer, 'exit');
}

// The files have free space inside, so another node writes until it is used up.
async function fullDisk([node, other], hold) {
    const from = node.log.length;
    let count = 0;
    node.mayStall = true;
    await until(`${node.name} has no room`, async () => {
        node.host.disk.fill();
        await other.admin('PUT', '/api/v1/document', { id: `ballast${count++}`, collection: 'ballast', data: randomBytes(200000).toString('hex') });
        return /has stopped replicating|does not follow the others|etcd (was )?ended/.test(node.log.slice(from));
    }, TIMEOUT_MS);
    await hold();
    node.host.disk.free();
    while (count > 0) await other.admin('DELETE', `/api/v1/document/default/ballast/ballast${--count}`);
    await catchUp(node);
}

// Lasts until the others have replaced the missed log entries with a snapshot.
const longOutage = ([node, other]) => kill([node], async () => {
    for (let i = 0; i < 200; i++) await other.admin('PUT', '/api/v1/document', { id: 'large', collection: 'ballast', data: String(i).padEnd(400000) });
    await rest(3000);
});

export const order = (node, method, path, body) => until(`${method} ${path}`, async () => {
    const response = await node.admin(method, `/api/v1/cluster/${path}`, body);
    if (response.status >= 300 && !(method === 'DELETE' && response.status === 404)) throw new Error(response.text);
    return true;
}, TIMEOUT_MS, 200);

const replace = ([node, ...others], remove) => whileDown([node], async () => {
    await node.killAll();
    if (remove) await order(others[0], 'DELETE', `members/${node.name}`);
    wipeDisk(node);
    await node.start();
});

async function signal(node, name, done) {
    const from = node.log.length;
    node.child.kill(name);
    await until(`${node.name} says ${done}`, () => done.test(node.log.slice(from)), TIMEOUT_MS);
}

export const restart = (node) => whileDown([node], async () => {
    await node.stop();
    await node.start();
});

// Planned operations: no call to another node may fail.
export const GRACEFUL = {
    restart: ([node]) => restart(node),
    reload: ([node]) => {
        writeFileSync(node.file, JSON.stringify({ ...node.config, tags: [randomBytes(4).toString('hex')] }));
        return signal(node, 'SIGHUP', /server: reloaded/);
    },
    upgrade: ([node]) => signal(node, 'SIGUSR2', /server: upgraded/),
    transfer: ([node, other]) => order(node, 'POST', 'transfer', { node_id: other.name }),
};

export const FAULTS = {
    'split-all': (nodes, hold) => cut(nodes, () => true, hold),
    'kill-minority': (nodes, hold) => kill(minority(nodes), hold),
    'split-minority': (nodes, hold) => cut(nodes, (a, b) => minority(nodes).includes(a) !== minority(nodes).includes(b), hold),
    'slow-disks': (nodes, hold) => slowDisks(minority(nodes), hold),
    'pause-node': ([node], hold) => whileDown([node], () => pause(node.pids, hold)),
    'kill-all': kill,
    deaf: (nodes, hold) => cut(nodes, (from, to) => to === nodes[0], hold),
    'full-disk': fullDisk,
    mute: (nodes, hold) => cut(nodes, (from) => from === nodes[0], hold),
    'split-two': (nodes, hold) => cut(nodes, (a, b) => nodes.indexOf(a) < 2 && nodes.indexOf(b) < 2, hold),
    'kill-majority': (nodes, hold) => kill(majority(nodes), hold),
    'kill-etcd': ([node], hold) => (process.kill(node.etcd, 'SIGKILL'), hold()),
    'kill-control': ([node], hold) => (process.kill(node.control, 'SIGKILL'), hold()),
    'pause-etcd': ([node], hold) => pause([node.etcd], hold),
    'pause-control': ([node], hold) => pause([node.control], hold),
    'long-away': longOutage,
    'replace-node': (nodes) => replace(nodes, true),
    'lose-disk': (nodes) => replace(nodes, false),
    ...GRACEFUL,
};
