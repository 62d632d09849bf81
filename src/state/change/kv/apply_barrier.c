#include "state/change/kv/apply_barrier.h"

#include <stdlib.h>

#include "core/base/container.h"
#include "core/base/ilist.h"
#include "core/base/mem.h"
#include "core/codec/json/json_access.h"
#include "core/io/loop.h"
#include "core/io/timeout.h"
#include "state/change/kv/kv_value.h"
#include "state/change/kv/system_entries.h"
#include "state/replication/replicated_engine.h"

enum { TIMEOUT_MS = 5000 };

struct apply_barrier {
    struct apply_barrier_options in;
    struct ilist waiters;
    struct ilist acks;
};

struct waiter {
    struct ilist_node node;
    struct apply_barrier *owner;
    struct timeout timer;
    uint64_t revision;
    apply_barrier_done_fn done;
    void *user;
};

/* An acknowledgement that waits until the workers serve the revision. */
struct ack {
    struct ilist_node node;
    struct apply_barrier *owner; /* NULL: destroyed */
    uint64_t revision;
};

/* Returns the revision that a node has acknowledged. */
static uint64_t read_revision(struct store_read *read, struct str node)
{
    json_t *value = system_entries_get(read, SYSTEM_ENTRIES_SERVING, node, NULL);
    const uint64_t revision = (uint64_t)json_get_int(value, "revision");
    json_decref(value);
    return revision;
}

/* Errors are ignored: waiters then time out. */
static void write_revision(struct apply_barrier *w, const char *node, uint64_t revision)
{
    json_t *value = json_pack("{s:I}", "revision", (json_int_t)revision);
    const struct system_entries_write write = {.kind = SYSTEM_ENTRIES_SERVING,
                                               .name = str_of(node),
                                               .value = value,
                                               .ttl_ms = node[0] != '\0' ? w->in.entry_ttl_ms : 0};
    system_entries_write(w->in.engine, w->in.store, &write, NULL, NULL);
    json_decref(value);
}

/* --- waiting --- */

struct scan {
    const struct apply_barrier *owner;
    struct store_read *read;
    uint64_t revision;
    json_t *behind;
    bool has_self; /* without this node, the node list is incomplete */
};

static bool check_node(void *user, const struct shared_log_node *n)
{
    struct scan *l = user;
    if (str_eq(n->id, str_of(l->owner->in.node_id)))
        l->has_self = true;
    else if (read_revision(l->read, n->id) < l->revision)
        json_push(l->behind, json_text_string(n->id));
    return true;
}

/* Returns the live nodes that have not acknowledged that revision, or NULL if unknown. */
static json_t *find_behind(const struct apply_barrier *w, uint64_t revision)
{
    struct scan l = {.owner = w, .revision = revision};
    if (store_read_begin(w->in.store, &l.read, NULL) != ERR_OK)
        return NULL;
    l.behind = json_array();
    replicated_engine_each_node(w->in.engine, check_node, &l);
    if (store_read_end(l.read, NULL) == ERR_OK && l.has_self)
        return l.behind;
    json_decref(l.behind);
    return NULL;
}

static void end(struct waiter *t, const json_t *behind)
{
    ilist_remove(&t->node);
    timeout_finish(&t->timer);
    t->done(t->user, behind);
    free(t);
}

/* Completes and frees t, and returns true, if no node is behind. */
static bool check(struct waiter *t)
{
    json_t *behind = find_behind(t->owner, t->revision);
    const bool all = behind != NULL && json_array_size(behind) == 0;
    if (all)
        end(t, behind);
    json_decref(behind);
    return all;
}

static void on_timeout(struct timeout *timer)
{
    struct waiter *t = container_of(timer, struct waiter, timer);
    json_t *behind = find_behind(t->owner, t->revision);
    end(t, behind);
    json_decref(behind);
}

void apply_barrier_wait(struct apply_barrier *w, apply_barrier_done_fn done, void *user)
{
    struct engine_status status = {0};
    struct waiter *t = mem_alloc(sizeof(*t));
    engine_status_get(w->in.engine, &status);
    *t = (struct waiter){.owner = w, .revision = status.revision, .done = done, .user = user};
    timeout_init(&t->timer, w->in.loop, on_timeout);
    ilist_push(&w->waiters, &t->node);
    if (check(t))
        return;
    timeout_set(&t->timer, w->in.timeout_ms);
    write_revision(w, "", t->revision);
}

/* --- acknowledging --- */

static void on_served(void *user)
{
    struct ack *a = user;
    struct apply_barrier *w = a->owner;
    ilist_remove(&a->node);
    if (w != NULL)
        write_revision(w, w->in.node_id, a->revision);
    free(a);
}

/* Acknowledges the request's own revision, which is later than the one that the waiter needs. */
static void ack(struct apply_barrier *w, uint64_t revision)
{
    struct ack *a = mem_alloc(sizeof(*a));
    *a = (struct ack){.owner = w, .revision = revision};
    ilist_push(&w->acks, &a->node);
    w->in.when_served(w->in.user, revision, on_served, a);
}

void apply_barrier_applied(struct apply_barrier *w, const struct engine_applied *applied)
{
    bool requested = applied->reset;
    bool acknowledged = applied->reset;
    for (size_t i = 0; i < applied->key_count; i++) {
        const struct str key = applied->keys[i].key;
        struct str node = {0};
        if (applied->keys[i].table != STORE_ENTRIES || kv_value_key_ns(key).len > 0 ||
            !system_entries_key_is(key, SYSTEM_ENTRIES_SERVING, &node))
            continue;
        requested = requested || (node.len == 0 && applied->others);
        acknowledged = acknowledged || node.len > 0;
    }
    if (requested)
        ack(w, applied->revision);
    if (!acknowledged)
        return;
    ilist_for_each_safe (n, next, &w->waiters) {
        (void)check(container_of(n, struct waiter, node));
    }
}

struct apply_barrier *apply_barrier_create(const struct apply_barrier_options *options)
{
    struct apply_barrier *w = mem_alloc(sizeof(*w));
    *w = (struct apply_barrier){.in = *options};
    if (w->in.timeout_ms == 0)
        w->in.timeout_ms = TIMEOUT_MS;
    ilist_init(&w->waiters);
    ilist_init(&w->acks);
    return w;
}

void apply_barrier_destroy(struct apply_barrier *w)
{
    if (w == NULL)
        return;
    while (!ilist_empty(&w->waiters))
        end(container_of(w->waiters.head.next, struct waiter, node), NULL);
    ilist_for_each_safe (n, next, &w->acks) {
        struct ack *a = container_of(n, struct ack, node);
        ilist_remove(&a->node);
        a->owner = NULL;
    }
    free(w);
}
