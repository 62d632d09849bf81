// A wrangler file in place of a DGate file: the whole configuration.

import type { Options, Project } from "./project";
import { ALL_PATHS, readRoutes } from "./routes";
import type { Table } from "./section";

function sitesOf(project: Project, addresses: Map<string, Set<string>>, route: Table, namespace: string): Table {
    const sites: Table = {};
    for (const [address, paths] of addresses) {
        const isWildcard = address.startsWith("*");
        const isWhole = paths.has(ALL_PATHS);
        if (isWildcard) project.warn(`${address} gets the server's default certificate; for another one, write a site`);
        if (!isWhole) project.warn(`${address} has no origin here: its other paths need routes in the namespace ${namespace}`);
        sites[address] = { namespace, ...(isWildcard && { acme: false }), ...(isWhole ? route : Object.fromEntries([...paths].map((path) => [path, route]))) };
    }
    return sites;
}

export function standalone(project: Project, { command, host, namespace: given }: Options): Table {
    const { name, settings, staticPolicy } = project;
    const namespace = command === "apply" ? (given ?? name) : "default";
    const targets = [...new Set(project.services.map(({ service }) => service))].filter((service) => service !== name);
    if (targets.length > 0 && (command !== "apply" || given === undefined))
        settings.fail("services", `${targets.join(", ")} must be in the same namespace: list the wrangler files of all Workers in a dgate.yaml${command === "apply" ? ", or use --namespace" : ""}`);
    const addresses = host !== undefined ? new Map([[host, new Set([ALL_PATHS])]]) : command === "dev" ? new Map<string, Set<string>>() : readRoutes(settings);
    if (addresses.size === 0 && command === "apply") settings.fail("routes", "the Worker needs a host: add a route, or use --host HOST");
    const route = { modules: [...targets, name], ...(staticPolicy && { policies: { static: staticPolicy } }) };
    const resources = {
        modules: [{ ...project.module(), namespace }],
        secrets: [...[...project.secrets].map(([secret, data]) => ({ name: secret, data })), ...project.declaredSecrets.map((secret) => ({ name: secret, namespace }))],
        ...(addresses.size > 0 ? { sites: sitesOf(project, addresses, route, namespace) } : { routes: [{ name, paths: [ALL_PATHS], methods: ["*"], ...route }] }),
    };
    if (command === "apply") return { ...resources, set: `wrangler.${namespace}.${name}`, namespaces: given === undefined ? [{ name }] : [] };
    const port = /^(?:http:\/\/[^,]*)?:(\d+)$/.exec(host ?? "")?.[1];
    const proxy = { ...(port !== undefined && { port: Number(port) }), ...(staticPolicy && { static_dirs: [`default:${staticPolicy.root as string}`] }) };
    return { ...resources, proxy, keep_dev_data: true };
}
