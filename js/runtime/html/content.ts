// The objects that handlers get. Each is valid until its handler has finished.

import { takeContent } from "../web/body";
import { isResponse } from "../web/response";
import { isStream } from "../web/streams";
import { lowerAscii, type Charset } from "./charset";
import { Changes, escapeText, type Piece, type StartTag } from "./markup";
import { sourceOfBody } from "./source";

type Options = { html?: unknown } | null | undefined;
export type Handler = (content: object) => unknown;

const NAMESPACES = ["http://www.w3.org/1999/xhtml", "http://www.w3.org/2000/svg", "http://www.w3.org/1998/Math/MathML"];
const QUOTED = `[\\t\\n\\f\\r ]*("[^"]*"?|'[^']*'?)`;
const DOCTYPE = new RegExp(`^[\\t\\n\\f\\r ]*(?:([^\\t\\n\\f\\r ]+)(?:[\\t\\n\\f\\r ]+(?:public${QUOTED}(?:${QUOTED})?|system${QUOTED}))?)?`, "i");

// One call of a handler.
export class Lease<T> {
    declare isOver: boolean;
    declare readonly charset: Charset;
    declare private readonly token: T;

    constructor(token: T, charset: Charset) {
        this.isOver = false;
        this.charset = charset;
        this.token = token;
    }

    use(): T {
        if (this.isOver) throw new TypeError("this content is valid only until its handler has finished");
        return this.token;
    }

    pieceOf(content: unknown, options: Options): Piece {
        this.use();
        const isHtml = Boolean(options?.html);
        if (isResponse(content)) return { source: sourceOfBody(takeContent(content)), isHtml };
        if (isStream(content)) return { source: sourceOfBody(content), isHtml };
        const text = `${content as string}`;
        return this.charset.encode(isHtml ? text : escapeText(text));
    }

    tagNameOf(value: unknown): string {
        const name = `${value as string}`;
        if (!/^[a-z][^\t\n\f\r />]*$/i.test(name)) throw new TypeError(`"${name}" is not a tag name`);
        return this.charset.encode(name, false);
    }
}

// Text, a comment or an end tag.
export class Leaf {
    changes = new Changes();
    isChanged = false;

    constructor(public value: string) {}
}

abstract class Surroundable {
    readonly #lease: Lease<Leaf>;

    constructor(lease: Lease<Leaf>) {
        this.#lease = lease;
    }

    before(content: unknown, options?: Options): this {
        this.#lease.use().changes.before.push(this.#lease.pieceOf(content, options));
        return this;
    }

    after(content: unknown, options?: Options): this {
        this.#lease.use().changes.after.unshift(this.#lease.pieceOf(content, options));
        return this;
    }

    remove(): this {
        this.#lease.use().changes.isRemoved = true;
        return this;
    }
}

abstract class Replaceable extends Surroundable {
    readonly #lease: Lease<Leaf>;

    constructor(lease: Lease<Leaf>) {
        super(lease);
        this.#lease = lease;
    }

    get removed(): boolean {
        return this.#lease.use().changes.isRemoved;
    }

    replace(content: unknown, options?: Options): this {
        this.#lease.use().changes.replacement = this.#lease.pieceOf(content, options);
        return this.remove();
    }
}

export class Text extends Replaceable {
    readonly #lease: Lease<Leaf>;

    constructor(lease: Lease<Leaf>) {
        super(lease);
        this.#lease = lease;
    }

    get text(): string {
        return this.#lease.charset.decode(this.#lease.use().value);
    }

    get lastInTextNode(): boolean {
        return this.#lease.use().value === "";
    }
}

export class Comment extends Replaceable {
    readonly #lease: Lease<Leaf>;

    constructor(lease: Lease<Leaf>) {
        super(lease);
        this.#lease = lease;
    }

    get text(): string {
        return this.#lease.charset.decode(this.#lease.use().value);
    }

    set text(value: unknown) {
        const text = `${value as string}`;
        if (/^-?>|--!?>/.test(text)) throw new TypeError("the text would end the comment");
        Object.assign(this.#lease.use(), { value: this.#lease.charset.encode(text, false), isChanged: true });
    }
}

export class EndTag extends Surroundable {
    readonly #lease: Lease<Leaf>;

    constructor(lease: Lease<Leaf>) {
        super(lease);
        this.#lease = lease;
    }

