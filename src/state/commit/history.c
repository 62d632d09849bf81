#include "state/commit/history.h"

#include <assert.h>
#include <stdlib.h>
#include <string.h>

#include "core/base/mem.h"
#include "core/io/ipc.h"
#include "state/commit/owner_history.h"
#include "state/store/store_checksum.h"

enum { KEYS_MAX = 256 * 1024 * 1024 };

#define WAS STR("was\0")

/* --- keys --- */

/* Returns false if the key would be too long, which no resource key is. */
static bool was_key(struct buf *out, struct str key, uint64_t revision)
{
    char read_number[STORE_U64_SIZE];
    store_u64_key(revision, read_number);
    buf_clear(out);
    return buf_add(out, WAS) && buf_add(out, key) && buf_add(out, STR("\0")) &&
           buf_add(out, (struct str){read_number, sizeof(read_number)});
}

enum { WROTE_LEN = 6, WROTE_KEY_SIZE = WROTE_LEN + STORE_U64_SIZE };

static struct str wrote_key(uint64_t revision, char out[WROTE_KEY_SIZE])
{
    memcpy(out, "wrote\0", WROTE_LEN);
    store_u64_key(revision, out + WROTE_LEN);
    return (struct str){out, WROTE_KEY_SIZE};
}

/* Sets, set memberships and the active key are not resources. */
static bool has_history(const struct engine_op *op)
{
    return op->table == STORE_RESOURCES && !str_starts(op->key, STR("member\0")) &&
           !str_starts(op->key, STR("set\0")) && !str_eq(op->key, STORE_ENCRYPTION_RECORD);
}

/* --- writing --- */

enum err_code history_record(struct history *h, struct store_write *w, uint64_t revision,
                             const struct engine_op *op, struct err *e)
{
    struct buf key;
    struct str stored = {0};
    enum err_code code = ERR_OK;
    if (!has_history(op))
        return ERR_OK;
    buf_init(&key, STORE_KEY_MAX);
    if (h->keys.max == 0)
        buf_init(&h->keys, KEYS_MAX);
    if (was_key(&key, op->key, revision) && ipc_write_bytes(&h->keys, op->key)) {
        const bool exists = store_write_get(w, op->table, op->key, &stored);
        /* LMDB may move the value during a write. */
        char *copy = exists ? mem_dup(stored.p, stored.len) : NULL;
        code = store_put(w, STORE_META, buf_str(&key),
                         (struct str){copy != NULL ? copy : "", stored.len}, e);
        if (code == ERR_OK && exists)
            code = store_checksum_inherit(w, buf_str(&key), op->key, e);
        h->bytes += stored.len;
        free(copy);
    }
    buf_finish(&key);
    return code;
}

enum err_code history_end_change(struct history *h, struct store_write *w, uint64_t revision,
                                 struct err *e)
{
    char key[WROTE_KEY_SIZE];
    struct buf value;
    enum err_code code = ERR_OK;
    if (h->keys.len == 0 && h->bytes == 0)
        return ERR_OK;
    buf_init(&value, KEYS_MAX + STORE_U64_SIZE);
    const bool ok = ipc_write_u64(&value, h->bytes) && buf_add(&value, buf_str(&h->keys));
    assert(ok);
    code = store_put(w, STORE_META, wrote_key(revision, key), buf_str(&value), e);
    if (code == ERR_OK)
        code = store_put_number(w, STR("history_bytes"),
                                store_write_get_number(w, STR("history_bytes")) + h->bytes, e);
    buf_finish(&value);
    history_finish(h);
    return code;
}

void history_finish(struct history *h)
{
    buf_finish(&h->keys);
    h->bytes = 0;
}

/* Deletes the old values of a key list that history_end_change() wrote. */
static enum err_code drop_values(struct store_write *w, struct str list, uint64_t revision,
                                 struct err *e)
{
    struct buf was;
    struct ipc_reader in = {.rest = list};
    enum err_code code = ERR_OK;
    buf_init(&was, STORE_KEY_MAX);
    while (code == ERR_OK && !in.bad && in.rest.len > 0) {
        if (was_key(&was, ipc_read_bytes(&in), revision))
            code = store_delete(w, STORE_META, buf_str(&was), e);
        if (code == ERR_NOT_FOUND)
            code = ERR_OK;
    }
    buf_finish(&was);
    return code;
}

static enum err_code drop_change(struct store_write *w, uint64_t revision, struct err *e)
{
    char key[WROTE_KEY_SIZE];
    struct str value = {0};
    const struct str wrote = wrote_key(revision, key);
    if (!store_write_get(w, STORE_META, wrote, &value))
        return ERR_OK;
    char *copy = mem_dup(value.p, value.len); /* LMDB may move it */
    struct ipc_reader in = {.rest = {copy, value.len}};
    const uint64_t bytes = ipc_read_u64(&in);
    const uint64_t all = store_write_get_number(w, STR("history_bytes"));
    enum err_code code = drop_values(w, in.rest, revision, e);
    free(copy);
    if (code == ERR_OK)
        code = store_delete(w, STORE_META, wrote, e);
    if (code == ERR_OK)
        code = owner_history_drop(w, revision, e);
    if (code == ERR_OK)
        code = store_put_number(w, STR("history_bytes"), all > bytes ? all - bytes : 0, e);
    return code == ERR_OK ? store_put_number(w, STR("history_first"), revision + 1, e) : code;
}

