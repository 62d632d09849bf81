#include "telemetry/otlp_batch.h"

#include <assert.h>
#include <stdio.h>
#include <stdlib.h>

#include "base/container.h"
#include "base/fair_pool.h"
#include "base/log.h"
#include "base/mem.h"
#include "codec/json/json.h"
#include "io/loop.h"
#include "io/timeout.h"
#include "telemetry/otlp_sender.h"

enum {
    INTERVAL_MS = 1000,
    FLUSH_COUNT = 512,               /* this many items are sent without waiting */
    WAITING_BYTES = 8 * 1024 * 1024, /* serialized size, including the request in flight */
    BYTES_MAX = 2 * WAITING_BYTES,   /* with the reserve for other owners */
    ENVELOPE_BYTES = 16 * 1024,
    DRAIN_MS = 1000,
    WARN_INTERVAL_MS = 10000,
    WHY_SIZE = 256,
};

struct otlp_batch {
    struct otlp_batch_options options;
    struct otlp_sender *sender;
    struct buf items; /* queued items as JSON, each followed by a comma */
    size_t count;     /* queued items */
    uint64_t last;    /* number of the last queued item */
    size_t sending;   /* items in flight */
    uint64_t sending_last;
    size_t sending_bytes;
    json_t *waiting_by_owner; /* objects: owner -> bytes */
    json_t *sending_by_owner;
    bool has_successor;   /* set by otlp_batch_hand_over() */
    bool ended;           /* nothing more is sent */
    struct timeout timer; /* flush interval; while draining, the deadline */
    uint64_t dropped;     /* since the last warning */
    char why[WHY_SIZE];   /* reason for the last drop */
    uint64_t warned_ms;
    void (*drained)(void *user); /* NULL: not draining */
    void *user;
};

static void report_dropped(struct otlp_batch *b)
{
    if (b->dropped > 0)
        log_warn("server", "%llu %s were dropped: %s (otlp.endpoint)",
                 (unsigned long long)b->dropped, b->options.what, b->why);
    b->dropped = 0;
}

static void report_dropped_rate_limited(struct otlp_batch *b)
{
    const uint64_t now = loop_now_ms(b->options.loop);
    if (b->dropped == 0 || (b->warned_ms != 0 && now - b->warned_ms < WARN_INTERVAL_MS))
        return;
    report_dropped(b);
    b->warned_ms = now;
}

void otlp_batch_drop(struct otlp_batch *b, size_t items, const char *why)
{
    b->dropped += items;
    (void)snprintf(b->why, sizeof(b->why), "%s", why);
    report_dropped_rate_limited(b);
}

static bool write_body(const struct otlp_batch *b, struct buf *body)
{
    const char *const *names = b->options.names;
    const struct str items = buf_str(&b->items);
    json_t *resource = otlp_sender_resource(b->sender);
    const bool ok =
        buf_addf(body, "{\"%s\":[{\"resource\":", names[0]) && json_text_write(body, resource) &&
        buf_addf(body, ",\"%s\":[{\"scope\":{\"name\":\"dgate\"},\"%s\":[", names[1], names[2]) &&
        buf_add(body, str_slice(items, 0, items.len - 1)) && buf_add(body, STR("]}]}]}"));
    json_decref(resource);
    return ok;
}

static void send_items(struct otlp_batch *b)
{
    struct buf body;
    if (b->ended || b->count == 0 || otlp_sender_is_busy(b->sender))
        return;
    buf_init(&body, BYTES_MAX + ENVELOPE_BYTES);
    const bool ok = write_body(b, &body);
    assert(ok);
    b->sending = b->count;
    b->sending_last = b->last;
    b->sending_bytes = b->items.len;
    json_decref(b->sending_by_owner);
    b->sending_by_owner = b->waiting_by_owner;
    b->waiting_by_owner = json_object();
    b->count = 0;
    buf_finish(&b->items);
    otlp_sender_send_text(b->sender, &body);
}

static void end_drain(struct otlp_batch *b)
{
    void (*drained)(void *user) = b->drained;
    b->drained = NULL;
    b->ended = true;
    timeout_clear(&b->timer);
    if (drained != NULL)
        drained(b->user);
}

static void on_sent(void *user, const char *why)
{
    struct otlp_batch *b = user;
    if (why != NULL && b->has_successor) {
        end_drain(b);
        return;
    }
    if (why != NULL)
        otlp_batch_drop(b, b->sending, why);
    b->sending_bytes = 0;
    (void)json_object_clear(b->sending_by_owner);
    if (b->options.settled != NULL)
        b->options.settled(b->options.user, b->sending_last);
    if (b->drained != NULL || b->count >= FLUSH_COUNT)
        send_items(b);
    if (b->drained != NULL && !otlp_sender_is_busy(b->sender))
        end_drain(b);
}

