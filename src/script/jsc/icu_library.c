#include "script/jsc/icu_library.h"

#include <dlfcn.h>
#include <stdio.h>
#include <string.h>

enum { VERSION_MIN = 60, VERSION_MAX = 120 };

bool icu_library_find(const char *name, void *ret)
{
    for (int version = VERSION_MIN; version <= VERSION_MAX; version++) {
        char versioned[64];
        (void)snprintf(versioned, sizeof(versioned), "%s_%d", name, version);
        void *symbol = dlsym(RTLD_DEFAULT, versioned);
        if (symbol == NULL)
            continue;
        memcpy(ret, (const void *)&symbol, sizeof(symbol));
        return true;
    }
    return false;
}
