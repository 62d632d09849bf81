/* ICU library: a dependency of JavaScriptCore, whose version may change with it. So its functions
 * are looked up at run time. */
#ifndef SCRIPT_JSC_ICU_LIBRARY_H
#define SCRIPT_JSC_ICU_LIBRARY_H

#include <stdbool.h>

/* Sets the function pointer at ret to ICU's function of that name. Returns false if there is none. */
bool icu_library_find(const char *name, void *ret);

#endif
