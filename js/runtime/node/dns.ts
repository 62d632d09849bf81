// node:dns: address, SRV and TXT lookups, for names that a socket of the namespace could connect to. A driver may share a lookup
// between requests, so callbacks run in the background of the module instance.

import type { ErrorOf, Wait } from "../../node/dns_records";
import { callIn, type Background } from "../background";
import { addWaiting, removeWaiting } from "../current";
import { host } from "../host";
import { isIP } from "../sockets/addresses";
import { codedError } from "../sockets/connection";
import type { Timer } from "../timer";
import { startTimer } from "../timers";
import { loadNode } from "./library";

interface Address {
    address: string;
    family: number;
}

type Options = { family?: number | string; all?: boolean; hints?: number; order?: string; verbatim?: boolean } | number | undefined;
type Start = (name: unknown, more?: never) => Promise<unknown>;
type Watch = (found: Promise<unknown[]>, errorOf: ErrorOf) => Promise<unknown[]>;
type Callback = (error: unknown, ...results: unknown[]) => void;

const UNSUPPORTED = [
    ...["resolveAny", "resolveCaa", "resolveCname", "resolveMx", "resolveNaptr", "resolveNs", "resolvePtr", "resolveSoa"],
    ...["reverse", "lookupService", "getServers", "setServers", "setLocalAddress"],
];
const V4MAPPED = 8;
const ERRORS = ["NODATA", "NOTFOUND", "NOTIMP", "SERVFAIL", "CONNREFUSED", "REFUSED", "TIMEOUT", "CANCELLED", "BADNAME", "BADRESP", "FORMERR"];

function unsupported(name: string): never {
    throw codedError("ERR_METHOD_NOT_IMPLEMENTED", `dns.${name} is not supported in modules`);
}

const waitIn = (background: Background): Wait => (start, errorOf) =>
    new Promise((resolve, reject) => {
        const { handle } = background.state();
        const fail = (text: string): void => {
            const space = text.indexOf(" "); // of "CODE reason"
            reject(errorOf(text.slice(0, space), text.slice(space + 1)));
        };
        const ticket = addWaiting(handle, { settle: (text) => resolve(text as string), fail });
        try {
            const cached = start(handle, ticket);
            if (cached === undefined) return;
            resolve(cached);
        } catch (error) {
            reject(errorOf("EACCES", (error as Error).message));
        }
        removeWaiting(handle, ticket);
    });

const errorsOf = (syscall: string, name: string): ErrorOf => (code, why) =>
    Object.assign(codedError(code, `${syscall} ${code} ${name}: ${why}`), { syscall, hostname: name });

// getaddrinfo only tells a missing name from a temporary failure.
const LOOKUP_CODES: Record<string, string | undefined> = { EACCES: "EACCES", EBADNAME: "ENOTFOUND", ENODATA: "ENOTFOUND", ENOTFOUND: "ENOTFOUND" };
const lookupErrors = (name: string): ErrorOf => (code, why) => errorsOf("getaddrinfo", name)(LOOKUP_CODES[code] ?? "EAI_AGAIN", why);

function addressesOf(background: Background, name: string, family: number, errorOf = lookupErrors(name)): Promise<Address[]> {
    if (isIP(name) !== 0) return Promise.resolve([{ address: name, family: isIP(name) }]);
    return waitIn(background)((handle, ticket) => host.lookup(handle, ticket, name), errorOf).then((text) => {
        const all = text.trim().split(" ").map((address) => ({ address, family: isIP(address) }));
        const found = all.filter((a) => family === 0 || a.family === family);
        if (found.length === 0) throw errorOf("ENODATA", `it has no IPv${family} address`);
        return found;
    });
}

const unsupportedFunctions = () => Object.fromEntries(UNSUPPORTED.map((name) => [name, () => unsupported(name)]));

