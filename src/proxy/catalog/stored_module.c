#include "proxy/catalog/stored_module.h"

#include <inttypes.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>

#include "core/base/hash.h"
#include "core/codec/base64.h"

/* Workers of all releases must use the same limit, to agree on the modules' fingerprints. */
enum { LARGE_BYTES = 1024 * 1024, HASH_SIZE = 17 };

struct model_resource *stored_module_decode(struct str json, struct err *e)
{
    const struct str key = STR("\"payload\":\"");
    const char *found = json.len > LARGE_BYTES ? memmem(json.p, json.len, key.p, key.len) : NULL;
    const size_t begin = found != NULL ? (size_t)(found - json.p) + key.len : json.len;
    const size_t end = str_index(json, '"', begin);
    const struct str source = str_slice(json, begin, end);
    if (source.len <= LARGE_BYTES || str_ends(source, STR("\\")))
        return model_decode_stored(MODEL_MODULE, json, e);
    char hash[HASH_SIZE];
    struct buf text;
    (void)snprintf(hash, sizeof(hash), "%016" PRIx64, hash_bytes(0, source));
    buf_init(&text, json.len);
    if (!buf_add(&text, str_slice(json, 0, begin)) || !base64_encode(&text, str_of(hash)) ||
        !buf_add(&text, str_skip(json, end)))
        abort(); /* the result is shorter */
    struct model_resource *r = model_decode_stored(MODEL_MODULE, buf_str(&text), e);
    buf_finish(&text);
    return r;
}
