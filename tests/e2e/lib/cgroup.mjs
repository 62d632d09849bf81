// Memory cgroups for tests. Each is created below this process's own, so the limits of that one still apply.
import { existsSync, mkdirSync, readFileSync, rmdirSync, writeFileSync } from 'node:fs';
import { join } from 'node:path';
import { SERVER, until } from './gateway.mjs';

const V1 = { mount: '/sys/fs/cgroup/memory', own: /^\d+:memory:(.*)$/m, limit: 'memory.limit_in_bytes', peak: 'memory.max_usage_in_bytes', events: 'memory.oom_control' };
const V2 = { mount: '/sys/fs/cgroup', own: /^0::(.*)$/m, limit: 'memory.max', peak: 'memory.peak', events: 'memory.events' };

/** Returns a new cgroup with that limit, or undefined if this user cannot create one. */
export function memoryCgroup(bytes) {
    const groups = readFileSync('/proc/self/cgroup', 'utf8');
    const version = V1.own.test(groups) ? V1 : V2;
    const dir = join(version.mount, version.own.exec(groups)?.[1] ?? '', `dgate-test-${process.pid}`);
    const inner = join(dir, 'server'); // it inherits the limit
    const read = (group, name) => readFileSync(join(group, name), 'utf8');
    try {
        mkdirSync(dir);
    } catch {
        return undefined;
    }
    if (!existsSync(join(dir, version.limit))) {
        rmdirSync(dir);
        return undefined;
    }
    mkdirSync(inner);
    const setLimit = (limit) => writeFileSync(join(dir, version.limit), String(limit));
    setLimit(bytes);
    return {
        setLimit,
        /** The Gateway option that starts the server in it. */
        command: ['sh', '-c', 'echo $$ > "$0/cgroup.procs" && exec "$@"', inner, SERVER],
        peak: () => Number(read(dir, version.peak)),
        kills: () => Number(/^oom_kill (\d+)/m.exec(read(version === V1 ? inner : dir, version.events))[1]),
        async remove() {
            for (const group of [inner, dir]) await until('the cgroup is empty', () => rmdirSync(group) ?? true);
        },
    };
}
