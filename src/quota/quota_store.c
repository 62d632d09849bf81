#include "quota/quota_store.h"

#include <stdlib.h>

#include "base/mem.h"
#include "base/now.h"
#include "base/time_units.h"
#include "change/change_log.h"
#include "change/kv/kv_value.h"
#include "engine/engine.h"
#include "quota/quota_calendar.h"
#include "quota/quota_record.h"
#include "store/store_clock.h"

enum { PROPOSALS_MAX = 8, VALUE_MAX = 4096 };

static_assert((int)QUOTA_STORE_WRITE_MAX <= (int)ENGINE_OPS_MAX, "a write is one proposal");

uint64_t quota_store_ttl_ms(const struct quota_store *s, uint32_t month)
{
    const struct quota_calendar_time t = {.month = month};
    const int64_t ms =
        quota_calendar_end_ms(t, NODE_QUOTAS_MONTH) + s->keep_days * MS_PER_DAY - now_wall_ms();
    return ms > 0 ? (uint64_t)ms : 1;
}

static void propose(const struct quota_store *s, const struct engine_op *ops, size_t count,
                    engine_done_fn done, void *user)
{
    char id[CHANGE_LOG_ID_SIZE];
    change_log_new_id(id);
    const struct engine_proposal p = {.id = str_of(id), .ops = ops, .op_count = count};
    engine_propose(s->engine, &p, done, user);
}

/* --- writing records --- */

struct write {
    const struct node_quotas_record *records;
    size_t count;
    uint64_t writer;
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
    store_read_end(read);
    if (store_free_bytes(&usage, 0) < store_reserve(&usage))
        return err_set(e, ERR_NO_SPACE, "the store is nearly full");
    for (size_t i = 0; i < w->count; i++)
        ops[i] = make_op(s, &w->records[i], w->writer, store_clock_ms(&clock));
    propose(s, ops, w->count, w->done, w->user);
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
    size_t count;
    struct node_quotas_record records[];
};

/* Returns the next unstored records, or NULL at the end of the table. */
static struct batch *collect(struct flush *f)
{
    struct node_quotas_record found[NODE_QUOTAS_WAYS];
    struct batch *b = NULL;
    while (f->next_set < f->s.table->sets &&
           (b == NULL || b->count + NODE_QUOTAS_WAYS <= QUOTA_STORE_WRITE_MAX)) {
        const size_t n = node_quotas_collect(f->s.table, f->next_set++, found);
        if (n > 0 && b == NULL) {
            b = mem_alloc(sizeof(*b) + QUOTA_STORE_WRITE_MAX * sizeof(*found));
            b->flush = f;
        }
        for (size_t i = 0; i < n; i++)
            b->records[b->count++] = found[i];
    }
    return b;
}

static void advance(struct flush *f);

static void on_stored(void *user, const struct engine_result *result)
{
    struct batch *b = user;
    struct flush *f = b->flush;
    if (result->outcome != ENGINE_COMMITTED) {
        f->has_failed = true;
        f->error = result->error;
    }
    for (size_t i = 0; result->outcome == ENGINE_COMMITTED && i < b->count; i++)
        node_quotas_confirm(f->s.table, &b->records[i]);
    free(b);
    f->pending--;
    advance(f);
}

static void advance(struct flush *f)
{
    while (!f->has_failed && f->pending < PROPOSALS_MAX) {
        struct batch *b = collect(f);
        if (b == NULL)
            break;
        const struct write w = {b->records, b->count, node_quotas_writer(f->s.table), on_stored, b};
        f->has_failed = write_records(&f->s, &w, &f->error) != ERR_OK;
        if (f->has_failed)
            free(b);
        else
            f->pending++;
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
    const struct write w = {records, count, QUOTA_RECORD_RESET, on_reset, r};
    if (write_records(s, &w, &e) != ERR_OK) {
        free(r);
        done(user, &e);
    }
}

static bool on_any(void *user, struct str key, struct str value)
{
    (void)key;
    (void)value;
    *(bool *)user = true;
    return false;
}

static void ignore(void *user, const struct engine_result *result)
{
    (void)user;
    (void)result;
}

void quota_store_delete_namespace(const struct quota_store *s, struct str ns)
{
    struct store_read *read = NULL;
    struct buf key;
    struct buf prefix;
    bool has_records = false;
    buf_init(&key, NODE_QUOTAS_KEY_MAX);
    buf_init(&prefix, STORE_KEY_MAX);
    if (buf_add(&key, ns) && buf_add(&key, STR("\0"))) {
        node_quotas_drop(s->table, buf_str(&key));
        quota_record_store_key(&prefix, buf_str(&key), 0);
    }
    if (prefix.len > 0 && store_read_begin(s->store, &read, NULL) == ERR_OK)
        store_each(read, STORE_ENTRIES, buf_str(&prefix), STR(""), on_any, &has_records);
    store_read_end(read);
    const struct engine_op op = {
        .type = ENGINE_DELETE_PREFIX, .table = STORE_ENTRIES, .key = buf_str(&prefix)};
    if (has_records)
        propose(s, &op, 1, ignore, NULL);
    buf_finish(&prefix);
    buf_finish(&key);
}
