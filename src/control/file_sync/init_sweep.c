/* The coordinator marks the entry of an absent node with the time. A day later it deletes the node's
 * writer records in batches, and then its entries. After a failure it begins again.
 *
 * Each batch first becomes tombstones. A node that once ran an old release may have records that
 * the others lack, and deleting those would succeed on that node alone. */
#include "control/file_sync/init_sweep.h"

#include <stdlib.h>

#include "control/cluster/ops/cluster_status.h"
#include "control/file_sync/init_files.h"
#include "control/file_sync/init_grants.h"
#include "control/file_sync/init_node.h"
#include "control/file_sync/init_redirects.h"
#include "core/base/container.h"
#include "core/base/log.h"
#include "core/base/mem.h"
#include "core/base/now.h"
#include "core/base/time_units.h"
#include "core/io/timeout.h"
#include "state/change/change_log.h"
#include "state/change/kv/system_entries.h"
#include "state/commit/writer_records.h"

enum {
    TICK_MS = 2000,
    MARK_MS = 5 * 60 * 1000, /* a restart writes nothing */
    SCAN_MAX = 10 * 1000,    /* records per step */
};

enum phase { IDLE, BURYING, DELETING, FORGETTING };

struct init_sweep {
    const struct cluster *cluster;
    struct engine *engine;
    struct store *store;
    struct timeout timer;
    json_t *absent; /* node without a mark -> Unix time at which it was first missed */
    enum phase phase;
    struct buf slot;                      /* of the node that is being swept */
    uint64_t revision;                    /* of its entry */
    struct str from;                      /* the record at which the scan continues; owned */
    struct engine_op ops[ENGINE_OPS_MAX]; /* own their keys */
    size_t op_count;
};

struct scan {
    struct init_sweep *sweep;
    struct store_read *read;
    json_t *present;
    json_t *absent;
    size_t seen;
};

static struct str node_of(struct str slot)
{
    const struct str prefix = STR(WRITER_RECORDS_NODE);
    return str_starts(slot, prefix) ? str_skip(slot, prefix.len) : STR("");
}

static bool is_present(const struct scan *c, struct str node)
{
    return json_object_getn(c->present, node.p, node.len) != NULL;
}

/* --- proposals --- */

static void add_op(struct init_sweep *s, enum store_table table, struct str key)
{
    s->ops[s->op_count++] =
        (struct engine_op){.table = table, .key = {mem_dup(key.p, key.len), key.len}};
}

static void drop_ops(struct init_sweep *s)
{
    while (s->op_count > 0)
        str_free(s->ops[--s->op_count].key);
}

static void reset(struct init_sweep *s)
{
    drop_ops(s);
    buf_clear(&s->slot);
    str_free(s->from);
    s->from = (struct str){0};
    s->phase = IDLE;
}

static void on_committed(void *user, const struct engine_result *result)
{
    struct init_sweep *s = user;
    const bool ok = result->outcome == ENGINE_COMMITTED;
    if (ok && s->phase == FORGETTING) {
        log_info("cluster", "deleted the records of %s, which has been gone for a day",
                 buf_cstr(&s->slot));
    }
    if (!ok || s->phase == FORGETTING)
        reset(s);
    timeout_set(&s->timer, ok ? 0 : TICK_MS);
}

/* A node that returns rewrites its entry, which ends the sweep. */
static void propose(struct init_sweep *s, enum phase phase)
{
    char id[CHANGE_LOG_ID_SIZE];
    struct buf key;
    s->phase = phase;
    for (size_t i = 0; i < s->op_count; i++) {
        s->ops[i].type = phase == BURYING ? ENGINE_PUT : ENGINE_DELETE;
        s->ops[i].value = phase == BURYING ? WRITER_RECORDS_TOMBSTONE : STR("");
    }
    change_log_new_id(id);
    buf_init(&key, STORE_KEY_MAX);
    (void)!system_entries_key(&key, SYSTEM_ENTRIES_INIT_HASH, node_of(buf_str(&s->slot)));
    const struct engine_guard guard = {ENGINE_GUARD_REVISION, STORE_ENTRIES, buf_str(&key),
                                       s->revision};
    const struct engine_proposal p = {.id = str_of(id),
                                      .ops = s->ops,
                                      .op_count = s->op_count,
                                      .guards = &guard,
                                      .guard_count = 1};
    timeout_clear(&s->timer);
    engine_propose(s->engine, &p, on_committed, s);
    buf_finish(&key);
}

