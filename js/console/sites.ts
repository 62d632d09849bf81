// Sites: the addresses and paths that the user wrote, in place of generated resource names.
import type { Fields, Json } from './api.js';
import { nameOf, namespaceOf } from './kinds.js';
import { keyOf, resources } from './lists.js';
import { isMap } from './schema.js';

export const stringsOf = (v: unknown): string[] => (Array.isArray(v) ? v.map(String) : []);

export const hostsOf = (route: Fields): string[] => stringsOf(route.hosts).filter(host => host !== '*');

/** Returns ":8443" for a route on a site's own listener, otherwise ''. */
const portOf = (route: Fields): string => (route.defaultPorts ? '' : /^(?:any|https?)(-\d+)$/.exec(stringsOf(route.listeners).join())?.[1].replace('-', ':') ?? '');

/** Returns a route's site without schemes. Where the server knows none, as after `apply`, the addresses stand for it. */
export const siteOf = (route: Fields, site?: string): string => site?.replace(/https?:\/\//g, '') ?? (hostsOf(route).map(host => host + portOf(route)).join(', ') || portOf(route));

/** Only the server's file gives a route a site. Those from `apply` have a tag, or are named after their address. */
export function isOfSite(route: Fields, site?: string): boolean {
    const stem = hostsOf(route)[0]?.replace(/^\*/, '_') ?? portOf(route).replace(':', 'any-');
    const name = nameOf(route);
    return site !== undefined || (stem !== '' && name.startsWith(stem) && /^($|[_-])/.test(name.slice(stem.length))) || stringsOf(route.tags).some(tag => tag.startsWith('from-site:'));
}

/** A site adds such a route to hold the target of a module's path. It matches no request. */
export const isTargetOnly = (route: Fields): boolean => /^target-[\da-f]{16}$/.test(nameOf(route)) && String(route.paths).endsWith('(?!)');

/** Returns the first address and the path of a site's route, and '' and the name of any other. */
export const titleParts = (route: Fields, site?: string): [address: string, rest: string] =>
    (isTargetOnly(route) ? [siteOf(route, site), ' (target)'] : isOfSite(route, site) ? [(hostsOf(route)[0] ?? '') + portOf(route) || siteOf(route, site), stringsOf(route.paths).join(', ').replace(/^~/, ' ~')] : ['', nameOf(route)]);

export const routeTitle = (route: Fields, site?: string): string => titleParts(route, site).join('');

export const moduleNamesOf = (v: Json | undefined): string[] => (Array.isArray(v) ? v : []).map(m => String(isMap(m) ? m.name : m));

/** Returns true if a route lists the module, inherits it from its namespace, or has a policy that selects it. */
export function runsModule(route: Fields, namespace: Fields | undefined, name: string): boolean {
    const { auth, upstreamModifier } = { ...(namespace?.policies as Fields), ...(route.policies as Fields) };
    const inherited = stringsOf(route.skipModules).includes(name) || isTargetOnly(route) ? [] : namespace?.modules;
    return [route.modules, route.guards, inherited, [isMap(auth) ? auth.module : undefined, upstreamModifier].filter(isMap)].flatMap(moduleNamesOf).includes(name);
}

/** A site gives such a name to a guard, and to one of several modules. */
export const isHashedModule = (name: string): boolean => /_(guard|module)-[\da-f]{8}$/.test(name);

/** Returns the path of a module that is a file of a site, and has no name of the user's. */
export const fileOf = (module: Fields): string | undefined => stringsOf(module.tags).map(tag => /^(?:site|route)-file:(.+)/.exec(tag)?.[1]).find(Boolean);

const indexes = new WeakMap<Fields[], Map<string, Fields>>();

/** Looks a route up in the list of all routes, which its first use loads. A hashed module's name finds its first route. */
export function findRoute(namespace: string, name: string): Fields | undefined {
    const { items } = resources('route').value;
    const namesOf = (r: Fields): string[] => [nameOf(r), ...[r.guards, r.modules].flatMap(moduleNamesOf).filter(isHashedModule)];
    if (!indexes.has(items)) indexes.set(items, new Map(items.flatMap(r => namesOf(r).map(each => [keyOf(namespaceOf(r), each), r] as const)).reverse()));
    return indexes.get(items)!.get(keyOf(namespace, name));
}

/** Returns " (guard)" or " (module 2)" for a hashed module of the route, otherwise ''. */
const roleOn = (route: Fields, name: string): string => ['guard', 'module'].map(role => {
    const names = moduleNamesOf(route[`${role}s`]);
    return isHashedModule(name) && names.includes(name) ? ` (${role}${names.length > 1 ? ` ${names.indexOf(name) + 1}` : ''})` : '';
}).join('');

/** The addresses of the deleted routes that the history has shown. */
export const deletedRoutes = new Map<string, Fields>();

/** Returns the name of a resource for messages. A site's service and module share the name of their route. */
export function displayName(kind: string, namespace = '', name: string): string {
    const route = ['route', 'service', 'module'].includes(kind) && /[._-]/.test(name) ? findRoute(namespace, name) ?? deletedRoutes.get(keyOf(namespace, name)) : undefined;
    return route ? routeTitle(route) + roleOn(route, name) : name;
}

/** Does the same for the resources that a message of the server names. The namespace defaults to that of the page. */
export const displayText = (text: string, namespace = location.hash.split('/')[2] ?? 'default'): string =>
    text.replace(/(route|service|module) ("?)(?:([\w.-]+)\/)?([\w.-]*\w)\2/g, (all, kind: string, _quote: string, home: string | undefined, name: string) => {
        const shown = displayName(kind, home ?? namespace, name);
        return shown === name ? all : `${kind} ${shown}`;
    });
