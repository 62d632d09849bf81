// Runs inside JavaScriptCore in a compiler process of its own: JSON Schema. src/script/compiler/compiler.c hands one request at
// a time to dgateValidate() and sends back what it returns (src/script/compiler/compiler.h has the shapes).

import type { ErrorObject, Options, ValidateFunction } from "ajv";
import addFormats from "ajv-formats";
import { makeAjv } from "./dialects";
import { addExactKeywords, addMultipleOf, exactText, parseExactly } from "./numbers";
import type { Section } from "./request_check";
import { checkSection } from "./requests";

declare const globalThis: { dgateValidate: (request: string) => string };

interface Problem {
    document?: number; // its index; absent: the schema
    text: string;
}

interface ValidateRequest {
    id: number;
    schema: unknown;
    documents: unknown[];
    section?: Section; // instead of both
}

type Compiled = { validate: ValidateFunction } | { problems: Problem[] };

const KEPT_MAX = 200; // schemas
const PROBLEMS_MAX = 50;

const OPTIONS: Options = { strict: false, allErrors: true, logger: false, validateSchema: false };

// By the schema's text, the one that was used last at the end.
const kept = new Map<string, Compiled>();

// What a message does not say by itself.
function detail(e: ErrorObject): string {
    const params = e.params as Record<string, unknown>;
    if (e.keyword === "additionalProperties") return `: ${JSON.stringify(params.additionalProperty)}`;
    if (e.keyword === "unevaluatedProperties") return `: ${JSON.stringify(params.unevaluatedProperty)}`;
    if (e.keyword === "enum") return `: ${exactText(params.allowedValues).slice(0, 200)}`;
    if (e.keyword === "const") return `: ${exactText(params.allowedValue).slice(0, 200)}`;
    return "";
}

const messageOf = (e: ErrorObject): string => (e.keyword === "false schema" ? "is not allowed here" : (e.message ?? "is not valid"));

function describe(root: string, errors: ErrorObject[] | null | undefined): string[] {
    const texts = (errors ?? []).map((e) => `${root}${e.instancePath} ${messageOf(e)}${detail(e)}`);
    return [...new Set(texts)].slice(0, PROBLEMS_MAX);
}

function compile(schema: unknown, exact: boolean): Compiled {
    try {
        const ajv = makeAjv(schema, OPTIONS);
        addFormats(ajv);
        addMultipleOf(ajv);
        if (exact) addExactKeywords(ajv);
        if (ajv.validateSchema(schema as object) !== true)
            return { problems: describe("schema", ajv.errors).map((text) => ({ text })) };
        return { validate: ajv.compile(schema as object) };
    } catch (error) {
        const text = error instanceof RangeError ? "it is nested too deeply" : (error as Error).message;
        return { problems: [{ text: `schema: ${text}` }] };
    }
}

function compiled(schema: unknown, exact: boolean): Compiled {
    const text = exact ? `exact ${exactText(schema)}` : JSON.stringify(schema);
    const found = kept.get(text) ?? compile(schema, exact);
    kept.delete(text);
    kept.set(text, found);
    if (kept.size > KEPT_MAX) for (const oldest of kept.keys()) return kept.delete(oldest), found;
    return found;
}

function check(validate: ValidateFunction, documents: unknown[], index: number): Problem[] {
    const place = { instancePath: "", parentData: documents, parentDataProperty: index, dynamicAnchors: {} };
    if (validate(documents[index], { ...place, rootData: documents[index] as object }) === true) return [];
    return describe("data", validate.errors).map((text) => ({ document: index, text }));
}

globalThis.dgateValidate = (text) => {
    const { value, exact } = parseExactly(text);
    const request = value as ValidateRequest;
    if (request.section !== undefined) return JSON.stringify({ id: request.id, ok: true, problems: checkSection(request.section) });
    const problems: Problem[] = [];
    const schema = compiled(request.schema, exact);
    if ("problems" in schema) problems.push(...schema.problems);
    else
        for (let i = 0; i < request.documents.length && problems.length < PROBLEMS_MAX; i++)
            problems.push(...check(schema.validate, request.documents, i));
    return JSON.stringify({ id: request.id, ok: true, problems });
};
