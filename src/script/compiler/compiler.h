/* Compiler process: compiles TypeScript and JavaScript (ES modules or plain scripts) to CommonJS
 * for JavaScriptCore. It also validates JSON Schemas. Each bundle loads with its first request.
 *
 * The protocol uses frames on one stream socket: a u32 little-endian length, then JSON.
 *
 * Compile a module:
 *   Request:  {"id": n, "name": "mod", "type": "typescript" | "javascript",
 *              "api": "auto" | "dgate1" | "dgate2" (default: auto), "source": "..."}
 *   Response: {"id": n, "ok": true, "compiled": {...}} or
 *             {"id": n, "ok": false, "problems": [{"line": 3, "column": 7, "text": "..."}]}
 *   compiled: {"js": "...", "map": "...", "exports": [...], "imports": [...],
 *              "importPositions": [[3, 7], ...], "flavour": "dgate1", "waits": bool,
 *              "readsRequestBody": bool, "readsResponseBody": bool}
 *   and, if they apply, "watchesEvents": true, "errorFormats": [...], "dynamicImports": [the
 *   targets of import(); "*" for a computed one], "importedNames" and "exportedNames"
 *   (js/compiler/linkage.ts), and "guardExports", "withoutResult", "unusable" and "doubtful"
 *   (js/compiler/unusable_exports.ts). The trial load may add the last two as well.
 * A source with WebAssembly files (config/model/modules/module_wasm.h) gives "wasm": {name: encoded
 * file}, and their decoded size as "wasmBytes". They are not among the imports.
 * "mayUseFunction" is true, except in modules that an earlier release stored
 * (docs/internals/design/module-runtime.md).
 * "awaitsResponseBody": the module needs no response buffered in advance (js/compiler/body_wait.ts).
 * "optionsSchema" is the schema that the source exports (config/model/modules/options_schema.h).
 * Only the library of dgate-runtime test has "runsTests": true.
 * Only the validate policy's module has "readsBodyExcept": [media types], and "boundsWork": true,
 * which gives it the highest CPU limit. In the mode "report", it has "onlyReports": true.
 * A problem in a source with a source map also has the original "file", and its line and column.
 * A failure has "exhausted": true if stack or memory ran out; a fresh process may succeed. map is
 * the source map (js/shared/mappings.ts). waits means that the code has a top-level "await".
 * imports are the names as written, each with a line and column in importPositions.
 *
 * Validate documents against a JSON Schema (draft-07, 2020-12); "jsonSchema" must come first:
 *   Request:  {"jsonSchema": true, "id": n, "schema": ..., "documents": [...]}
 *   Response: {"id": n, "ok": true,
 *              "problems": [{"document": 0, "text": "data/age must be integer"}]}
 * A problem without "document" concerns the schema; then no document is checked.
 *
 * Check the schemas of a section of the validate policy:
 *   Request:  {"jsonSchema": true, "id": n, "section": {...}}
 *   Response: {"id": n, "ok": true, "problems": [{"path": "policies.validate.body", "text": "..."}]}
 */
#ifndef SCRIPT_COMPILER_COMPILER_H
#define SCRIPT_COMPILER_COMPILER_H

#include <stddef.h>

#include "core/base/err.h"

enum { COMPILER_FRAME_MAX = 32 * 1024 * 1024 };

struct compiler_options {
    size_t memory_bytes; /* RLIMIT_DATA budget for the process */
};

/* Returns the version of this build's compiler. Output of another version is recompiled. */
const char *compiler_version(void);

/* Values of "generation" in a compiled form. Must match js/compiler/compile.ts. */
enum compiler_generation {
    COMPILER_UNVERSIONED,
    COMPILER_ASYNC_CONTEXT, /* "await" restores the request's context */
    COMPILER_NAMED_READERS, /* only the name of a reader sets the two "reads" flags */
};
enum { COMPILER_GENERATION = COMPILER_NAMED_READERS }; /* of this compiler */

/* Serves requests on fd until EOF. Returns the exit status of the process. */
int compiler_serve(int fd, const struct compiler_options *options);

#endif
