// node:path: the package path-browserify, which is Node.js's POSIX implementation.

import { failing } from "./runtime";
import { stub } from "./unsupported";

declare function require(name: string): object;

export default Object.assign(require("path-browserify"), {
    toNamespacedPath: (path: unknown) => path,
    matchesGlob: failing("node:path.matchesGlob"),
    win32: stub("node:path.win32"),
});
