/* Each key with pending calls has a slot, which runs these steps:
 *
 *   begin     (loop task) the queued calls become the batch; read the entry and apply them
 *             -> propose, or complete
 *   catch up  (engine_barrier) a batch that writes nothing has no guard to detect a stale
 *             read, so it is applied again after a barrier
 *   propose   (state/change/proposal.h) COMMITTED -> complete; CONFLICT -> apply the batch again;
 *             REJECTED, UNKNOWN: all calls fail
 *   complete  more calls are queued -> begin; otherwise the slot is freed */
#include "state/change/kv/kv_store.h"

#include <stdlib.h>

#include "config/model/model.h"
#include "core/base/buf.h"
#include "core/base/fair_pool.h"
#include "core/base/hmap.h"
#include "core/base/ilist.h"
#include "core/base/mem.h"
#include "core/base/now.h"
#include "core/codec/json/json.h"
#include "core/io/loop.h"
#include "state/change/change_log.h"
#include "state/change/change_neighbors.h"
#include "state/change/kv/change_idempotency.h"
#include "state/change/kv/fencing_token.h"
#include "state/change/kv/kv_apply.h"
#include "state/change/kv/kv_expiry.h"
#include "state/change/kv/kv_usage.h"
#include "state/change/kv/kv_value.h"
#include "state/change/kv/system_entries.h"
#include "state/change/proposal.h"
#include "state/store/store_clock.h"

enum { BATCH_MAX = 256, ENTRY_OVERHEAD = 64 /* bytes in the store besides key and JSON */ };

struct kv_store {
    struct loop *loop;
    struct store *store;
    struct engine *engine;
    struct kv_store_options options;
    struct hmap slots;
    struct store_clock clock;
    struct kv_usage usages;
    struct kv_expiry *sweep;
    struct fair_pool pending; /* calls, by namespace */
    uint64_t proposed_bytes;  /* of values that are not in the store yet */
    int64_t loaded_ms;        /* wall time of the start, or of the store's last reset */
};

struct call {
    struct ilist_node node;
    struct fair_pool_item pending;
    enum kv_store_command command;
    json_t *value;
    json_t *expected;
    double by;
    uint64_t ttl_ms;
    bool wants_fencing_token;
    json_t *result;
    struct err error;
    kv_store_done_fn done;
    void *user;
};

struct slot {
    struct hmap_node node; /* by store key */
    struct kv_store *owner;
    struct buf key;
    struct buf ns_key; /* of the namespace's resource */
    struct ilist waiting;
    struct ilist batch;
    struct loop_task begin;
    struct proposal sending;
    uint32_t conflicts;
    int64_t begun_ms; /* wall time */

    /* State of the batch: */
    bool is_current;               /* the store has all writes from before its calls */
    bool stored;                   /* the entry is stored, even if expired */
    struct engine_guard guards[3]; /* the namespace's, the entry's, the token's */
    struct engine_op ops[2];       /* the entry's, the token's */
    struct buf value;              /* of the entry */
    struct fencing_token token;
    struct engine_proposal proposal;
    char id[CHANGE_LOG_ID_SIZE];
    int64_t entries_delta; /* change of the namespace's usage, if committed */
    int64_t bytes_delta;
};

static void propose(struct slot *t);
static void begin(struct slot *t);
static void try_batch(struct slot *t);

static struct str slot_ns(const struct slot *t)
{
    return kv_value_key_ns(buf_str(&t->key));
}

static struct str slot_name(const struct slot *t)
{
    return kv_value_key_name(buf_str(&t->key));
}

/* --- calls --- */

static void call_free(struct call *c)
{
    json_decref(c->value);
    json_decref(c->expected);
    json_decref(c->result);
    free(c);
}

static void call_end(struct call *c)
{
    ilist_remove(&c->node);
    fair_pool_remove(&c->pending);
    const bool ok = c->error.code == ERR_OK;
    c->done(c->user, ok ? c->result : NULL, ok ? NULL : &c->error);
    call_free(c);
}

