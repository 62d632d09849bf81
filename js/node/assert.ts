// node:assert: the package assert, with our deep comparison, and with Node.js's rule that NaN equals NaN.

import "./comparisons";

declare function require(name: string): unknown;

type Check = (...args: unknown[]) => void;

const assert = require("assert/") as Record<"equal" | "notEqual" | "notStrictEqual", Check>;
const { equal, notEqual } = assert;
const areNaN = (args: unknown[]): boolean => Number.isNaN(args[0]) && Number.isNaN(args[1]);

assert.equal = (...args) => (areNaN(args) ? undefined : equal(...args));
assert.notEqual = (...args) => (areNaN(args) ? assert.notStrictEqual(...args) : notEqual(...args));

export default assert;
