// Route status as the server computes it: recent health, guards and the last failures.
import { signal } from '@preact/signals';
import { keyOf, poll } from './lists.js';
import { getFromNodes } from './nodes.js';
import { queryOf } from './use_api.js';

export interface RequestFailure {
    time: string;
    firstTime: string;
    count: number;
    namespace?: string;
    route?: string;
    sourceObject?: string;
    node?: string;
    /** 0: no response was sent. */
    status: number;
    code: string;
    reason: string;
    source: string;
    /** The policy or module that failed. */
    name?: string;
    moduleFile?: string;
    upstream?: string;
    method?: string;
    host?: string;
    path?: string;
    client?: string;
    caller?: string;
    request?: string;
    durationMs: number;
}

export interface RouteStatus {
    namespace: string;
    name: string;
    health: 'idle' | 'healthy' | 'degraded' | 'rejecting' | 'failing' | 'unknown';
    expected?: boolean;
    recent?: { ok: number; clientErrors: number; serverErrors: number };
    node?: string;
    access: 'guarded' | 'open';
    guards: string[];
    /** What responds, in the order in which it is tried. */
    targets?: { status?: number; service?: string; module?: string; policy?: string; inherited?: boolean; weight?: number; percent?: number }[];
    site?: string;
    /** The paths of its guards and modules that are files of a site, by name. */
    moduleFiles?: Record<string, string>;
    failure?: RequestFailure;
}

const POLL_MS = 5000;

export const routeStatuses = signal(new Map<string, RouteStatus>());

/** Polls the status of a namespace's routes. Returns a function that stops polling. */
export const pollRouteStatuses = (namespace: string): (() => void) => poll(async abort => {
    const show = ({ data }: { data: RouteStatus[] }): void => void (routeStatuses.value = new Map(data.map(s => [keyOf(s.namespace, s.name), s])));
    show(await getFromNodes(`route-status?${queryOf({ namespace, nodes: 'all' })}`, routeStatuses.value.size === 0 ? show : undefined, abort));
}, POLL_MS);

export const isHealthy = (s?: RouteStatus): boolean => s?.health === 'healthy' || (s?.expected === true && s.failure?.name === 'respond');

/** A guard that has only ever rejected is no fault, and no sign of health either. */
export const guardNote = (s?: RouteStatus): string | undefined => (s?.expected && !isHealthy(s) ? `no caller admitted yet: ${s.failure?.reason}` : undefined);

const GUARDS: Record<string, string | undefined> = { jwt: 'JWT', key: 'API key', basic: 'Basic', forward: 'Forward', oidc: 'OIDC', ip: 'IP filter', deny: 'Deny list', mtls: 'mTLS', guard: 'Guard module' };

export const guardsOf = (s: RouteStatus): string => s.guards.map(g => GUARDS[g] ?? g).join(', ');
