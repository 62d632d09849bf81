#include "state/store/store_checksum.h"

#include <string.h>

#include "core/base/container.h"
#include "core/base/hash.h"

static const struct range {
    enum store_table table;
    struct str prefix;
    char letter;
} RANGES[] = {
    {STORE_DOCUMENTS, {"", 0}, 'd'},
    {STORE_META, {"was\0", 4}, 'h'},
    {STORE_RESOURCES, {"", 0}, 'r'},
};

struct str store_checksum_key(enum store_table t, struct str key, struct store_checksum_key *out)
{
    const struct str prefix = STORE_CHECKSUM_PREFIX;
    const size_t len = prefix.len + 1 + key.len;
    for (size_t i = 0; i < ARRAY_LEN(RANGES) && len <= STORE_KEY_MAX; i++) {
        if (RANGES[i].table != t || !str_starts(key, RANGES[i].prefix))
            continue;
        memcpy(out->bytes, prefix.p, prefix.len);
        out->bytes[prefix.len] = RANGES[i].letter;
        if (key.len > 0)
            memcpy(out->bytes + prefix.len + 1, key.p, key.len);
        return (struct str){out->bytes, len};
    }
    return STR("");
}

/* Stores hold these values, so they must never change. */
static uint64_t mix(uint64_t seed, struct str bytes)
{
    return hash_keyed(&(struct hash_key){.k0 = seed}, bytes);
}

uint64_t store_checksum_of(struct str value)
{
    return mix(0, value);
}

enum err_code store_checksum_inherit(struct store_write *w, struct str copy, struct str resource,
                                     struct err *e)
{
    struct store_checksum_key name;
    const uint64_t sum =
        store_write_get_number(w, store_checksum_key(STORE_RESOURCES, resource, &name));
    const struct str key = store_checksum_key(STORE_META, copy, &name);
    const uint64_t own = store_write_get_number(w, key);
    return own != 0 && own != sum ? store_put_number(w, key, sum, e) : ERR_OK;
}

/* --- the seal --- */

/* A new encryption key rewrites values without a change, which "hash" would cover. */
static uint64_t seal_of(struct str hash, struct str encryption)
{
    return mix(store_u64_of(hash), encryption) | 1;
}

uint64_t store_checksum_seal_of(struct store_write *w)
{
    struct str hash = {0};
    struct str encryption = {0};
    (void)!store_write_get(w, STORE_META, STR("hash"), &hash);
    (void)!store_write_get(w, STORE_RESOURCES, STORE_ENCRYPTION_RECORD, &encryption);
    return seal_of(hash, encryption);
}

static struct str get_stored(struct store_read *r, enum store_table t, struct str key)
{
    struct str value = {0};
    const bool decrypts = store_read_set_decrypting(r, false);
    (void)!store_get(r, t, key, &value);
    (void)store_read_set_decrypting(r, decrypts);
    return value;
}

bool store_checksum_is_sealed(struct store_read *r)
{
    return store_u64_of(get_stored(r, STORE_META, STORE_CHECKSUM_PREFIX)) ==
           seal_of(get_stored(r, STORE_META, STR("hash")),
                   get_stored(r, STORE_RESOURCES, STORE_ENCRYPTION_RECORD));
}

struct sealing {
    struct store_write *w;
    enum store_table table;
    enum err_code code;
    struct err *error;
};

static bool put_checksum(void *user, struct str key, struct str value)
{
    struct sealing *s = user;
    struct store_checksum_key name;
    key = store_checksum_key(s->table, key, &name);
    if (key.len > 0 && value.len > 0)
        s->code = store_put_number(s->w, key, store_checksum_of(value), s->error);
    return s->code == ERR_OK;
}

static enum err_code write_all(struct store_read *r, struct store_write *w, struct err *e)
{
    size_t removed = 0;
    struct sealing s = {.w = w, .error = e};
    s.code = store_delete_range(w, STORE_META, STORE_CHECKSUM_PREFIX, STR(""), &removed, e);
    for (size_t i = 0; i < ARRAY_LEN(RANGES) && s.code == ERR_OK; i++) {
        s.table = RANGES[i].table;
        store_each(r, s.table, RANGES[i].prefix, STR(""), put_checksum, &s);
    }
    if (s.code != ERR_OK)
        return s.code;
    const struct store_usage usage = store_write_usage(w);
    if (store_free_bytes(&usage, 0) < store_reserve(&usage))
        return err_set(e, ERR_NO_SPACE, "the store is nearly full: raise limits.store_map_mb");
    store_write_set_priority(w, STORE_DISK_NORMAL);
    return store_put_number(w, STORE_CHECKSUM_PREFIX, store_checksum_seal_of(w), e);
}

