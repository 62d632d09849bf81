// Lost guards: requests that the old side keeps out and the new one lets in.

import { ask } from "dgate/tool";
import { listOf, type Fields } from "../offline/resources";
import { asInsider } from "./policy_probes";
import { observe, type Observation, type Probe } from "./probe";

// From the policy table (src/config/model/policies/guard_settings.h), and the roles in the field tables.
export interface GuardFields {
    policies: string[]; // those that decide who gets in, in the order in which they run
    modules: string[]; // the paths of their fields that name a module
    secrets: string[]; // likewise, a secret that verifies callers
    collections: string[]; // likewise, the callers' credentials
    matching: string[]; // the route fields that select requests
    trusting: string[]; // the listener fields that say who may name a client's address
    clientCert: string[]; // those that say which client certificates are trusted; domains have them too
}

// Set once, from the tool's input.
export const guardFields: GuardFields = { policies: [], modules: [], secrets: [], collections: [], matching: [], trusting: [], clientCert: [] };

// Rejections outside of policies and modules, by error code.
const SERVER_GUARDS: Record<string, string> = {
    ambiguous_path: "the guard against other spellings",
    client_certificate_required: "clientCa",
    misdirected_request: "clientCa",
    path_guarded: "the guard of another route",
};

const ENDINGS = ["rejected", "responded", "failed"];

const lastStep = ({ trace }: Observation) => trace.steps.find((step) => step.type !== "fetch" && ENDINGS.includes(step.outcome));

// Returns the name of the guard that kept the request out.
export function rejectingGuard(seen: Observation): string | undefined {
    const step = lastStep(seen);
    const status = Number(seen.aspects.status);
    const isDenied = status === 401 || status === 403;
    if (step === undefined || step.type === "attempt" || status === 429) return undefined;
    if (step.type === "module") {
        const isGuard = listOf<Fields>(seen.route?.guards).some((guard) => (guard.name ?? guard) === step.name);
        const hasEndedEarly = step.phase === "requestModifier" && status >= 400;
        return isDenied || isGuard || hasEndedEarly ? `module ${step.name}` : undefined;
    }
    if (step.type !== "policy") return SERVER_GUARDS[step.code ?? ""] ?? (isDenied ? step.code : undefined);
    if (guardFields.policies.some((name) => step.name.startsWith(name))) return step.name;
    return step.name === "respond" && status >= 400 && status < 500 ? "respond" : undefined;
}

// Returns true if the request got as far as the route's content, whether or not that exists.
export function isAdmitted(seen: Observation): boolean {
    const step = lastStep(seen);
    if (seen.route === undefined || rejectingGuard(seen) !== undefined) return false;
    if (step === undefined) return !String(seen.aspects.status).startsWith("3");
    if (step.type === "route" || step.type === "limits" || seen.aspects.status === 413) return false;
    if (step.type === "gateway") return step.outcome === "failed";
    return step.type !== "policy" || !(step.name === "redirect" || step.name === "cors" || (step.name === "respond" && Number(seen.aspects.status) >= 400));
}

// A request that a later one rejects has passed the earlier ones.
const rankOf = (guard: string | undefined): number => [...guardFields.policies, "module"].findIndex((name) => guard?.startsWith(name));

export const labelOf = (guard: string, { route }: Pick<Observation, "route">): string =>
    route === undefined || guard.startsWith("the ") ? guard : `${guard} of ${listOf(route.paths).slice(0, 3).join(", ")}`;

export const isSameForward = ({ aspects: a }: Observation, { aspects: b }: Observation): boolean => a.upstream === b.upstream && a.upstreamPath === b.upstreamPath;

// A rewrite may reach a path of the upstream that the old side kept this client from.
async function bypassedGuard(probe: Probe, before: Observation, after: Observation): Promise<string | undefined> {
    const direct = { ...probe, url: `${/^\w+:\/\/[^/]*/.exec(probe.url)?.[0]}${after.aspects.upstreamPath}`, repeat: 1 };
    if (after.aspects.upstream === undefined || direct.url === probe.url || isSameForward(before, after)) return undefined;
    const seen = await observe(before.side, direct);
    const guard = rejectingGuard(seen);
    if (guard === undefined) return undefined;
    return isSameForward(await observe(before.side, asInsider(direct, seen.side, seen.route)), after) ? labelOf(guard, seen) : undefined;
}

// Returns a guard that the probe now gets past, such as "access of /admin/**".
export async function lostGuard(probe: Probe, before: Observation, after: Observation): Promise<string | undefined> {
    const guard = rejectingGuard(before);
    if (guard === undefined) return bypassedGuard(probe, before, after);
    const getsFurther = rankOf(guard) >= 0 && rankOf(rejectingGuard(after)) > rankOf(guard);
    return isAdmitted(after) || getsFurther ? labelOf(guard, before) : undefined;
}

// Returns a restriction that only the old route has, as the warnings about guard gaps define it. No probe may violate it,
// as with a guard module that rejects few requests.
export async function lostRestriction(before: Observation, after: Observation): Promise<string | undefined> {
    const describe = ({ side, route }: Observation): object => ({ route, namespace: side.namespaceOf(route as Fields) });
    const lost = (await ask({ op: "tool", before: describe(before), after: describe(after) })) as string | null;
    if (lost === null) throw new Error(`the guards of route ${before.route?.name} cannot be read`);
    return lost === "" ? undefined : labelOf(lost.replace(/^guards /, "module "), before);
}
