// What operators do while the clients run: one row for each kind of change, with its weight.
import { readFileSync, renameSync, writeFileSync } from 'node:fs';
import { setTimeout as sleep } from 'node:timers/promises';
import { connect } from '../e2e/lib/websockets.mjs';
import { count, fault } from './ledger.mjs';
import { MODULES } from './modules.mjs';
import { SERVICES, SLOTS } from './slots.mjs';

const VIEWS = ['failures', 'doctor', 'route-status', 'usage', 'traces', 'service-health', '/metrics', 'route-status/default/site'];
const NAMESPACE_POLICIES = { compress: {}, cors: { origins: ['*'] }, quota: { name: 'namespace' }, headers: { response: { set: { 'x-namespace': '{request.path}' } } } };

const signal = (name) => (r, world) => {
    world.reconfigure(r);
    world.gateway.child.kill(name);
};

export const CHANGES = {
    route: [30, (r, world) => world.putRoute(r, r.pick(SLOTS))],
    service: [12, (r, world) => world.putService(r, r.pick(SERVICES))],
    module: [2, (r, world) => world.putModule(r, r.pick(Object.keys(MODULES)))],
    namespace: [2, (r, world) => world.putNamespace(r.some(0.5, NAMESPACE_POLICIES), r.pick([[], ['shared'], ['shared', 'middleware']]))],
    deleteRoute: [6, async (r, world) => {
        const slot = r.pick(SLOTS.filter(({ permanent }) => !permanent));
        await world.delete(`route/${slot.name}`);
        await sleep(r.below(50));
        await world.putRoute(r, slot);
    }],
    deleteSharedService: [1, async (r, world) => {
        await world.delete('service/team/shared');
        await sleep(r.below(1200));
        await world.putService(r, 'team/shared');
    }],
    deleteListener: [1, async (r, world) => {
        const protocol = r.pick(['http', 'https']);
        const attached = SLOTS.filter(({ onListeners }) => onListeners);
        for (const { name } of attached) await world.delete(`route/${name}`);
        await world.delete(`listener/${protocol}`);
        await world.putListener(r, protocol);
        for (const slot of attached) await world.putRoute(r, slot);
    }],
    deleteTcp: [2, async (r, world) => {
        for (const kind of ['route', 'service', 'listener']) await world.delete(`${kind}/tcp`);
        await world.putTcp(r);
    }],
    // The key is in use, and so in the workers' caches, before it is revoked.
    revokeKey: [2, async (r, world) => {
        const caller = r.pick(world.callers);
        const [lasting, credential] = [caller.key, await world.createKey(caller.name)];
        caller.key = credential.key;
        await sleep(300);
        caller.key = lasting;
        await world.revokeKey(credential);
    }],
    replaceDeclaredSecret: [1, (r, world) => world.putDeclaredSecret(r)],
    replaceSiteKeys: [1, (r, world) => world.applySite()],
    // Only the gateway closes these sockets. Other changes go on meanwhile.
    revokeStreams: [2, async (r, world) => {
        const credential = await world.createKey('u0');
        const hasKey = ({ name, onListeners }) => !onListeners && world.routes.get(name).features.includes('auth.key');
        if (!SLOTS.some(hasKey)) await world.putRoute(r, SLOTS[0], ['service', 'auth.key']);
        const options = { headers: { 'x-api-key': credential.key, 'x-id': '0.u0' }, handshakeTimeout: 500 };
        const sockets = await Promise.all(SLOTS.filter(hasKey).map(({ prefix }) => connect(`ws://127.0.0.1:${world.ports.plain}${prefix}/ws`, ['messages'], options).catch(() => {})));
        await world.revokeKey(credential);
        for (const socket of sockets.filter(Boolean)) {
            const timer = setTimeout(() => fault('a stream outlives its key', socket.url), 30000);
            socket.closed.then(() => clearTimeout(timer));
            count('revoked streams');
        }
    }],
    canary: [2, async (r, world) => {
        const stable = r.pick(Object.keys(MODULES));
        if (world.acknowledged.has('module/canary')) return world.delete('module/canary');
        return world.putModule(r, 'canary', MODULES[stable], { canaryOf: stable, header: 'x-lang', maxErrors: 100, maxCpu: 0 });
    }],
    trace: [4, (r, world) => world.admin('POST', 'traces', { count: 20, seconds: 1, ...r.some(0.5, { status: '5xx' }) })],
    purge: [2, (r, world) => {
        const cached = [...world.routes.values()].filter(({ features }) => features.includes('cache'));
        return cached.length > 0 && world.admin('DELETE', `cache/${r.pick(cached).name}`);
    }],
    purgeModuleCaches: [1, (r, world) => world.admin('DELETE', 'module-caches/default')],
    look: [6, (r, world) => world.admin('GET', r.pick(VIEWS))],
    reload: [1, signal('SIGHUP')],
    // Only a resource of the file changes, so the running control process applies it.
    reloadResources: [2, (r, { gateway }) => {
        const services = [{ name: 'from-file', urls: [`http://127.0.0.1:1/${r.below(1e9)}`] }];
        writeFileSync(`${gateway.file}.new`, JSON.stringify({ ...JSON.parse(readFileSync(gateway.file)), services }));
        renameSync(`${gateway.file}.new`, gateway.file);
        gateway.child.kill('SIGHUP');
    }],
    upgrade: [1, signal('SIGUSR2')],
};
