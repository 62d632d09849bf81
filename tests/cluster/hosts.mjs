// Hosts for cluster tests: each is a network namespace on one bridge, with its own small disk. All are nested in the
// test's own namespaces, which reach no other network and end with the test.
import { execFileSync, spawnSync } from 'node:child_process';
import { Disk } from './disks.mjs';

const run = (command, input) => execFileSync('sh', ['-ec', command], { input, encoding: 'utf8' });

export const OUR_ADDRESS = '192.0.2.254';

// Re-executes this program as PID 1 of new namespaces, and returns only in that process.
export function isolate() {
    if (process.pid !== 1) {
        const options = ['--net', '--mount', '--pid', '--fork', '--kill-child', '--mount-proc'];
        // unshare ignores SIGTERM, and would outlive this process.
        process.exit(spawnSync('setpriv', ['--pdeathsig', 'KILL', 'unshare', ...options, ...process.argv], { stdio: 'inherit' }).status ?? 1);
    }
    process.once('SIGINT', () => process.exit(1));
    run(`mount -t tmpfs none /run
        mount -t tmpfs none /dev/shm
        ip link set lo up
        ip link add switch up type bridge
        ip address add ${OUR_ADDRESS}/24 dev switch`);
}

export class Host {
    constructor(number) {
        this.name = `n${number}`;
        this.address = `192.0.2.${number}`;
        this.dir = `/run/${this.name}`;
        this.enter = ['nsenter', `--net=/run/netns/${this.name}`];
        this.disk = new Disk(this.dir);
        run(`ip netns add ${this.name}
            ip link add ${this.name} up master switch type veth peer name eth0 netns ${this.name}
            ip -n ${this.name} address add ${this.address}/24 dev eth0
            ip -n ${this.name} link set eth0 up
            ip -n ${this.name} link set lo up`);
    }

    listens() {
        return run(`${this.enter.join(' ')} ss -Htl`) !== '';
    }

    // Drops packets from these hosts. Packets to them still arrive.
    ignore(others) {
        const rules = others.map((other) => `ip saddr ${other.address} drop;`).join(' ');
        run(`${this.enter.join(' ')} nft -f -`, `flush ruleset\ntable ip faults { chain in { type filter hook input priority 0; ${rules} }; }`);
    }

    // Gives the host an address that no host has had for a long time.
    renumber() {
        const last = Number(this.address.split('.').at(-1));
        this.address = `192.0.2.${(last + 10) % 250}`;
        run(`ip -n ${this.name} address flush dev eth0
            ip -n ${this.name} address add ${this.address}/24 dev eth0`);
    }
}