/* --- a slot --- */

static void slot_free(struct slot *t)
{
    hmap_remove(&t->owner->slots, &t->node);
    loop_unschedule(&t->begin);
    proposal_finish(&t->sending);
    buf_finish(&t->key);
    buf_finish(&t->ns_key);
    buf_finish(&t->value);
    fencing_token_finish(&t->token);
    free(t);
}

/* Completes the batch's calls. An error applies to all of them. */
static void complete(struct slot *t, const struct err *error)
{
    struct kv_store *s = t->owner;
    struct ilist done;
    struct ilist_node *n = NULL;
    ilist_init(&done);
    while ((n = ilist_pop(&t->batch)) != NULL)
        ilist_push(&done, n);
    t->conflicts = 0;
    t->is_current = false;
    if (ilist_empty(&t->waiting))
        slot_free(t);
    else
        loop_schedule(s->loop, &t->begin);
    while ((n = ilist_pop(&done)) != NULL) {
        struct call *c = container_of(n, struct call, node);
        if (error != NULL)
            c->error = *error;
        call_end(c);
    }
}

static void drop_deltas(struct slot *t)
{
    kv_usage_add(&t->owner->usages, slot_ns(t), -t->entries_delta, -t->bytes_delta);
    t->entries_delta = 0;
    t->bytes_delta = 0;
}

static void fail(struct slot *t, const struct err *e)
{
    drop_deltas(t);
    complete(t, e);
}

/* Adds the guard on the namespace. Returns false and sets e if it does not exist. */
static bool guard_namespace(struct slot *t, struct store_read *read, struct err *e)
{
    struct str value = {0};
    const bool found = store_get(read, STORE_RESOURCES, buf_str(&t->ns_key), &value);
    t->guards[0] = (struct engine_guard){.type = ENGINE_GUARD_REVISION,
                                         .table = STORE_RESOURCES,
                                         .key = buf_str(&t->ns_key),
                                         .revision = found ? store_value_revision(value) : 0};
    if (found || t->owner->options.lacks_resources ||
        (t->owner->options.default_namespace && str_eq(slot_ns(t), STR("default"))))
        return true;
    (void)err_set(e, ERR_NOT_FOUND, "namespace %.*s: not found", STR_ARG(slot_ns(t)));
    return false;
}

static void load_entry(struct slot *t, struct store_read *read, struct kv_apply_state *a)
{
    struct str value = {0};
    t->stored = store_get(read, STORE_ENTRIES, buf_str(&t->key), &value);
    t->guards[1] = (struct engine_guard){.type = ENGINE_GUARD_REVISION,
                                         .table = STORE_ENTRIES,
                                         .key = buf_str(&t->key),
                                         .revision = t->stored ? store_value_revision(value) : 0};
    if (!t->stored)
        return;
    a->stored_len = (int64_t)(slot_name(t).len + kv_value_json(value).len);
    if (!kv_value_is_live(value, a->now_ms))
        return;
    a->content.value = json_text_parse(kv_value_json(value), NULL);
    a->content.expires_ms = kv_value_expires(value);
    a->content.json_len = kv_value_json(value).len;
}

static void apply(struct kv_apply_state *a, struct call *c)
{
    const struct kv_store_request q = {.command = c->command,
                                       .value = c->value,
                                       .expected = c->expected,
                                       .by = c->by,
                                       .ttl_ms = c->ttl_ms};
    json_decref(c->result);
    c->error.code = ERR_OK;
    c->result = kv_apply(a, &q, &c->error);
}

