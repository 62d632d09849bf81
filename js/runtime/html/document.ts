// The rewriting of one document: it passes the host's events to the handlers, and chooses the output. The work is a generator,
// so that it can wait within a chunk for a handler or for the reader. A step that need not wait creates no generator.

import { isThenable } from "../budget";
import { currentRequest } from "../current";
import { TextDecoder } from "../encoding";
import { host } from "../host";
import { sleep } from "../timers";
import type { Source } from "../web/pump";
import { chunkOf } from "../web/read_all";
import type { Charset } from "./charset";
import { Comment, Doctype, DocumentEnd, Element, ElementEdit, EndTag, Leaf, Lease, Text, type Handler } from "./content";
import { escapeText, StartTag, type Piece } from "./markup";
import { Cell, CHUNK_MAX, Event, Scan } from "./scan";
import { Want, type SelectorCode } from "./selector_code";

const SLICE = 4 * CHUNK_MAX; // of one larger chunk, between two pauses

export type Handlers = Partial<Record<"element" | "text" | "comments" | "doctype" | "end", Handler>>;

export interface Rules {
    readonly code: SelectorCode;
    readonly bySelector: readonly Handlers[]; // by rule
    readonly forDocument: readonly Handlers[];
}

// It yields output, or a promise whose value it gets back.
export type Work = Generator<Uint8Array | PromiseLike<unknown>, void, unknown>;

// The remainder of a step; undefined: it is done.
type Rest = Work | undefined;

type ContentClass<T> = new (lease: Lease<T>) => object;

// One that has matched.
interface OpenElement {
    readonly rules: readonly number[];
    readonly edit: ElementEdit;
}

export function wantsOf({ text, comments, doctype }: Handlers): number {
    return (text === undefined ? 0 : Want.Text) | (comments === undefined ? 0 : Want.Comments) | (doctype === undefined ? 0 : Want.Doctype);
}

function handlersOf(all: readonly (Handlers | undefined)[], kind: keyof Handlers): Handler[] {
    const found: Handler[] = [];
    for (const handlers of all) if (handlers?.[kind] !== undefined) found.push(handlers[kind]);
    return found;
}

function* sequence(first: Work, next: () => Rest): Work {
    yield* first;
    yield* next() ?? [];
}

const andThen = (first: Rest, next: () => Rest): Rest => (first === undefined ? next() : sequence(first, next));

// Lets the worker serve other requests. A timer needs a request, and a clock that runs.
function* pause(): Work {
    const { isTopLevel, isEnded } = currentRequest();
    if (!isTopLevel && !isEnded && host.clockWall() === undefined) yield sleep(0).catch(() => undefined);
}

export class Document {
    readonly reading = new Set<Source>();
    readonly #scan: Scan;
    readonly #open: OpenElement[] = [];
    readonly #openByRule: number[];
    // The handlers that apply within the open elements.
    #textHandlers: Handler[] = [];
    #commentHandlers: Handler[] = [];
    #removals = 0; // open elements whose content is removed

    constructor(
        private readonly rules: Rules,
        private readonly charset: Charset,
    ) {
        this.#scan = new Scan(rules.code, rules.forDocument.reduce((wants, handlers) => wants | wantsOf(handlers), 0));
        this.#openByRule = rules.bySelector.map(() => 0);
        this.#selectHandlers();
    }

    *rewrite(source: Source): Work {
        yield* this.#read(source, (chunk) => this.#parse(chunk));
        yield* this.#parse(undefined);
        const appended: Piece[] = [];
        yield* this.#call(handlersOf(this.rules.forDocument, "end").reverse(), DocumentEnd, appended) ?? [];
        this.#removals = 0;
        yield* this.#write(appended) ?? [];
        const output = this.#scan.takeOutput();
        this.close();
        if (output !== undefined) yield new Uint8Array(output);
    }

    close(): void {
        this.#scan.close();
    }

