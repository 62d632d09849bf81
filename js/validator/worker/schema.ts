// Schema compiler: turns a JSON Schema (draft-07 or 2020-12) into a tree of checks. It generates no code, so all
// routes share the same few functions and their machine code. ajv has checked the schema when it was stored.

import { ARRAY_KEYWORDS } from "./arrays";
import { fail, type Check, type Keyword, type Schema, type SchemaObject, type Scope } from "./check";
import { ANY_KEYWORDS } from "./combinators";
import { rounded } from "./integers";
import { OBJECT_KEYWORDS } from "./objects";
import { References, type Resource, type Target } from "./references";
import { NUMBER_KEYWORDS, STRING_KEYWORDS } from "./scalars";
import { Seen } from "./seen";
import { coerce, Type, typeMask, typeNames, typeOf } from "./types";
import { isEmptyView, type Key } from "./values";
import { spend } from "./work";

// In the order of evaluation.
const KEYWORDS = (
    [
        [Type.Any, ANY_KEYWORDS],
        [Type.Number, NUMBER_KEYWORDS],
        [Type.String, STRING_KEYWORDS],
        [Type.Array, ARRAY_KEYWORDS],
        [Type.Object, OBJECT_KEYWORDS],
    ] as [Type, Record<string, Keyword>][]
).flatMap(([types, group]) => Object.entries(group).map(([name, compile]) => ({ name, types, compile })));

interface Rule {
    types: Type;
    check: Check;
}

const ALWAYS: Check = () => (spend(1), true);
const NEVER: Check = () => (spend(1), fail("boolean schema is false"));

function typed(names: string[], rules: Rule[]): Check {
    const mask = typeMask(names);
    const text = `must be ${names.join(",")}`;
    return (value, holder, key, seen) => {
        spend(1 + rules.length);
        const type = typeOf(value);
        if ((type & mask) === 0) return fail(text);
        for (let i = 0; i < rules.length; i++) {
            const { types, check } = rules[i] as Rule;
            if ((types & type) !== 0 && !check(value, holder, key, seen)) return false;
        }
        return true;
    };
}

// Like typed(), but the schema and each of its keywords may replace the value.
function coercing(names: string[], rules: Rule[]): Check {
    const mask = typeMask(names);
    return (value, holder, key, seen) => {
        const place = holder as Record<Key, unknown>;
        spend(4 + rules.length);
        if ((typeOf(value) & mask) === 0) {
            if (typeof value === "string") spend(value.length >> 2);
            const converted = coerce(value, names, mask);
            if (converted === undefined) return fail(`must be ${names.join(",")}`);
            place[key] = converted;
        }
        return rules.every(({ types, check }) => (types & typeOf(place[key])) === 0 || check(place[key], holder, key, seen));
    };
}

const NOTHING_TO_SEE = new Seen();

// The unevaluated keywords see only what their own schema has evaluated. After them, nothing is left.
function collecting(schema: SchemaObject, check: Check): Check {
    const types = (schema.unevaluatedItems === undefined ? 0 : Type.Array) | (schema.unevaluatedProperties === undefined ? 0 : Type.Object);
    if (types === 0) return check;
    return (value, holder, key, seen) => {
        if (isEmptyView(value)) return check(value, holder, key, NOTHING_TO_SEE);
        spend(8);
        if (seen !== undefined && (typeOf(value) & types) === 0) return check(value, holder, key, seen);
        if (seen !== undefined) seen.isAll = true;
        return check(value, holder, key, new Seen());
    };
}

class Document {
    readonly is2020: boolean;
    readonly references: References | undefined; // undefined: the schema has none
    private targets: Map<Schema, Check> | undefined;
    readonly dynamicScope: Resource[] = []; // the resources that the validation is in, outermost first

    constructor(
        schema: Schema,
        readonly coerces: boolean,
    ) {
        this.is2020 = String((schema as SchemaObject).$schema).includes("2020-12");
        const text = JSON.stringify(schema, (_key, value: unknown) => rounded(value));
        if (/"\$(?:ref|dynamicRef|recursiveRef)"/.test(text)) this.references = new References(schema, this.is2020);
    }

