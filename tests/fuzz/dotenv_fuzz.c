#include <stdlib.h>

#include "core/codec/text/dotenv.h"

/* Fuzzes .env files: each value is a string, and no name spans lines. */
int LLVMFuzzerTestOneInput(const uint8_t *data, size_t size)
{
    json_t *all = dotenv_parse((struct str){(const char *)data, size});
    for (void *it = json_object_iter(all); it != NULL; it = json_object_iter_next(all, it)) {
        if (!json_is_string(json_object_iter_value(it)) ||
            strpbrk(json_object_iter_key(it), "=\r\n") != NULL)
            abort();
    }
    json_decref(all);
    return 0;
}