    *#read(source: Source, take: (chunk: Uint8Array) => Rest): Work {
        this.reading.add(source);
        for (let chunk; (chunk = chunkOf((yield source.read()) as { done: boolean })) !== undefined; )
            for (let at = 0; at < chunk.length; at += CHUNK_MAX) {
                if (at > 0 && at % SLICE === 0) yield* pause();
                yield* take(chunk.length <= CHUNK_MAX ? chunk : chunk.subarray(at, at + CHUNK_MAX)) ?? [];
                yield* this.#flush();
            }
        this.reading.delete(source);
    }

    // undefined ends the input.
    *#parse(chunk: Uint8Array | undefined): Work {
        this.#scan.write(chunk);
        for (let rest; (rest = this.#takeEvents()) !== undefined; ) yield* rest;
        this.#passBefore();
    }

    // Stops at the first event that must wait.
    #takeEvents(): Rest {
        for (let event; (event = this.#scan.next()) !== Event.Done; ) {
            const rest = this.#take(event);
            if (rest !== undefined) return rest;
        }
        return undefined;
    }

    #take(event: Event): Rest {
        if (event === Event.StartTag) return this.#element();
        if (event === Event.EndTag) return this.#endTag();
        if (event === Event.Comment) return this.#comment();
        if (event === Event.Doctype) return this.#call(handlersOf(this.rules.forDocument, "doctype"), Doctype, this.#scan.inner());
        return this.#text();
    }

    // --- output ---

    #passBefore(): void {
        this.#scan.passBefore(this.#removals === 0);
    }

    // The caller has to write the token.
    #takeToken(): void {
        this.#passBefore();
        this.#scan.dropToken();
    }

    *#flush(): Work {
        const output = this.#scan.takeOutput();
        if (output !== undefined) yield new Uint8Array(output);
    }

    #write(pieces: readonly Piece[]): Rest {
        if (this.#removals > 0) return undefined;
        for (let i = 0; i < pieces.length; i++) {
            const piece = pieces[i];
            if (typeof piece !== "string") return this.#writeWithStreams(pieces.slice(i));
            this.#scan.insert(piece);
        }
        return this.#scan.insertedLength >= CHUNK_MAX ? this.#flush() : undefined;
    }

    *#writeWithStreams(pieces: readonly Piece[]): Work {
        for (const piece of pieces)
            if (typeof piece === "string") this.#scan.insert(piece);
            else yield* this.#writeStream(piece.source, piece.isHtml);
        if (this.#scan.insertedLength >= CHUNK_MAX) yield* this.#flush();
    }

    *#writeStream(source: Source, isHtml: boolean): Work {
        const decoder = new TextDecoder("utf-8", { ignoreBOM: true });
        const add = (text: string): undefined => void this.#scan.insert(this.charset.encode(isHtml ? text : escapeText(text)));
        yield* this.#flush();
        yield* this.#read(source, (chunk) => add(decoder.decode(chunk, { stream: true })));
        add(decoder.decode());
    }

    // --- handlers ---

    #call<T>(handlers: readonly Handler[], Content: ContentClass<T>, token: T): Rest {
        for (let i = 0; i < handlers.length; i++) {
            const rest = this.#callOne(handlers[i] as Handler, Content, token);
            if (rest !== undefined) return i + 1 < handlers.length ? this.#callAfter(rest, handlers.slice(i + 1), Content, token) : rest;
        }
        return undefined;
    }

    *#callAfter<T>(first: Work, handlers: readonly Handler[], Content: ContentClass<T>, token: T): Work {
        yield* first;
        for (const handler of handlers) yield* this.#callOne(handler, Content, token) ?? [];
    }

    #callOne<T>(handler: Handler, Content: ContentClass<T>, token: T): Rest {
        const lease = new Lease(token, this.charset);
        const result = handler(new Content(lease));
        if (isThenable(result)) return this.#wait(Promise.resolve(result), lease);
        lease.isOver = true;
        return undefined;
    }

    // The reader gets the output so far, unless the handler has only been declared async.
    *#wait(promise: Promise<unknown>, lease: Lease<unknown>): Work {
        let isSettled = false as boolean;
        const settle = (): boolean => (isSettled = true);
        promise.then(settle, settle);
        yield Promise.resolve();
        if (!isSettled) yield* this.#flush();
        yield promise;
        lease.isOver = true;
    }

    #selectHandlers(): void {
        const active = [...this.rules.bySelector.filter((_, rule) => this.#openByRule[rule] !== 0), ...this.rules.forDocument];
        this.#textHandlers = handlersOf(active, "text");
        this.#commentHandlers = handlersOf(active, "comments");
    }

    // --- tokens ---

    // An empty chunk ends the text node.
    #text(): Rest {
        this.#takeToken();
        const source = this.#scan.source();
        const leaf = new Leaf(source);
        return andThen(this.#call(this.#textHandlers, Text, leaf), () => this.#write(leaf.changes.around(source)));
    }

    #comment(): Rest {
        this.#takeToken();
        const source = this.#scan.source();
        const leaf = new Leaf(this.#scan.inner());
        return andThen(this.#call(this.#commentHandlers, Comment, leaf), () => this.#write(leaf.changes.around(leaf.isChanged ? `<!--${leaf.value}-->` : source)));
    }

    #element(): Rest {
        this.#takeToken();
        const scan = this.#scan;
        const tag = new StartTag(scan);
        const edit = new ElementEdit(tag, scan.cell(Cell.HasEnd) !== 0);
        edit.start.isRemoved = this.#removals > 0;
        const rules: number[] = [];
        const handlers: Handler[] = [];
        for (let i = 0; i < scan.cell(Cell.Count); i++) {
            const rule = scan.cell(Cell.Rules + i);
            const { element } = this.rules.bySelector[rule] as Handlers;
            rules.push(rule);
            if (element !== undefined) handlers.push(element);
        }
        return andThen(this.#call(handlers, Element, edit), () => {
            const rest = this.#write(edit.start.around(tag.isChanged ? tag.serialize() : tag.source));
            if (edit.hasEndTag) this.#push({ rules, edit });
            return rest;
        });
    }

    #push(element: OpenElement): void {
        this.#open.push(element);
        this.#count(element, 1);
    }

    #count({ rules, edit }: OpenElement, change: number): void {
        if (edit.removesContent) this.#removals += change;
        for (const rule of rules) {
            const { text, comments } = this.rules.bySelector[rule] as Handlers;
            const open = ((this.#openByRule[rule] as number) += change);
            if ((text ?? comments) !== undefined && open === Math.max(change, 0)) this.#selectHandlers();
        }
    }

    // It closes the nearest element with its name, and those within.
    #endTag(): Rest {
        let edits: ElementEdit[] | undefined;
        for (let count = this.#scan.cell(Cell.Count); count > 0; count--) {
            const element = this.#open.pop() as OpenElement;
            const { edit } = element;
            if (edit.removesContent) this.#passBefore();
            if ((edit.end ?? edit.endName ?? edit.endHandler) !== undefined) (edits ??= []).push(edit);
            this.#count(element, -1);
        }
        return edits === undefined ? undefined : this.#editEndTag(edits);
    }

    // As in workerd, the changes of an outer element replace those of the inner ones that share its end tag.
    *#editEndTag(edits: readonly ElementEdit[]): Work {
        this.#takeToken();
        const source = this.#scan.source();
        const leaf = new Leaf(this.#scan.inner());
        for (const { end, endName, endHandler } of edits) {
            if (endName !== undefined) Object.assign(leaf, { value: endName, isChanged: true });
            leaf.changes = end ?? leaf.changes;
            if (endHandler !== undefined) yield* this.#callOne(endHandler, EndTag, leaf) ?? [];
        }
        yield* this.#write(leaf.changes.around(leaf.isChanged ? `</${leaf.value}>` : source)) ?? [];
    }
}
