// The HTTP API of a DNS provider.

import { getSecret } from "dgate/state";
import { shownUrl } from "./shown-url";

const QUOTED_MAX = 200;

export interface ApiOptions {
    url: string;
    timeoutSeconds: number;
}

// A response whose status is not 2xx.
export class StatusError extends Error {
    constructor(
        message: string,
        readonly status: number,
    ) {
        super(message);
    }
}

// Returns the name and its parents, longest first, without the top-level domain.
export function possibleZones(name: string): string[] {
    const labels = name.split(".");
    return labels.slice(0, -1).map((_, i) => labels.slice(i).join("."));
}

// Errors never quote the secret.
export function credential(secret: string): string {
    const value = (getSecret(secret) ?? "").trim();
    if (!/^[ -~]+$/.test(value)) throw new Error(`the secret ${secret} must be one line of ASCII text`);
    return value;
}

// The requests of one present() or cleanup(), which share the timeout.
export class Api {
    readonly #signal: AbortSignal;

    // explain() returns the message in the body of an error response. Errors leave out the texts in hidden.
    constructor(
        private readonly options: ApiOptions,
        private readonly hidden: string[],
        private readonly explain: (body: string) => string | undefined,
    ) {
        this.#signal = AbortSignal.timeout(Math.round(options.timeoutSeconds * 1000));
    }

    urlOf(path: string): URL {
        return new URL(this.options.url.replace(/\/$/, "") + path);
    }

    // Returns the body of a 2xx response. A redirect is an error, because it would take the credentials along.
    async send(method: string, path: string, headers: Record<string, string> | [string, string][], body?: string): Promise<string> {
        const { timeoutSeconds } = this.options;
        const url = shownUrl(this.options.url);
        let status: number;
        let text: string;
        try {
            const response = await fetch(this.urlOf(path), { method, headers, body, redirect: "manual", signal: this.#signal });
            status = response.status;
            text = await response.text();
        } catch (error) {
            throw new Error(this.#signal.aborted ? `${url} did not respond within ${timeoutSeconds} s` : `cannot reach the API: ${(error as Error).message}`, { cause: error });
        }
        if (status >= 200 && status < 300) return text;
        throw new StatusError(`${url} responded ${status}${this.#quote(text)}`, status);
    }

    // An empty response gives undefined.
    async json(method: string, path: string, headers: Record<string, string>, body?: object): Promise<unknown> {
        const text = await this.send(method, path, { ...headers, "Content-Type": "application/json" }, body && JSON.stringify(body));
        try {
            return text === "" ? undefined : JSON.parse(text);
        } catch {
            throw this.unexpected();
        }
    }

    unexpected(): Error {
        return new Error(`${shownUrl(this.options.url)} sent an unexpected response; is it the URL of the API?`);
    }

    #quote(body: string): string {
        let text = body;
        try {
            text = String(this.explain(body) ?? body);
        } catch {
            // A proxy's error page is quoted as it is.
        }
        for (const secret of this.hidden) text = text.replaceAll(secret, "***");
        text = text.replace(/[\s\p{Cc}]+/gu, " ").trim().slice(0, QUOTED_MAX);
        return text === "" ? "" : `: ${text}`;
    }
}
