/* An event id holds two numbers: the last log line and the last revision that the reader has seen.
 * A reader that reconnects with it gets everything since. */
#include "control/admin/status/admin_events.h"

#include <inttypes.h>
#include <stdlib.h>

#include "config/model/roles.h"
#include "control/admin/admin_response.h"
#include "control/admin/admin_sse.h"
#include "control/admin/auth/admin_account_cache.h"
#include "control/admin/auth/admin_authn.h"
#include "control/admin/module_labels.h"
#include "control/admin/status/admin_log_filter.h"
#include "control/admin/status/admin_log_poll.h"
#include "control/admin/status/admin_node_logs.h"
#include "control/module_logs/journal.h"
#include "control/module_logs/journal_json.h"
#include "core/base/container.h"
#include "core/base/fair_pool.h"
#include "core/base/log.h"
#include "core/base/mem.h"
#include "core/base/now.h"
#include "core/codec/json/json_access.h"
#include "core/io/loop.h"
#include "core/io/timeout.h"
#include "state/change/apply/change_index.h"
#include "state/change/apply/change_visibility.h"
#include "state/store/store.h"

enum {
    ID_SIZE = 48,
    ITEMS_MAX = 100,
    /* A stream reads this much of the change log in one event loop iteration, then pauses. */
    SLICE_BYTES = 4 * 1024 * 1024,
    SLICE_PAUSE_MS = 20,
    /* CPU time that grep may take on all streams of an account in each second. */
    GREP_NS_MAX = 200 * 1000 * 1000,
    GREP_WINDOW_MS = 1000,
    SESSION_CHECK_MS = 1000, /* a session can end on any node, and outside the change log */
};

/* A row for each topic. */
#define TOPICS(X)                                                                                  \
    X(LOGS, "logs")                                                                                \
    X(CHANGES, "changes")

enum topic {
#define X(symbol, name) TOPIC_##symbol,
    TOPICS(X)
#undef X
        TOPIC_COUNT,
};

static const char *const topic_names[] = {
#define X(symbol, name) [TOPIC_##symbol] = (name),
    TOPICS(X)
#undef X
};

struct admin_events {
    struct ilist_node node; /* in admin->events */
    struct admin *admin;
    struct admin_sse *stream;
    struct module_labels labels;
    uint64_t labels_window;     /* in which they were read */
    struct str author;          /* borrowed from the request */
    struct fair_pool_item slot; /* used only in reserve_slot() */
    bool is_evicted;            /* it is ending, and no longer counts */
    struct timeout next_slice;  /* set while it is behind the change log */
    unsigned topics;            /* a bit for each */
    struct journal_filter filter;
    json_t *roles;      /* the reader's roles; owned. NULL: unrestricted */
    uint64_t accounts;  /* the accounts' revision when the stream opened */
    int64_t expires_ms; /* when the reader's token expires; 0: never */
    struct timeout expiry;
    const struct admin_request *with_session; /* the request, if it has a browser session */
    struct journal_follower follower;
    bool is_local;               /* no logs of other nodes */
    struct admin_log_poll *poll; /* for those logs; NULL: none */
    uint64_t grep_window;        /* the second that filter.grep_ns is counted for */
    bool is_in_batch;            /* a batch of journal lines is in progress */
    uint64_t others_grep_ns;     /* of the account's other streams, when the batch began */
    uint64_t line;
    uint64_t revision;
};

/* The position where a reader resumes. Numbers ahead of this server's date from before a
 * restart. */
struct resumption {
    bool given;
    uint64_t line;
    uint64_t revision;
};

static const char *write_id(const struct admin_events *e, char out[ID_SIZE])
{
    (void)snprintf(out, ID_SIZE, "%" PRIu64 "-%" PRIu64, e->line, e->revision);
    return out;
}

static void add_module_file(struct admin_events *e, json_t *line)
{
    struct err why = {0};
    const uint64_t window = loop_now_ms(e->admin->options.loop) / GREP_WINDOW_MS;
    if (e->labels_window != window)
        module_labels_finish(&e->labels);
    e->labels_window = window;
    if (store_read_begin(e->admin->options.store, &e->labels.read, &why) != ERR_OK)
        return;
    module_labels_add(&e->labels, line, STR(""));
    store_read_close(e->labels.read);
}

