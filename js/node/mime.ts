// MIMEType and MIMEParams of node:util.

import { IS_TOKEN, IS_VALUE, parseMime, serializeParameters } from "../shared/mime";
import { nodeError } from "./runtime";

const syntaxError = (part: string, text: string): Error => nodeError(TypeError, "ERR_INVALID_MIME_SYNTAX", `The MIME syntax for a ${part} in "${text}" is invalid`);

function checked(part: string, given: unknown, pattern = IS_TOKEN): string {
    const text = `${given as string}`;
    if (!pattern.test(text)) throw syntaxError(part, text);
    return text;
}

export class MIMEParams {
    readonly #values = new Map<string, string>();

    get(name: string): string | null {
        return this.#values.get(`${name}`) ?? null;
    }

    has(name: string): boolean {
        return this.#values.has(`${name}`);
    }

    set(name: unknown, value: unknown): void {
        this.#values.set(checked("parameter name", name), checked("parameter value", value, IS_VALUE));
    }

    delete(name: string): void {
        this.#values.delete(name);
    }

    entries(): IterableIterator<[string, string]> {
        return this.#values.entries();
    }

    keys(): IterableIterator<string> {
        return this.#values.keys();
    }

    values(): IterableIterator<string> {
        return this.#values.values();
    }

    [Symbol.iterator](): IterableIterator<[string, string]> {
        return this.entries();
    }

    toString(): string {
        return serializeParameters(this.#values).slice(1);
    }

    toJSON(): string {
        return this.toString();
    }
}

export class MIMEType {
    #type: string;
    #subtype: string;
    readonly #params = new MIMEParams();

    constructor(given: unknown) {
        const text = `${given as string}`;
        const parsed = parseMime(text);
        if (parsed === undefined) throw syntaxError("type or subtype", text);
        [this.#type, this.#subtype] = parsed.essence.split("/") as [string, string];
        for (const [name, value] of parsed.parameters) this.#params.set(name, value);
    }

    get type(): string {
        return this.#type;
    }

    set type(value: unknown) {
        this.#type = checked("type", value).toLowerCase();
    }

    get subtype(): string {
        return this.#subtype;
    }

    set subtype(value: unknown) {
        this.#subtype = checked("subtype", value).toLowerCase();
    }

    get essence(): string {
        return `${this.#type}/${this.#subtype}`;
    }

    get params(): MIMEParams {
        return this.#params;
    }

    toString(): string {
        return this.essence + serializeParameters(this.#params);
    }

    toJSON(): string {
        return this.toString();
    }
}