/* Builds the proposal that writes a's content. */
static void plan(struct slot *t, const struct kv_apply_state *a)
{
    const bool put = a->content.value != NULL;
    struct buf json;
    buf_clear(&t->value);
    buf_init(&json, ENGINE_BYTES_MAX);
    /* Both fit: value_max is less than the maximum. */
    if (put && (!json_text_write(&json, a->content.value) ||
                !kv_value_write(&t->value, a->content.expires_ms, buf_str(&json))))
        abort();
    buf_finish(&json);
    t->ops[0] = (struct engine_op){.type = put ? ENGINE_PUT : ENGINE_DELETE,
                                   .table = STORE_ENTRIES,
                                   .key = buf_str(&t->key),
                                   .value = put ? buf_str(&t->value) : STR("")};
    change_log_new_id(t->id);
    t->proposal = (struct engine_proposal){
        .id = str_of(t->id), .ops = t->ops, .op_count = 1, .guards = t->guards, .guard_count = 2};
    const int64_t after = put ? (int64_t)(slot_name(t).len + a->content.json_len) : 0;
    t->entries_delta = (put ? 1 : 0) - (t->stored ? 1 : 0);
    t->bytes_delta = after - a->stored_len;
    kv_usage_add(&t->owner->usages, slot_ns(t), t->entries_delta, t->bytes_delta);
    if (a->content.expires_ms != 0)
        kv_expiry_schedule(t->owner->sweep, a->content.expires_ms);
}

/* Returns the namespace's usage. Recounts it if it may be overestimated and is near a limit. */
static const struct kv_usage_namespace *find_usage(struct slot *t, struct store_read *read)
{
    const struct kv_store_options *o = &t->owner->options;
    const struct kv_usage_namespace *u = kv_usage_get(&t->owner->usages, read, slot_ns(t));
    const uint64_t headroom = o->value_max;
    if (!u->others ||
        ((uint64_t)u->entries < o->entries_max && (uint64_t)u->bytes + headroom < o->bytes_max))
        return u;
    kv_usage_invalidate(&t->owner->usages, slot_ns(t));
    return kv_usage_get(&t->owner->usages, read, slot_ns(t));
}

json_t *kv_store_describe_usage(const struct kv_store_options *limits, int64_t entries,
                                int64_t bytes)
{
    return json_pack("{s:I, s:I, s:I, s:I}", "entries", (json_int_t)entries, "maxEntries",
                     (json_int_t)limits->entries_max, "bytes", (json_int_t)bytes, "maxBytes",
                     (json_int_t)limits->bytes_max);
}

/* A recount takes linear time, so it happens at most once a second, and only above half a limit. */
json_t *kv_store_usage(struct kv_store *s, struct str ns, struct err *e)
{
    enum { RECOUNT_MS = 1000 };
    const struct kv_store_options *o = &s->options;
    const uint64_t now_ms = store_clock_ms(&s->clock);
    struct store_read *read = NULL;
    if (store_read_begin(s->store, &read, e) != ERR_OK)
        return NULL;
    struct kv_usage_namespace *u = kv_usage_get(&s->usages, read, ns);
    if (u->others && now_ms - u->recounted_ms >= RECOUNT_MS &&
        ((uint64_t)u->entries > o->entries_max / 2 || (uint64_t)u->bytes > o->bytes_max / 2)) {
        kv_usage_invalidate(&s->usages, ns);
        u = kv_usage_get(&s->usages, read, ns);
        u->recounted_ms = now_ms;
    }
    if (store_read_end(read, e) != ERR_OK) {
        kv_usage_invalidate(&s->usages, ns);
        return NULL;
    }
    return kv_store_describe_usage(o, u->entries, u->bytes);
}

static bool has_lock(const struct call *c)
{
    return c->wants_fencing_token && json_is_true(c->result);
}

/* Applies the calls. An acquired lock needs its own revision, so later calls move to the next
 * batch. */
static void apply_calls(struct slot *t, struct kv_apply_state *a)
{
    ilist_for_each (n, &t->batch) {
        struct call *c = container_of(n, struct call, node);
        apply(a, c);
        while (has_lock(c) && t->batch.head.prev != n) {
            struct ilist_node *last = t->batch.head.prev;
            ilist_remove(last);
            ilist_push_front(&t->waiting, last);
        }
    }
}

