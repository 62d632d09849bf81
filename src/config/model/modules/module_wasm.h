/* WebAssembly files of a module. They are part of its source, as comment lines at the end of the
 * code and before an inline source map:
 *
 *     //# wasm IMPORT BASE64
 *
 * IMPORT is the name by which the code imports the file. The file may be compressed with gzip. */
#ifndef CONFIG_MODEL_MODULES_MODULE_WASM_H
#define CONFIG_MODEL_MODULES_MODULE_WASM_H

#include "config/model/model.h"

enum { MODULE_WASM_FILES_MAX = 64 };

#define MODULE_WASM_PREFIX "//# wasm "

/* Takes the namespace. */
#define MODULE_WASM_NOT_ALLOWED                                                                    \
    "WebAssembly is not enabled for namespace %.*s: the operator must add it to "                  \
    "proxy.wasm_namespaces"

struct module_wasm_file {
    struct str name;
    struct str encoded;
};

/* Removes the last line from code, which has no source map, if that line is a file. */
bool module_wasm_take(struct str *code, struct module_wasm_file *ret);

/* Appends the line of a file. */
enum err_code module_wasm_write(struct buf *source, struct str name, struct str binary,
                                struct err *e) __attribute__((warn_unused_result));

/* Appends the binary of a file to out. Returns ERR_TOO_LARGE if out is full. */
enum err_code module_wasm_decode(struct str encoded, struct buf *out, struct err *e)
    __attribute__((warn_unused_result));

/* Returns the encoded files of a compiled form, by name; NULL if it has none. */
json_t *module_wasm_files(const json_t *compiled);

/* namespaces is proxy.wasm_namespaces, or NULL. */
bool module_wasm_is_allowed(const struct model_strings *namespaces, struct str ns);

#endif
