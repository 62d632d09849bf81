// Keywords for arrays.

import { checkMember, fail, passes, type Check, type Keyword, type Scope } from "./check";
import { findDuplicate } from "./equality";
import type { Seen } from "./seen";
import { memberOf, type List } from "./values";

const tooMany = (limit: number): false => fail(`must NOT have more than ${limit} items`);

function tuple(schemas: unknown[], scope: Scope): Check<List> {
    const checks = schemas.map((schema) => scope.compile(schema));
    return (list, _holder, _key, seen) => {
        for (let i = 0; i < checks.length && i < list.length; i++) if (!checkMember(checks[i] as Check, list, i)) return false;
        if (seen !== undefined) seen.prefix = Math.max(seen.prefix, checks.length);
        return true;
    };
}

// The items after a tuple, or all if there is none.
function rest(schema: unknown, before: unknown, scope: Scope): Check<List> {
    const from = Array.isArray(before) ? before.length : 0;
    const check = scope.compile(schema);
    return (list, _holder, _key, seen) => {
        if (schema === false && list.length > from) return tooMany(from);
        for (let i = from; i < list.length; i++) if (!checkMember(check, list, i)) return false;
        if (seen !== undefined) seen.isAll = true;
        return true;
    };
}

const contains: Keyword<List> = (schema: unknown, parent, scope) => {
    const check = scope.compile(schema);
    const { minContains: min = 1, maxContains: max = Infinity } = (scope.is2020 ? parent : {}) as Record<string, number | undefined>;
    const text = `must contain at least ${min} ${max === Infinity ? "" : `and no more than ${max} `}valid item(s)`;
    return (list, _holder, _key, seen) => {
        const needsAll = max < Infinity || seen !== undefined;
        let count = 0;
        for (let i = 0; i < list.length && count <= max && (needsAll || count < min); i++) {
            if (!passes(check, memberOf(list, i), list, i, undefined)) continue;
            count++;
            seen?.add(list, i);
        }
        return (count >= min && count <= max) || fail(text);
    };
};

function isUnique(list: List): boolean {
    const pair = findDuplicate(list);
    return pair === undefined || fail(`must NOT have duplicate items (items ## ${pair[0]} and ${pair[1]} are identical)`);
}

const unevaluatedItems: Keyword<List> = (schema: unknown, _, scope) => {
    if (!scope.is2020) return undefined;
    const check = scope.compile(schema);
    return (list, _holder, _key, seen) => {
        const { isAll, prefix } = seen as Seen;
        for (let i = prefix; i < list.length && !isAll; i++) {
            if (seen?.has(list, i) === true) continue;
            if (schema === false) return tooMany(i);
            if (!checkMember(check, list, i)) return false;
        }
        return true;
    };
};

export const ARRAY_KEYWORDS: Record<string, Keyword<List>> = {
    maxItems: (limit: number) => (list) => list.length <= limit || tooMany(limit),
    minItems: (limit: number) => (list) => list.length >= limit || fail(`must NOT have fewer than ${limit} items`),
    additionalItems: (schema: unknown, parent, scope) => (!scope.is2020 && Array.isArray(parent.items) ? rest(schema, parent.items, scope) : undefined),
    prefixItems: (schemas: unknown[], _, scope) => (scope.is2020 ? tuple(schemas, scope) : undefined),
    items: (schema: unknown, parent, scope) => (Array.isArray(schema) ? tuple(schema, scope) : rest(schema, scope.is2020 && parent.prefixItems, scope)),
    contains,
    uniqueItems: (isWanted: boolean) => (isWanted ? isUnique : undefined),
    unevaluatedItems,
};