/* Extends the proposal of a batch that acquires a lock. */
static void plan_token(struct slot *t, struct store_read *read)
{
    fencing_token_plan(&t->token, read, t->owner->engine, t->owner->loaded_ms, t->begun_ms);
    t->guards[t->proposal.guard_count++] = t->token.guard;
    if (t->token.raises)
        t->ops[t->proposal.op_count++] = t->token.op;
}

/* Applies the batch to the stored entry. Returns true if the result must be proposed. */
static bool apply_batch(struct slot *t, struct store_read *read)
{
    const struct kv_usage_namespace *usage = find_usage(t, read);
    struct kv_apply_state a = {.ns = slot_ns(t),
                               .key = slot_name(t),
                               .limits = &t->owner->options,
                               .entries = usage->entries,
                               .bytes = usage->bytes,
                               .now_ms = store_clock_ms(&t->owner->clock)};
    const struct store_usage space = store_usage(read);
    const uint64_t left = store_free_bytes(&space, t->owner->proposed_bytes);
    a.has_share = left < store_reserve(&space) &&
                  (t->owner->options.lacks_resources || change_neighbors_exist(read, a.ns));
    a.share = (int64_t)left - a.entries * ENTRY_OVERHEAD;
    load_entry(t, read, &a);
    apply_calls(t, &a);
    const bool must_write = a.content.changed && (a.content.value != NULL || t->stored);
    if (must_write)
        plan(t, &a);
    if (must_write && has_lock(container_of(t->batch.head.prev, struct call, node)))
        plan_token(t, read);
    json_decref(a.content.value);
    return must_write;
}

static void on_current(void *user, const struct engine_result *result)
{
    struct slot *t = user;
    t->is_current = true;
    if (result->outcome == ENGINE_COMMITTED)
        try_batch(t);
    else
        complete(t, &result->error);
}

static void try_batch(struct slot *t)
{
    struct store_read *read = NULL;
    struct err e = {0};
    if (store_read_begin(t->owner->store, &read, &e) != ERR_OK) {
        fail(t, &e);
        return;
    }
    const bool exists = guard_namespace(t, read, &e);
    const bool must_write = exists && apply_batch(t, read);
    if (store_read_end(read, &e) != ERR_OK) {
        drop_deltas(t);
        kv_usage_invalidate(&t->owner->usages, slot_ns(t));
        complete(t, &e);
    } else if (must_write) {
        propose(t);
    } else if (t->is_current || !engine_barrier(t->owner->engine, on_current, t)) {
        complete(t, exists ? NULL : &e);
    }
}

static void begin(struct slot *t)
{
    struct ilist_node *n = NULL;
    for (size_t i = 0; i < BATCH_MAX && (n = ilist_pop(&t->waiting)) != NULL; i++)
        ilist_push(&t->batch, n);
    t->begun_ms = now_wall_ms();
    try_batch(t);
}

static void on_begin(struct loop_task *task)
{
    begin(container_of(task, struct slot, begin));
}

/* --- commit results --- */

static void committed(struct slot *t, uint64_t revision)
{
    ilist_for_each (n, &t->batch) {
        struct call *c = container_of(n, struct call, node);
        if (has_lock(c))
            c->result = json_integer((json_int_t)revision + t->token.offset);
    }
    t->entries_delta = 0;
    t->bytes_delta = 0;
    complete(t, NULL);
}

static void conflicted(struct slot *t, const struct err *why)
{
    struct err e = {0};
    drop_deltas(t);
    t->conflicts++;
    t->is_current = true;
    if (t->conflicts <= t->owner->options.conflict_retries) {
        try_batch(t);
        return;
    }
    (void)err_set(&e, ERR_UNAVAILABLE,
                  "gave up after %u conflicts with concurrent changes; last conflict: %s",
                  t->conflicts, why->msg);
    complete(t, &e);
}

