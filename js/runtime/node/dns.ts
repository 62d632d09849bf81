// node:dns: address lookups, for names that a socket of the namespace could connect to. A driver may share a lookup
// between requests, so callbacks run in the background of the module instance.

import { callIn, type Background } from "../background";
import { addWaiting, removeWaiting } from "../current";
import { host } from "../host";
import { isIP } from "../sockets/addresses";
import { codedError } from "../sockets/connection";

interface Address {
    address: string;
    family: number;
}

type Options = { family?: number | string; all?: boolean } | number | undefined;
type Start = (name: unknown, more?: never) => Promise<unknown>;
type Callback = (error: unknown, ...results: unknown[]) => void;

const UNSUPPORTED = [
    ...["resolveAny", "resolveCaa", "resolveCname", "resolveMx", "resolveNaptr", "resolveNs", "resolvePtr", "resolveSoa", "resolveSrv", "resolveTxt"],
    ...["reverse", "lookupService", "getServers", "setServers"],
];
const ERRORS = ["NODATA", "NOTFOUND", "NOTIMP", "SERVFAIL", "CONNREFUSED", "REFUSED", "TIMEOUT", "CANCELLED"];

function unsupported(name: string): never {
    throw codedError("ERR_METHOD_NOT_IMPLEMENTED", `dns.${name} is not supported in modules`);
}

function query(background: Background, name: string): Promise<string> {
    return new Promise((resolve, reject) => {
        const { handle } = background.state();
        const fail = (code: string, why: string): void =>
            reject(Object.assign(codedError(code, `getaddrinfo ${code} ${name}: ${why}`), { syscall: "getaddrinfo", hostname: name }));
        const ticket = addWaiting(handle, { settle: (text) => resolve(text as string), fail: (why) => fail("ENOTFOUND", why) });
        try {
            const cached = host.lookup(handle, ticket, name);
            if (cached === undefined) return;
            resolve(cached);
        } catch (error) {
            fail("EACCES", (error as Error).message);
        }
        removeWaiting(handle, ticket);
    });
}

function addressesOf(background: Background, name: string, family: number): Promise<Address[]> {
    if (isIP(name) !== 0) return Promise.resolve([{ address: name, family: isIP(name) }]);
    return query(background, name).then((text) => {
        const all = text.trim().split(" ").map((address) => ({ address, family: isIP(address) }));
        const found = all.filter((a) => family === 0 || a.family === family);
        if (found.length === 0) throw codedError("ENOTFOUND", `getaddrinfo ENOTFOUND ${name}: it has no IPv${family} address`);
        return found;
    });
}

const unsupportedFunctions = () => Object.fromEntries(UNSUPPORTED.map((name) => [name, () => unsupported(name)]));

// The functions that dns and a Resolver share. watch sees each lookup.
function resolveFunctions(background: Background, watch = (found: Promise<Address[]>) => found) {
    const resolveFamily = (family: number) => (name: unknown) => watch(addressesOf(background, String(name), family)).then((all) => all.map((a) => a.address));
    return {
        resolve4: resolveFamily(4),
        resolve6: resolveFamily(6),
        resolve: (name: unknown, type = "A") => (type === "A" || type === "AAAA" ? resolveFamily(type === "A" ? 4 : 6)(name) : unsupported(`resolve() of ${type} records`)),
    };
}

// adapt gives a function the style of node:dns or of node:dns/promises.
function resolverClass(background: Background, adapt: (start: Start) => unknown) {
    return class Resolver {
        readonly #pending = new Set<(error: Error) => void>();

        constructor() {
            Object.assign(this, unsupportedFunctions());
            for (const [name, start] of Object.entries(resolveFunctions(background, (found) => this.#watch(found)))) Object.assign(this, { [name]: adapt(start) });
        }

        #watch(found: Promise<Address[]>): Promise<Address[]> {
            return new Promise((resolve, reject) => {
                this.#pending.add(reject);
                void found.then(resolve, reject).then(() => this.#pending.delete(reject));
            });
        }

        cancel(): void {
            for (const reject of this.#pending) reject(codedError("ECANCELLED", "the DNS query was cancelled"));
        }
    };
}

export function makeDnsPromises(background: Background) {
    return {
        ...unsupportedFunctions(),
        ...resolveFunctions(background),
        lookup(name: unknown, options?: Options): Promise<Address | Address[] | undefined> {
            const { family = 0, all = false } = typeof options === "number" ? { family: options } : (options ?? {});
            return addressesOf(background, String(name), Number(String(family).replace("IPv", ""))).then((found) => (all ? found : found[0]));
        },
        Resolver: resolverClass(background, (start) => start),
        ...Object.fromEntries(ERRORS.map((name) => [name, `E${name}`])),
    };
}

export function makeDns(background: Background): object {
    const promises = background.builtin(makeDnsPromises);
    const withCallback = (start: Start) => {
        const call = (name: unknown, ...rest: unknown[]): void => {
            const done = rest.pop() as Callback;
            if (typeof done !== "function") throw codedError("ERR_INVALID_ARG_TYPE", "the last argument must be a callback", TypeError);
            const succeed = (result: unknown): void => (Array.isArray(result) ? done(null, result) : done(null, (result as Address).address, (result as Address).family));
            callIn(background.state(), () => void start(name, rest[0] as never).then(succeed, done));
        };
        return Object.defineProperty(call, Symbol.for("nodejs.util.promisify.custom"), { value: start });
    };
    return {
        ...promises,
        promises,
        lookup: withCallback(promises.lookup),
        resolve: withCallback(promises.resolve),
        resolve4: withCallback(promises.resolve4),
        resolve6: withCallback(promises.resolve6),
        Resolver: resolverClass(background, withCallback),
        ADDRCONFIG: 32,
        ALL: 16,
        V4MAPPED: 8,
    };
}
