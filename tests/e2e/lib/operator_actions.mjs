// What operators do to machines. Each action takes a stopped node: any Gateway with file storage.
import { execFileSync } from 'node:child_process';
import { rmSync } from 'node:fs';
import { join } from 'node:path';

const diskOf = (node) => node.config.storage.dir;
const remove = (path) => rmSync(path, { recursive: true, force: true });

// The store and etcd's log are sparse files.
function copy(from, to) {
    remove(to);
    execFileSync('cp', ['-a', '--sparse=always', from, to]);
}

export const wipeDisk = (node) => remove(diskOf(node));
export const wipeClusterDirectory = (node) => remove(join(diskOf(node), 'cluster'));
export const wipeEtcdData = (node) => remove(join(diskOf(node), 'cluster', 'data'));

// A node has one snapshot at a time, which it can return to more than once.
export const takeDiskSnapshot = (node) => copy(diskOf(node), `${diskOf(node)}.snapshot`);
export const restoreDiskSnapshot = (node) => copy(`${diskOf(node)}.snapshot`, diskOf(node));

// Gives the other node a copy of the original's disk.
export const cloneDisk = (original, other) => copy(diskOf(original), diskOf(other));

// Gives the node a new address, from its next start on. Listeners on the old address move too.
export function changeHost(node, host) {
    const { cluster, proxy, admin } = node.config;
    for (const listener of [proxy, admin]) if (listener.host === cluster.host) listener.host = host;
    cluster.host = host;
}
