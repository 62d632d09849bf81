// Continuation: a program's fetch() as a subrequest that runs the rest of the route
// (src/proxy/request/modules/module_continuation.h).

import { send, type Call } from "./builtins/http";
import type { Link } from "./chain";
import { logLine } from "./console";
import { Kind } from "./exports";
import { receiverOf } from "./fields";
import { host, Level, Redirect } from "./host";
import type { Placement } from "./program_handlers";
import type { Response } from "./web/response";

// What the parent request runs itself, besides the functions before the program.
export const enum Parent {
    Responds = 1, // nothing: the program responds in the request phase
    Proxies, // the response phase
    Handles, // all requestModifiers: the program is a requestHandler
}

// A position is the program's last modifier, its module and a Parent in one number.
const lastModifierAt = (position: number): number => position >> 16;
const moduleAt = (position: number): number => (position & 0xffff) >> 2;
const parentAt = (position: number): Parent => position & 3;
const ANONYMOUS = 1 << 30; // SCRIPT_POSITION_ANONYMOUS

// Saves the request's state for fetchRest(), and returns the position.
export function saveRest(handle: number, placement: Placement, parent: Parent, strippedLength: number): number {
    const position = (placement.lastModifier << 16) | (placement.module << 2) | parent;
    host.saveContinuation(handle, position, strippedLength, parent !== Parent.Handles || placement.precedesHandler);
    return position;
}

export function fetchRest(handle: number, position: number, call: Call): Promise<Response> {
    return send({ ...call, redirect: call.redirect === Redirect.Error ? Redirect.Error : Redirect.Manual, routeOf: handle, position });
}

// A shared queue or cache may make any other call for another request.
const isFromClient = (handle: number, call: Call): boolean => call.owner === handle || receiverOf(call.headers) === handle;

export const isFromOtherClient = (handle: number, call: Call): boolean => receiverOf(call.headers) !== 0 && !isFromClient(handle, call);

const FIX = "pass the client's request, as in fetch(url, request), or use middleware() and its next()";

function onceWarning(text: string): (placement: Placement) => void {
    const warned = new WeakSet<Placement>();
    return (placement) => {
        if (!warned.has(placement)) logLine(Level.Warn, "", `fetch() of a bare URL ${text}: ${FIX}`);
        warned.add(placement);
    };
}

const warnOfIdentity = onceWarning("has the client's identity, even if a shared queue or cache calls it for another client");
const warnOfAnonymous = onceWarning("has no caller, so later modules cannot check one");

// Returns the result of the fetch that became the proxied request. Even a bare URL has the client's
// identity there. If the program responds without waiting for it, it may have been for another request.
export function checkProxiedFetch(handle: number, call: Call, placement: Placement, fetched: Promise<Response>, hasResponded: () => boolean): Promise<Response> {
    if (isFromClient(handle, call) || !host.hasIdentity(handle)) return fetched;
    warnOfIdentity(placement);
    return fetched.then((response) => {
        if (hasResponded()) throw new TypeError(`the program responded before its first fetch() of a URL ended: ${FIX}`);
        return response;
    });
}

// Like fetchRest(), but anonymous unless the call is made from the client's request.
export function continueRoute(handle: number, position: number, call: Call, placement: Placement): Promise<Response> {
    if (isFromClient(handle, call)) return fetchRest(handle, position, call);
    if (host.hasIdentity(handle)) {
        if (placement.needsCaller) throw new TypeError(`fetch() of a bare URL has no caller, which a later module or policy may need: ${FIX}`);
        if (placement.precedesModule) warnOfAnonymous(placement);
    }
    return fetchRest(handle, position | ANONYMOUS, call);
}

// Returns true if a continuation calls that function of a module: each that its parent does not call.
export function runsAt(position: number, kind: Kind, module: number, isProgram = false): boolean {
    const isLater = module > moduleAt(position);
    const parent = parentAt(position);
    if (kind === Kind.RequestModifier || kind === Kind.RequestFinished) return (isProgram ? isLater : module > lastModifierAt(position)) && parent !== Parent.Handles;
    if (kind === Kind.RequestHandler) return isLater || parent !== Parent.Handles;
    if (kind === Kind.ResponseModifier) return isLater && parent !== Parent.Handles;
    return isLater || parent !== Parent.Proxies || kind === Kind.FetchUpstream;
}

// Returns the part of a chain that a continuation runs, and enters its first module.
export function enterRest(handle: number, position: number, kind: Kind, chain: readonly Link[]): Link[] {
    const rest = chain.filter((link) => runsAt(position, kind, link.module, link.isProgram));
    if (rest[0] !== undefined && rest[0] !== chain[0]) host.enter(handle, rest[0].module);
    return rest;
}
