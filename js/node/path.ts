// node:path: the package path-browserify, which is Node.js's POSIX implementation.

import { failing } from "./runtime";
import { stub } from "./unsupported";

declare function require(name: string): object;

const path = require("path-browserify") as { format: (parts: { ext?: string }) => string };
const { format } = path;

export default Object.assign(path, {
    // Node.js adds the dot that an extension lacks.
    format: (parts: { ext?: string }) => format(/^[^.]/.test(parts.ext ?? "") ? { ...parts, ext: `.${parts.ext}` } : parts),
    toNamespacedPath: (same: unknown) => same,
    matchesGlob: failing("node:path.matchesGlob"),
    win32: stub("node:path.win32"),
});
