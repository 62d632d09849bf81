// Keywords for objects.

import { checkMember, fail, passes, type Check, type Keyword, type Scope, type SchemaObject } from "./check";
import { matcher } from "./pattern";
import type { Seen } from "./seen";
import { View } from "./tape";
import { hasMember, isEmptyView, namesOf, type Names } from "./values";
import { spend } from "./work";

// Looking up more names than this costs more than listing those that the object has.
const FEW_PROPERTIES = 12;

function keysOf(object: object): Names {
    const keys = namesOf(object);
    spend(2 + 2 * keys.length);
    return keys;
}

function firstMissing(object: object, names: string[]): string | undefined {
    for (let i = 0; i < names.length; i++) {
        spend(1);
        if (!hasMember(object, names[i] as string)) return names[i];
    }
    return undefined;
}

// Checks properties in the order of the schema, where a cheap one that tells alternatives apart usually comes first.
const properties: Keyword<object> = (schemas: SchemaObject, _, scope) => {
    const names = Object.keys(schemas);
    const checks = names.map((name) => scope.compile(schemas[name]));
    if (names.length <= FEW_PROPERTIES)
        return (object, _holder, _key, seen) => {
            for (let i = 0, left = object instanceof View ? object.length : names.length; i < names.length && left > 0; i++) {
                const name = names[i] as string;
                spend(1);
                if (!hasMember(object, name)) continue;
                left--;
                if (!checkMember(checks[i] as Check, object, name)) return false;
                seen?.add(object, name);
            }
            return true;
        };
    const indexes = new Map(names.map((name, i) => [name, i]));
    return (object, _holder, _key, seen) => {
        const present: number[] = [];
        let isSorted = true;
        for (let k = 0, keys = keysOf(object); k < keys.length; k++) {
            const name = keys.at(k) as string;
            const i = indexes.get(name);
            if (i === undefined) continue;
            isSorted &&= present.length === 0 || i > (present[present.length - 1] as number);
            present.push(i);
            seen?.add(object, name);
        }
        if (!isSorted) {
            spend(4 * present.length);
            present.sort((a, b) => a - b);
        }
        return present.every((i) => checkMember(checks[i] as Check, object, names[i] as string));
    };
};

const patternProperties: Keyword<object> = (schemas: SchemaObject, _, scope) => {
    const rules = Object.keys(schemas).map((source) => ({ matches: matcher(source), check: scope.compile(schemas[source]) }));
    return (object, _holder, _key, seen) => {
        for (let k = 0, keys = keysOf(object); k < keys.length; k++) {
            const name = keys.at(k) as string;
            for (const { matches, check } of rules) {
                if (!matches(name)) continue;
                if (!checkMember(check, object, name)) return false;
                seen?.add(object, name);
            }
        }
        return true;
    };
};

const additionalProperties: Keyword<object> = (schema: unknown, parent, scope) => {
    const declared = (parent.properties ?? {}) as object;
    let declaredSet: Set<string> | undefined;
    // hasOwn() interns its argument, which is slow for the many new names that a tape may have.
    const isDeclared = (object: object, name: string): boolean =>
        object instanceof View ? (declaredSet ??= new Set(Object.keys(declared))).has(name) : Object.hasOwn(declared, name);
    const patterns = Object.keys(parent.patternProperties ?? {}).map(matcher);
    const check = scope.compile(schema);
    return (object, _holder, _key, seen) => {
        if (seen !== undefined) seen.isAll = true;
        if (schema === true) return true;
        for (let k = 0, keys = keysOf(object); k < keys.length; k++) {
            const name = keys.at(k) as string;
            if (isDeclared(object, name) || (patterns.length > 0 && patterns.some((matches) => matches(name)))) continue;
            if (schema === false) return fail("must NOT have additional properties", name);
            if (!checkMember(check, object, name)) return false;
        }
        return true;
    };
};

const unevaluatedProperties: Keyword<object> = (schema: unknown, _, scope) => {
    if (!scope.is2020) return undefined;
    const check = scope.compile(schema);
    return (object, _holder, _key, seen) => {
        if ((seen as Seen).isAll) return true;
        for (let k = 0, keys = keysOf(object); k < keys.length; k++) {
            const name = keys.at(k) as string;
            if ((seen as Seen).has(object, name)) continue;
            if (schema === false) return fail("must NOT have unevaluated properties", name);
            if (!checkMember(check, object, name)) return false;
        }
        return true;
    };
};

function dependency(name: string, wanted: unknown, scope: Scope): Check<object> {
    if (!Array.isArray(wanted)) return scope.compile(wanted);
    const text = `must have ${wanted.length === 1 ? "property" : "properties"} ${wanted.join(", ")} when property ${name} is present`;
    return (object) => firstMissing(object, wanted as string[]) === undefined || fail(text);
}

const dependencies: Keyword<object> = (all: SchemaObject, _, scope) => {
    const rules = Object.keys(all).map((name) => ({ name, check: dependency(name, all[name], scope) }));
    return (object, holder, key, seen) => {
        if (isEmptyView(object)) return true;
        spend(rules.length);
        return rules.every(({ name, check }) => !hasMember(object, name) || check(object, holder, key, seen));
    };
};

const dependents: Keyword<object> = (all, parent, scope) => (scope.is2020 ? dependencies(all, parent, scope) : undefined);

export const OBJECT_KEYWORDS: Record<string, Keyword<object>> = {
    maxProperties: (limit: number) => (object) => keysOf(object).length <= limit || fail(`must NOT have more than ${limit} properties`),
    minProperties: (limit: number) => (object) => keysOf(object).length >= limit || fail(`must NOT have fewer than ${limit} properties`),
    required: (names: string[]) => (object) => {
        const missing = firstMissing(object, names);
        return missing === undefined || fail(`must have required property '${missing}'`);
    },
    propertyNames: (schema: unknown, _, scope) => {
        const check = scope.compile(schema);
        return (object) => {
            for (let k = 0, keys = keysOf(object); k < keys.length; k++) {
                const name = keys.at(k);
                if (!passes(check, name, [name], 0, undefined)) return fail("must NOT have this property name", name);
            }
            return true;
        };
    },
    additionalProperties,
    dependencies,
    properties,
    patternProperties,
    dependentRequired: dependents,
    dependentSchemas: dependents,
    unevaluatedProperties,
};
