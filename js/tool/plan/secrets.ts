// Keeps secrets out of a report. Both gateways have placeholders for stored secrets, so that no module can show them.

import { escapeRegExp } from "../../shared/escape_regexp";
import { isHidden } from "../hidden_values";

export const PLACEHOLDER = "dgatePlanPlaceholder".padEnd(88, "A");
export const HIDDEN = "**redacted**";

const VARIABLE_MIN = 4; // shorter values occur everywhere
const TOKEN = /[a-z\d]{20,}/gi; // as in the URL of a webhook
const PUBLIC_HEADER = /^(access-control-.*|www-authenticate|content-(type|encoding)|cache-control|vary|allow|host|x-forwarded-.*|x-frame-options)$/;

// A request shows the path and the query of a URL apart from its origin.
function partsOf(secret: string): string[] {
    const rest = secret.replace(/^(\w+:\/\/[^/?]*|[\w.-]+:\d+(?=\/))/, "");
    const parts = rest.split(/[?&](?:[^=&]*=)?/).map((part) => part.replace(/^\/|[/*]+$/g, ""));
    return [secret, ...parts, ...(secret.match(TOKEN) ?? [])].filter((part) => part.length >= VARIABLE_MIN);
}

export class Secrets {
    readonly #values: string[];
    readonly #credentials: string[];

    // secrets are hidden everywhere: the secret variables, and the hidden fields that came from one.
    constructor(variables: Record<string, string>, secrets: string[]) {
        this.#values = Object.values(variables).filter((value) => value.length >= VARIABLE_MIN);
        this.#credentials = secrets.flatMap(partsOf);
    }

    // If a route's new paths have a secret, the segments that they lost may be its old value.
    addReplaced(before: string[] = [], after: string[] = []): void {
        if (after.every((path) => this.text(path) === path)) return;
        const segments = (paths: string[]): string[] => paths.flatMap((path) => path.split("/"));
        this.#credentials.push(...segments(before).filter((segment) => !segments(after).includes(segment)).flatMap(partsOf));
    }

    // Masks credential variables, also where a probe or the gateway has changed their spelling.
    text(text: string): string {
        const spellings = this.#credentials
            .flatMap((value) => [value, encodeURI(value), encodeURIComponent(value)])
            .sort((a, b) => b.length - a.length)
            .map(escapeRegExp);
        return text.replace(new RegExp([`${PLACEHOLDER}\\w*`, ...spellings].join("|"), "gi"), HIDDEN);
    }

    // isOpaque: the value may come from a module or from a real request.
    #isSecret(name: string, value: string, isOpaque: boolean): boolean {
        return isOpaque || isHidden(name, value) || this.#values.some((variable) => value.includes(variable));
    }

    url(url: string, isOpaque: boolean): string {
        const parameter = (whole: string, name: string | undefined, value: string): string =>
            this.#isSecret(name?.slice(0, -1) ?? "", value, isOpaque) ? `${name ?? ""}${HIDDEN}` : whole;
        return this.text(url.replace(/\/\/[^/@]*@/, `//${HIDDEN}@`).replace(/(?<=[?&])([^=&]*=)?([^&]+)/g, parameter));
    }

    header(name: string, value: string, isOpaque: boolean): string {
        if (isHidden(name, value)) return HIDDEN;
        if (name === "location" || PUBLIC_HEADER.test(name)) return this.url(value, isOpaque);
        return this.#isSecret(name, value, isOpaque) ? HIDDEN : this.url(value, false);
    }
}