    get name(): string {
        return lowerAscii(this.#lease.charset.decode(this.#lease.use().value));
    }

    set name(value: unknown) {
        Object.assign(this.#lease.use(), { value: this.#lease.tagNameOf(value), isChanged: true });
    }
}

export class Doctype {
    readonly #lease: Lease<string>;

    constructor(lease: Lease<string>) {
        this.#lease = lease;
    }

    #parts(): (string | undefined)[] {
        return DOCTYPE.exec(this.#lease.charset.decode(this.#lease.use())) ?? [];
    }

    get name(): string | null {
        const name = this.#parts()[1];
        return name === undefined ? null : lowerAscii(name);
    }

    get publicId(): string | null {
        return unquote(this.#parts()[2]);
    }

    get systemId(): string | null {
        const parts = this.#parts();
        return unquote(parts[3] ?? parts[4]);
    }
}

function unquote(text: string | undefined): string | null {
    return text?.slice(1, text.length > 1 && text.at(-1) === text[0] ? -1 : undefined) ?? null;
}

export class DocumentEnd {
    readonly #lease: Lease<Piece[]>;

    constructor(lease: Lease<Piece[]>) {
        this.#lease = lease;
    }

    append(content: unknown, options?: Options): this {
        this.#lease.use().push(this.#lease.pieceOf(content, options));
        return this;
    }
}

// An element's changes. Content is inserted after its start tag and before its end tag.
export class ElementEdit {
    declare readonly tag: StartTag;
    declare readonly hasEndTag: boolean;
    declare readonly start: Changes;
    declare end: Changes | undefined;
    declare endName: string | undefined;
    declare endHandler: Handler | undefined;
    declare removesContent: boolean;
    declare attributeEdits: number;

    constructor(tag: StartTag, hasEndTag: boolean) {
        this.tag = tag;
        this.hasEndTag = hasEndTag;
        this.start = new Changes();
        this.end = this.endName = this.endHandler = undefined;
        this.removesContent = false;
        this.attributeEdits = 0;
    }

    // Returns undefined for an element without an end tag, like the next.
    endChanges(): Changes | undefined {
        return this.hasEndTag ? (this.end ??= new Changes()) : undefined;
    }

    // "<div/>" opens an element in HTML, and loses its slash when it gets content.
    opened(): this | undefined {
        if (!this.hasEndTag) return undefined;
        this.tag.isSelfClosing = false;
        return this;
    }

    removeContent(): void {
        if (!this.hasEndTag) return;
        this.start.after = [];
        if (this.end !== undefined) this.end.before = [];
        this.removesContent = true;
    }
}

export class Element {
    readonly #lease: Lease<ElementEdit>;

    constructor(lease: Lease<ElementEdit>) {
        this.#lease = lease;
    }

    get tagName(): string {
        return lowerAscii(this.#lease.charset.decode(this.#lease.use().tag.spelling));
    }

    set tagName(value: unknown) {
        const edit = this.#lease.use();
        edit.endName = edit.tag.spelling = this.#lease.tagNameOf(value);
        edit.tag.isChanged = true;
    }

    get namespaceURI(): string {
        return NAMESPACES[this.#lease.use().tag.namespace] as string;
    }

    get removed(): boolean {
        return this.#lease.use().start.isRemoved;
    }

    get attributes(): IterableIterator<[string, string]> {
        return this.#iterate(this.#lease.use().attributeEdits);
    }

    *#iterate(edits: number): IterableIterator<[string, string]> {
        const { charset } = this.#lease;
        for (let i = 0; ; i++) {
            const edit = this.#lease.use();
            if (edit.attributeEdits !== edits) throw new Error("the attributes were changed during the iteration; iterate over a copy");
            const attribute = edit.tag.attributes[i];
            if (attribute === undefined) return;
            yield [lowerAscii(charset.decode(attribute.name)), charset.decode(attribute.value)];
        }
    }

    #nameOf(name: unknown): string {
        return this.#lease.charset.encode(lowerAscii(`${name as string}`), false);
    }

    getAttribute(name: unknown): string | null {
        const attribute = this.#lease.use().tag.find(this.#nameOf(name));
        return attribute === undefined ? null : this.#lease.charset.decode(attribute.value);
    }

    hasAttribute(name: unknown): boolean {
        return this.#lease.use().tag.find(this.#nameOf(name)) !== undefined;
    }

    setAttribute(name: unknown, value: unknown): this {
        const edit = this.#lease.use();
        const encoded = this.#nameOf(name);
        if (!/^[^\t\n\f\r /=>]+$/.test(encoded)) throw new TypeError(`"${name as string}" is not an attribute name`);
        edit.tag.set(encoded, this.#lease.charset.encode(`${value as string}`));
        edit.attributeEdits++;
        return this;
    }

    removeAttribute(name: unknown): this {
        const edit = this.#lease.use();
        edit.tag.remove(this.#nameOf(name));
        edit.attributeEdits++;
        return this;
    }

    before(content: unknown, options?: Options): this {
        this.#lease.use().start.before.push(this.#lease.pieceOf(content, options));
        return this;
    }

    after(content: unknown, options?: Options): this {
        const edit = this.#lease.use();
        (edit.endChanges() ?? edit.start).after.unshift(this.#lease.pieceOf(content, options));
        return this;
    }

    prepend(content: unknown, options?: Options): this {
        this.#lease.use().opened()?.start.after.unshift(this.#lease.pieceOf(content, options));
        return this;
    }

    append(content: unknown, options?: Options): this {
        this.#lease.use().opened()?.endChanges()?.before.push(this.#lease.pieceOf(content, options));
        return this;
    }

    setInnerContent(content: unknown, options?: Options): this {
        this.#lease.use().removeContent();
        return this.prepend(content, options);
    }

    replace(content: unknown, options?: Options): this {
        this.#lease.use().start.replacement = this.#lease.pieceOf(content, options);
        return this.remove();
    }

    remove(): this {
        this.#lease.use().removeContent();
        return this.removeAndKeepContent();
    }

    removeAndKeepContent(): this {
        const edit = this.#lease.use();
        const end = edit.endChanges();
        edit.start.isRemoved = true;
        if (end !== undefined) end.isRemoved = true;
        return this;
    }

    // Replaces an earlier handler.
    onEndTag(handler: unknown): void {
        const edit = this.#lease.use();
        if (typeof handler !== "function") throw new TypeError("onEndTag() takes a function");
        if (!edit.hasEndTag) throw new TypeError(`<${this.tagName}> has no end tag`);
        edit.endHandler = handler as Handler;
    }
}