static void on_timer(struct timeout *t)
{
    struct otlp_batch *b = container_of(t, struct otlp_batch, timer);
    if (b->drained != NULL) {
        end_drain(b);
        return;
    }
    timeout_set(t, INTERVAL_MS);
    report_dropped_rate_limited(b);
    if (!otlp_sender_is_busy(b->sender))
        send_items(b);
}

struct otlp_batch *otlp_batch_create(const struct otlp_batch_options *options)
{
    struct otlp_batch *b = mem_alloc(sizeof(*b));
    const struct otlp_sender_options sender = {.loop = options->loop,
                                               .config = options->config,
                                               .resolver = options->resolver,
                                               .path = options->path,
                                               .retry_forever = true,
                                               .done = on_sent,
                                               .user = b};
    *b = (struct otlp_batch){.options = *options, .sender = otlp_sender_create(&sender)};
    if (b->sender == NULL) {
        free(b);
        return NULL;
    }
    buf_init(&b->items, BYTES_MAX);
    b->waiting_by_owner = json_object();
    timeout_init(&b->timer, options->loop, on_timer);
    timeout_set(&b->timer, INTERVAL_MS);
    return b;
}

void otlp_batch_destroy(struct otlp_batch *b)
{
    if (b == NULL)
        return;
    const size_t undelivered = b->count + (otlp_sender_is_busy(b->sender) ? b->sending : 0);
    if (undelivered > 0 && !b->has_successor)
        otlp_batch_drop(b, undelivered, "not delivered before shutdown");
    report_dropped(b);
    timeout_finish(&b->timer);
    otlp_sender_destroy(b->sender);
    buf_finish(&b->items);
    json_decref(b->waiting_by_owner);
    json_decref(b->sending_by_owner);
    free(b);
}

void otlp_batch_hand_over(struct otlp_batch *b)
{
    b->has_successor = true;
}

/* Charges bytes to the owner. Returns false if they exceed its share. */
static bool admit(struct otlp_batch *b, struct str owner, size_t bytes)
{
    const char *key = owner.len > 0 ? owner.p : "";
    const json_int_t waiting =
        json_integer_value(json_object_getn(b->waiting_by_owner, key, owner.len));
    const json_int_t sending =
        json_integer_value(json_object_getn(b->sending_by_owner, key, owner.len));
    if (!fair_pool_reserve_allows(WAITING_BYTES, b->items.len + b->sending_bytes,
                                  (size_t)(waiting + sending), bytes))
        return false;
    (void)json_object_setn_new_nocheck(b->waiting_by_owner, key, owner.len,
                                       json_integer(waiting + (json_int_t)bytes));
    return true;
}

void otlp_batch_add(struct otlp_batch *b, json_t *items, uint64_t number)
{
    otlp_batch_add_for(b, STR(""), items, number);
}

void otlp_batch_add_for(struct otlp_batch *b, struct str owner, json_t *items, uint64_t number)
{
    const size_t n = json_array_size(items);
    struct buf text;
    buf_init(&text, WAITING_BYTES);
    const bool serialized = json_text_write(&text, items);
    json_decref(items);
    const struct str all = buf_str(&text); /* "[ITEM,ITEM]" */
    const bool queued = serialized && n > 0 && admit(b, owner, all.len) &&
                        buf_add(&b->items, str_slice(all, 1, all.len - 1)) &&
                        buf_add(&b->items, STR(","));
    buf_finish(&text);
    b->last = number;
    if (!queued) {
        otlp_batch_drop(b, n, "the collector is too slow");
        return;
    }
    b->count += n;
    if (b->count >= FLUSH_COUNT && b->drained == NULL && !b->ended &&
        !otlp_sender_is_busy(b->sender))
        timeout_set(&b->timer, 0);
}

void otlp_batch_drain(struct otlp_batch *b, void (*done)(void *user), void *user)
{
    if (b != NULL && !otlp_sender_is_busy(b->sender))
        send_items(b);
    if (b == NULL || !otlp_sender_is_busy(b->sender)) {
        done(user);
        return;
    }
    b->drained = done;
    b->user = user;
    otlp_sender_stop_retrying(b->sender);
    timeout_set(&b->timer, DRAIN_MS);
}
