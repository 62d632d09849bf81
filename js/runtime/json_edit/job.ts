// Jobs of the host's JSON index (src/script/host/host_json_edit.c): their pauses and failures.

import { resume } from "../async_context";
import { currentContext } from "../current";
import { sleep } from "../timers";

// enum json_index_status, negated.
export const enum Problem {
    Invalid = -2,
    TooComplex = -3,
    TooLarge = -4,
}

export class JobError extends Error {
    constructor(readonly problem: Problem) {
        super(problem === Problem.TooLarge ? "is too large" : problem === Problem.Invalid ? "is not valid JSON" : "is nested too deeply, or repeats a name too often");
    }
}

export function requireResult<T extends object>(result: T | number): T {
    if (typeof result === "number") throw new JobError(result);
    return result;
}

async function finishJob<T extends object>(step: (id: number) => T | number, id: number): Promise<T> {
    const saved = currentContext();
    for (;;) {
        resume(await sleep(0), saved);
        const result = step(id);
        if (result !== id) return requireResult(result);
    }
}

// step handles one slice of a text. The worker serves other requests between slices.
export function runJob<T extends object>(step: (id: number) => T | number): T | Promise<T> {
    const result = step(0);
    return typeof result === "number" && result > 0 ? finishJob(step, result) : requireResult(result);
}
