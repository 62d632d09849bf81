// Resource kinds: their labels, API paths and primary form fields.
import { encodePath, type Fields } from './api.js';

export interface Kind {
    name: string;
    plural: string;
    title: string;
    description: string;
    /** Fields that a form always shows; the others are under "More settings". */
    primaryFields: string[];
    global?: boolean; // not in a namespace
}

export const kinds: Kind[] = [
    { name: 'route', plural: 'Routes', title: 'route', description: 'Routes match requests by path and method and send them to a service or module.', primaryFields: ['name', 'paths', 'methods', 'service', 'modules', 'stripPath', 'policies'] },
    { name: 'service', plural: 'Services', title: 'service', description: 'Services are groups of upstream servers that routes proxy to.', primaryFields: ['name', 'urls', 'healthPath'] },
    { name: 'module', plural: 'Modules', title: 'module', description: 'Modules are JavaScript or TypeScript code that handles or modifies requests and responses.', primaryFields: ['name', 'moduleType'] },
    { name: 'domain', plural: 'Domains', title: 'domain', description: 'Domains map host names to namespaces.', primaryFields: ['name', 'patterns', 'priority', 'acme'] },
    { name: 'listener', plural: 'Listeners', title: 'listener', description: 'Listeners open more ports for HTTP, HTTPS, TLS or TCP routes.', primaryFields: ['name', 'port', 'protocol', 'hosts', 'namespaces'], global: true },
    { name: 'collection', plural: 'Documents', title: 'collection', description: 'Collections store JSON documents that modules read and write.', primaryFields: ['name', 'visibility', 'schema'] },
    { name: 'secret', plural: 'Secrets', title: 'secret', description: 'Secrets are write-only values that modules and policies use.', primaryFields: ['name', 'data'] },
    { name: 'namespace', plural: 'Namespaces', title: 'namespace', description: 'Namespaces group resources and have their own roles and policies.', primaryFields: ['name', 'policies'], global: true },
    { name: 'user', plural: 'Users', title: 'user', description: 'Users are accounts for the console and the admin API, with roles per namespace.', primaryFields: ['name', 'password', 'roles'], global: true },
    { name: 'token', plural: 'Tokens', title: 'token', description: 'Tokens authenticate programs that use the admin API.', primaryFields: ['name', 'roles', 'expiresAt'], global: true },
];

export const kindOf = (name: string) => kinds.find(k => k.name === name);

export const nameOf = (r: Fields) => String(r.name ?? r.id ?? '');
export const namespaceOf = (r: Fields) => String(r.namespace ?? '');

/** Returns a resource's path, both in the API and after '#/' in the console. */
export const pathOf = (kind: Kind, r: Fields) => encodePath(...(kind.global ? [kind.name, nameOf(r)] : [kind.name, namespaceOf(r), nameOf(r)]));
