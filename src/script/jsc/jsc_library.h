/* The JavaScriptCore library that this process has loaded. An update of it may drop private symbols.
 * Nothing here starts the engine. */
#ifndef SCRIPT_JSC_JSC_LIBRARY_H
#define SCRIPT_JSC_JSC_LIBRARY_H

#include <stdbool.h>
#include <stdint.h>

#include "core/base/err.h"

enum jsc_library_need {
    JSC_LIBRARY_REQUIRED, /* no module runs without it */
    JSC_LIBRARY_LIMIT,    /* a limit relies on it, so an upgrade without it is rejected */
    JSC_LIBRARY_OPTIONAL, /* only the full self-test fails without it */
    JSC_LIBRARY_OLD,      /* works around a bug; libraries without the bug lack it */
};

enum jsc_library_feature {
#define FEATURE(name, need, effect) JSC_LIBRARY_##name,
#define CALL(...)
#define HOOK(...)
#include "script/jsc/jsc_symbols.def"
    JSC_LIBRARY_FEATURE_COUNT
};

/* Returns false if the library lacks a symbol of the feature. e gets ERR_INTERNAL, with the symbol
 * and the effect, and may be NULL. */
bool jsc_library_has(enum jsc_library_feature feature, struct err *e);

/* The same for the REQUIRED features; for those and LIMIT; and for all but OLD. */
bool jsc_library_runs_modules(struct err *e);
bool jsc_library_is_complete(struct err *e);
bool jsc_library_has_all(struct err *e);

/* Identifies the file that a new process would load. The result changes when that is replaced. */
uint64_t jsc_library_file_id(void);

/* Returns a static warning if the library's version gets no security updates, or else NULL. */
const char *jsc_library_version_warning(void);

#endif