static void send_event(struct admin_events *e, bool is_backlog, const char *name, json_t *data)
{
    char id[ID_SIZE];
    if (strcmp(name, "log") == 0)
        add_module_file(e, data);
    if (is_backlog)
        admin_sse_send_backlog(e->stream, write_id(e, id), name, data);
    else
        admin_sse_event(e->stream, write_id(e, id), name, data);
    json_decref(data);
}

static json_t *line_json(const struct admin_events *e, const struct node_logs_line *line)
{
    const struct admin_node_env *local = e->admin->options.local;
    json_t *json = journal_json(line);
    if (local != NULL && local->name != NULL)
        json_put(json, "node", json_string(local->name));
    return json;
}

static void send_polled(void *user, const char *name, json_t *data)
{
    send_event(user, false, name, json_incref(data));
}

static void begin_batch(struct admin_events *e)
{
    const uint64_t window = loop_now_ms(e->admin->options.loop) / GREP_WINDOW_MS;
    if (e->grep_window != window)
        e->filter.grep_ns = 0;
    e->grep_window = window;
    e->is_in_batch = true;
    e->others_grep_ns = 0;
    ilist_for_each (n, &e->admin->events) {
        const struct admin_events *other = container_of(n, struct admin_events, node);
        if (other != e && other->grep_window == window && str_eq(other->author, e->author))
            e->others_grep_ns += other->filter.grep_ns;
    }
}

static void on_line(struct journal_follower *f, const struct node_logs_line *line)
{
    struct admin_events *e = container_of(f, struct admin_events, follower);
    if (e->filter.grep != NULL && !e->is_in_batch)
        begin_batch(e);
    const bool matches = journal_filter_matches_timed(&e->filter, line);
    if (e->filter.limit_hits > JOURNAL_FILTER_LIMIT_HITS_MAX ||
        (e->filter.grep_ns > 0 && e->filter.grep_ns + e->others_grep_ns > GREP_NS_MAX)) {
        ilist_remove(&f->node);
        admin_sse_end(e->stream, "grep takes too long: simplify the pattern");
    }
    if (!matches)
        return;
    e->line = line->number;
    send_event(e, false, "log", line_json(e, line));
}

static void on_lost(struct journal_follower *f, uint64_t lines)
{
    admin_sse_add_dropped(container_of(f, struct admin_events, follower)->stream, lines);
}

static void on_end(struct journal_follower *f)
{
    struct admin_events *e = container_of(f, struct admin_events, follower);
    e->is_in_batch = false;
    admin_sse_flush(e->stream);
}

static void on_backlog_line(void *user, const struct node_logs_line *line)
{
    struct admin_events *e = user;
    e->line = line->number;
    send_event(e, true, "log", line_json(e, line));
}

/* How changes are sent: at once while the stream opens, live, or as fast as a lagging reader
 * accepts them. */
enum delivery { DELIVERY_OPENING, DELIVERY_LIVE, DELIVERY_LAGGING };

struct changes {
    struct admin_events *events;
    struct store_read *read;
    enum delivery delivery;
    size_t bytes; /* of the entries that were scanned */
};

/* Returns true if an item matches the namespace filter and the reader may see it. */
static bool is_visible(const struct changes *c, const struct change_entry *item)
{
    const char *ns = c->events->filter.ns;
    struct model_ref ref = {.ns = item->ns, .collection = item->collection};
    if (ns != NULL && !str_eq(ref.ns, str_of(ns)))
        return false;
    ref.name = ref.ns; /* only a namespace's name matters for visibility */
    return !model_kind_parse_all(item->resource, &ref.kind) ||
           change_visibility_may_see(&(struct change_visibility){0}, c->read, c->events->roles,
                                     &ref);
}

/* Returns the entry without resource bodies and with only the items visible to the reader; NULL if
 * there are none. */
static json_t *filter_entry(const struct changes *c, const struct change_entry *entry)
{
    json_t *event = change_entry_outline(entry);
    json_t *items = json_object_get(event, "items");
    struct str rest = entry->items;
    struct change_entry item;
    size_t all = 0;
    size_t visible = 0;
    for (; change_entry_next(&rest, &item); all++) {
        if (is_visible(c, &item) && visible++ < ITEMS_MAX)
            json_push(items, change_entry_outline(&item));
        change_entry_finish(&item);
    }
    if (visible > ITEMS_MAX)
        json_put_int(event, "more", (json_int_t)(visible - ITEMS_MAX));
    if (!entry->has_items || visible > 0 || (c->events->filter.ns == NULL && all == 0))
        return event;
    json_decref(event);
    return NULL;
}