enum err_code store_checksum_seal(struct store *s, struct err *e)
{
    struct store_write *w = NULL;
    struct store_read *r = NULL;
    enum err_code code = store_write_begin(s, &w, e);
    if (code == ERR_OK)
        code = store_read_begin(s, &r, e);
    const bool writes = code == ERR_OK && !store_checksum_is_sealed(r);
    if (writes) {
        (void)store_read_set_decrypting(r, false);
        code = write_all(r, w, e);
    }
    if (store_read_end(r, e) != ERR_OK)
        code = ERR_IO;
    if (writes && code == ERR_OK)
        return store_write_commit(w, e);
    store_write_abort(w);
    return code;
}

/* --- verifying --- */

bool store_checksum_is_damaged(struct store_read *r, enum store_table t, struct str key)
{
    struct store_checksum_key name;
    const struct str sum_key = store_checksum_key(t, key, &name);
    const struct str value = get_stored(r, t, key);
    const uint64_t expected = store_u64_of(get_stored(r, STORE_META, sum_key));
    return sum_key.len > 0 && expected != (value.len > 0 ? store_checksum_of(value) : 0) &&
           store_checksum_is_sealed(r);
}

struct scan {
    struct store_read *read;
    enum store_table table;
    struct str prefix; /* of the table's checksums */
    uint64_t balance;
    store_checksum_fn fn;
    void *user;
};

static bool add_record(void *user, struct str key, struct str value)
{
    struct scan *s = user;
    s->balance ^= mix(store_checksum_of(value), key);
    return true;
}

static bool add_checksum(void *user, struct str key, struct str value)
{
    struct scan *s = user;
    s->balance ^= mix(store_u64_of(value), str_skip(key, s->prefix.len));
    return true;
}

static bool report_altered(void *user, struct str key, struct str value)
{
    const struct scan *s = user;
    if (value.len > 0 && store_checksum_is_damaged(s->read, s->table, key))
        s->fn(s->user, s->table, key);
    return true;
}

static bool report_lost(void *user, struct str key, struct str value)
{
    const struct scan *s = user;
    (void)value;
    key = str_skip(key, s->prefix.len);
    if (get_stored(s->read, s->table, key).len == 0 && store_read_error(s->read, NULL) == ERR_OK)
        s->fn(s->user, s->table, key);
    return true;
}

/* Records and checksums cancel out in two sequential reads. Only damage needs lookups. */
void store_checksum_each_damaged(struct store_read *r, enum store_table t, store_checksum_fn fn,
                                 void *user)
{
    struct store_checksum_key name;
    struct scan s = {r, t, store_checksum_key(t, STR(""), &name), 0, fn, user};
    if (!store_checksum_is_sealed(r))
        return;
    const bool decrypts = store_read_set_decrypting(r, false);
    store_each(r, t, STR(""), STR(""), add_record, &s);
    store_each(r, STORE_META, s.prefix, STR(""), add_checksum, &s);
    if (s.balance != 0) {
        store_each(r, STORE_META, s.prefix, STR(""), report_lost, &s);
        store_each(r, t, STR(""), STR(""), report_altered, &s);
    }
    (void)store_read_set_decrypting(r, decrypts);
}

/* --- errors --- */

const char *store_checksum_label(struct str key, char out[STORE_CHECKSUM_LABEL_SIZE])
{
    const size_t kind = str_index(key, '\0', 0);
    size_t n = 0;
    for (size_t i = 0; i < key.len && n + 1 < STORE_CHECKSUM_LABEL_SIZE; i++) {
        if (key.p[i] != '\0')
            out[n++] = key.p[i] >= ' ' && key.p[i] <= '~' ? key.p[i] : '?';
        else if (i != kind + 1)
            out[n++] = i == kind ? ' ' : '/';
    }
    out[n] = '\0';
    return out;
}

void store_checksum_report(void *user, enum store_table t, struct str key)
{
    struct err *e = user;
    char label[STORE_CHECKSUM_LABEL_SIZE];
    (void)t;
    if (e->code == ERR_OK)
        (void)err_set(e, ERR_INTERNAL, "the stored %s is damaged",
                      store_checksum_label(key, label));
}

enum err_code store_checksum_check(struct store_read *r, enum store_table t, struct str key,
                                   struct err *e)
{
    if (!store_checksum_is_damaged(r, t, key))
        return store_read_error(r, e);
    e->code = ERR_OK;
    store_checksum_report(e, t, key);
    return e->code;
}

enum err_code store_checksum_check_table(struct store_read *r, enum store_table t, struct err *e)
{
    e->code = ERR_OK;
    store_checksum_each_damaged(r, t, store_checksum_report, e);
    (void)!store_read_error(r, e);
    return e->code;
}
