// The rewriting of one document: it passes tokens to the handlers, and assembles the output. The work is a generator, so
// that it can wait within a chunk for a handler or for the reader.

import { isThenable } from "../budget";
import { TextDecoder } from "../encoding";
import { host } from "../host";
import type { Source } from "../web/pump";
import { chunkOf } from "../web/read_all";
import type { Charset } from "./charset";
import { Comment, Doctype, DocumentEnd, Element, ElementEdit, EndTag, Leaf, Lease, Text, type Handler } from "./content";
import { escapeText, StartTag, type Piece } from "./markup";
import { OpenElements } from "./open_elements";
import { Scope, type Step } from "./selectors";
import { lowerAscii, Token, TOKEN_MAX, Tokenizer } from "./tokenizer";
import { hasEndTag, Tree } from "./tree";

const CHUNK_MAX = 65536;

export type Handlers = Partial<Record<"element" | "text" | "comments" | "doctype" | "end", Handler>>;

export interface Rules {
    readonly steps: readonly Step[];
    readonly countsNames: boolean; // a selector may need the position among siblings with the same name
    readonly bySelector: readonly Handlers[]; // by Step.rule
    readonly forDocument: readonly Handlers[];
}

// It yields output, or a promise whose value it gets back.
export type Work = Generator<Uint8Array | PromiseLike<unknown>, void, unknown>;

interface OpenElement {
    readonly name: string;
    readonly scope: Scope;
    readonly edit: ElementEdit | undefined;
}

function handlersOf(all: readonly (Handlers | undefined)[], kind: keyof Handlers): Handler[] {
    const found: Handler[] = [];
    for (const handlers of all) if (handlers?.[kind] !== undefined) found.push(handlers[kind]);
    return found;
}

function requireBounded(tokenLength: number): void {
    if (tokenLength > TOKEN_MAX) throw new TypeError(`HTMLRewriter: a tag or comment has more than ${TOKEN_MAX} bytes`);
}

export class Document {
    readonly reading = new Set<Source>();
    readonly #tokenizer = new Tokenizer();
    readonly #tree = new Tree(this.#tokenizer);
    readonly #root: Scope;
    readonly #open = new OpenElements<OpenElement>();
    readonly #openByRule: number[];
    // The handlers that apply within the open elements.
    #textHandlers: Handler[] = [];
    #commentHandlers: Handler[] = [];
    #isInText = false; // handlers have got a chunk of a text node, but not its end
    #removals = 0; // open elements whose content is removed
    #copied = 0; // the input before this offset is in the output, or dropped
    #output = "";

    constructor(
        private readonly rules: Rules,
        private readonly charset: Charset,
    ) {
        this.#root = new Scope(rules.steps);
        this.#openByRule = rules.bySelector.map(() => 0);
        this.#selectHandlers();
    }

    *rewrite(source: Source): Work {
        yield* this.#read(source, (chunk) => this.#parse(host.htmlString(chunk)));
        this.#tokenizer.isFinal = true;
        yield* this.#parse("");
        if (this.#isInText) yield* this.#endText();
        const appended: Piece[] = [];
        yield* this.#call(handlersOf(this.rules.forDocument, "end").reverse(), DocumentEnd, appended);
        this.#removals = 0;
        yield* this.#write(appended);
        yield* this.#flush();
    }

    *#read(source: Source, take: (chunk: Uint8Array) => Work | undefined): Work {
        this.reading.add(source);
        for (let chunk; (chunk = chunkOf((yield source.read()) as { done: boolean })) !== undefined; )
            for (let at = 0; at < chunk.length; at += CHUNK_MAX) {
                yield* take(chunk.subarray(at, at + CHUNK_MAX)) ?? [];
                yield* this.#flush();
            }
        this.reading.delete(source);
    }

    *#parse(chunk: string): Work {
        const tokenizer = this.#tokenizer;
        const mayEnd = tokenizer.write(chunk);
        this.#copied = 0;
        for (let token; mayEnd && (token = tokenizer.next()) !== Token.None; ) {
            requireBounded(tokenizer.end - tokenizer.start);
            if (this.#isInText && token !== Token.Text) yield* this.#endText();
            const work = this.#take(token);
            if (work !== undefined) yield* work;
        }
        this.#copyUpTo(tokenizer.end);
        requireBounded(tokenizer.input.length - tokenizer.end);
    }

    // Returns undefined if the token stays as it is.
    #take(token: Token): Work | undefined {
        if (token === Token.StartTag) return this.#startTag();
        if (token === Token.EndTag) return this.#endTag();
        if (token === Token.Text && this.#textHandlers.length > 0) return this.#text(this.#takeSource());
        if (token === Token.Comment && this.#commentHandlers.length > 0) return this.#comment();
        if (token === Token.Doctype) return this.#call(handlersOf(this.rules.forDocument, "doctype"), Doctype, this.#tokenizer.inner());
        return undefined;
    }

    // --- output ---

    #copyUpTo(end: number): void {
        if (this.#removals === 0 && end > this.#copied) this.#output += this.#tokenizer.input.slice(this.#copied, end);
        this.#copied = end;
    }

    // Returns the token's input, which the caller has to write.
    #takeSource(): string {
        const { input, start, end } = this.#tokenizer;
        this.#copyUpTo(start);
        this.#copied = end;
        return input.slice(start, end);
    }