    compileTarget({ schema, resource }: Target): Check {
        const check = this.targets?.get(schema) ?? this.enter(resource, schema);
        (this.targets ??= new Map()).set(schema, check);
        return check;
    }

    enter(resource: Resource, schema: Schema): Check {
        const check = new ResourceScope(this, resource).compile(schema);
        if (!this.is2020 || resource.anchors.size === 0) return check;
        return (value, holder, key, seen) => {
            this.dynamicScope.push(resource);
            const isValid = check(value, holder, key, seen);
            this.dynamicScope.pop();
            return isValid;
        };
    }

    // The outermost resource with the same dynamic anchor takes the place of the target.
    dynamicTarget(target: Target): Target {
        const anchor = target.anchor as string;
        for (const resource of this.dynamicScope) {
            const schema = resource.anchors.get(anchor);
            spend(2);
            if (schema?.$dynamicAnchor === anchor) return { schema, resource };
        }
        return target;
    }
}

class ResourceScope implements Scope {
    readonly is2020: boolean;
    readonly coerces: boolean;

    constructor(
        private readonly document: Document,
        private readonly resource: Resource | undefined,
    ) {
        this.is2020 = document.is2020;
        this.coerces = document.coerces;
    }

    compile(given: unknown): Check {
        if (typeof given !== "object" || given === null) return given === false ? NEVER : ALWAYS;
        const schema = given as SchemaObject;
        const resource = this.resource && this.document.references?.resourceOf(schema, this.resource);
        if (resource !== this.resource) return this.document.enter(resource as Resource, schema);
        const rules: Rule[] = [];
        for (const { name, types, compile } of KEYWORDS) {
            const check = schema[name] === undefined ? undefined : compile(schema[name] as never, schema, this);
            if (check !== undefined) rules.push({ types, check });
        }
        const check = (this.coerces ? coercing : typed)(typeNames(schema), rules);
        return this.is2020 ? collecting(schema, check) : check;
    }

    private resolve(uri: string, isDynamic: boolean): Check {
        const { document } = this;
        const { references } = document;
        const resource = this.resource as Resource;
        // For ajv, a dynamic reference without a target means the root.
        const target = references?.resolve(resource, uri) ?? (isDynamic ? references?.resolve(resource, "#") : undefined);
        if (target === undefined) throw new Error(`cannot resolve the reference ${uri}`);
        if (!isDynamic || target.anchor === undefined || (target.schema as SchemaObject).$dynamicAnchor !== target.anchor)
            return document.compileTarget(target);
        return (value, holder, key, seen) => document.compileTarget(document.dynamicTarget(target))(value, holder, key, seen);
    }

    localTarget(uri: string): Schema | undefined {
        const target = uri.startsWith("#") ? this.document.references?.resolve(this.resource as Resource, uri) : undefined;
        return target?.resource === this.resource ? target?.schema : undefined;
    }

    // The target is compiled on first use: it may be recursive, and most requests reach few of a large schema's.
    reference(uri: string, isDynamic: boolean): Check {
        let check: Check | undefined;
        return (value, holder, key, seen) => (check ??= this.resolve(uri, isDynamic))(value, holder, key, seen);
    }
}

// With coerces, strings are converted to the types that the schema expects. The result throws WorkLimit, and
// RangeError for a value that is nested too deeply.
export function compileSchema(schema: Schema, coerces: boolean): (value: unknown) => boolean {
    const document = new Document(schema, coerces);
    const root = document.references?.root;
    const check = root === undefined ? new ResourceScope(document, undefined).compile(schema) : document.compileTarget({ schema, resource: root });
    return (value) => {
        if (document.dynamicScope.length > 0) document.dynamicScope.length = 0; // a limit ended the last validation
        return check(value, [value], 0, undefined);
    };
}
