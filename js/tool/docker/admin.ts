// The admin API, as the editor of one namespace.
import { call, Outage } from "./host";

/** The gateway rejects the request itself, so a repeat would fail too. */
export class Rejection extends Outage {
    constructor(
        readonly status: number,
        message: string,
        /** The error code that belongs to the message. */
        readonly code?: string,
    ) {
        super(message);
    }
}

interface Caller {
    author: string;
    roles: Record<string, string>;
}

export class Admin {
    /** Absent until the login, and after a 401. */
    tokenName?: string;
    #issued?: string;

    constructor(readonly namespace: string) {}

    #request<T>(method: string, path: string, body?: unknown): T {
        const response = call("admin", { method, path: `/api/v1/${path}`, body, token: this.#issued });
        const { status } = response;
        if (status < 300 && response.body) return response.body.data as T;
        if (status === 401) this.tokenName = this.#issued = undefined;
        const message = response.body?.error ?? "no message";
        const code = response.body?.errors?.[0]?.code ?? response.body?.code;
        if ([400, 403, 404, 409, 413, 422].includes(status)) throw new Rejection(status, message, code);
        throw new Outage(`the gateway responds ${status}: ${message}`);
    }

    /** Only a role that ends at the namespace keeps labels from the hosts and services of others. */
    login(): void {
        if (this.tokenName !== undefined) return;
        const { author, roles } = this.#request<Caller>("GET", "whoami");
        const wanted = { [this.namespace]: "editor" };
        if (author.startsWith("token:") && JSON.stringify(roles) === JSON.stringify(wanted)) {
            this.tokenName = author.slice("token:".length);
            return;
        }
        if (roles["*"] !== "admin")
            throw new Outage(`${author} is neither a token with only the role ${this.namespace}:editor, nor a global admin`);
        const name = `docker:${this.namespace}`;
        unlessMissing(() => this.#request("DELETE", `token/${encodeURIComponent(name)}`));
        this.#issued = this.#request<{ token: string }>("PUT", "token", { name, roles: wanted }).token;
        this.tokenName = name;
    }

    send<T>(method: string, path: string, body?: unknown): T {
        return this.#request(
            method,
            `${path}${path.includes("?") ? "&" : "?"}namespace=${encodeURIComponent(this.namespace)}`,
            body,
        );
    }

    namespaceTags(): string[] {
        const found = unlessMissing(() =>
            this.#request<{ tags?: string[] }>("GET", `namespace/${encodeURIComponent(this.namespace)}`),
        );
        if (found === undefined) throw new Outage(`the namespace ${this.namespace} does not exist: add it to the server's file`);
        return found.tags ?? [];
    }
}

export function unlessMissing<T>(send: () => T): T | undefined {
    try {
        return send();
    } catch (error) {
        if (error instanceof Rejection && error.status === 404) return undefined;
        throw error;
    }
}
