// The times of a background job's failure, and the button that repeats a failed ACME order.
import type { JSX } from 'preact';
import { call, canWrite, encodePath } from './api.js';
import { notify } from './components.js';
import { ago, timeLeft } from './format.js';

export interface JobFailure {
    failedAt?: string;
    nextAttemptAt?: string;
}

function nextAttempt(time: string | undefined): string {
    if (time === undefined) return 'no attempt is planned';
    return Date.parse(time) > Date.now() ? `next attempt ${timeLeft(time)}` : 'the next attempt is due';
}

export function Attempts({ of }: { of: JobFailure }): JSX.Element {
    return <><span title={of.failedAt}>failed{of.failedAt && ` ${ago(of.failedAt)}`}</span>; <span title={of.nextAttemptAt}>{nextAttempt(of.nextAttemptAt)}</span></>;
}

export function RetryOrder({ namespace, name }: { namespace: string; name: string }): JSX.Element | null {
    const retry = (): Promise<void> => call('POST', `domain/${encodePath(namespace, name)}/retry`)
        .then(() => notify(`The order for ${name} starts now.`), (error: unknown) => notify(`The order for ${name} was not retried.`, [(error as Error).message]));
    return canWrite(namespace) ? <button type="button" onClick={retry} aria-label={`Retry now: ${name}`}>Retry now</button> : null;
}