static void give_up(struct slot *t)
{
    struct err e = {0};
    (void)err_set(&e, ERR_UNKNOWN_OUTCOME,
                  "storage key %.*s/%.*s: the outcome of the write is unknown", STR_ARG(slot_ns(t)),
                  STR_ARG(slot_name(t)));
    kv_usage_invalidate(&t->owner->usages, slot_ns(t));
    t->entries_delta = 0;
    t->bytes_delta = 0;
    complete(t, &e);
}

static void on_proposed(void *user, const struct engine_result *result)
{
    struct slot *t = user;
    t->owner->proposed_bytes -= t->ops[0].value.len;
    if (result->outcome == ENGINE_COMMITTED)
        committed(t, result->revision);
    else if (result->outcome == ENGINE_CONFLICT)
        conflicted(t, &result->error);
    else if (result->outcome == ENGINE_REJECTED)
        fail(t, &result->error);
    else
        give_up(t);
}

static void propose(struct slot *t)
{
    t->owner->proposed_bytes += t->ops[0].value.len;
    proposal_send(&t->sending, &t->proposal, on_proposed, t);
}

/* --- public functions --- */

/* Reads the store clock, which the commit engine has initialized. */
static struct store_clock read_clock(struct store *store)
{
    struct store_read *read = NULL;
    if (store_read_begin(store, &read, NULL) != ERR_OK)
        return (struct store_clock){.ahead_ms = now_wall_ms() - now_boot_ms()};
    const struct store_clock c = store_clock_of(read);
    store_read_close(read);
    return c;
}

struct kv_store *kv_store_create(struct loop *loop, struct store *store, struct engine *engine,
                                 const struct kv_store_options *options)
{
    struct kv_store *s = mem_alloc(sizeof(*s));
    *s = (struct kv_store){.loop = loop, .store = store, .engine = engine, .options = *options};
    hmap_init(&s->slots);
    fair_pool_init(&s->pending, s->options.pending_max);
    kv_usage_init(&s->usages);
    s->clock = read_clock(store);
    s->loaded_ms = now_wall_ms();
    const struct kv_expiry_options sweep = {
        .store = store, .engine = engine, .usages = &s->usages, .clock = s->clock};
    s->sweep = kv_expiry_create(loop, &sweep);
    return s;
}

void kv_store_destroy(struct kv_store *s)
{
    struct hmap_node *n = NULL;
    struct err e = {0};
    if (s == NULL)
        return;
    (void)err_set(&e, ERR_CANCELED, "the server is stopping");
    while ((n = hmap_any(&s->slots)) != NULL) {
        struct slot *t = container_of(n, struct slot, node);
        struct ilist_node *c = NULL;
        while ((c = ilist_pop(&t->waiting)) != NULL)
            ilist_push(&t->batch, c);
        complete(t, &e);
    }
    hmap_finish(&s->slots);
    fair_pool_finish(&s->pending);
    kv_expiry_destroy(s->sweep);
    kv_usage_finish(&s->usages);
    free(s);
}

void kv_store_schedule_expiry(struct kv_store *s, uint64_t ttl_ms)
{
    kv_expiry_schedule(s->sweep, store_clock_ms(&s->clock) + ttl_ms);
}

/* Counts another node's write or delete as a new entry, which gives an upper bound. find_usage()
 * recounts near a limit. */
static void count_remote_write(struct kv_store *s, struct str key)
{
    struct store_read *read = NULL;
    struct str value = {0};
    if (store_read_begin(s->store, &read, NULL) != ERR_OK)
        return;
    const bool found = store_get(read, STORE_ENTRIES, key, &value);
    const size_t bytes = found ? kv_value_key_name(key).len + kv_value_json(value).len : 0;
    kv_usage_add_remote(&s->usages, kv_value_key_ns(key), (int64_t)bytes);
    if (found && kv_value_expires(value) != 0)
        kv_expiry_schedule(s->sweep, kv_value_expires(value));
    store_read_close(read);
}

