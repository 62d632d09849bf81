// The trial: the output without what depends on the machine that will run it, so that any machine can check it.
import type { Fields, Value } from "../import/model";
import { MARK } from "../import/template";

function hasVariable(value: Value): boolean {
    return typeof value === "object" ? Object.values(value).some(hasVariable) : String(value).includes(MARK);
}

/** A variable may be anything, so its entry cannot be checked. */
function withoutVariables(entries: Value): Value[] | undefined {
    return (entries as Value[] | undefined)?.filter((entry) => !hasVariable(entry));
}

/** Returns a server's file as JSON. */
export function trialOf({ acme, proxy, listeners, namespaces, domains, secrets, collections, documents }: Fields): string {
    const file: Fields = {
        acme: hasVariable(acme) ? undefined : acme,
        proxy: Object.fromEntries(Object.entries(proxy as Fields).filter(([key, value]) => key !== "host" && !hasVariable(value))),
        listeners: withoutVariables(listeners),
        namespaces: (namespaces as Fields[]).map((namespace) => ({ ...namespace, tags: withoutVariables(namespace.tags) })),
        domains: withoutVariables(domains),
        secrets: (secrets as Fields[] | undefined)?.map((secret) => (hasVariable(secret.data) ? { ...secret, data: "stand-in" } : secret)),
        collections,
        documents: withoutVariables(documents),
        storage: { type: "memory" },
        sandbox: { mode: "off" },
    };
    return JSON.stringify(file, (_, value: Value) => (typeof value === "string" ? value.replace(/\$(?=[{(])/g, "$$$$") : value));
}
