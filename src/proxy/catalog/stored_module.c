#include "proxy/catalog/stored_module.h"

#include <inttypes.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>

#include "config/model/modules/module_file.h"
#include "config/model/modules/source_digest.h"
#include "core/base/hash.h"
#include "core/base/mem.h"
#include "core/codec/base64.h"
#include "core/codec/json/json_view.h"

/* Workers agree on fingerprints only with the same limits. Canary keys depend on the large one. */
enum { SMALL_BYTES = 16 * 1024, LARGE_BYTES = 1024 * 1024, HASH_SIZE = 17 };

/* A source was validated when it was stored, so a long one bypasses the decoder. */
static struct model_resource *decode(struct str json, struct err *e)
{
    const struct str quoted =
        json.len > SMALL_BYTES ? json_view_find(json, STR("payload")) : (struct str){0};
    if (quoted.len <= SMALL_BYTES + 2 || quoted.p[0] != '"' ||
        str_index(quoted, '\\', 0) < quoted.len)
        return model_decode_stored(MODEL_MODULE, json, e);
    const struct str source = str_slice(quoted, 1, quoted.len - 1);
    const size_t begin = (size_t)(source.p - json.p);
    const size_t end = begin + source.len;
    const bool is_large = source.len > LARGE_BYTES;
    char hash[HASH_SIZE];
    struct buf text;
    (void)snprintf(hash, sizeof(hash), "%016" PRIx64, is_large ? hash_bytes(0, source) : 0);
    buf_init(&text, json.len);
    if (!buf_add(&text, str_slice(json, 0, begin)) || !base64_encode(&text, str_of(hash)) ||
        !buf_add(&text, str_skip(json, end)))
        abort(); /* the result is shorter */
    struct model_resource *r = model_decode_stored(MODEL_MODULE, buf_str(&text), e);
    buf_finish(&text);
    if (r != NULL && !is_large) {
        free(r->module.payload);
        r->module.payload = mem_printf("%.*s", (int)source.len, source.p);
    }
    return r;
}

/* The key of a canary has a hash of its source with another seed. */
struct model_resource *stored_module_decode(struct str json, struct err *e)
{
    struct model_resource *r = decode(json, e);
    if (r != NULL && str_of(r->module.version_of).len == 0 &&
        str_of(r->module.payload).len > SMALL_BYTES)
        source_digest_replace(&r->module);
    return r;
}

void stored_module_share(struct model_module *m, json_t **known)
{
    const struct module_file f = module_file_of(m);
    if (!module_file_is_label(f) || m->compiled == NULL)
        return;
    json_auto_t *key = json_sprintf("%s %s", m->ns, f.tag.p);
    json_t *twin = json_object_get(*known, json_string_value(key));
    if (json_equal(twin, m->compiled) != 0) {
        json_decref(m->compiled);
        m->compiled = json_incref(twin);
        return;
    }
    if (*known == NULL)
        *known = json_object();
    (void)json_object_set(*known, json_string_value(key), m->compiled);
}
