// The folder in shared memory through which a server opens its store, and what cleaners do to it.
import assert from 'node:assert/strict';
import { mkdirSync, readFileSync, readdirSync, rmSync, symlinkSync, writeFileSync } from 'node:fs';
import { join } from 'node:path';
import { until } from './gateway.mjs';

const mapsOf = (pid) => readFileSync(`/proc/${pid}/maps`, 'utf8');

// This server's own folder: other servers may run on the machine.
export const folderOf = (gateway) => /(\/\S+\/dgate-(?:view|memory)-\w+)\/lock\.mdb/.exec(mapsOf(gateway.children('control')[0].pid))[1];

const remove = (path) => rmSync(path, { recursive: true, force: true });

export const DAMAGES = {
    'is removed': remove,
    'is emptied': (folder) => readdirSync(folder).forEach((name) => remove(join(folder, name))),
    'loses its reader table': (folder) => remove(join(folder, 'lock.mdb')),
    'loses its data file': (folder) => remove(join(folder, 'data.mdb')),
    'is replaced by one with other files': (folder) => {
        remove(folder);
        mkdirSync(folder);
        for (const name of ['data.mdb', 'lock.mdb', 'lock']) writeFileSync(join(folder, name), '');
    },
    'is replaced by a link to the storage directory': (folder, gateway) => {
        remove(folder);
        symlinkSync(join(gateway.dir, 'data'), folder);
    },
};

// Writes a route, and checks that it and all earlier ones are served.
export async function writeAndCheck(gateway, names, name) {
    await gateway.put('route', { name, paths: [`/${name}`], methods: ['GET'], policies: { respond: { text: name } } });
    names.push(name);
    await checkRoutes(gateway, names);
}

export async function checkRoutes(gateway, names) {
    for (const name of names) {
        assert.equal((await gateway.proxy(`/${name}`)).text, name);
        assert.equal((await gateway.admin('GET', `/api/v1/route/${name}`)).status, 200);
    }
}

// The inodes of the reader tables that control and the workers use. LMDB is safe only with one.
export const readerTables = (gateway) => new Set(gateway.children().filter(({ role }) => /^(control|worker)/.test(role))
    .map(({ pid }) => /(\d+) +\/\S*(?:lock\.mdb|dgate-readers)/.exec(mapsOf(pid))?.[1]));

export async function signalAndWait(gateway, signal, pattern) {
    const at = gateway.log.length;
    gateway.child.kill(signal);
    await until(`the log has ${pattern}`, () => pattern.test(gateway.log.slice(at)), 60000);
}

export function reload(gateway) {
    gateway.config.tags = [`t${gateway.log.length}`];
    writeFileSync(gateway.file, JSON.stringify(gateway.config));
    return signalAndWait(gateway, 'SIGHUP', /reloaded: /);
}

export async function startAgain(gateway) {
    await gateway.stop();
    delete gateway.exit;
    gateway.log = '';
    await gateway.start();
}
