// The package util, with corrections: it predates some types, and trusts the tags of others.

declare function require(name: string): unknown;

type Test = (value: unknown) => boolean;

const util = require("util") as { types: Record<string, Test> };

const tagOf = (value: unknown): string => Object.prototype.toString.call(value).slice(8, -1);
const isOwnClass = (tag: string): Test => (value) => tagOf(value) === tag && !Object.hasOwn(value as object, Symbol.toStringTag);
const isFunctionOf = (kind: string): Test => (value) => typeof value === "function" && tagOf(value).includes(kind);

// A method of a built-in class rejects all other objects.
const accepts = (method: (this: never, ...args: never[]) => unknown): Test => (value) => {
    try {
        Reflect.apply(method, value, []);
        return true;
    } catch {
        return false;
    }
};

const isDate = accepts(Date.prototype.getTime);
const [isMap, isSet] = [accepts(Map.prototype.has), accepts(Set.prototype.has)];

const types = {
    ...util.types,
    isAsyncFunction: isFunctionOf("Async"),
    isCryptoKey: isOwnClass("CryptoKey"),
    isDate: (value: unknown) => value instanceof Date && isDate(value),
    isGeneratorFunction: isFunctionOf("Generator"),
    isKeyObject: isOwnClass("KeyObject"),
    isMap: (value: unknown) => value instanceof Map && isMap(value),
    isPromise: (value: unknown) => value instanceof Promise,
    isSet: (value: unknown) => value instanceof Set && isSet(value),
};

export default {
    ...util,
    types,
    inherits(child: unknown, parent: { prototype?: unknown } | undefined): void {
        if (parent?.prototype === undefined) throw Object.assign(new TypeError("inherits() needs a parent with a prototype"), { code: "ERR_INVALID_ARG_TYPE" });
        Object.defineProperty(child, "super_", { value: parent, writable: true, configurable: true });
        Object.setPrototypeOf((child as { prototype: object }).prototype, parent.prototype as object);
    },
    isPrimitive: (value: unknown) => Object(value) !== value,
};
