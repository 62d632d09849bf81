// dgate/quota: books units in the quotas of the current request's route (src/script/script_quotas.h).

import { requireCurrent, requireOwner } from "../current";
import { host } from "../host";

const enum Failure {
    Exceeded = -1,
    Unavailable = -2,
    Unknown = -3,
    TooMany = -4,
}

interface Reservation {
    ok: boolean;
    code?: string;
    retryAfter: number;
    settle(actual: number): void;
}

function checkAmount(what: string, n: unknown): number {
    if (typeof n === "number" && n >= 0 && n <= 2 ** 50 && n % 1 === 0) return n;
    throw new RangeError(`${what} takes an integer from 0 to 2^50, not ${typeof n === "number" ? n : typeof n}`);
}

function list(): { name: string; unit: string }[] {
    return JSON.parse(host.quotaList(requireCurrent("quota.list()"))) as { name: string; unit: string }[];
}

function reserve(name: unknown, amount: unknown): Reservation {
    const handle = requireCurrent("quota.reserve()");
    if (typeof name !== "string") throw new TypeError("quota.reserve() takes the name of a quota");
    const id: Failure = host.quotaReserve(handle, name, checkAmount("quota.reserve()", amount));
    if (id === Failure.Unknown) throw new TypeError(`the route has no quota "${name}" with the unit tokens, cost or units`);
    if (id === Failure.TooMany) throw new RangeError("a request may have at most 64 reservations");
    const ok = id !== Failure.Exceeded && id !== Failure.Unavailable;
    const settle = (actual: unknown): void => {
        requireOwner(handle, "the reservation");
        const n = checkAmount("settle()", actual);
        if (ok) host.quotaSettle(handle, id, n);
    };
    if (ok) return { ok, retryAfter: 0, settle };
    return { ok, code: id === Failure.Exceeded ? "quota_exceeded" : "quota_unavailable", retryAfter: host.quotaRetryAfter(handle), settle };
}

export const quotaModule = { quota: Object.freeze({ list, reserve }), list, reserve };