// The functions that dns and a Resolver share. watch sees each lookup.
function resolveFunctions(background: Background, watch: Watch = (found) => found) {
    const resolve = (name: unknown, type = "A"): Promise<unknown[]> => {
        if (!["A", "AAAA", "SRV", "TXT"].includes(type)) unsupported(`resolve() of ${type} records`);
        const errorOf = errorsOf(`query${type.charAt(0)}${type.slice(1).toLowerCase()}`, String(name));
        const found =
            type === "SRV" || type === "TXT"
                ? loadNode<typeof import("../../node/dns_records")>("dnsRecords").resolveRecords(waitIn(background), String(name), type, errorOf)
                : addressesOf(background, String(name), type === "A" ? 4 : 6, errorOf).then((all) => all.map((a) => a.address));
        return watch(found, errorOf);
    };
    const of = (type: string) => (name: unknown, options?: { ttl?: boolean }) => (options?.ttl ? unsupported("resolve4() or resolve6() with ttl") : resolve(name, type));
    return { resolve, resolve4: of("A"), resolve6: of("AAAA"), resolveSrv: of("SRV"), resolveTxt: of("TXT") };
}

// Returns the milliseconds that a Resolver waits for all tries together; Infinity: the gateway's resolver decides.
function patienceOf({ timeout = -1, tries = 4 }: { timeout?: number; tries?: number }): number {
    for (const [name, value, least] of [["timeout", timeout, -1], ["tries", tries, 1]] as const)
        if (!Number.isInteger(value) || value < least) throw codedError("ERR_OUT_OF_RANGE", `the option ${name} must be an integer from ${least}, not ${String(value)}`, RangeError);
    return timeout > 0 ? timeout * tries : Infinity;
}

// adapt gives a function the style of node:dns or of node:dns/promises.
function resolverClass(background: Background, adapt: (start: Start) => unknown) {
    return class Resolver {
        readonly #pending = new Set<() => void>();
        readonly #patience: number;

        constructor(options?: object) {
            this.#patience = patienceOf(options ?? {});
            Object.assign(this, unsupportedFunctions());
            for (const [name, start] of Object.entries(resolveFunctions(background, (found, errorOf) => this.#watch(found, errorOf)))) Object.assign(this, { [name]: adapt(start) });
        }

        #watch(found: Promise<unknown[]>, errorOf: ErrorOf): Promise<unknown[]> {
            return new Promise((resolve, reject) => {
                const expire = (): void => reject(errorOf("ETIMEOUT", `no response after ${this.#patience} ms`));
                const cancel = (): void => reject(errorOf("ECANCELLED", "the query was cancelled"));
                let timer: Timer | undefined;
                this.#pending.add(cancel);
                void found.then(resolve, reject).then(() => {
                    timer?.stop();
                    this.#pending.delete(cancel);
                });
                if (this.#patience < Infinity) timer = callIn(background.state(), () => startTimer(expire, this.#patience));
            });
        }

        cancel(): void {
            for (const cancel of this.#pending) cancel();
        }
    };
}

export function makeDnsPromises(background: Background) {
    return {
        ...unsupportedFunctions(),
        ...resolveFunctions(background),
        lookup(name: unknown, options?: Options): Promise<Address | Address[] | undefined> {
            const { family = 0, all = false, hints = 0, verbatim = true, order = verbatim ? "verbatim" : "ipv4first" } = typeof options === "number" ? { family: options } : (options ?? {});
            const wanted = Number(String(family).replace("IPv", ""));
            const direction = ["ipv6first", "verbatim", "ipv4first"].indexOf(order) - 1;
            if (![0, 4, 6].includes(wanted) || direction < -1) throw codedError("ERR_INVALID_ARG_VALUE", "the option family or order is invalid", TypeError);
            if (wanted === 6 && (hints & V4MAPPED) !== 0) unsupported("V4MAPPED");
            return addressesOf(background, String(name), wanted).then((found) => {
                found.sort((a, b) => direction * (a.family - b.family));
                return all ? found : found[0];
            });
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
        ...Object.fromEntries(Object.entries({ ...resolveFunctions(background), lookup: promises.lookup }).map(([name, start]) => [name, withCallback(start)])),
        Resolver: resolverClass(background, withCallback),
        ADDRCONFIG: 32,
        ALL: 16,
        V4MAPPED,
    };
}
