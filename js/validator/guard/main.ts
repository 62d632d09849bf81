// The prelude of each module that ../requests.ts generates for earlier releases. It calls the validators that ajv
// generated and provides their imports.

import equal from "ajv/dist/runtime/equal";
import ucs2length from "ajv/dist/runtime/ucs2length";
import { fastFormats, fullFormats } from "ajv-formats/dist/formats";
import { describe, type PartCheck, type Violation } from "../request_check";

export { modifier } from "../request_check";

interface Problem {
    instancePath: string;
    message?: string;
    keyword: string;
    params: Record<string, unknown>;
}

// A validator that ajv generated.
type Check = ((value: unknown) => boolean) & { errors?: Problem[] | null };

// The bundler yields either the default export or the whole module.
const exported = (imported: unknown): unknown => (typeof imported === "function" ? { default: imported } : imported);

const LIBRARY: Record<string, unknown> = {
    "ajv/dist/runtime/equal": exported(equal),
    "ajv/dist/runtime/ucs2length": exported(ucs2length),
    "ajv-formats/dist/formats": { fastFormats, fullFormats },
};

function described(root: string, check: Check): Violation {
    const e = check.errors?.[0];
    const detail = e?.params.additionalProperty ?? e?.params.unevaluatedProperty ?? e?.params.allowedValues ?? e?.params.allowedValue;
    // The first error of anyOf and oneOf is that of their first alternative, which the client may not have meant.
    const isAlternative = check.errors?.slice(1).some(({ keyword }) => keyword === "anyOf" || keyword === "oneOf") === true;
    return [`${root}${e?.instancePath ?? ""}`, describe(e?.message ?? "is not valid", detail, isAlternative)];
}

export function load(part: string, write: (module: { exports: unknown }, require: (name: string) => unknown) => void): PartCheck {
    const module = { exports: undefined as unknown };
    write(module, (name) => LIBRARY[name]);
    const check = module.exports as Check;
    return (value) => (check(value) ? undefined : described(part, check));
}
