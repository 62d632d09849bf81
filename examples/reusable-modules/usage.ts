// Counts the requests of a route by outcome. Each route names its own counter.
import type { Context, Outcome } from "dgate";
import { increment } from "dgate/storage";

interface Options {
    counter: string;
}

export async function requestFinished(ctx: Context<Options>, outcome: Outcome): Promise<void> {
    const total = await increment(`${ctx.options.counter}:${outcome.status}`);
    console.log(`${ctx.options.counter}: ${total} with status ${outcome.status}`);
}