/* Returns false if the entry cannot concern the reader, without scanning it. */
static bool may_concern(const struct changes *c, const struct change_entry *entry)
{
    const struct admin_events *e = c->events;
    const struct change_index_source source = {c->read, e->revision, entry};
    if (!entry->has_items)
        return is_visible(c, entry);
    return e->filter.ns == NULL ||
           change_index_touches(e->admin->log_index, &source, str_of(e->filter.ns));
}

static bool on_change(void *user, struct str key, struct str value)
{
    struct changes *c = user;
    struct admin_events *e = c->events;
    struct change_entry entry;
    if (c->bytes >= SLICE_BYTES ||
        (c->delivery == DELIVERY_LAGGING && !admin_sse_has_space(e->stream))) {
        timeout_set_from_now(&e->next_slice, SLICE_PAUSE_MS);
        return false;
    }
    e->revision = store_u64_of(key);
    if (!change_entry_read(&entry, value))
        return true;
    if (may_concern(c, &entry)) {
        json_t *event = filter_entry(c, &entry);
        if (event != NULL)
            send_event(e, c->delivery == DELIVERY_OPENING, "change", event);
        c->bytes += value.len;
    }
    change_entry_finish(&entry);
    return true;
}

/* Sends the changes after e->revision. */
static void send_changes(struct admin_events *e, enum delivery delivery)
{
    struct changes c = {.events = e, .delivery = delivery};
    struct err why;
    char next[STORE_U64_SIZE];
    store_u64_key(e->revision + 1, next);
    if (store_read_begin(e->admin->options.store, &c.read, &why) != ERR_OK)
        return;
    store_each(c.read, STORE_LOG, STR(""), (struct str){next, sizeof(next)}, on_change, &c);
    store_read_close(c.read);
}

static void on_next_slice(struct timeout *t)
{
    struct admin_events *e = container_of(t, struct admin_events, next_slice);
    send_changes(e, DELIVERY_LAGGING);
    admin_sse_flush(e->stream);
}

static uint64_t newest_revision(struct admin_request *rq)
{
    struct store_read *read = NULL;
    struct err e;
    if (store_read_begin(rq->admin->options.store, &read, &e) != ERR_OK)
        return 0;
    const uint64_t revision = store_revision(read);
    store_read_close(read);
    return revision;
}

static bool add_topic(struct str name, unsigned *topics)
{
    for (size_t i = 0; i < ARRAY_LEN(topic_names); i++) {
        if (str_eq(name, str_of(topic_names[i]))) {
            *topics |= 1U << i;
            return true;
        }
    }
    return false;
}

/* Parses "topics"; the default is all. */
static bool read_topics(struct admin_request *rq, unsigned *ret)
{
    struct str rest = admin_request_param(rq, ADMIN_REQUEST_TOPICS);
    struct str name = {0};
    unsigned topics = 0;
    while (str_next_item(&rest, &name)) {
        if (!add_topic(name, &topics)) {
            admin_response_error(rq, ADMIN_CODE_INVALID_PARAMETER,
                                 "topics: unknown topic %.*s; expected logs or changes",
                                 STR_ARG(name));
            return false;
        }
    }
    *ret = topics != 0 ? topics : (1U << TOPIC_COUNT) - 1;
    return true;
}

static bool read_resumption(struct admin_request *rq, struct resumption *ret)
{
    const struct http_header *f =
        http_head_find_name(&rq->x->request->headers, STR("Last-Event-ID"));
    if (f == NULL || f->value.len == 0)
        return true;
    const size_t dash = str_index(f->value, '-', 0);
    ret->given = dash < f->value.len &&
                 str_to_u64(str_slice(f->value, 0, dash), INT64_MAX, &ret->line) &&
                 str_to_u64(str_skip(f->value, dash + 1), INT64_MAX, &ret->revision);
    if (!ret->given)
        admin_response_error(rq, ADMIN_CODE_INVALID_HEADER,
                             "Last-Event-ID is not a valid event id");
    return ret->given;
}

