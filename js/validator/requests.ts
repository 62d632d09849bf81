// The "validate" policy when it is written: ajv rejects unusable schemas. worker/main.ts validates the requests.

import type Ajv from "ajv";
import type { Options } from "ajv";
import addFormats from "ajv-formats";
import { makeAjv } from "./dialects";
import { SCHEMA_PARTS, type SchemaPart, type Section } from "./request_check";

interface Problem {
    path: string;
    text: string;
}

const OPTIONS: Options = {
    strict: false,
    logger: false,
    validateSchema: false,
    inlineRefs: 8, // keywords; a larger schema would be compiled again at each reference
};

// Finds what could never match: a separator without a schema, and a header name in upper case.
function checkNames(section: Section): Problem[] {
    const problems: Problem[] = [];
    for (const key of Object.keys(section.separators ?? {})) {
        const part = key.slice(0, key.indexOf(".")) as SchemaPart;
        const path = `policies.validate.separators.${key}`;
        if (section[part] === undefined) problems.push({ path, text: `has no effect without ${part}` });
        else if (part === "headers" && key !== key.toLowerCase()) problems.push({ path, text: "must be in lower case" });
    }
    const headers = section.headers as { properties?: object; required?: unknown } | null | undefined;
    const required: unknown[] = Array.isArray(headers?.required) ? headers.required : [];
    const wrong = [...Object.keys(headers?.properties ?? {}), ...required.map(String)].find((name) => name !== name.toLowerCase());
    if (wrong !== undefined) problems.push({ path: "policies.validate.headers", text: `${wrong} must be in lower case` });
    return problems;
}

// By $schema. Compiling a meta-schema takes far longer than compiling a typical schema.
const metaValidators = new Map<unknown, Ajv>();

function metaValidator(schema: object | boolean): Ajv {
    const dialect = (schema as { $schema?: unknown }).$schema;
    const key = dialect === undefined ? undefined : JSON.stringify(dialect);
    let ajv = metaValidators.get(key);
    if (ajv === undefined) {
        ajv = makeAjv(schema, { strict: false, logger: false, validateSchema: false }); // throws for an unknown one
        addFormats(ajv);
        metaValidators.set(key, ajv);
    }
    return ajv;
}

function checkSchema(part: SchemaPart, schema: unknown): Problem[] {
    const path = `policies.validate.${part}`;
    if (typeof schema !== "boolean" && (typeof schema !== "object" || schema === null || Array.isArray(schema)))
        return [{ path, text: "must be a JSON Schema: an object, true or false" }];
    try {
        const ajv = makeAjv(schema, OPTIONS);
        addFormats(ajv);
        const meta = metaValidator(schema);
        if (meta.validateSchema(schema) !== true)
            return (meta.errors ?? []).slice(0, 1).map((e) => ({ path, text: `${e.instancePath} ${e.message ?? "is invalid"}`.trim() }));
        return "$async" in ajv.compile(schema) ? [{ path, text: "$async is not supported" }] : [];
    } catch (error) {
        return [{ path, text: error instanceof RangeError ? "is nested too deeply" : (error as Error).message }];
    }
}

export function checkSection(section: Section): Problem[] {
    const parts = SCHEMA_PARTS.filter((part) => section[part] !== undefined);
    return [...checkNames(section), ...parts.flatMap((part) => checkSchema(part, section[part]))];
}
