#include "state/quota/quota_store.h"

#include <stdlib.h>

#include "core/base/mem.h"
#include "core/base/now.h"
#include "core/base/time_units.h"
#include "state/change/change_log.h"
#include "state/change/kv/kv_value.h"
#include "state/commit/engine.h"
#include "state/quota/quota_calendar.h"
#include "state/quota/quota_record.h"
#include "state/store/store_clock.h"

enum { PROPOSALS_MAX = 8, ATTEMPTS_MAX = 8, VALUE_MAX = 4096 };

static_assert((int)QUOTA_STORE_WRITE_MAX <= (int)ENGINE_OPS_MAX, "a write is one proposal");

uint64_t quota_store_ttl_ms(const struct quota_store *s, uint32_t month)
{
    const struct quota_calendar_time t = {.month = month};
    const int64_t ms =
        quota_calendar_end_ms(t, NODE_QUOTAS_MONTH) + s->keep_days * MS_PER_DAY - now_wall_ms();
    return ms > 0 ? (uint64_t)ms : 1;
}

static void propose(const struct quota_store *s, struct engine_proposal p, engine_done_fn done,
                    void *user)
{
    char id[CHANGE_LOG_ID_SIZE];
    change_log_new_id(id);
    p.id = str_of(id);
    p.priority = STORE_DISK_UPDATE; /* a restart would admit the unstored requests again */
    engine_propose(s->engine, &p, done, user);
}

static bool load(void *store, struct str key, uint64_t writer, struct node_quotas_stored *ret)
{
    struct store_read *read = NULL;
    const bool ok =
        store_read_begin(store, &read, NULL) == ERR_OK && quota_record_load(read, key, writer, ret);
    return store_read_end(read, NULL) == ERR_OK && ok;
}

void quota_store_refresh(const struct quota_store *s, struct str key)
{
    node_quotas_refresh(s->table, key, &(struct node_quotas_loader){load, s->store});
}

/* --- writing records --- */

struct write {
    const struct node_quotas_write *records;
    size_t count;
    uint64_t writer; /* a node's records are guarded, those of a reset are not */
    engine_done_fn done;
    void *user;
};

static struct engine_op make_op(const struct quota_store *s, const struct node_quotas_record *r,
                                uint64_t writer, uint64_t store_ms)
{
    const struct str count_key = {r->key, r->key_len};
    struct quota_record_key parts = {0};
    struct engine_op op = {.type = ENGINE_PUT, .table = STORE_ENTRIES};
    struct buf key;
    struct buf json;
    struct buf value;
    buf_init(&key, STORE_KEY_MAX);
    buf_init(&json, VALUE_MAX);
    buf_init(&value, VALUE_MAX);
    quota_record_store_key(&key, count_key, writer);
    const uint64_t ttl_ms =
        quota_record_parse_key(count_key, &parts) ? quota_store_ttl_ms(s, parts.month) : 1;
    const bool fits =
        quota_record_encode(&json, r) && kv_value_write(&value, store_ms + ttl_ms, buf_str(&json));
    assert(fits);
    buf_finish(&json);
    op.key.p = buf_take(&key, &op.key.len);
    op.value.p = buf_take(&value, &op.value.len);
    return op;
}

/* Usage must not take the space that the store keeps for changes of the configuration. */
static enum err_code write_records(const struct quota_store *s, const struct write *w,
                                   struct err *e)
{
    struct engine_op ops[QUOTA_STORE_WRITE_MAX];
    struct engine_guard guards[QUOTA_STORE_WRITE_MAX];
    struct engine_status status = {0};
    struct store_read *read = NULL;
    assert(w->count > 0 && w->count <= QUOTA_STORE_WRITE_MAX);
    engine_status_get(s->engine, &status);
    if (!status.writable)
        return err_set(e, ERR_UNAVAILABLE, "the store accepts no writes now");
    const enum err_code code = store_read_begin(s->store, &read, e);
    if (code != ERR_OK)
        return code;
    const struct store_clock clock = store_clock_of(read);
    const struct store_usage usage = store_usage(read);
    if (store_read_end(read, e) != ERR_OK)
        return ERR_IO;
    if (store_free_bytes(&usage, 0) < store_reserve(&usage))
        return err_set(e, ERR_NO_SPACE, "the store is nearly full");
    for (size_t i = 0; i < w->count; i++) {
        ops[i] = make_op(s, &w->records[i].record, w->writer, store_clock_ms(&clock));
        guards[i] = (struct engine_guard){ENGINE_GUARD_REVISION, STORE_ENTRIES, ops[i].key,
                                          w->records[i].revision};
    }
    const struct engine_proposal p = {.ops = ops,
                                      .op_count = w->count,
                                      .guards = guards,
                                      .guard_count =
                                          w->writer == QUOTA_RECORD_RESET ? 0 : w->count};
    propose(s, p, w->done, w->user);
    for (size_t i = 0; i < w->count; i++) {
        str_free(ops[i].key);
        str_free(ops[i].value);
    }
    return ERR_OK;
}

