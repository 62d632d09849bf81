// The "validate" policy when it is stored: ajv rejects unusable schemas, and compiles the others to a module. Only
// workers of earlier releases run that module, after a downgrade or in a mixed cluster; see worker/main.ts.

import type Ajv from "ajv";
import type { Options } from "ajv";
import standaloneCode from "ajv/dist/standalone";
import addFormats from "ajv-formats";
import guard from "dgate-guard";
import { makeAjv } from "./dialects";
import { SCHEMA_PARTS, type SchemaPart, type Section } from "./request_check";

interface Problem {
    path: string;
    text: string;
}

// Validation stops at the first error: a body could have millions.
const OPTIONS: Options = {
    strict: false,
    logger: false,
    validateSchema: false,
    multipleOfPrecision: 9,
    inlineRefs: 8, // keywords; a larger schema would be compiled again at each reference
    code: { source: true },
};

// Characters of a validator's code that are compiled in advance. More could exceed limits.module_startup_ms.
const WARM_UP_MAX = 2 * 1024 * 1024;

// Every parsed object inherits these, so a schema that names one needs the slower test for presence.
const INHERITED = /"(?:constructor|valueOf|toString|toLocaleString|hasOwnProperty|isPrototypeOf|propertyIsEnumerable)"/;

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

// JavaScriptCore compiles a function at its first call, which for a large schema could use up the CPU time of a
// request. These calls move that work to the top-level code, which has limits.module_startup_ms. Each call throws
// at once, because it destructures null.
function warmUpCode(code: string): string {
    const names = [...code.slice(0, WARM_UP_MAX).matchAll(/function (validate\d+)\(/g)].map(([, name]) => name);
    return names.map((name) => `try{${name}(0,null)}catch{}`).join("");
}

function checkCode(part: SchemaPart, schema: unknown): string | Problem[] {
    const path = `policies.validate.${part}`;
    if (typeof schema !== "boolean" && (typeof schema !== "object" || schema === null || Array.isArray(schema)))
        return [{ path, text: "must be a JSON Schema: an object, true or false" }];
    try {
        const ownProperties = INHERITED.test(JSON.stringify(schema));
        const ajv = makeAjv(schema, { ...OPTIONS, ownProperties, ...(part !== "body" && { coerceTypes: "array" }) });
        addFormats(ajv);
        const meta = metaValidator(schema);
        if (meta.validateSchema(schema) !== true)
            return (meta.errors ?? []).slice(0, 1).map((e) => ({ path, text: `${e.instancePath} ${e.message ?? "is invalid"}`.trim() }));
        const check = ajv.compile(schema);
        if ("$async" in check) return [{ path, text: "$async is not supported" }];
        const code = standaloneCode(ajv, check);
        return `(module,require)=>{${code}\n${warmUpCode(code)}}`;
    } catch (error) {
        return [{ path, text: error instanceof RangeError ? "is nested too deeply" : (error as Error).message }];
    }
}

// Returns a result in the module compiler's format (src/script/compiler/compiler.h).
export function compileRequests(section: Section): object {
    const problems = checkNames(section);
    const { status = 400, separators, bodyOptional } = section;
    const otherTypes = section.otherTypes?.map((type) => type.toLowerCase());
    const checks = [`...${JSON.stringify({ status, separators, bodyOptional, otherTypes })}`];
    for (const part of SCHEMA_PARTS) {
        if (section[part] === undefined) continue;
        const code = checkCode(part, section[part]);
        if (typeof code === "string") checks.push(`${part}:guard.load("${part}",${code})`);
        else problems.push(...code);
    }
    if (problems.length > 0) return { ok: false, problems };
    const js =
        `const guard=((module)=>{${guard}\nreturn module.exports})({exports:{}});` +
        `exports.requestModifier=guard.modifier({${checks.join(",")}});`;
    return {
        ok: true,
        compiled: {
            js,
            map: "",
            exports: ["requestModifier"],
            imports: [],
            importPositions: [],
            flavour: "dgate1",
            waits: false,
            readsRequestBody: section.body !== undefined,
            readsResponseBody: false,
        },
    };
}