    *#flush(): Work {
        const output = this.#output;
        this.#output = "";
        if (output !== "") yield new Uint8Array(host.htmlBytes(output));
    }

    *#write(pieces: readonly Piece[]): Work {
        if (this.#removals > 0) return;
        for (const piece of pieces)
            if (typeof piece === "string") this.#output += piece;
            else yield* this.#writeStream(piece.source, piece.isHtml);
        if (this.#output.length >= CHUNK_MAX) yield* this.#flush();
    }

    *#writeStream(source: Source, isHtml: boolean): Work {
        const decoder = new TextDecoder("utf-8", { ignoreBOM: true });
        const add = (text: string): undefined => void (this.#output += this.charset.encode(isHtml ? text : escapeText(text)));
        yield* this.#flush();
        yield* this.#read(source, (chunk) => add(decoder.decode(chunk, { stream: true })));
        add(decoder.decode());
    }

    // --- handlers ---

    *#call<T>(handlers: readonly Handler[], Content: new (lease: Lease<T>) => object, token: T): Work {
        for (const handler of handlers) {
            const lease = new Lease(token, this.charset);
            const result = handler(new Content(lease));
            if (isThenable(result)) yield* this.#wait(Promise.resolve(result));
            lease.isOver = true;
        }
    }

    // The reader gets the output so far, unless the handler has only been declared async.
    *#wait(promise: Promise<unknown>): Work {
        let isSettled = false as boolean;
        const settle = (): boolean => (isSettled = true);
        promise.then(settle, settle);
        yield Promise.resolve();
        if (!isSettled) yield* this.#flush();
        yield promise;
    }

    #selectHandlers(): void {
        const active = [...this.rules.bySelector.filter((_, rule) => this.#openByRule[rule] !== 0), ...this.rules.forDocument];
        this.#textHandlers = handlersOf(active, "text");
        this.#commentHandlers = handlersOf(active, "comments");
    }

    // --- tokens ---

    // An empty chunk ends the text node.
    *#text(source: string): Work {
        const leaf = new Leaf(source);
        this.#isInText = source !== "";
        yield* this.#call(this.#textHandlers, Text, leaf);
        yield* this.#write(leaf.changes.around(source));
    }

    #endText(): Work {
        return this.#text("");
    }

    *#comment(): Work {
        const source = this.#takeSource();
        const leaf = new Leaf(this.#tokenizer.inner());
        yield* this.#call(this.#commentHandlers, Comment, leaf);
        yield* this.#write(leaf.changes.around(leaf.isChanged ? `<!--${leaf.value}-->` : source));
    }

    #startTag(): Work | undefined {
        const tokenizer = this.#tokenizer;
        const tag = new StartTag(tokenizer.inner(), tokenizer.input.slice(tokenizer.innerEnd, tokenizer.end - 1), tokenizer.isSelfClosing, this.charset);
        this.#tree.startTag(tag);
        const scope = (this.#open.current?.scope ?? this.#root).enter(tag, this.rules.countsNames);
        if (scope.rules.length > 0) return this.#element(tag, scope);
        if (hasEndTag(tag)) this.#push({ name: tag.name, scope, edit: undefined });
        return undefined;
    }

    *#element(tag: StartTag, scope: Scope): Work {
        const source = this.#takeSource();
        const edit = new ElementEdit(tag, hasEndTag(tag));
        edit.start.isRemoved = this.#removals > 0;
        yield* this.#call(handlersOf(scope.rules.map((rule) => this.rules.bySelector[rule]), "element"), Element, edit);
        yield* this.#write(edit.start.around(tag.isChanged ? tag.serialize() : source));
        if (edit.hasEndTag) this.#push({ name: tag.name, scope, edit });
    }

    #push(element: OpenElement): void {
        this.#open.push(element);
        this.#count(element, 1);
    }

    #count({ scope, edit }: OpenElement, change: number): void {
        if (edit === undefined) return;
        if (edit.removesContent) this.#removals += change;
        for (const rule of scope.rules) {
            const { text, comments } = this.rules.bySelector[rule] as Handlers;
            const open = ((this.#openByRule[rule] as number) += change);
            if ((text ?? comments) !== undefined && open === Math.max(change, 0)) this.#selectHandlers();
        }
    }

    // It closes the nearest element with its name, and those within.
    #endTag(): Work | undefined {
        const name = lowerAscii(this.#tokenizer.inner());
        this.#tree.endTag(name);
        const index = this.#open.indexOf(name);
        if (index < 0) return undefined;
        let edits: ElementEdit[] | undefined;
        while (this.#open.length > index) {
            const element = this.#open.pop();
            const { edit } = element;
            if (edit?.removesContent === true) this.#copyUpTo(this.#tokenizer.start);
            if (edit !== undefined && (edit.end ?? edit.endName ?? edit.endHandler) !== undefined) (edits ??= []).push(edit);
            this.#count(element, -1);
        }
        return edits === undefined ? undefined : this.#editEndTag(edits);
    }

    // As in workerd, the changes of an outer element replace those of the inner ones that share its end tag.
    *#editEndTag(edits: readonly ElementEdit[]): Work {
        const source = this.#takeSource();
        const leaf = new Leaf(this.#tokenizer.inner());
        for (const { end, endName, endHandler } of edits) {
            if (endName !== undefined) Object.assign(leaf, { value: endName, isChanged: true });
            leaf.changes = end ?? leaf.changes;
            if (endHandler !== undefined) yield* this.#call([endHandler], EndTag, leaf);
        }
        yield* this.#write(leaf.changes.around(leaf.isChanged ? `</${leaf.value}>` : source));
    }
}
