/* Module code: one version of a module in a realm, for as long as a program uses it. It holds what
 * the module's routes have in common. */
#ifndef SCRIPT_MODULES_SCRIPT_CODE_H
#define SCRIPT_MODULES_SCRIPT_CODE_H

#include "core/base/hmap.h"
#include "script/script.h"

struct realm;

struct script_code {
    struct hmap_node node; /* in the realm's codes, by key or else by the address of js */
    char *key;             /* stands for the content; may be NULL */
    json_t *js;            /* of the compiled form; the reference keeps its address unique */
    json_t *map;           /* of the compiled form */
    char *file;            /* the path that people see in place of the name; NULL: none */
    uint32_t refs;
    uint64_t version;              /* unique in the VM */
    struct route_modules *starter; /* runs its top-level code with "await" for other routes too */
    uint64_t discarded_ms;         /* when an instance was last discarded */
    uint32_t pause_ms;             /* until the next may be (script_discard.h) */
    json_t *wasm;                  /* module_wasm_files(); NULL: none */
    json_t *mentions;              /* the results of script_code_mentions(); NULL: none yet */
};

/* Returns a reference to the code of m. Modules have the same code if their compiled forms have the
 * same "js" object. With by_content, equal compiled forms suffice. */
struct script_code *script_code_acquire(struct realm *realm, const struct model_module *m,
                                        bool by_content);
void script_code_release(struct realm *realm, struct script_code *code);

/* Returns true if the code contains the text, a constant. It searches once for all routes. */
bool script_code_mentions(struct script_code *code, struct str text);

enum { SCRIPT_CODE_URL_SIZE = 512 };

/* The URL under which a program evaluates the code is "dgate:PROGRAM.VERSION/MODULE". */
void script_code_format_url(const struct script_code *code, uint64_t program, const char *module,
                            char ret[SCRIPT_CODE_URL_SIZE]);
bool script_code_parse_url(struct str url, uint64_t *ret_version, struct str *ret_module)
    __attribute__((warn_unused_result));

#endif
