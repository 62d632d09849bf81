#include "control/cluster/ops/clock_skew.h"

#include <inttypes.h>
#include <stdlib.h>

#include "core/base/hash.h"
#include "core/base/log.h"
#include "core/base/now.h"
#include "core/base/time_units.h"
#include "core/codec/json/json_access.h"
#include "state/replication/replicated_engine.h"

enum {
    INTERVAL_PER_NODE_MS = 100 * 1000,
    STEP_MS = 500,       /* a change of the clock that is worth a broadcast */
    DELAY_MAX_MS = 2500, /* a broadcast that may be older is not used */
    WARN_MS = 3000,
    AGREE_MS = 30 * 60 * 1000,
    MEASURE_TICKS = 15, /* by then, the other nodes have sent their times */
};

#define TOPIC STR("clock")

static int64_t own_offset(void)
{
    return now_wall_ms() - now_boot_ms();
}

static int64_t skew_of(const json_t *offset)
{
    return json_integer_value(offset) - own_offset();
}

static json_t *describe(int64_t skew_ms, const char *other)
{
    return json_sprintf("its clock is %lld s %s that of %s",
                        (llabs(skew_ms) + MS_PER_S / 2) / MS_PER_S,
                        skew_ms > 0 ? "ahead of" : "behind", other);
}

struct scan {
    struct clock_skew *owner;
    json_t *offsets;
    json_t *reported;
    uint64_t audience;
    size_t nodes;
};

/* Copies what is known about a live node, so that the others are forgotten. */
static bool scan_node(void *user, const struct shared_log_node *n)
{
    struct scan *s = user;
    const struct clock_skew *k = s->owner;
    json_t *offset = json_object_getn(k->offsets, n->id.p, n->id.len);
    s->audience = hash_bytes(hash_bytes(s->audience, n->id), n->description);
    s->nodes++;
    if (offset == NULL)
        return true;
    (void)json_object_setn(s->offsets, n->id.p, n->id.len, offset);
    if (llabs(skew_of(offset)) < WARN_MS)
        return true;
    (void)json_object_setn_new(s->reported, n->id.p, n->id.len, json_true());
    if (json_object_getn(k->reported, n->id.p, n->id.len) == NULL) {
        json_t *text = describe(skew_of(offset), k->node);
        log_warn("cluster", "clock skew at node %.*s: %s; run NTP on both", STR_ARG(n->id),
                 json_string_value(text));
        json_decref(text);
    }
    return true;
}

static void on_sent(void *user, const struct engine_result *result)
{
    struct clock_skew *k = user;
    if (result->outcome != ENGINE_CONFLICT)
        k->audience = 0;
}

void clock_skew_tick(struct clock_skew *k)
{
    struct scan s = {.owner = k, .offsets = json_object(), .reported = json_object()};
    struct engine_status status = {0};
    replicated_engine_each_node(k->engine, scan_node, &s);
    clock_skew_finish(k);
    k->offsets = s.offsets;
    k->reported = s.reported;
    engine_status_get(k->engine, &status);
    k->ticks = status.writable ? k->ticks + 1 : 0;
    if (s.nodes < 2 || !status.writable) {
        k->audience = 0;
        return;
    }
    if (s.audience == k->audience && llabs(own_offset() - k->offset_ms) < STEP_MS &&
        now_boot_ms() - k->sent_ms < INTERVAL_PER_NODE_MS * (int64_t)s.nodes)
        return;
    k->audience = s.audience;
    k->offset_ms = own_offset();
    k->sent_ms = now_boot_ms();
    broadcast_send(k->engine, &(struct broadcast){.topic = TOPIC, .bytes = str_of(k->node)},
                   on_sent, k);
}

void clock_skew_on_broadcast(struct clock_skew *k, const struct broadcast *n)
{
    if (n->is_own || !str_eq(n->topic, TOPIC) || n->age_max_ms > DELAY_MAX_MS ||
        k->offsets == NULL || n->bytes.len == 0)
        return;
    if (json_object_getn(k->offsets, n->bytes.p, n->bytes.len) == NULL)
        k->audience = 0; /* it may have missed this node's time, too */
    (void)json_object_setn_new(k->offsets, n->bytes.p, n->bytes.len,
                               json_integer(n->sent_ms - now_boot_ms()));
}

void clock_skew_finish(struct clock_skew *k)
{
    json_decref(k->offsets);
    json_decref(k->reported);
    k->offsets = NULL;
    k->reported = NULL;
}

void clock_skew_annotate(const struct clock_skew *k, json_t *members)
{
    json_each (member, members) {
        const struct str id = json_text_member(member, "id");
        const json_t *offset = json_object_getn(k->offsets, id.p, id.len);
        if (offset == NULL)
            continue;
        json_put_int(member, "clock_skew_ms", skew_of(offset));
        if (llabs(skew_of(offset)) >= WARN_MS)
            json_put(member, "warning", describe(skew_of(offset), k->node));
    }
}

struct votes {
    const struct clock_skew *owner;
    size_t agreeing;
    size_t ahead;
    size_t behind;
    size_t unknown;
};

static bool count_vote(void *user, const struct shared_log_node *n)
{
    struct votes *v = user;
    const json_t *offset = json_object_getn(v->owner->offsets, n->id.p, n->id.len);
    if (str_eq(n->id, str_of(v->owner->node)))
        return true;
    if (offset == NULL)
        v->unknown++;
    else if (skew_of(offset) > AGREE_MS)
        v->ahead++;
    else if (skew_of(offset) < -AGREE_MS)
        v->behind++;
    else
        v->agreeing++;
    return true;
}

bool clock_skew_allows_step(const struct clock_skew *k, bool is_back)
{
    struct votes v = {.owner = k, .agreeing = 1};
    replicated_engine_each_node(k->engine, count_vote, &v);
    if (is_back)
        return v.ahead == 0 && v.agreeing > v.behind + v.unknown;
    return v.agreeing >= v.ahead + v.behind + (k->ticks < MEASURE_TICKS ? v.unknown : 0);
}

uint64_t clock_skew_max_ms(const struct clock_skew *k)
{
    uint64_t max = 0;
    for (void *it = json_object_iter(k->offsets); it != NULL;
         it = json_object_iter_next(k->offsets, it)) {
        const uint64_t skew = (uint64_t)llabs(skew_of(json_object_iter_value(it)));
        max = skew > max ? skew : max;
    }
    return max;
}