/* --- writer records --- */

struct twin {
    struct str name;
    struct str value;
    bool found;
};

static bool find_twin(void *user, struct str name, struct str value)
{
    struct twin *t = user;
    struct str slot = {0};
    (void)writer_records_split(name, &slot);
    t->found = node_of(slot).len > 0 && !str_eq(name, t->name) && str_eq(value, t->value);
    return !t->found;
}

/* A record that no other node has may be the resource's last owner. It stays until a takeover. */
static bool is_spare(const struct scan *c, struct str name, struct str value)
{
    struct str slot = {0};
    struct twin t = {name, value, false};
    (void)writer_records_split(name, &slot);
    if (str_eq(value, WRITER_RECORDS_TOMBSTONE))
        return node_of(slot).len > 0 && !is_present(c, node_of(slot));
    if (str_eq(slot, buf_str(&c->sweep->slot))) {
        store_each(c->read, STORE_META, str_slice(name, 0, name.len - slot.len), STR(""), find_twin,
                   &t);
    }
    return t.found;
}

static bool collect_record(void *user, struct str name, struct str value)
{
    struct scan *c = user;
    struct init_sweep *s = c->sweep;
    if (s->op_count == ENGINE_OPS_MAX || c->seen++ == SCAN_MAX) {
        s->from = (struct str){mem_dup(name.p, name.len), name.len};
        return false;
    }
    if (is_spare(c, name, value))
        add_op(s, STORE_META, name);
    return true;
}

static void bury_records(struct scan *c)
{
    struct init_sweep *s = c->sweep;
    const struct str from = s->from;
    s->from = (struct str){0};
    drop_ops(s);
    store_each(c->read, STORE_META, WRITER_RECORDS_PREFIX, from, collect_record, c);
    str_free(from);
    s->phase = DELETING;
    if (store_read_error(c->read, NULL) != ERR_OK)
        return;
    if (s->op_count > 0)
        propose(s, BURYING);
    else
        timeout_set(&s->timer, 0);
}

/* --- nodes --- */

static void add_if_stored(const struct scan *c, enum store_table table, struct buf *key)
{
    struct str value = {0};
    if (store_get(c->read, table, buf_str(key), &value))
        add_op(c->sweep, table, buf_str(key));
    buf_clear(key);
}

static bool collect_watched(void *user, struct str name, struct str value)
{
    struct init_sweep *s = user;
    (void)value;
    if (system_entries_op(SYSTEM_ENTRIES_WATCHED_FILES, name, NULL, &s->ops[s->op_count]))
        s->op_count++;
    return s->op_count < ENGINE_OPS_MAX;
}

static void forget_node(const struct scan *c)
{
    struct init_sweep *s = c->sweep;
    const struct str slot = buf_str(&s->slot);
    struct buf key;
    drop_ops(s);
    init_files_each(c->read, slot, collect_watched, s);
    if (s->op_count > 0 && store_read_error(c->read, NULL) == ERR_OK) {
        propose(s, DELETING);
        return;
    }
    buf_init(&key, STORE_KEY_MAX);
    if (system_entries_key(&key, SYSTEM_ENTRIES_INIT_HASH, node_of(slot)))
        add_if_stored(c, STORE_ENTRIES, &key);
    if (system_entries_key(&key, SYSTEM_ENTRIES_SERVING, node_of(slot)))
        add_if_stored(c, STORE_ENTRIES, &key);
    if (buf_add(&key, INIT_GRANTS_PREFIX) && buf_add(&key, slot))
        add_if_stored(c, STORE_META, &key);
    if (buf_add(&key, INIT_REDIRECTS_PREFIX) && buf_add(&key, slot))
        add_if_stored(c, STORE_META, &key);
    buf_finish(&key);
    if (store_read_error(c->read, NULL) == ERR_OK)
        propose(s, FORGETTING);
}