void kv_store_on_applied(struct kv_store *s, const struct engine_applied *applied)
{
    struct str name = {0};
    if (applied->reset) {
        s->loaded_ms = now_wall_ms();
        kv_usage_clear(&s->usages);
        kv_store_schedule_expiry(s, 0);
    }
    for (size_t i = 0; i < applied->key_count; i++) {
        const struct str key = applied->keys[i].key;
        if (applied->keys[i].table != STORE_ENTRIES)
            continue;
        if (str_ends(key, STR("\0")))
            kv_usage_invalidate(&s->usages, kv_value_key_ns(key));
        else if (applied->others)
            count_remote_write(s, key);
        if (kv_value_key_ns(key).len == 0 &&
            system_entries_key_is(key, SYSTEM_ENTRIES_IDEMPOTENCY, &name))
            kv_store_schedule_expiry(s, CHANGE_IDEMPOTENCY_TTL_MS);
    }
}

static struct slot *slot_of(struct kv_store *s, struct str ns, struct str key)
{
    struct buf store_key;
    buf_init(&store_key, STORE_KEY_MAX);
    if (!kv_value_key(&store_key, ns, key)) {
        buf_finish(&store_key);
        return NULL;
    }
    struct hmap_node *n = hmap_get(&s->slots, buf_str(&store_key));
    if (n != NULL) {
        buf_finish(&store_key);
        return container_of(n, struct slot, node);
    }
    struct slot *t = mem_alloc(sizeof(*t));
    const struct model_ref ref = {.kind = MODEL_NAMESPACE, .name = ns};
    *t = (struct slot){.owner = s, .key = store_key, .begin.run = on_begin};
    buf_init(&t->ns_key, STORE_KEY_MAX);
    buf_init(&t->value, ENGINE_BYTES_MAX);
    if (!model_key(&t->ns_key, &ref)) /* shorter than the entry's key */
        abort();
    ilist_init(&t->waiting);
    ilist_init(&t->batch);
    proposal_init(&t->sending, s->loop, s->engine);
    hmap_add(&s->slots, &t->node, buf_str(&t->key));
    return t;
}

/* Runs the checks that need no stored state. */
static bool check(const struct kv_store *s, const struct kv_store_request *q, struct err *e)
{
    if (!kv_apply_check(q, e))
        return false;
    if (fair_pool_admits_with_reserve(&s->pending, q->ns, 1))
        return true;
    (void)err_set(e, ERR_UNAVAILABLE, "too many pending storage writes (%zu)", s->pending.used);
    return false;
}

void kv_store_submit(struct kv_store *s, const struct kv_store_request *request,
                     kv_store_done_fn done, void *user)
{
    struct err e = {0};
    struct slot *t = check(s, request, &e) ? slot_of(s, request->ns, request->key) : NULL;
    if (t == NULL) {
        if (e.code == ERR_OK)
            (void)err_set(&e, ERR_INVALID, "the storage key is too long");
        done(user, NULL, &e);
        return;
    }
    struct call *c = mem_alloc(sizeof(*c));
    *c = (struct call){
        .command = request->command,
        .value = request->value != NULL ? json_deep_copy(request->value) : json_null(),
        .expected = request->expected != NULL ? json_deep_copy(request->expected) : json_null(),
        .by = request->by,
        .ttl_ms = request->ttl_ms,
        .wants_fencing_token = request->wants_fencing_token,
        .done = done,
        .user = user};
    fair_pool_add(&s->pending, &c->pending, request->ns, 1);
    ilist_push(&t->waiting, &c->node);
    if (ilist_empty(&t->batch))
        loop_schedule(s->loop, &t->begin);
}