/* Sends up to limit earlier log lines. */
static void send_backlog(struct admin_events *e, const struct resumption *from, size_t limit)
{
    struct journal *j = e->admin->options.journal;
    journal_read(j);
    e->filter.after = from->line <= journal_newest(j) ? from->line : 0;
    if (limit > 0)
        (void)!journal_find(j, &e->filter, limit, on_backlog_line, e);
    e->filter.after = 0;
    e->filter.since_ms = 0;
    e->line = journal_newest(j);
}

static bool has_lost_session(const struct admin_events *e)
{
    return e->with_session != NULL && !admin_authn_has_session(e->with_session);
}

/* Compares the wall clock again: after a clock change, the token may expire later than the
 * timeout. */
static void check_expiry(struct admin_events *e)
{
    const int64_t now = now_wall_ms();
    if ((e->expires_ms != 0 && e->expires_ms <= now) || has_lost_session(e))
        admin_sse_end(e->stream, "accounts");
    else if (e->with_session != NULL)
        timeout_set(&e->expiry, SESSION_CHECK_MS);
    else if (e->expires_ms != 0)
        timeout_set(&e->expiry, (uint64_t)(e->expires_ms - now));
}

static void on_expiry(struct timeout *t)
{
    check_expiry(container_of(t, struct admin_events, expiry));
}

static void on_writable(struct admin_request *rq)
{
    admin_sse_flush(rq->events->stream);
}

static void cleanup(struct admin_request *rq)
{
    struct admin_events *e = rq->events;
    if (e == NULL)
        return;
    rq->events = NULL;
    if (!e->is_evicted)
        e->admin->event_count--;
    admin_log_poll_destroy(e->poll);
    timeout_finish(&e->next_slice);
    ilist_remove(&e->node);
    ilist_remove(&e->follower.node);
    timeout_finish(&e->expiry);
    journal_filter_finish(&e->filter);
    json_decref(e->roles);
    module_labels_finish(&e->labels);
    admin_sse_destroy(e->stream);
    free(e);
}

static const struct admin_request_hooks hooks = {.on_writable = on_writable, .cleanup = cleanup};

/* An event id has no position for other nodes, so a reconnecting reader gets only their new
 * lines. */
static void poll_other_nodes(struct admin_request *rq, struct admin_events *e, size_t limit)
{
    if (e->is_local || rq->admin->options.cluster.query == NULL)
        return;
    e->poll = admin_log_poll_create(
        &(struct admin_log_poll_options){.admin = rq->admin,
                                         .stream = e->stream,
                                         .args = admin_node_logs_args(rq, &e->filter, limit),
                                         .send = send_polled,
                                         .user = e});
}

static void start(struct admin_request *rq, struct admin_events *e, const struct resumption *from,
                  size_t limit)
{
    e->admin = rq->admin;
    e->author = rq->author;
    timeout_init(&e->next_slice, rq->admin->options.loop, on_next_slice);
    e->roles = json_incref(rq->roles);
    e->accounts = admin_account_cache_revision(rq->admin->accounts);
    e->expires_ms = rq->expires_ms;
    e->with_session = admin_authn_has_session(rq) ? rq : NULL;
    timeout_init(&e->expiry, rq->admin->options.loop, on_expiry);
    e->stream = admin_sse_open(rq);
    e->follower =
        (struct journal_follower){.on_line = on_line, .on_lost = on_lost, .on_batch_end = on_end};
    const uint64_t newest = newest_revision(rq);
    e->revision = from->given && from->revision < newest ? from->revision : newest;
    rq->events = e;
    rq->hooks = &hooks;
    rq->admin->event_count++;
    ilist_push(&rq->admin->events, &e->node);
    if ((e->topics & 1U << TOPIC_CHANGES) != 0 && from->given)
        send_changes(e, DELIVERY_OPENING);
    if ((e->topics & 1U << TOPIC_LOGS) != 0) {
        poll_other_nodes(rq, e, from->given ? 0 : limit);
        send_backlog(e, from, limit);
        journal_follow(rq->admin->options.journal, &e->follower);
    }
    if (str_eq(rq->x->request->method, STR("HEAD")))
        exchange_send_end(rq->x, NULL);
    else if (rq->admin->events_end_reason != NULL)
        admin_sse_end(e->stream, rq->admin->events_end_reason);
    else
        check_expiry(e);
}