/* Updates the mark in a node's entry. Returns true if that has changed it. */
static bool update_mark(const struct scan *c, struct str name, json_t *entry)
{
    if (is_present(c, name))
        return json_object_del(entry, INIT_NODE_GONE_AT) == 0;
    if (json_object_get(entry, INIT_NODE_GONE_AT) != NULL)
        return false;
    const json_t *missed = json_object_getn(c->sweep->absent, name.p, name.len);
    const int64_t now = now_wall_ms();
    const int64_t since = missed != NULL ? json_integer_value(missed) : now;
    (void)json_object_setn_new(c->absent, name.p, name.len, json_integer(since));
    return now - since >= MARK_MS &&
           json_object_set_new(entry, INIT_NODE_GONE_AT, json_integer(now)) == 0;
}

static void check_node(void *user, struct str name, json_t *entry, uint64_t revision)
{
    const struct scan *c = user;
    struct init_sweep *s = c->sweep;
    if (update_mark(c, name, entry)) {
        const struct system_entries_write w = {.kind = SYSTEM_ENTRIES_INIT_HASH,
                                               .name = name,
                                               .value = entry,
                                               .guarded = true,
                                               .revision = revision};
        system_entries_write(s->engine, s->store, &w, NULL, NULL);
    }
    const json_t *gone_at = json_object_get(entry, INIT_NODE_GONE_AT);
    if (s->slot.len == 0 && gone_at != NULL &&
        now_wall_ms() - json_integer_value(gone_at) >= MS_PER_DAY &&
        buf_addf(&s->slot, WRITER_RECORDS_NODE "%.*s", STR_ARG(name)))
        s->revision = revision;
}

static void step(struct scan *c)
{
    struct init_sweep *s = c->sweep;
    if (s->phase == IDLE) {
        c->absent = json_object();
        init_node_each(c->read, check_node, c);
        json_decref(s->absent);
        s->absent = c->absent;
    }
    if (store_read_error(c->read, NULL) != ERR_OK)
        return;
    if (s->phase == BURYING)
        propose(s, DELETING);
    else if (s->phase == DELETING && s->from.len == 0)
        forget_node(c);
    else if (s->slot.len > 0)
        bury_records(c);
}

static void on_timer(struct timeout *t)
{
    struct init_sweep *s = container_of(t, struct init_sweep, timer);
    struct engine_status status = {0};
    struct scan c = {.sweep = s};
    timeout_set(t, TICK_MS);
    engine_status_get(s->engine, &status);
    if (status.is_coordinator &&
        (status.oldest_format == 0 || status.oldest_format >= STORE_FORMAT))
        c.present = cluster_status_present(s->cluster, s->engine);
    if (c.present != NULL && store_read_begin(s->store, &c.read, NULL) == ERR_OK)
        step(&c);
    if (c.read == NULL || store_read_end(c.read, NULL) != ERR_OK) {
        reset(s);
        (void)json_object_clear(s->absent);
    }
    json_decref(c.present);
}

struct init_sweep *init_sweep_create(struct loop *loop, const struct cluster *cluster,
                                     struct engine *engine, struct store *store)
{
    struct init_sweep *s = mem_alloc(sizeof(*s));
    *s = (struct init_sweep){.cluster = cluster, .engine = engine, .store = store};
    buf_init(&s->slot, STORE_KEY_MAX);
    timeout_init(&s->timer, loop, on_timer);
    timeout_set(&s->timer, TICK_MS);
    return s;
}

void init_sweep_destroy(struct init_sweep *s)
{
    if (s == NULL)
        return;
    reset(s);
    timeout_finish(&s->timer);
    buf_finish(&s->slot);
    json_decref(s->absent);
    free(s);
}