/* --- flush --- */

struct flush {
    struct quota_store s;
    uint32_t next_set;
    unsigned pending; /* proposals */
    bool has_failed;
    struct err error;
    quota_store_done_fn done;
    void *user;
};

struct batch {
    struct flush *flush;
    unsigned attempts;
    size_t count;
    uint64_t versions[QUOTA_STORE_WRITE_MAX]; /* of the records when they were first collected */
    struct node_quotas_write records[QUOTA_STORE_WRITE_MAX];
};

/* Returns the next unstored records, or NULL at the end of the table. */
static struct batch *collect(struct flush *f)
{
    const struct node_quotas_loader loader = {load, f->s.store};
    struct node_quotas_write found[NODE_QUOTAS_WAYS];
    struct batch *b = NULL;
    while (f->next_set < f->s.table->sets &&
           (b == NULL || b->count + NODE_QUOTAS_WAYS <= QUOTA_STORE_WRITE_MAX)) {
        const size_t n = node_quotas_collect(f->s.table, f->next_set++, &loader, found);
        if (n > 0 && b == NULL) {
            b = mem_alloc(sizeof(*b));
            b->flush = f;
        }
        for (size_t i = 0; i < n; i++) {
            b->versions[b->count] = found[i].record.version;
            b->records[b->count++] = found[i];
        }
    }
    return b;
}

/* Keeps the records that an overlapping flush has not stored meanwhile. */
static void collect_again(struct batch *b)
{
    const struct quota_store *s = &b->flush->s;
    const struct node_quotas_loader loader = {load, s->store};
    size_t kept = 0;
    for (size_t i = 0; i < b->count; i++) {
        struct node_quotas_write w = b->records[i];
        if (node_quotas_collect_again(s->table, b->versions[i], &loader, &w)) {
            b->versions[kept] = b->versions[i];
            b->records[kept++] = w;
        }
    }
    b->count = kept;
}

static void advance(struct flush *f);
static void on_stored(void *user, const struct engine_result *result);

/* Takes ownership of b. */
static void write_batch(struct batch *b)
{
    struct flush *f = b->flush;
    const struct write w = {b->records, b->count, node_quotas_writer(f->s.table), on_stored, b};
    b->attempts++;
    if (b->count > 0 && write_records(&f->s, &w, &f->error) == ERR_OK) {
        f->pending++;
        return;
    }
    f->has_failed = f->has_failed || b->count > 0;
    free(b);
}

static void on_stored(void *user, const struct engine_result *result)
{
    struct batch *b = user;
    struct flush *f = b->flush;
    f->pending--;
    if (result->outcome == ENGINE_CONFLICT && b->attempts < ATTEMPTS_MAX) {
        collect_again(b);
        write_batch(b);
    } else if (result->outcome == ENGINE_COMMITTED) {
        for (size_t i = 0; i < b->count; i++)
            node_quotas_confirm(f->s.table, &b->records[i].record);
        free(b);
    } else {
        f->has_failed = true;
        f->error = result->error;
        free(b);
    }
    advance(f);
}

static void advance(struct flush *f)
{
    while (!f->has_failed && f->pending < PROPOSALS_MAX) {
        struct batch *b = collect(f);
        if (b == NULL)
            break;
        write_batch(b);
    }
    if (f->pending == 0) {
        f->done(f->user, f->has_failed ? &f->error : NULL);
        free(f);
    }
}

