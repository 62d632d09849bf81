#include "state/store/store_encryption.h"

#include <stdio.h>

#include "core/base/container.h"
#include "core/base/mem.h"
#include "core/base/vec.h"
#include "state/store/store_payload.h"

#define RECORD_START "{\"keyId\":\""
#define RECORD_WIDE  ",\"wide\":true}"

/* Where encrypted values can be; see state/store/store_payload.h. */
static const struct {
    enum store_table table;
    struct str prefix;
} RANGES[] = {
    {STORE_RESOURCES, {"", 0}}, {STORE_DOCUMENTS, {"", 0}},  {STORE_ENTRIES, {"entry\0\0", 7}},
    {STORE_META, {"was\0", 4}}, {STORE_META, {"init\0", 5}}, {STORE_META, {"owner\0", 6}},
};

/* --- the record --- */

struct str store_encryption_record(const struct keyring_id *id, bool is_wide,
                                   char out[STORE_ENCRYPTION_RECORD_SIZE])
{
    (void)snprintf(out, STORE_ENCRYPTION_RECORD_SIZE, RECORD_START "%s\"%s", id->text,
                   is_wide ? RECORD_WIDE : "}");
    return str_of(out);
}

static struct keyring_id id_in_record(struct str value)
{
    struct keyring_id id = {"unknown"};
    const struct str json = store_value_json(value);
    const size_t start = sizeof(RECORD_START) - 1;
    if (str_starts(json, STR(RECORD_START)) && json.len > start + KEYRING_ID_LEN)
        memcpy(id.text, json.p + start, KEYRING_ID_LEN);
    return id;
}

struct keyring_id store_encryption_active(struct store_read *r)
{
    struct str value = {0};
    return store_get(r, STORE_RESOURCES, STORE_ENCRYPTION_RECORD, &value) ? id_in_record(value)
                                                                          : (struct keyring_id){""};
}

bool store_encryption_is_wide(struct store_read *r)
{
    struct str value = {0};
    return store_get(r, STORE_RESOURCES, STORE_ENCRYPTION_RECORD, &value) &&
           str_ends(value, STR(RECORD_WIDE));
}

static bool is_write_wide(struct store_write *w)
{
    struct str value = {0};
    return store_write_get(w, STORE_RESOURCES, STORE_ENCRYPTION_RECORD, &value) &&
           str_ends(value, STR(RECORD_WIDE));
}

/* UNTIL 0.4: release 0.3.0 decrypts neither documents nor the history of a file's records. */
static bool needs_wide(enum store_table t, const struct store_payload *p)
{
    return t == STORE_DOCUMENTS || (t == STORE_META && str_starts(p->owner, STR("init\0record\0")));
}

static enum err_code report_missing(struct str id, struct err *e)
{
    return err_set(e, ERR_UNAVAILABLE,
                   "secrets are encrypted with the key %.*s, which this node lacks: add it to "
                   "storage.encryption_key_file and restart",
                   STR_ARG(id));
}

static enum err_code find_key(const struct store *s, struct keyring_id id,
                              const struct keyring_key **ret, struct err *e)
{
    *ret = keyring_find(store_keys(s), str_of(id.text));
    return *ret != NULL || id.text[0] == '\0' ? ERR_OK : report_missing(str_of(id.text), e);
}

enum err_code store_encryption_key(struct store *s, const struct keyring_key **ret, struct err *e)
{
    struct store_read *r = NULL;
    enum err_code code = store_read_begin(s, &r, e);
    if (code == ERR_OK)
        code = find_key(s, store_encryption_active(r), ret, e);
    return store_read_end(r, e) != ERR_OK ? ERR_IO : code;
}

static enum err_code key_of_write(struct store_write *w, const struct keyring_key **ret,
                                  struct err *e)
{
    struct str value = {0};
    *ret = NULL;
    return store_write_get(w, STORE_RESOURCES, STORE_ENCRYPTION_RECORD, &value)
               ? find_key(store_of_write(w), id_in_record(value), ret, e)
               : ERR_OK;
}

enum err_code store_encryption_check(struct store_write *w, struct err *e)
{
    const struct keyring_key *key = NULL;
    return key_of_write(w, &key, e);
}

/* --- single values --- */

static bool holds_secret(const struct store *s, const struct store_payload *p)
{
    return keyring_id_of(p->bytes).len > 0 || store_holds_secret(s, p->owner, p->bytes);
}

/* Sets *ret to a new value whose payload is encrypted with key, or in plaintext if key is NULL. */
static enum err_code convert(const struct store *s, const struct store_payload *p,
                             const struct keyring_key *key, struct str *ret, struct err *e)
{
    struct buf plain;
    struct buf value;
    const bool is_encrypted = keyring_id_of(p->bytes).len > 0;
    buf_init(&plain, p->bytes.len);
    buf_init(&value, p->head.len + p->bytes.len + KEYRING_OVERHEAD);
    const enum err_code code =
        is_encrypted ? keyring_decrypt(store_keys(s), p->owner, p->bytes, &plain, e) : ERR_OK;
    if (code == ERR_OK) {
        const struct str text = is_encrypted ? buf_str(&plain) : p->bytes;
        const bool fits =
            buf_add(&value, p->head) &&
            (key != NULL ? keyring_encrypt(key, p->owner, text, &value) : buf_add(&value, text));
        assert(fits);
        ret->p = buf_take(&value, &ret->len);
    }
    buf_finish(&plain);
    buf_finish(&value);
    return code;
}

