// Host phase: one call of the host into the layers of a request. Most end before that call returns, and so need no promise.

import type { Response } from "../web/response";

export interface Resolvers<T> {
    resolve(value: T): void;
    reject(reason: unknown): void;
}

type Result = Response | undefined; // undefined: the host goes on with its own message

// Without class fields, for the same reason as RequestState.
export class HostPhase implements Resolvers<Result> {
    declare isLeft: boolean; // it has ended without a Response or a failure
    declare private ended: Promise<Result> | undefined; // in another way, before anybody waited
    declare private waiting: Resolvers<Result> | undefined;

    constructor() {
        this.isLeft = false;
        this.ended = undefined;
        this.waiting = undefined;
    }

    resolve(result: Result): void {
        if (this.waiting !== undefined) this.waiting.resolve(result);
        else if (result === undefined) this.isLeft = true;
        else this.ended = Promise.resolve(result);
    }

    reject(reason: unknown): void {
        if (this.waiting !== undefined) return this.waiting.reject(reason);
        this.ended = Promise.reject(reason as Error);
        this.ended.catch(() => {}); // a limit may end the call before it waits
    }

    // Called at most once.
    wait(): Promise<Result> {
        if (this.isLeft) return Promise.resolve(undefined);
        return this.ended ?? new Promise((resolve, reject) => (this.waiting = { resolve, reject }));
    }
}