void quota_store_flush(const struct quota_store *s, quota_store_done_fn done, void *user)
{
    struct flush *f = mem_alloc(sizeof(*f));
    *f = (struct flush){.s = *s, .done = done, .user = user};
    node_quotas_begin_flush(s->table);
    advance(f);
}

/* --- reset and deletion --- */

struct reset {
    quota_store_done_fn done;
    void *user;
};

static void on_reset(void *user, const struct engine_result *result)
{
    struct reset *r = user;
    r->done(r->user, result->outcome == ENGINE_COMMITTED ? NULL : &result->error);
    free(r);
}

void quota_store_reset(const struct quota_store *s, const struct node_quotas_record *records,
                       size_t count, quota_store_done_fn done, void *user)
{
    struct err e = {0};
    struct reset *r = mem_alloc(sizeof(*r));
    *r = (struct reset){done, user};
    struct node_quotas_write *writes = mem_calloc(count, sizeof(*writes));
    for (size_t i = 0; i < count; i++)
        writes[i].record = records[i];
    const struct write w = {writes, count, QUOTA_RECORD_RESET, on_reset, r};
    if (write_records(s, &w, &e) != ERR_OK) {
        free(r);
        done(user, &e);
    }
    free(writes);
}

struct deletion {
    struct quota_store s;
    unsigned attempts;
    struct buf prefix;       /* of the namespace's records */
    struct buf resource;     /* the namespace's own key */
    struct buf first;        /* the key of its first record */
    uint64_t first_revision; /* 0: it has none */
};

static bool on_first(void *user, struct str key, struct str value)
{
    struct deletion *d = user;
    buf_clear(&d->first);
    if (buf_add(&d->first, key))
        d->first_revision = store_value_revision(value);
    return false;
}

static void destroy_deletion(struct deletion *d)
{
    buf_finish(&d->prefix);
    buf_finish(&d->resource);
    buf_finish(&d->first);
    free(d);
}

static void on_deleted(void *user, const struct engine_result *result);

/* A node that catches up sees deletions from long ago, and the namespace may be in use again. The
 * guard fails if another node has deleted the records that this one sees. */
static void delete_records(struct deletion *d)
{
    struct store_read *read = NULL;
    struct str value;
    d->first_revision = 0;
    if (store_read_begin(d->s.store, &read, NULL) == ERR_OK &&
        !store_get(read, STORE_RESOURCES, buf_str(&d->resource), &value))
        store_each(read, STORE_ENTRIES, buf_str(&d->prefix), STR(""), on_first, d);
    if (store_read_end(read, NULL) != ERR_OK || d->first_revision == 0) {
        destroy_deletion(d);
        return;
    }
    const struct engine_op op = {
        .type = ENGINE_DELETE_PREFIX, .table = STORE_ENTRIES, .key = buf_str(&d->prefix)};
    const struct engine_guard guard = {ENGINE_GUARD_REVISION, STORE_ENTRIES, buf_str(&d->first),
                                       d->first_revision};
    const struct engine_proposal p = {
        .ops = &op, .op_count = 1, .guards = &guard, .guard_count = 1};
    d->attempts++;
    propose(&d->s, p, on_deleted, d);
}

static void on_deleted(void *user, const struct engine_result *result)
{
    struct deletion *d = user;
    if (result->outcome == ENGINE_CONFLICT && d->attempts < ATTEMPTS_MAX)
        delete_records(d);
    else
        destroy_deletion(d);
}

void quota_store_delete_namespace(const struct quota_store *s, struct str ns, struct str resource)
{
    struct deletion *d = mem_alloc(sizeof(*d));
    struct buf key;
    d->s = *s;
    buf_init(&key, STORE_KEY_MAX);
    buf_init(&d->prefix, STORE_KEY_MAX);
    buf_init(&d->resource, STORE_KEY_MAX);
    buf_init(&d->first, STORE_KEY_MAX);
    const bool fits =
        buf_add(&key, ns) && buf_add(&key, STR("\0")) && buf_add(&d->resource, resource);
    assert(fits);
    node_quotas_drop(s->table, buf_str(&key));
    quota_record_store_key(&d->prefix, buf_str(&key), 0);
    buf_finish(&key);
    delete_records(d);
}