static bool get_oldest_revision(void *user, struct str key, struct str value)
{
    uint64_t *revision = user;
    (void)value;
    *revision = store_u64_of(str_skip(key, WROTE_LEN));
    return false;
}

enum err_code history_compact(struct store_write *w, uint64_t first, uint64_t bytes_max,
                              struct err *e)
{
    enum err_code code = ERR_OK;
    for (bool more = true; more && code == ERR_OK;) {
        uint64_t oldest = 0;
        store_write_each(w, STORE_META, STR("wrote\0"), get_oldest_revision, &oldest);
        more = oldest != 0 &&
               (oldest < first || store_write_get_number(w, STR("history_bytes")) > bytes_max);
        if (more)
            code = drop_change(w, oldest, e);
    }
    return code;
}

enum err_code history_clear(struct store_write *w, struct err *e)
{
    const uint64_t next = store_write_get_number(w, STR("revision")) + 1;
    enum err_code code = history_compact(w, next, 0, e);
    return code == ERR_OK ? store_put_number(w, STR("history_first"), next, e) : code;
}

/* --- reading --- */

uint64_t history_first(struct store_read *read)
{
    const uint64_t first = store_get_number(read, STR("history_first"));
    return first != 0 ? first : 1;
}

static bool each_key(struct str wrote, history_fn fn, void *user)
{
    struct ipc_reader in = {.rest = wrote};
    (void)ipc_read_u64(&in);
    while (!in.bad && in.rest.len > 0) {
        if (!fn(user, ipc_read_bytes(&in)))
            return false;
    }
    return true;
}

static bool is_well_formed(struct str wrote)
{
    struct ipc_reader in = {.rest = wrote};
    (void)ipc_read_u64(&in);
    while (!in.bad && in.rest.len > 0)
        (void)ipc_read_bytes(&in);
    return !in.bad;
}

void history_each(struct store_read *read, uint64_t revision, history_fn fn, void *user)
{
    char key[WROTE_KEY_SIZE];
    struct str value = {0};
    if (!store_get(read, STORE_META, wrote_key(revision, key), &value))
        return;
    if (is_well_formed(value))
        (void)each_key(value, fn, user);
    else
        store_read_reject(read, STR("history"));
}

struct walk {
    history_fn fn;
    void *user;
};

static bool on_wrote(void *user, struct str key, struct str value)
{
    const struct walk *w = user;
    (void)key;
    return each_key(value, w->fn, w->user);
}

void history_each_after(struct store_read *read, uint64_t revision, history_fn fn, void *user)
{
    char key[WROTE_KEY_SIZE];
    struct walk w = {fn, user};
    store_each(read, STORE_META, STR("wrote\0"), wrote_key(revision + 1, key), on_wrote, &w);
}

struct found {
    struct str key;
    struct str value;
    bool any;
};

static bool get_first(void *user, struct str key, struct str value)
{
    struct found *f = user;
    *f = (struct found){key, value, true};
    return false;
}

/* Finds the key's next change after that revision: its record holds the value before it. */
static struct found find_next(struct store_read *read, struct str key, uint64_t revision)
{
    struct buf from;
    struct found f = {0};
    buf_init(&from, STORE_KEY_MAX);
    if (was_key(&from, key, revision + 1)) {
        const struct str all = buf_str(&from);
        store_each(read, STORE_META, str_slice(all, 0, all.len - STORE_U64_SIZE), all, get_first,
                   &f);
    }
    buf_finish(&from);
    return f;
}

bool history_get(struct store_read *read, struct str key, uint64_t revision, struct str *value)
{
    const struct found f = find_next(read, key, revision);
    if (!f.any)
        return store_get(read, STORE_RESOURCES, key, value);
    *value = f.value;
    return f.value.len > 0;
}

bool history_is_damaged(struct store_read *read, struct str key, uint64_t revision)
{
    const struct found f = find_next(read, key, revision);
    return f.any ? store_checksum_is_damaged(read, STORE_META, f.key)
                 : store_checksum_is_damaged(read, STORE_RESOURCES, key);
}

bool history_is_written_at(struct store_write *w, struct str key, uint64_t revision)
{
    struct buf was;
    struct str value = {0};
    buf_init(&was, STORE_KEY_MAX);
    const bool exists =
        was_key(&was, key, revision) && store_write_get(w, STORE_META, buf_str(&was), &value);
    buf_finish(&was);
    return exists;
}

bool history_begins_at(struct store_write *w, struct str key, uint64_t revision)
{
    struct buf was;
    struct found f = {0};
    buf_init(&was, STORE_KEY_MAX);
    if (was_key(&was, key, revision)) {
        store_write_each(w, STORE_META, str_slice(buf_str(&was), 0, was.len - STORE_U64_SIZE),
                         get_first, &f);
    }
    const bool begins = f.any && f.value.len == 0 && str_eq(f.key, buf_str(&was));
    buf_finish(&was);
    return begins;
}

bool history_changed_after(struct store_read *read, struct str key, uint64_t revision)
{
    return find_next(read, key, revision).any;
}

bool history_has(struct store_read *read, struct str key, uint64_t revision)
{
    struct buf was;
    struct str value = {0};
    buf_init(&was, STORE_KEY_MAX);
    const bool exists =
        was_key(&was, key, revision) && store_get(read, STORE_META, buf_str(&was), &value);
    buf_finish(&was);
    return exists;
}
