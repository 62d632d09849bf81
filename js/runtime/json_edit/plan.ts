// The edits by path of editJson(), as plans of the host (src/core/codec/json/json_plan.h).

import { viewOf } from "../bytes";
import { requireCurrent } from "../current";
import { typeOf } from "../errors";
import { host } from "../host";
import { stringifyBody } from "../json_body";
import { sourceOf, type Content } from "../web/body";
import { NativeStream } from "../web/native_stream";
import type { Source } from "../web/pump";
import { chunkOf } from "../web/read_all";
import { byteStream, type Stream } from "../web/streams";
import { JobError, runJob } from "./job";

const KINDS = ["remove", "rename", "set", "add"]; // enum json_plan_kind
const SEGMENT = /((?:[^.\\]|\\.)+)(?:\.(?=.)|$)/gsy;
const CACHE_MAX = 64;
const CACHED_TEXT_MAX = 16384;

const isRecord = (value: unknown): value is Record<string, unknown> => Object.prototype.toString.call(value) === "[object Object]";
const isConstant = (value: unknown): boolean => typeof value !== "object" || value === null || (Object.isFrozen(value) && isData(value));
const isData = (value: object): boolean => Object.values(Object.getOwnPropertyDescriptors(value)).every((d) => "value" in d && isConstant(d.value));

// Returns the names as JSON, separated by commas.
function namesOf(path: unknown): string {
    if (typeof path !== "string") throw new TypeError(`a path of editJson() is a string such as "items.cost", not ${typeOf(path)}`);
    if (/^\w+$/.test(path)) return `"${path}"`;
    const matches = [...path.matchAll(SEGMENT)];
    const names = matches.map(([, name = ""]) => (name === "*" ? null : name.replace(/\\(.)/gs, "$1")));
    if (matches.map(([text]) => text).join("") === path && typeof names.at(-1) === "string") return JSON.stringify(names).slice(1, -1);
    throw new TypeError(`${JSON.stringify(path)} is not a path of editJson(): write names between dots, as in "items.cost" or "users.*.key", and end with a name`);
}

const knownPaths = new Map<unknown, string>();

function editText(kind: number, path: unknown, argument: string): string {
    let names = knownPaths.get(path);
    if (names === undefined) {
        if (knownPaths.size === CACHE_MAX) knownPaths.clear();
        names = namesOf(path);
        if (names.length < CACHED_TEXT_MAX) knownPaths.set(path, names);
    }
    return `[${kind},${argument},${names}]`;
}

// A missing value must not leave the client's own in place.
function argumentOf(kind: string, path: string, value: unknown): string {
    if (kind === "rename" && (typeof value !== "string" || value === "")) throw new TypeError(`editJson() cannot rename "${path}": the new name must be a string that is not empty`);
    if (value === undefined || typeof value === "function" || typeof value === "symbol") throw new TypeError(`editJson() cannot ${kind} "${path}" to ${typeOf(value)}: pass a JSON value, or use remove`);
    return stringifyBody(requireCurrent("editJson()"), value);
}

function textOf(edits: unknown): string {
    if (!isRecord(edits)) throw new TypeError(`editJson() takes a function or { remove, rename, set, add } as its second argument, not ${typeOf(edits)}`);
    const unknown = Object.keys(edits).find((name) => !KINDS.includes(name));
    if (unknown !== undefined) throw new TypeError(`editJson() has no edit "${unknown}": it has remove, rename, set and add, and takes options as its third argument`);
    const { remove = [] } = edits;
    if (!Array.isArray(remove)) throw new TypeError(`remove of editJson() is a list of paths, not ${typeOf(remove)}`);
    const texts = Array.from(remove, (path) => editText(0, path, "0"));
    for (let i = 1; i < KINDS.length; i++) {
        const kind = KINDS[i] as string;
        const byPath = edits[kind];
        if (byPath === undefined) continue;
        if (!isRecord(byPath)) throw new TypeError(`${kind} of editJson() is an object whose keys are paths, not ${typeOf(byPath)}`);
        for (const path of Object.keys(byPath)) texts.push(editText(i, path, argumentOf(kind, path, byPath[path])));
    }
    return `[${texts.join()}]`;
}

class PlanCache {
    readonly byText = new Map<string, Plan>();
    readonly byConstant = new WeakMap<object, Plan>();
}

const exactPlans = new PlanCache();
const foldingPlans = new PlanCache();

// Each use of a plan ends with release().
export class Plan {
    readonly #native: object;
    #users = 1;

    private constructor(text: string, ignoresCase: boolean) {
        this.#native = host.jsonPlan(text, ignoresCase);
    }

    // Throws if edits is malformed.
    static of(edits: unknown, ignoresCase: boolean): Plan {
        const { byText, byConstant } = ignoresCase ? foldingPlans : exactPlans;
        const constant = byConstant.get(edits as object);
        if (constant !== undefined) return constant.#use();
        const text = textOf(edits);
        const known = byText.get(text);
        if (known !== undefined) return known.#use();
        const plan = new Plan(text, ignoresCase);
        if (isConstant(edits)) {
            byConstant.set(edits as object, plan.#use());
        } else if (text.length <= CACHED_TEXT_MAX) {
            if (byText.size === CACHE_MAX) {
                for (const old of byText.values()) old.release();
                byText.clear();
            }
            byText.set(text, plan.#use());
        }
        return plan;
    }

    #use(): this {
        this.#users++;
        return this;
    }

    release(): void {
        if (--this.#users === 0) host.jsonPlanClose(this.#native);
    }

    edit(text: Uint8Array): ArrayBuffer | Promise<ArrayBuffer> {
        const handle = requireCurrent("editJson()");
        return runJob((id) => host.jsonEdit(handle, id, text, this.#native));
    }

    // Returns the event stream with each event edited. A failure aborts it, since the edit may be a redaction.
    editEvents(content: NonNullable<Content> | Stream): Stream {
        const handle = requireCurrent("editJson()");
        const id = host.jsonEventsOpen(handle, this.#use().#native);
        const source = sourceOf(content) ?? wholeSource(viewOf(content as string | Uint8Array));
        let isOver = false;
        const end = (): void => {
            if (isOver) return;
            isOver = true;
            host.jsonClose(handle, id);
            this.release();
        };
        const cancel = (reason: unknown): void => {
            end();
            Promise.resolve(source.cancel(reason)).catch(() => {});
        };
        const edit = (chunk: Uint8Array | ArrayBuffer | undefined): ArrayBuffer | undefined => {
            if (isOver) return undefined;
            const edited = host.jsonEvents(handle, id, chunk, this.#native);
            if (typeof edited === "number") {
                const error = new TypeError(`editJson() aborted an event stream: an event ${new JobError(edited).message}`);
                cancel(error);
                throw error;
            }
            if (chunk === undefined) end();
            return edited;
        };
        if (!(content instanceof NativeStream)) return byteStream(() => (isOver ? undefined : source.read().then(chunkOf).then(edit)), cancel);
        content.ensureOpen();
        return byteStream(() => (isOver ? undefined : content.read().then(edit)), cancel);
    }
}

function wholeSource(bytes: Uint8Array): Source {
    const rest = [bytes];
    return { read: () => Promise.resolve({ done: rest.length === 0, value: rest.pop() }), cancel() {} };
}
