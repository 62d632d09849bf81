// The global scheduler of Cloudflare Workers. Like sleep(), a wait ends with its request.

import { isLate, lateResult } from "../request_end";
import { startTimer } from "../timers";
import { requireSignal } from "./request";

function wait(ms: unknown, options?: { signal?: unknown } | null): Promise<void> {
    if (isLate()) return lateResult();
    return new Promise((resolve, reject) => {
        const signal = requireSignal(options?.signal);
        if (signal?.aborted === true) throw signal.reason;
        const abort = (): void => {
            timer.stop();
            reject(signal?.reason as Error);
        };
        const end = (error?: Error): void => {
            signal?.removeEventListener("abort", abort);
            if (error === undefined) resolve();
            else reject(error);
        };
        const timer = startTimer(end, ms, end);
        signal?.addEventListener("abort", abort);
    });
}

export const scheduler = { wait };
