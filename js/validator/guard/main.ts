// Request validation: the prelude of each module that ../requests.ts generates. It calls the
// validators that ajv generated and provides their imports. It runs before a route's other modules.

import equal from "ajv/dist/runtime/equal";
import ucs2length from "ajv/dist/runtime/ucs2length";
import { fastFormats, fullFormats } from "ajv-formats/dist/formats";

interface Problem {
    instancePath: string;
    message?: string;
    keyword: string;
    params: Record<string, unknown>;
}

// A validator that ajv generated.
type Check = ((value: unknown) => boolean) & { errors?: Problem[] | null };

// The parts of a request that consist of named strings.
const PARTS = ["path", "query", "headers", "cookies"] as const;
type Part = (typeof PARTS)[number];

interface Checks extends Partial<Record<Part | "body", Check>> {
    status: number;
    separators?: Record<string, string>; // by "PART.NAME"
    bodyOptional?: boolean;
    otherTypes?: string[];
}

type Violation = [path: string, text: string];

// The bundler yields either the default export or the whole module.
const exported = (imported: unknown): unknown => (typeof imported === "function" ? { default: imported } : imported);

const LIBRARY: Record<string, unknown> = {
    "ajv/dist/runtime/equal": exported(equal),
    "ajv/dist/runtime/ucs2length": exported(ucs2length),
    "ajv-formats/dist/formats": { fastFormats, fullFormats },
};

// Methods that may omit the body. A body that is present is still validated.
const BODILESS = /^(?:GET|HEAD|DELETE|OPTIONS|TRACE)$/;

export function load(write: (module: { exports: unknown }, require: (name: string) => unknown) => void): unknown {
    const module = { exports: undefined as unknown };
    write(module, (name) => LIBRARY[name]);
    return module.exports;
}

function described(root: string, check: Check): Violation {
    const e = check.errors?.[0];
    const detail = e?.params.additionalProperty ?? e?.params.unevaluatedProperty ?? e?.params.allowedValues ?? e?.params.allowedValue;
    const text = `${e?.message ?? "is not valid"}${detail === undefined ? "" : `: ${JSON.stringify(detail).slice(0, 200)}`}`;
    // The first error of anyOf and oneOf is that of their first alternative, which the client may not have meant.
    const isAlternative = check.errors?.slice(1).some(({ keyword }) => keyword === "anyOf" || keyword === "oneOf") === true;
    return [`${root}${e?.instancePath ?? ""}`, isAlternative ? `${text}, or match another alternative` : text];
}

// Of several types, the upstream might choose JSON.
function isOtherType(request: DGateRequest, type: string, others: string[] = []): boolean {
    if (request.headers.values("Content-Type").length > 1 || /[\s,]/.test(type)) return false;
    const given = type.toLowerCase();
    return others.some((other) => other === given || other === "*/*" || (other.endsWith("/*") && given.startsWith(other.slice(0, -1))));
}

// Returns the body's validation error, or undefined if it is valid.
function checkBody(request: DGateRequest, check: Check, checks: Checks): Violation | undefined {
    const bytes = request.readBody();
    if (bytes.byteLength === 0) return (checks.bodyOptional ?? BODILESS.test(request.method)) ? undefined : ["body", "is missing"];
    // With another media type, the upstream would parse the body differently.
    const type = request.headers.get("Content-Type").split(";", 1)[0]?.trim() ?? "";
    if (type !== "" && !/^application\/(?:[^/\s]+\+)?json$/i.test(type)) {
        if (isOtherType(request, type, checks.otherTypes)) return undefined;
        const allowed = ["application/json", ...(checks.otherTypes ?? [])].join(" or ");
        return ["body", `must be JSON: its Content-Type is ${type.slice(0, 100)}, not ${allowed}`];
    }
    let value: unknown;
    try {
        value = JSON.parse(new TextDecoder("utf-8", { fatal: true }).decode(bytes));
    } catch (error) {
        return ["body", `is not JSON: ${(error as Error).message.slice(0, 200)}`];
    }
    return check(value) ? undefined : described("body", check);
}

function cookiesOf(request: DGateRequest): [string, string[]][] {
    const cookies = new Map<string, string[]>();
    for (const pair of request.headers.values("Cookie").flatMap((line) => line.split(";"))) {
        const equals = pair.indexOf("=");
        if (equals < 0) continue;
        const name = pair.slice(0, equals).trim();
        const values = cookies.get(name) ?? [];
        values.push(pair.slice(equals + 1).trim());
        cookies.set(name, values);
    }
    return [...cookies];
}

// Returns all values of each name.
function valuesOf(ctx: DGateContext, part: Part): [name: string, values: string[]][] {
    const request = ctx.request();
    if (part === "path") return Object.entries(ctx.pathParams()).map(([name, value]) => [name, [value]]);
    if (part === "query") return request.query.keys().map((name) => [name, request.query.getAll(name)]);
    if (part === "cookies") return cookiesOf(request);
    return request.headers.keys().map((name) => [name.toLowerCase(), request.headers.values(name)]);
}

function checkParameters(ctx: DGateContext, part: Part, checks: Checks): Violation | undefined {
    const check = checks[part];
    if (check === undefined) return undefined;
    const parameters = Object.create(null) as Record<string, unknown>;
    for (const [name, values] of valuesOf(ctx, part)) {
        const separator = checks.separators?.[`${part}.${name}`];
        if (separator === undefined) {
            parameters[name] = values.length > 1 ? values : values[0];
        } else {
            const elements = values.flatMap((value) => (value === "" ? [] : value.split(separator)));
            parameters[name] = part === "headers" ? elements.map((element) => element.trim()) : elements;
        }
    }
    return check(parameters) ? undefined : described(part, check);
}

export function modifier(checks: Checks): (ctx: DGateContext) => void {
    const parts = PARTS.filter((part) => checks[part] !== undefined);
    return (ctx) => {
        const request = ctx.request();
        let wrong: Violation | undefined;
        for (const part of parts) wrong ??= checkParameters(ctx, part, checks);
        wrong ??= checks.body && checkBody(request, checks.body, checks);
        if (wrong === undefined) return;
        const [path, text] = wrong;
        const id = request.headers.get("X-Request-Id");
        ctx.response()
            .status(checks.status)
            .json({
                error: `${path} ${text}`,
                path,
                status: checks.status,
                ...(id !== "" && { request_id: id }),
                code: "validation_failed",
            });
    };
}
