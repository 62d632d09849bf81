// Tokens with the changes that handlers have made. Names and values are binary strings.

import type { Source } from "../web/pump";
import type { Charset } from "./charset";
import { lowerAscii, parseAttributes, type Attribute } from "./tokenizer";

export const enum Namespace {
    Html,
    Svg,
    MathMl,
}

// A binary string, or a stream of UTF-8.
export type Piece = string | { readonly source: Source; readonly isHtml: boolean };

export class Changes {
    before: Piece[] = [];
    after: Piece[] = [];
    replacement: Piece = "";
    isRemoved = false;

    around(source: string): Piece[] {
        return [...this.before, this.isRemoved ? this.replacement : source, ...this.after];
    }
}

export function escapeText(text: string): string {
    return text.replace(/[<>&]/g, (c) => (c === "<" ? "&lt;" : c === ">" ? "&gt;" : "&amp;"));
}

export class StartTag {
    readonly name: string; // in lower case
    namespace = Namespace.Html;
    isChanged = false;
    position = 0; // among its siblings, from 1
    typePosition = 0; // among those with its name
    #attributes: Attribute[] | undefined;

    constructor(
        public spelling: string,
        private readonly attributeSource: string,
        public isSelfClosing: boolean,
        readonly charset: Charset,
    ) {
        this.name = lowerAscii(spelling);
    }

    get attributes(): Attribute[] {
        return (this.#attributes ??= parseAttributes(this.attributeSource));
    }

    // name is in lower case, here and below.
    find(name: string): Attribute | undefined {
        for (const attribute of this.attributes) if (attribute.name.length === name.length && lowerAscii(attribute.name) === name) return attribute;
        return undefined;
    }

    set(name: string, value: string): void {
        const attribute = this.find(name);
        if (attribute === undefined) this.attributes.push({ name, value, source: undefined });
        else Object.assign(attribute, { value, source: undefined });
        this.isChanged = true;
    }

    // A browser would use a duplicate, so all go.
    remove(name: string): void {
        this.isChanged ||= this.find(name) !== undefined;
        this.#attributes = this.attributes.filter((attribute) => lowerAscii(attribute.name) !== name);
    }

    serialize(): string {
        let text = `<${this.spelling}`;
        for (const { name, value, source } of this.attributes) {
            // The attribute before a name with "=" would take that as its value.
            text += `${name.startsWith("=") ? " /" : " "}${source ?? `${name}="${value.replaceAll('"', "&quot;")}"`}`;
        }
        if (!this.isSelfClosing) return `${text}>`;
        return this.attributes.length > 0 ? `${text} />` : `${text}/>`;
    }
}
