// Scheduled runs in tests.

import { fakeFailure, moduleName } from "./route";
import { ask } from "./tool";

interface Options {
    cron?: string;
    scheduledTime?: number | Date;
}

// Calls the module's scheduled() as a server does. Rejects if the run fails.
export async function scheduled(module: unknown, options: Options = {}): Promise<void> {
    const { cron = "", scheduledTime = Date.now() } = options;
    const time = new Date(scheduledTime).getTime();
    if (typeof cron !== "string" || Number.isNaN(time)) throw new TypeError("scheduled() takes a string as cron, and a time as scheduledTime");
    const { error } = await ask<{ error: string | null }>({ op: "scheduled", modules: [moduleName(module)], cron, scheduledTime: time });
    const failure = fakeFailure() ?? (error === null ? undefined : new Error(error));
    if (failure !== undefined) throw failure;
}
