/* Module sources: their size limits, their source map, and the imports that are built in. */
#ifndef CONFIG_MODEL_MODULES_MODULE_SOURCE_H
#define CONFIG_MODEL_MODULES_MODULE_SOURCE_H

#include "core/base/str.h"

enum {
    /* The limit without the source map and WebAssembly; MODEL_SOURCE_MAX includes them. */
    MODULE_SOURCE_CODE_MAX = 4 * 1024 * 1024,
    /* The highest limit of all WebAssembly files in a source, once decoded. */
    MODULE_SOURCE_WASM_MAX = 32 * 1024 * 1024,
};

/* An inline source map is the last line: this prefix, then base64. */
#define MODULE_SOURCE_MAP_PREFIX "//# sourceMappingURL=data:application/json;base64,"

struct str module_source_without_map(struct str source);

/* Returns the size of a source without its inline source map and its WebAssembly files. */
size_t module_source_code_size(struct str source);

/* The Node.js modules that the runtime library has, without "node:". Ends with NULL. */
extern const char *const module_source_node_modules[];

/* Returns true for one of those names. */
bool module_source_is_node(struct str specifier);

/* Returns true for "dgate", "dgate/...", "node:..." and "cloudflare:...", which no module of a route can provide. */
bool module_source_is_reserved(struct str specifier);

#endif