/* Determines how many earlier lines to send. A reconnecting reader gets all that it missed,
 * regardless of the query. */
static bool read_limit(struct admin_request *rq, const struct resumption *from, size_t *ret)
{
    struct admin_request_page page;
    const bool is_given = admin_request_param(rq, ADMIN_REQUEST_LIMIT).len > 0;
    const bool since = admin_request_param(rq, ADMIN_REQUEST_SINCE).len > 0;
    if (!admin_request_page(rq, &page))
        return false;
    if (from->given || (since && !is_given))
        *ret = ADMIN_REQUEST_LIMIT_MAX;
    else
        *ret = is_given ? (size_t)page.limit : 0;
    return true;
}

static void evict(struct admin_events *e)
{
    log_warn("admin",
             "closed an event stream of %.*s to admit another account (limits.event_streams)",
             STR_ARG(e->author));
    e->is_evicted = true;
    e->admin->event_count--;
    admin_sse_end(e->stream, "the stream was closed for another account: this account has the "
                             "most of limits.event_streams");
}

/* Returns true if the account may open a stream. When all slots are in use, it evicts the oldest
 * stream of the account with the most, if that has at least two more. */
static bool reserve_slot(struct admin *a, struct str author)
{
    struct fair_pool open;
    if (a->event_count < a->options.event_streams)
        return true;
    fair_pool_init(&open, SIZE_MAX);
    ilist_for_each (n, &a->events) {
        struct admin_events *e = container_of(n, struct admin_events, node);
        if (!e->is_evicted)
            fair_pool_add(&open, &e->slot, e->author, 1);
    }
    struct fair_pool_item *victim = fair_pool_oldest_of_largest(&open, author);
    const bool evicts =
        victim != NULL && fair_pool_owner_held(victim) > fair_pool_held(&open, author) + 1;
    fair_pool_finish(&open);
    if (evicts)
        evict(container_of(victim, struct admin_events, slot));
    return evicts;
}

void admin_events_open(struct admin_request *rq)
{
    struct admin_events *e = mem_alloc(sizeof(*e));
    struct resumption from = {0};
    size_t limit = 0;
    const bool ok =
        admin_request_allow_params(rq, ADMIN_LOG_FILTER_PARAMS | ADMIN_REQUEST_BIT(TOPICS) |
                                           ADMIN_REQUEST_BIT(LIMIT) | ADMIN_REQUEST_BIT(NODES)) &&
        admin_node_logs_read_scope(rq, &e->is_local) && read_topics(rq, &e->topics) &&
        read_resumption(rq, &from) && read_limit(rq, &from, &limit) &&
        admin_log_filter_read(rq, &e->filter);
    if (ok && reserve_slot(rq->admin, rq->author)) {
        start(rq, e, &from, limit);
        return;
    }
    if (ok) {
        admin_response_error(rq, ADMIN_CODE_BUSY,
                             "too many event streams: %u are open (limits.event_streams)",
                             (unsigned)rq->admin->event_count);
    }
    journal_filter_finish(&e->filter);
    free(e);
}

/* A reader that lost a role must not continue, so any account change makes all readers with roles
 * reconnect. */
static bool is_outdated(const struct admin_events *e)
{
    return e->roles != NULL && admin_account_cache_revision(e->admin->accounts) != e->accounts;
}

void admin_events_applied(struct admin *a)
{
    ilist_for_each (n, &a->events) {
        struct admin_events *e = container_of(n, struct admin_events, node);
        if (is_outdated(e) || has_lost_session(e)) {
            admin_sse_end(e->stream, "accounts");
            continue;
        }
        if ((e->topics & 1U << TOPIC_CHANGES) == 0 || timeout_is_set(&e->next_slice))
            continue;
        send_changes(e, DELIVERY_LIVE);
        admin_sse_flush(e->stream);
    }
}

void admin_events_end_all(struct admin *a, const char *why)
{
    if (a == NULL)
        return;
    journal_read(a->options.journal);
    a->events_end_reason = why;
    ilist_for_each (n, &a->events)
        admin_sse_end(container_of(n, struct admin_events, node)->stream, why);
}
