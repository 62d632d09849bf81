// The trial: the output without what depends on the machine that will run it, so that any machine can check it.
import type { Fields, Value } from "../model";
import { replaceEnvironment } from "../template";
import type { Credentials } from "./credentials";

const HASH = "$2b$04$......................q1Qh1SOzLMcIQ1O3fO9Jh0Oa1bHkJZe";
const LOCAL_KEYS = ["keyFile", "clientCaFile", "clientCert", "tlsCaFile", "tlsCertFile", "tlsKeyFile"];

/** Stands in for credentials and files. Different password files stay different guards. */
class StandIns {
    readonly #files = new Map<Value, string>();
    /** Whether a value has had a variable of the source, which may be anything. */
    hasUnknown = false;

    constructor(readonly credentials: Credentials) {}

    #text(text: string): string {
        return replaceEnvironment(text.split("${").join("$${"), (name) => {
            this.hasUnknown ||= !this.credentials.isVariable(name);
            return name;
        });
    }

    #member(key: string, value: Value): [string, Value] {
        if (key === "usersFile" && value !== undefined) {
            if (!this.#files.has(value)) this.#files.set(value, `user${this.#files.size}`);
            return ["users", { [this.#files.get(value)!]: HASH }];
        }
        if (key === "certFile") return ["acme", false];
        if (key === "users" && typeof value === "object")
            return [key, Object.fromEntries(Object.keys(value).map((user) => [user, HASH]))];
        return [this.#text(key), this.of(value)];
    }

    of(value: Value): Value {
        if (typeof value !== "object") return typeof value === "string" ? this.#text(value) : value;
        if (Array.isArray(value)) return value.map((item) => this.of(item));
        const members = Object.entries(value).filter(([key, member]) => member !== undefined && !LOCAL_KEYS.includes(key));
        return Object.fromEntries(members.map(([key, member]) => this.#member(key, member)));
    }
}

/** Returns a server's file as JSON, or undefined if each site has a variable of the source. */
export function trialOf({ proxy = {}, sites, namespaces, secrets }: Fields, credentials: Credentials): string | undefined {
    const known = Object.entries(sites as Fields).flatMap(([key, site]) => {
        const standIns = new StandIns(credentials);
        const copy = standIns.of({ [key]: site }) as Fields;
        return standIns.hasUnknown ? [] : Object.entries(copy);
    });
    if (known.length === 0) return undefined;
    const isPortable = ([key, value]: [string, Value]): boolean => {
        const standIns = new StandIns(credentials);
        standIns.of(value);
        return key !== "host" && !standIns.hasUnknown;
    };
    const settings = Object.fromEntries(Object.entries(proxy as Fields).filter(isPortable));
    return JSON.stringify({
        ...(new StandIns(credentials).of({ proxy: settings, namespaces, secrets }) as Fields),
        sites: Object.fromEntries(known),
        storage: { type: "memory" },
        sandbox: { mode: "off" },
    });
}
