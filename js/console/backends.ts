// The services of a route: its `service`, or those of its `backends`.
import type { Fields } from './api.js';
import { nameOf, namespaceOf } from './kinds.js';
import { resources } from './lists.js';

export interface Backend {
    /** NAME, NAMESPACE/NAME or the status of a backend without a service, with the weight if there is one. */
    label: string;
    /** Undefined for a status. */
    service?: { namespace: string; name: string };
}

/** A name in the route's namespace takes precedence over NAMESPACE/NAME, as in the gateway. */
export function resolve(namespace: string, reference: string): Backend['service'] {
    const slash = reference.indexOf('/');
    const isLocal = slash < 1 || resources('service', namespace).value.items.some(s => namespaceOf(s) === namespace && nameOf(s) === reference);
    return isLocal ? { namespace, name: reference } : { namespace: reference.slice(0, slash), name: reference.slice(slash + 1) };
}

export function backendsOf(route: Fields): Backend[] {
    const single: Fields[] = route.service ? [{ service: route.service }] : [];
    return (Array.isArray(route.backends) ? (route.backends as Fields[]) : single).map(({ service, status, weight }) => ({
        label: `${String(service ?? status ?? '')}${weight === undefined ? '' : ` (${String(weight)})`}`,
        service: typeof service === 'string' ? resolve(namespaceOf(route), service) : undefined,
    }));
}