enum err_code store_encryption_prepare(struct store *s, enum store_table t, struct str key,
                                       struct str value, struct str *ret, struct err *e)
{
    struct store_payload p;
    const struct keyring_key *active = NULL;
    *ret = (struct str){0};
    if (!store_payload_split(t, key, value, false, &p) || !holds_secret(s, &p))
        return ERR_OK;
    struct store_read *r = NULL;
    enum err_code code = store_read_begin(s, &r, e);
    if (code == ERR_OK && (!needs_wide(t, &p) || store_encryption_is_wide(r)))
        code = find_key(s, store_encryption_active(r), &active, e);
    if (store_read_end(r, e) != ERR_OK)
        return ERR_IO;
    return code == ERR_OK && active != NULL ? convert(s, &p, active, ret, e) : code;
}

static bool is_under(const struct store_payload *p, const struct keyring_key *key)
{
    return str_eq(keyring_id_of(p->bytes), key != NULL ? str_of(key->id.text) : STR(""));
}

enum err_code store_encryption_put(struct store_write *w, enum store_table t, struct str key,
                                   struct str value, struct err *e)
{
    struct store_payload p;
    struct str converted = {0};
    struct err why = {0};
    const struct keyring_key *active = NULL;
    const struct store *s = store_of_write(w);
    if (!store_payload_split(t, key, value, true, &p) || !holds_secret(s, &p))
        return store_put(w, t, key, value, e);
    enum err_code code = key_of_write(w, &active, e);
    if (code != ERR_OK)
        return code;
    if (needs_wide(t, &p) && !is_write_wide(w))
        active = NULL;
    if (!is_under(&p, active) && convert(s, &p, active, &converted, &why) != ERR_OK) {
        if (why.code == ERR_NOT_FOUND)
            return report_missing(keyring_id_of(p.bytes), e);
        store_payload_log_error(&p, &why); /* one corrupt value must not stop the node */
    }
    code = store_put(w, t, key, converted.len > 0 ? converted : value, e);
    str_free(converted);
    return code;
}

/* --- all values --- */

struct scan {
    VEC_OF(struct str); /* keys, owned */
    const struct store *store;
    enum store_table table;
    uint64_t bytes;
    bool only_plain;
    bool is_narrow;
};

static bool is_secret(const struct scan *s, struct str key, struct str value)
{
    struct store_payload p;
    return store_payload_split(s->table, key, value, true, &p) &&
           (!s->is_narrow || !needs_wide(s->table, &p) || keyring_id_of(p.bytes).len > 0) &&
           (!s->only_plain || keyring_id_of(p.bytes).len == 0) && holds_secret(s->store, &p);
}

static bool collect_key(void *user, struct str key, struct str value)
{
    struct scan *s = user;
    if (is_secret(s, key, value))
        vec_push(s, ((struct str){mem_dup(key.p, key.len), key.len}));
    return true;
}

static enum err_code rewrite_one(struct store_write *w, enum store_table t, struct str key,
                                 struct err *e)
{
    struct str value = {0};
    if (!store_write_get(w, t, key, &value))
        return ERR_OK;
    value.p = mem_dup(value.p, value.len); /* LMDB may move it during the write */
    const enum err_code code = store_encryption_put(w, t, key, value, e);
    str_free(value);
    return code;
}

static enum err_code rewrite(struct store_write *w, bool only_plain, bool *changed, struct err *e)
{
    enum err_code code = ERR_OK;
    for (size_t i = 0; i < ARRAY_LEN(RANGES) && code == ERR_OK; i++) {
        struct scan s = {.store = store_of_write(w),
                         .table = RANGES[i].table,
                         .only_plain = only_plain,
                         .is_narrow = !is_write_wide(w)};
        store_write_each(w, s.table, RANGES[i].prefix, collect_key, &s);
        *changed |= s.n > 0;
        for (size_t k = 0; k < s.n; k++) {
            if (code == ERR_OK)
                code = rewrite_one(w, s.table, s.v[k], e);
            str_free(s.v[k]);
        }
        vec_finish(&s);
    }
    return code;
}

enum err_code store_encryption_rewrite(struct store_write *w, struct err *e)
{
    bool changed = false;
    const enum err_code code = store_encryption_check(w, e);
    return code == ERR_OK ? rewrite(w, false, &changed, e) : code;
}

enum err_code store_encryption_complete(struct store_write *w, bool *changed, struct err *e)
{
    struct err missing = {0};
    const struct keyring_key *key = NULL;
    return key_of_write(w, &key, &missing) == ERR_OK && key != NULL ? rewrite(w, true, changed, e)
                                                                    : ERR_OK;
}

static bool add_size(void *user, struct str key, struct str value)
{
    struct scan *s = user;
    if (is_secret(s, key, value))
        s->bytes += key.len + value.len + KEYRING_OVERHEAD;
    return true;
}

enum err_code store_encryption_check_space(struct store *s, struct err *e)
{
    enum { PAGE_FACTOR = 3 }; /* pages are copied whole, and split as values grow */
    struct store_read *r = NULL;
    struct scan scan = {.store = s};
    const enum err_code code = store_read_begin(s, &r, e);
    if (code != ERR_OK)
        return code;
    (void)store_read_set_decrypting(r, false);
    for (size_t i = 0; i < ARRAY_LEN(RANGES); i++) {
        scan.table = RANGES[i].table;
        store_each(r, scan.table, RANGES[i].prefix, STR(""), add_size, &scan);
    }
    const struct store_usage usage = store_usage(r);
    if (store_read_end(r, e) != ERR_OK)
        return ERR_IO;
    if (store_free_bytes(&usage, PAGE_FACTOR * scan.bytes) > 0)
        return ERR_OK;
    return err_set(e, ERR_NO_SPACE,
                   "the store is too full to rewrite its secrets: raise limits.store_map_mb");
}
