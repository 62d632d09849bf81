// Tokens with the changes that handlers have made. Names and values are binary strings.

import type { Source } from "../web/pump";
import { lowerAscii } from "./charset";
import { Cell, type Scan } from "./scan";

export const enum Namespace {
    Html,
    Svg,
    MathMl,
}

interface Attribute {
    readonly name: string;
    value: string;
    source: string | undefined; // undefined: it was changed
}

const ATTRIBUTE_CELLS = 5; // struct html_attribute

// A binary string, or a stream of UTF-8.
export type Piece = string | { readonly source: Source; readonly isHtml: boolean };

export class Changes {
    declare before: Piece[];
    declare after: Piece[];
    declare replacement: Piece;
    declare isRemoved: boolean;

    constructor() {
        this.before = [];
        this.after = [];
        this.replacement = "";
        this.isRemoved = false;
    }

    around(source: string): Piece[] {
        const own = this.isRemoved ? this.replacement : source;
        return this.before.length + this.after.length === 0 ? [own] : [...this.before, own, ...this.after];
    }
}

export function escapeText(text: string): string {
    return text.replace(/[<>&]/g, (c) => (c === "<" ? "&lt;" : c === ">" ? "&gt;" : "&amp;"));
}

export class StartTag {
    declare readonly source: string;
    declare spelling: string;
    declare isSelfClosing: boolean;
    declare readonly namespace: Namespace;
    declare isChanged: boolean;
    declare private readonly cells: Int32Array;
    declare private readonly at: number;
    declare private parsed: Attribute[] | undefined;

    // Takes the scan's current event.
    constructor(scan: Scan) {
        this.source = scan.source();
        this.spelling = scan.inner();
        this.isSelfClosing = scan.cell(Cell.IsSelfClosing) !== 0;
        this.namespace = scan.cell(Cell.Namespace);
        this.isChanged = false;
        this.cells = scan.cells;
        this.at = scan.at;
        this.parsed = undefined;
    }

    get attributes(): Attribute[] {
        return (this.parsed ??= this.readAttributes());
    }

    private readAttributes(): Attribute[] {
        const { source, cells, at } = this;
        const attributes: Attribute[] = [];
        const end = at + (cells[at + Cell.Size] as number);
        for (let i = at + Cell.Rules + (cells[at + Cell.Count] as number); i < end; i += ATTRIBUTE_CELLS)
            attributes.push({ name: source.slice(cells[i], cells[i + 1]), value: source.slice(cells[i + 2], cells[i + 3]), source: source.slice(cells[i], cells[i + 4]) });
        return attributes;
    }

    // name is in lower case, here and below.
    find(name: string): Attribute | undefined {
        for (const attribute of this.attributes) if (attribute.name.length === name.length && lowerAscii(attribute.name) === name) return attribute;
        return undefined;
    }

    set(name: string, value: string): void {
        const attribute = this.find(name);
        if (attribute === undefined) this.attributes.push({ name, value, source: undefined });
        else {
            attribute.value = value;
            attribute.source = undefined;
        }
        this.isChanged = true;
    }

    // A browser would use a duplicate, so all go.
    remove(name: string): void {
        this.isChanged ||= this.find(name) !== undefined;
        this.parsed = this.attributes.filter((attribute) => lowerAscii(attribute.name) !== name);
    }

    serialize(): string {
        let text = `<${this.spelling}`;
        for (const { name, value, source } of this.attributes) {
            // The attribute before a name with "=" would take that as its value.
            text += name[0] === "=" ? " /" : " ";
            text += source ?? `${name}="${value.indexOf('"') < 0 ? value : value.replaceAll('"', "&quot;")}"`;
        }
        if (!this.isSelfClosing) return `${text}>`;
        return this.attributes.length > 0 ? `${text} />` : `${text}/>`;
    }
}
