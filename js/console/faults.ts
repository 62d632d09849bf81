// Fault detection for routes, services and modules, from recent responses and from this node's
// health checks, circuit breakers and error logs.
import { computed, signal, type Signal } from '@preact/signals';
import { call, encodePath, get, type Fields } from './api.js';
import { backendsOf } from './backends.js';
import { ago } from './format.js';
import { nameOf, namespaceOf } from './kinds.js';
import { keyOf, readAll, poll } from './lists.js';
import { routeStatuses, type RouteStatus } from './route_status.js';
import { displayName } from './sites.js';

export interface Fault { level: 'bad' | 'poor'; text: string; time?: string; disabled?: boolean }
export interface Upstream { url: string; state: 'up' | 'down' | 'unknown'; ejected: boolean; fails: number; active: number | null; weight?: number; backup?: boolean; draining?: boolean; slowStart?: number; lastError?: { time: string; reason: string }; addresses?: Address[] }
interface Address extends Pick<Upstream, 'state' | 'ejected' | 'fails' | 'draining' | 'lastError'> { address: string }
interface Discovery { source: string; target: string; pending: boolean; error: { code: string; message: string } | null }
interface Health { name: string; namespace: string; urls: Upstream[]; discovery?: Discovery }
interface Line { namespace: string; module?: string; text: string; time: string }

const RECENT = '10m';

/** A fault that rests on past requests has its time. */
export const faultText = ({ text, time }: Fault): string => (time ? `${ago(time)}: ${text}` : text);

export const healths = signal(new Map<string, Health>());
const services = signal(new Map<string, Fault>());
const routes = signal(new Map<string, Fault>());
const modules = signal(new Map<string, Fault>());

/** Returns one endpoint for each address of the URL, or else the URL. */
export function endpointsOf(u: Upstream): Upstream[] {
    return u.addresses?.map(a => ({ ...u, lastError: undefined, ...a, url: `${u.url} (${a.address})` })) ?? [u];
}

function serviceFault(h: Health): Fault | undefined {
    const urls = h.urls.flatMap(u => endpointsOf({ ...u, addresses: u.addresses?.filter(a => !a.draining) }));
    const down = urls.filter(u => u.state === 'down' || u.ejected);
    const failing = urls.find(u => u.fails > 0);
    const error = h.discovery?.error;
    if (error) return { level: down.length === urls.length ? 'bad' : 'poor', text: `service discovery: ${error.message}` };
    if (down.length === urls.length && down.length > 0) return { level: 'bad', text: down.length === 1 ? `upstream down: ${down[0].url}` : `all ${down.length} upstreams are down` };
    if (down.length > 0) return { level: 'poor', text: `${down.length} of ${urls.length} upstreams are down` };
    return failing && { level: 'poor', time: failing.lastError?.time, text: `${failing.url} failed ${failing.fails === 1 ? 'once' : `${failing.fails} times in a row`}${failing.lastError ? `: ${failing.lastError.reason}` : ''}` };
}

/** The log lines come from all nodes, so the rest does not wait for them. */
export async function refreshFaults(abort?: AbortSignal): Promise<void> {
    const none = { data: [] };
    const lines = call<Line[]>('GET', `logs?level=error&since=${RECENT}&limit=500`, undefined, undefined, abort).catch(() => none as { data: Line[] });
    const [health, disabled] = await Promise.all([
        readAll<Health>('service-health?namespace=*').catch(() => []),
        readAll<{ namespace: string; route: string; module: string; reason: string }>('switched-off?namespace=*').catch(() => []),
    ]);
    const found = { services: new Map<string, Fault>(), routes: new Map<string, Fault>(), modules: new Map<string, Fault>() };
    for (const h of health) {
        const fault = serviceFault(h);
        if (fault) found.services.set(keyOf(h.namespace, h.name), fault);
    }
    for (const o of disabled) {
        const name = displayName('module', o.namespace, o.module);
        const fault: Fault = o.reason === 'kills'
            ? { level: 'bad', disabled: true, text: `module ${name} is disabled: it caused worker restarts` }
            : { level: 'poor', disabled: true, text: `module ${name} is disabled for some clients: their calls repeatedly exceeded its limits` };
        found.routes.set(keyOf(o.namespace, o.route), fault);
        found.modules.set(keyOf(o.namespace, o.module), fault);
    }
    healths.value = new Map(health.map(h => [keyOf(h.namespace, h.name), h]));
    services.value = found.services;
    routes.value = found.routes;
    const logged = (await lines).data.filter(line => line.module).map((line): [string, Fault] => [keyOf(line.namespace, line.module!), { level: 'poor', text: line.text.split('\n')[0], time: line.time }]);
    if (!abort?.aborted) modules.value = new Map([...logged, ...found.modules]);
}

const earlyHealths = new Map<string, Signal<Health | undefined>>();

/** Requests one service's health, so that a visible row need not wait for thousands of others. */
export function earlyHealthOf(service: Fields): Health | undefined {
    if (healths.value.size > 0) return healthOf(service);
    const path = encodePath(namespaceOf(service), nameOf(service));
    if (!earlyHealths.has(path)) {
        earlyHealths.set(path, signal(undefined));
        get<Health>(`service-health/${path}?nodes=local`).then(({ data }) => (earlyHealths.get(path)!.value = data), () => undefined);
    }
    return earlyHealths.get(path)!.value;
}

/** Returns the health of a service's upstreams. */
export const healthOf = (r: Fields) => healths.value.get(keyOf(namespaceOf(r), nameOf(r)));

export const pollFaults = () => poll(refreshFaults, 5000);

function responseFault({ health, failure, expected }: RouteStatus): Fault | undefined {
    if (expected || (health !== 'failing' && health !== 'rejecting' && health !== 'degraded')) return undefined;
    return { level: health === 'failing' ? 'bad' : 'poor', text: failure ? `${health}: ${failure.reason}` : health, time: failure?.time };
}

/** The faults of routes whose upstream fails, by namespace, service and URL. A route whose module chooses has the service ''. */
const upstreamFaults = computed(() => new Map([...routeStatuses.value.values()].flatMap(s => {
    const { source, upstream, reason, time } = s.failure ?? {};
    if (source !== 'upstream' || !upstream || s.health === 'rejecting' || !responseFault(s)) return [];
    const fault: Fault = { level: 'poor', time, text: `route ${displayName('route', s.namespace, s.name)}: ${reason}` };
    const names = s.targets?.flatMap(t => t.service ?? []) ?? [];
    return (names.length > 0 ? names : ['']).map(name => [keyOf(s.namespace, `${name} ${upstream}`), fault] as const);
})));

export function faultOf(kind: string, r: Fields, status?: RouteStatus): Fault | undefined {
    const key = keyOf(namespaceOf(r), nameOf(r));
    if (kind === 'service') return services.value.get(key) ?? healthOf(r)?.urls.flatMap(u => [nameOf(r), ''].map(name => upstreamFaults.value.get(keyOf(namespaceOf(r), `${name} ${u.url}`)))).find(Boolean);
    if (kind === 'module') return modules.value.get(key);
    if (status?.targets?.length === 0) return { level: 'bad', text: 'no service or module configured' };
    const serviceFault = backendsOf(r).map(b => b.service && services.value.get(keyOf(b.service.namespace, b.service.name))).find(Boolean);
    // A route that responds well is not to blame for one failed attempt of its service.
    return routes.value.get(key) ?? (status && responseFault(status)) ?? (status?.health === 'healthy' && serviceFault?.level !== 'bad' ? undefined : serviceFault);
}
