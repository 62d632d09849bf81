#include "state/commit/owner_history.h"

#include "core/base/mem.h"
#include "core/base/vec.h"
#include "state/commit/history.h"
#include "state/commit/writer_records.h"

#define OWNER  STR("owner\0")
#define MEMBER STR("member\0")

static bool init_key(struct buf *out, uint64_t revision, struct str key)
{
    char number[STORE_U64_SIZE];
    store_u64_key(revision, number);
    buf_init(out, STORE_KEY_MAX);
    return buf_add(out, OWNER) && buf_add(out, (struct str){number, sizeof(number)}) &&
           buf_add(out, key);
}

static struct str resource_of(struct str key)
{
    struct str slot = {0};
    return str_starts(key, MEMBER) ? str_skip(key, MEMBER.len) : writer_records_split(key, &slot);
}

/* A rollback deletes a new resource with its owners. A record that appears without a write is that
 * of a joining node, and stays true. */
static bool is_absence_needed(struct store_write *w, uint64_t revision, struct str key)
{
    const struct str resource = resource_of(key);
    return !history_begins_at(w, resource, revision) &&
           (str_starts(key, MEMBER) || history_is_written_at(w, resource, revision));
}

static enum err_code save(struct store_write *w, uint64_t revision, struct str key, uint64_t *bytes,
                          struct err *e)
{
    const bool is_member = str_starts(key, MEMBER);
    struct str value = {0};
    struct str saved = {0};
    struct buf name;
    enum err_code code = ERR_OK;
    if (!store_write_get(w, is_member ? STORE_RESOURCES : STORE_META, key, &value) &&
        !is_absence_needed(w, revision, key))
        return ERR_OK;
    if (is_member)
        value = store_value_json(value);
    if (init_key(&name, revision, key) && !store_write_get(w, STORE_META, buf_str(&name), &saved)) {
        value.p = mem_dup(value.p, value.len); /* LMDB may move it during the write */
        code = store_put(w, STORE_META, buf_str(&name), value, e);
        *bytes += name.len + value.len;
        str_free(value);
    }
    buf_finish(&name);
    return code;
}

struct keys {
    VEC_OF(struct str);  /* owned */
    struct str previous; /* the last record seen */
};

static bool add_key(void *user, struct str key, struct str value)
{
    struct keys *keys = user;
    (void)value;
    vec_push(keys, ((struct str){mem_dup(key.p, key.len), key.len}));
    return true;
}

/* Most nodes have the same record, and a takeover needs only one of them. */
static bool add_distinct(void *user, struct str key, struct str value)
{
    struct keys *keys = user;
    if (str_eq(value, keys->previous) || str_eq(value, WRITER_RECORDS_TOMBSTONE))
        return true;
    keys->previous = value;
    return add_key(keys, key, value);
}

/* A deletion removes all owners. A write leaves the records, but their writers may then update them
 * in a change that has no history. */
static void add_owners(struct keys *keys, struct store_write *w, const struct engine_op *op)
{
    const bool is_deletion = op->type == ENGINE_DELETE;
    struct buf key;
    struct str value = {0};
    buf_init(&key, STORE_KEY_MAX);
    if (writer_records_prefix(&key, op->key))
        store_write_each(w, STORE_META, buf_str(&key), is_deletion ? add_key : add_distinct, keys);
    buf_clear(&key);
    if (is_deletion && buf_add(&key, MEMBER) && buf_add(&key, op->key) &&
        store_write_get(w, STORE_RESOURCES, buf_str(&key), &value))
        (void)add_key(keys, buf_str(&key), value);
    buf_finish(&key);
}

enum err_code owner_history_record(struct store_write *w, uint64_t revision,
                                   const struct engine_op *op, uint64_t *bytes, struct err *e)
{
    struct keys keys = {0};
    enum err_code code = ERR_OK;
    if (op->table == STORE_META && str_starts(op->key, WRITER_RECORDS_PREFIX))
        return save(w, revision, op->key, bytes, e);
    if (op->table != STORE_RESOURCES || str_starts(op->key, STR("member\0document\0")))
        return ERR_OK;
    if (str_starts(op->key, MEMBER))
        return save(w, revision, op->key, bytes, e);
    add_owners(&keys, w, op);
    for (size_t i = 0; i < keys.n; i++) {
        if (code == ERR_OK)
            code = save(w, revision, keys.v[i], bytes, e);
        str_free(keys.v[i]);
    }
    vec_finish(&keys);
    return code;
}

enum err_code owner_history_drop(struct store_write *w, uint64_t revision, struct err *e)
{
    struct buf until;
    size_t removed = 0;
    (void)init_key(&until, revision + 1, STR(""));
    const enum err_code code =
        store_delete_range(w, STORE_META, OWNER, buf_str(&until), &removed, e);
    buf_finish(&until);
    return code;
}

struct walk {
    owner_history_fn fn;
    void *user;
};

static bool on_entry(void *user, struct str name, struct str value)
{
    const struct walk *w = user;
    const struct str key = str_skip(name, OWNER.len + STORE_U64_SIZE);
    const struct owner_history_entry entry = {store_u64_of(str_skip(name, OWNER.len)),
                                              resource_of(key), key, value};
    w->fn(w->user, &entry);
    return true;
}

void owner_history_each_after(struct store_read *read, uint64_t revision, owner_history_fn fn,
                              void *user)
{
    struct buf from;
    (void)init_key(&from, revision + 1, STR(""));
    store_each(read, STORE_META, OWNER, buf_str(&from), on_entry, &(struct walk){fn, user});
    buf_finish(&from);
}
