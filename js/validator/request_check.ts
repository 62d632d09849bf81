// Request validation: reads the parts of a request, passes them to their checks, and responds if one fails.

// The parts of a request that consist of named strings.
export const PARTS = ["path", "query", "headers", "cookies"] as const;
type Part = (typeof PARTS)[number];

export const SCHEMA_PARTS = ["body", "query", "path", "headers", "cookies"] as const;
export type SchemaPart = (typeof SCHEMA_PARTS)[number];

interface Settings {
    mode?: "block" | "report";
    status?: number;
    separators?: Record<string, string>; // by "PART.NAME"
    bodyOptional?: boolean;
    otherTypes?: string[];
}

export type Section = Settings & Partial<Record<SchemaPart, unknown>>;
export type Checks = Settings & { status: number } & Partial<Record<SchemaPart, PartCheck>>;

// quoted is text of the body, which only the client may see.
export type Violation = [path: string, text: string, code?: string, quoted?: string];

// bytes is the size of a body, and 0 for the other parts.
export type PartCheck = (value: unknown, bytes: number) => Violation | undefined;

// Reads a JSON body and passes its value to the check.
export type BodyCheck = (bytes: ArrayBuffer, check: PartCheck, request: DGateRequest) => Violation | undefined;

export const textOf = (bytes: ArrayBuffer): string => new TextDecoder("utf-8", { fatal: true }).decode(bytes);

export const notJson = (error: unknown): Violation => ["body", "is not JSON", undefined, (error as Error).message.slice(0, 200)];

// Methods that may omit the body. A body that is present is still validated.
const BODILESS = /^(?:GET|HEAD|DELETE|OPTIONS|TRACE)$/;

export function describe(message: string, detail: unknown, isAlternative: boolean, stringify: (value: unknown) => string): string {
    const text = `${message}${detail === undefined ? "" : `: ${stringify(detail).slice(0, 200)}`}`;
    return isAlternative ? `${text}, or match another alternative` : text;
}

// Of several types, the upstream might choose JSON.
function isOtherType(request: DGateRequest, type: string, others: string[] = []): boolean {
    if (request.headers.values("Content-Type").length > 1 || /[\s,]/.test(type)) return false;
    const given = type.toLowerCase();
    return others.some((other) => other === given || other === "*/*" || (other.endsWith("/*") && given.startsWith(other.slice(0, -1))));
}

// In these, no other byte becomes a quote or hides one. In UTF-7, "+ACI-" is a quote.
const SAFE_CHARSET = /^(?:|utf[-_]?8(?:mb4)?|(?:us-)?ascii|latin-?1|iso[-_]?8859[-_]\d+|(?:windows-|cp)125\d)$/i;

function unsafeCharset(request: DGateRequest): string | undefined {
    for (const [, name = ""] of request.headers.values("Content-Type").join(";").matchAll(/charset[*\d\s]*=([^;,]*)/gi))
        if (!SAFE_CHARSET.test(name.trim().replace(/^(["'])(.*)\1$/, "$2"))) return name;
    return undefined;
}

// Returns the body's validation error, or undefined if it is valid. In the mode "block", it reads the body only if
// src/proxy/request/modules/base/json_body.c has it buffered. In the mode "report", it throws if a JSON body is not.
export function checkBody(request: DGateRequest, check: PartCheck, checks: Checks, checkJson: BodyCheck): Violation | undefined {
    const type = request.headers.get("Content-Type").split(";", 1)[0]?.trim() ?? "";
    const isJson = type === "" || /^application\/(?:[^/\s]+\+)?json$/i.test(type);
    const isOther = !isJson && isOtherType(request, type, checks.otherTypes);
    if (isOther && request.contentLength !== 0) return undefined;
    const mayBeEmpty = checks.mode === "report" ? request.contentLength === 0 : request.contentLength <= 0;
    const bytes = isJson || mayBeEmpty ? request.readBody() : undefined;
    if (bytes?.byteLength === 0) return (checks.bodyOptional ?? BODILESS.test(request.method)) ? undefined : ["body", "is missing"];
    // With another media type, the upstream would parse the body differently.
    if (!isJson || bytes === undefined) {
        const allowed = ["application/json", ...(checks.otherTypes ?? [])].join(" or ");
        return ["body", `must be JSON: its Content-Type is ${type.slice(0, 100)}, not ${allowed}`];
    }
    const charset = unsafeCharset(request);
    if (charset !== undefined) return ["body", `must be UTF-8: its charset is ${charset.slice(0, 100)}`];
    return checkJson(bytes, check, request);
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

export function checkParameters(ctx: DGateContext, part: Part, checks: Checks): Violation | undefined {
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
    return check(parameters, 0);
}

export function modifier(checks: Checks, checkJson: BodyCheck): (ctx: DGateContext) => void {
    const parts = PARTS.filter((part) => checks[part] !== undefined);
    return (ctx) => {
        const request = ctx.request();
        let wrong: Violation | undefined;
        for (const part of parts) wrong ??= checkParameters(ctx, part, checks);
        wrong ??= checks.body && checkBody(request, checks.body, checks, checkJson);
        if (wrong === undefined) return;
        const [path, text, code = "validation_failed", quoted] = wrong;
        const id = request.headers.get("X-Request-Id");
        ctx.response()
            .status(checks.status)
            .json({
                error: quoted === undefined ? `${path} ${text}` : `${path} ${text}: ${quoted}`,
                path,
                status: checks.status,
                ...(id !== "" && { request_id: id }),
                code,
            });
    };
}
