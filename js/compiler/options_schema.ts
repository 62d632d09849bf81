// "export const optionsSchema = { $schema: "dgate:options", ... }": the JSON Schema of a module's options, which is copied
// into the compiled form. src/config/model/modules/options_schema.c applies its annotations.

import ts from "typescript";

import { constantOf, evaluate, Invalid, isObject, unwrap, type Members } from "./constants";
import type { Problems } from "./problems";

const DIALECT = "dgate:options";
const TEXT_MAX = 32 * 1024;
const ANNOTATIONS: Record<string, [allowed: string, isValid: (value: unknown) => boolean]> = {
    "x-reference": ['"secret" or "service"', (value) => value === "secret" || value === "service"],
    "x-buffers": ['"request", "response" or a list of them', (value) => [value].flat().every((side) => side === "request" || side === "response")],
    "x-streams-large": ["a list of the option's values", Array.isArray],
    "x-since": ["an integer", Number.isInteger],
};
const DATA = ["default", "const", "enum", "examples"];

// isApplied: only "properties", "items" and "additionalProperties" lead here.
function checkAnnotations(schema: unknown, isApplied: boolean): void {
    if (Array.isArray(schema)) schema.forEach((each) => checkAnnotations(each, false));
    if (!isObject(schema)) return;
    for (const [key, value] of Object.entries(schema)) {
        if (key === "properties" && isObject(value)) Object.values(value).forEach((each) => checkAnnotations(each, isApplied));
        else if (key.startsWith("x-")) checkAnnotation(schema, key, isApplied);
        else if (!DATA.includes(key)) checkAnnotations(value, isApplied && (key === "items" || key === "additionalProperties"));
    }
}

function checkAnnotation(schema: Members, key: string, isApplied: boolean): void {
    if (!Object.hasOwn(ANNOTATIONS, key)) throw new Invalid(`has the unknown annotation "${key}"; valid: ${Object.keys(ANNOTATIONS).join(", ")}`);
    const [allowed, isValid] = ANNOTATIONS[key];
    if (!isValid(schema[key])) throw new Invalid(`needs ${allowed} as "${key}"`);
    if (!isApplied) throw new Invalid(`can have "${key}" only below properties, items and additionalProperties`);
    if (key === "x-reference" && schema.type !== "string") throw new Invalid('needs type: "string" beside "x-reference"');
}

// Older modules may export anything by this name, so only an object literal that names the dialect counts.
function hasDialect(e: ts.Expression): boolean {
    const isDialect = (p: ts.ObjectLiteralElementLike): boolean =>
        ts.isPropertyAssignment(p) && p.name.getText().replace(/["']/g, "") === "$schema" && unwrap(p.initializer).getText().slice(1, -1) === DIALECT;
    return ts.isObjectLiteralExpression(e) && e.properties.some(isDialect);
}

// A bundler may rename the constant: "export { optionsSchema2 as optionsSchema }".
function localName(file: ts.SourceFile): string {
    const clauses = file.statements.filter(ts.isExportDeclaration).map((s) => (s.moduleSpecifier === undefined ? s.exportClause : undefined));
    const all = clauses.flatMap((clause) => (clause !== undefined && ts.isNamedExports(clause) ? [...clause.elements] : []));
    return all.find((e) => e.name.text === "optionsSchema")?.propertyName?.text ?? "optionsSchema";
}

export function optionsSchemaOf(file: ts.SourceFile, exports: readonly string[], problems: Problems): Members | undefined {
    const given = exports.includes("optionsSchema") ? constantOf(file, localName(file))?.initializer : undefined;
    if (given === undefined || !hasDialect(unwrap(given))) return undefined;
    try {
        const schema = evaluate(file, given, TEXT_MAX) as Members;
        delete schema.$schema;
        if (schema.type !== "object") throw new Invalid('needs type: "object"');
        checkAnnotations(schema, true);
        return schema;
    } catch (error) {
        if (!(error instanceof Invalid)) throw error;
        problems.add(given.getStart(), `optionsSchema ${error.message}`);
        return undefined;
    }
}
