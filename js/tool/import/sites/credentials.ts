// Replaces the credentials of the source with environment variables and secrets.
import { isHidden } from "../../hidden_values";
import type { Fields } from "../model";
import type { Report } from "../report";
import { environment, MARK } from "../template";

const STORED = `${MARK}stored `;

/** Returns the text that stands for a secret or a private collection. No label can contain it. */
export function stored(name: string): string {
    return STORED + name + MARK;
}

export function storedName(value = ""): string | undefined {
    return value.startsWith(STORED) ? value.slice(STORED.length, -1) : undefined;
}

export function isCredential(name: string, value: string): boolean {
    if (storedName(value) !== undefined) return true;
    return isHidden(name, value) && !/^((Bearer|Basic|Token) )?\W*$/i.test(value);
}

export class Credentials {
    readonly secrets: Fields[] = [];
    readonly #names = new Map<string, string>();
    readonly #counts = new Map<string, number>();
    readonly #stored = new Set<string>();
    readonly #variables = new Set<string>();

    constructor(readonly report: Report) {}

    #nameOf(label: string, value: string): string {
        const base = label
            .toUpperCase()
            .replace(/[^A-Z\d]+/g, "_")
            .replace(/^(?![A-Z])/, "X")
            .slice(0, 80);
        const key = `${base} ${value}`;
        if (!this.#names.has(key)) {
            const count = (this.#counts.get(base) ?? 0) + 1;
            this.#counts.set(base, count);
            this.#names.set(key, count === 1 ? base : `${base}__${count}`);
        }
        return this.#names.get(key)!;
    }

    /** Returns the text that stands for the value. */
    variable(at: string, label: string, value: string, what = `the value of ${label}`): string {
        if (value.includes(MARK)) return value;
        const name = this.#nameOf(label, value);
        this.report.note(at, `${what} is not copied: set the environment variable ${name} to it`);
        this.#variables.add(name);
        return environment(name);
    }

    /** Whether variable() has made this name. */
    isVariable(name: string): boolean {
        return this.#variables.has(name);
    }

    /** Returns the name of a secret with the value. */
    secret(at: string, label: string, value: string): string {
        const name = this.#nameOf(label, value).toLowerCase().replaceAll("_", "-");
        const data = this.variable(at, label, value);
        if (!this.#stored.has(name)) this.secrets.push({ name, data });
        this.#stored.add(name);
        return name;
    }
}
