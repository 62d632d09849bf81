// Typed access to a table of a wrangler file. Errors name the file and the key.

export class ProjectError extends Error {
    constructor(
        readonly file: string,
        message: string,
    ) {
        super(message);
    }
}

export type Table = Record<string, unknown>;

export const isTable = (value: unknown): value is Table => typeof value === "object" && value !== null && !Array.isArray(value);

export class Section {
    constructor(
        readonly values: Table,
        readonly file: string,
        private readonly prefix = "",
    ) {}

    get keys(): string[] {
        return Object.keys(this.values);
    }

    fail(key: string, text: string): never {
        throw new ProjectError(this.file, `${this.prefix}${key}: ${text}`);
    }

    allow(...keys: string[]): this {
        for (const key of this.keys) if (!keys.includes(key)) this.fail(key, `unknown key; the keys are ${keys.join(", ")}`);
        return this;
    }

    // An empty string counts as absent, as in the templates of Wrangler 1.
    text(key: string): string | undefined {
        const value = this.values[key] ?? "";
        return typeof value === "string" ? value || undefined : this.fail(key, "expected a string");
    }

    required(key: string): string {
        return this.text(key) ?? this.fail(key, "is required");
    }

    choice<T extends string>(key: string, choices: readonly T[]): T | undefined {
        const value = this.text(key) as T | undefined;
        return value === undefined || choices.includes(value) ? value : this.fail(key, `expected one of ${choices.join(", ")}`);
    }

    list(key: string): unknown[] {
        const value = this.values[key] ?? [];
        return Array.isArray(value) ? value : this.fail(key, "expected a list");
    }

    texts(key: string): string[] {
        return this.list(key).map((value) => (typeof value === "string" ? value : this.fail(key, "expected a list of strings")));
    }

    section(key: string, value = this.values[key] ?? {}): Section {
        return isTable(value) ? new Section(value, this.file, `${this.prefix}${key}.`) : this.fail(key, "expected a table");
    }

    sections(key: string): Section[] {
        return this.list(key).map((value, i) => this.section(`${key}[${i}]`, value as Table));
    }
}
