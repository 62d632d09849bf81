// Modules of a DGate file whose source is a wrangler file.

import type { Options, Project } from "./project";
import { ProjectError, type Table } from "./section";

export interface Listed {
    name: string;
    namespace: string | undefined;
    project: Project;
}

const peersOf = (entry: Listed, all: Listed[]): Listed[] => all.filter((other) => (other.namespace ?? "default") === (entry.namespace ?? "default"));

// A binding has a Worker's name, which a site's module does not. Any other target must be a module of that name.
function resolveServices(entry: Listed, all: Listed[]): void {
    const candidates = [entry, ...peersOf(entry, all)];
    for (const binding of entry.project.services) binding.service = candidates.find(({ project }) => project.name === binding.service)?.name ?? binding.service;
}

// The modules that its bindings lead to, which its routes must list.
function librariesOf(entry: Listed, all: Listed[]): string[] {
    const peers = peersOf(entry, all);
    const names = new Set([entry.name]);
    for (const name of names) for (const { service } of peers.find((peer) => peer.name === name)?.project.services ?? []) names.add(service);
    return [...names].slice(1);
}

function secretsOf(all: Listed[]): Table[] {
    const secrets = new Map<string, Table>();
    for (const { namespace, project } of all) {
        for (const name of project.declaredSecrets) {
            const key = JSON.stringify([namespace ?? "default", name]);
            if (!secrets.has(key)) secrets.set(key, { name, namespace });
        }
        for (const [name, data] of project.secrets) {
            const key = JSON.stringify([namespace ?? "default", name]);
            if ((secrets.get(key)?.data ?? data) !== data) throw new ProjectError(project.file, `the secret ${name} has another value in a Worker of the same namespace, which shares its secrets`);
            secrets.set(key, { name, namespace, data });
        }
    }
    return [...secrets.values()];
}

export function listed(all: Listed[], options: Options): Table {
    for (const entry of all) resolveServices(entry, all);
    const modules = all.map((entry) => {
        const isFirst = peersOf(entry, all).find(({ project }) => project.file === entry.project.file) === entry; // only that one has the cron triggers
        return { fields: { ...entry.project.module(), ...(!isFirst && { schedules: [] }) }, libraries: librariesOf(entry, all), static: entry.project.staticPolicy };
    });
    const hasKv = all.some(({ project }) => [...project.bindings.values()].some((binding) => "kv" in binding));
    return { modules, secrets: secretsOf(all), keepsData: hasKv && options.command === "dev" };
}
