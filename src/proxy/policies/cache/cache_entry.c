#include "proxy/policies/cache/cache_entry.h"

#include <assert.h>

#include "core/base/hash.h"
#include "core/base/time_units.h"

/* Fixed-size prefix. Length-prefixed strings follow: upstream, target, then each header's name and
 * value. Workers of two releases share the entries during an upgrade. */
struct prefix {
    int64_t born_ns;
    uint64_t body_id;
    int64_t fresh;
    int64_t revalidate;
    int64_t error;
    uint32_t fields;
    uint32_t status;
};

/* UNTIL 0.4: workers of 0.3.0 disregard a body_id without this bit. */
static const uint64_t has_id = UINT64_C(1) << 63;

uint64_t cache_entry_make_body_id(void)
{
    return hash_make_seed() | has_id;
}

static bool write_string(struct buf *out, struct str s)
{
    const uint32_t len = (uint32_t)s.len;
    return buf_add(out, (struct str){(const char *)&len, sizeof(len)}) && buf_add(out, s);
}

bool cache_entry_write(const struct cache_entry *k, struct buf *out)
{
    const struct prefix prefix = {.born_ns = k->born_ns,
                                  .body_id = k->body_id,
                                  .fresh = k->freshness.fresh,
                                  .revalidate = k->freshness.revalidate,
                                  .error = k->freshness.error,
                                  .fields = k->fields.n,
                                  .status = k->status};
    bool fits = buf_add(out, (struct str){(const char *)&prefix, sizeof(prefix)}) &&
                write_string(out, k->upstream) && write_string(out, k->target);
    for (uint32_t i = 0; fits && i < k->fields.n; i++)
        fits = write_string(out, k->fields.v[i].name) && write_string(out, k->fields.v[i].value);
    return fits;
}

static bool read_string(struct str *rest, struct str *ret)
{
    uint32_t len = 0;
    if (rest->len < sizeof(len))
        return false;
    memcpy(&len, rest->p, sizeof(len));
    if (rest->len - sizeof(len) < len)
        return false;
    *ret = str_slice(*rest, sizeof(len), sizeof(len) + len);
    *rest = str_skip(*rest, sizeof(len) + len);
    return true;
}

bool cache_entry_read(struct str bytes, size_t len, struct arena *a, struct cache_entry *ret)
{
    struct prefix prefix;
    assert(bytes.len >= sizeof(prefix) && bytes.len <= len);
    const size_t missing = len - bytes.len;
    memcpy(&prefix, bytes.p, sizeof(prefix));
    bytes = str_skip(bytes, sizeof(prefix));
    *ret = (struct cache_entry){
        .born_ns = prefix.born_ns,
        .freshness = {.fresh = prefix.fresh,
                      .revalidate = prefix.revalidate,
                      .error = prefix.error},
        .status = (uint16_t)prefix.status,
        .body_id = prefix.body_id,
    };
    if (!read_string(&bytes, &ret->upstream) || !read_string(&bytes, &ret->target))
        return false;
    /* Reserve space for two headers that are added when the response is sent. */
    const uint32_t cap = prefix.fields + 2;
    ret->fields =
        (struct http_headers){.v = arena_alloc_uninit(a, cap * sizeof(*ret->fields.v)), .cap = cap};
    if (ret->fields.v == NULL)
        return false;
    for (uint32_t i = 0; i < prefix.fields; i++) {
        struct str name;
        struct str value;
        if (!read_string(&bytes, &name) || !read_string(&bytes, &value))
            return false;
        ret->fields.v[ret->fields.n++] =
            (struct http_header){name, value, http_head_header_id(name)};
    }
    ret->body = bytes;
    ret->body_len = bytes.len + missing;
    return true;
}

int64_t cache_entry_age(const struct cache_entry *k, uint64_t now_ns)
{
    return ((int64_t)now_ns - k->born_ns) / NS_PER_S;
}
