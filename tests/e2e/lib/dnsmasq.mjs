// A real DNS server on the loopback interface, for the zone "test". It forwards nothing.
import { spawn } from 'node:child_process';
import { once } from 'node:events';
import { renameSync, rmSync, writeFileSync } from 'node:fs';
import { userInfo } from 'node:os';
import { join } from 'node:path';
import { freePort, temporaryDirectory, until } from './gateway.mjs';

/** A line of configuration for one SRV record. */
export const srv = (name, target, port, priority = 0, weight = 1) => `srv-host=${name},${target},${port},${priority},${weight}`;

export class Dnsmasq {
    dir = temporaryDirectory();
    log = '';

    constructor() {
        this.#writeHosts({});
    }

    /** The value of proxy.client_transport.dns_server. */
    get address() {
        return `127.0.0.1:${this.port}`;
    }

    /** Starts or restarts it with these lines of configuration. hosts: { name: address or addresses }. */
    async start(lines, hosts, { ttl = 1 } = {}) {
        await this.stop();
        this.port ??= await freePort();
        if (hosts) this.#writeHosts(hosts);
        const file = join(this.dir, 'dnsmasq.conf');
        const base = ['no-resolv', 'no-hosts', 'bind-interfaces', 'listen-address=127.0.0.1', `port=${this.port}`, 'local=/test/',
            `local-ttl=${ttl}`, `addn-hosts=${join(this.dir, 'hosts')}`, `user=${userInfo().username}`, 'log-facility=-'];
        writeFileSync(file, [...base, ...lines, ''].join('\n'));
        const env = { PATH: `${process.env.PATH}:/usr/sbin:/sbin`, LC_ALL: 'C' };
        const child = spawn('dnsmasq', ['--keep-in-foreground', '--pid-file=', `--conf-file=${file}`], { env, stdio: ['ignore', 'ignore', 'pipe'] });
        await once(child, 'spawn');
        this.child = child;
        this.exited = once(child, 'exit');
        process.once('exit', () => child.kill('SIGKILL'));
        this.log = '';
        child.stderr.on('data', (chunk) => (this.log += chunk));
        await until('dnsmasq has started', () => this.log.includes('/hosts')).catch((error) => {
            throw new Error(`${error.message}\n${this.log}`);
        });
        return this;
    }

    #writeHosts(hosts) {
        const lines = Object.entries(hosts).flatMap(([name, addresses]) => [addresses].flat().map((address) => `${address} ${name}\n`));
        writeFileSync(join(this.dir, 'hosts.new'), lines.join(''));
        renameSync(join(this.dir, 'hosts.new'), join(this.dir, 'hosts'));
    }

    /** Replaces the address records without a restart. */
    setHosts(hosts) {
        this.#writeHosts(hosts);
        this.child.kill('SIGHUP');
    }

    async stop() {
        this.child?.kill('SIGKILL');
        await this.exited;
        this.child = undefined;
    }

    async remove() {
        await this.stop();
        rmSync(this.dir, { recursive: true, force: true });
    }
}
