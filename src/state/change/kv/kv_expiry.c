#include "state/change/kv/kv_expiry.h"

#include <stdlib.h>

#include "core/base/mem.h"
#include "core/base/vec.h"
#include "core/io/timeout.h"
#include "state/change/change_log.h"
#include "state/change/kv/kv_value.h"

enum {
    START_MS = 1000,          /* delay of the first scan */
    SCAN_INTERVAL_MS = 10000, /* between two scans */
    STEP_MS = 5,              /* between two steps of a scan */
    SLACK_MS = 10,            /* extra delay, to batch entries that expire close together */
    STEP_KEYS = 1000,         /* scanned per step */
    STEP_DELETES = ENGINE_OPS_MAX,
};

struct victim {
    char *key; /* owned */
    size_t key_len;
    uint64_t revision;
    size_t bytes; /* as counted by kv_usage.h */
};

struct kv_expiry {
    struct kv_expiry_options in;
    struct timeout timer;
    uint64_t due_ms;     /* of the next scan; 0: none */
    uint64_t now_ms;     /* start of this scan */
    uint64_t soonest_ms; /* earliest expiry seen; 0: none */
    bool scanning;
    char *cursor; /* key at which the scan resumes; NULL: finished */
    size_t cursor_len;
    size_t scanned;
    struct victim victims[STEP_DELETES];
    size_t victim_count;
    char id[CHANGE_LOG_ID_SIZE];
};

static void set_cursor(struct kv_expiry *s, struct str key)
{
    free(s->cursor);
    s->cursor = mem_dup(key.p, key.len);
    s->cursor_len = key.len;
}

static void schedule(struct kv_expiry *s)
{
    const uint64_t now = store_clock_ms(&s->in.clock);
    if (s->due_ms == 0)
        timeout_clear(&s->timer);
    else
        timeout_set(&s->timer, s->due_ms > now ? s->due_ms - now + SLACK_MS : SLACK_MS);
}

void kv_expiry_schedule(struct kv_expiry *s, uint64_t expires_ms)
{
    if (s->soonest_ms == 0 || expires_ms < s->soonest_ms)
        s->soonest_ms = expires_ms;
    if (s->scanning)
        return;
    const uint64_t earliest = s->now_ms + SCAN_INTERVAL_MS;
    const uint64_t at = expires_ms > earliest ? expires_ms : earliest;
    if (s->due_ms != 0 && s->due_ms <= at)
        return;
    s->due_ms = at;
    schedule(s);
}

static void free_victims(struct kv_expiry *s)
{
    for (size_t i = 0; i < s->victim_count; i++)
        free(s->victims[i].key);
    s->victim_count = 0;
}

static bool check_entry(void *user, struct str key, struct str value)
{
    struct kv_expiry *s = user;
    const uint64_t expires = kv_value_expires(value);
    if (s->scanned == STEP_KEYS || s->victim_count == STEP_DELETES) {
        set_cursor(s, key);
        return false;
    }
    s->scanned++;
    if (expires != 0 && expires <= s->now_ms) {
        s->victims[s->victim_count++] = (struct victim){
            .key = mem_dup(key.p, key.len),
            .key_len = key.len,
            .revision = store_value_revision(value),
            .bytes = kv_value_key_name(key).len + kv_value_json(value).len,
        };
    } else if (expires != 0 && (s->soonest_ms == 0 || expires < s->soonest_ms)) {
        s->soonest_ms = expires;
    }
    return true;
}

static void end_scan(struct kv_expiry *s)
{
    s->scanning = false;
    s->due_ms = 0;
    if (s->soonest_ms != 0)
        kv_expiry_schedule(s, s->soonest_ms);
}

static void on_deleted(void *user, const struct engine_result *result)
{
    struct kv_expiry *s = user;
    for (size_t i = 0; result->outcome == ENGINE_COMMITTED && i < s->victim_count; i++) {
        const struct victim *v = &s->victims[i];
        kv_usage_add(s->in.usages, kv_value_key_ns((struct str){v->key, v->key_len}), -1,
                     -(int64_t)v->bytes);
    }
    /* On a conflict one of them was written concurrently; the next scan deletes the others. */
    if (result->outcome != ENGINE_COMMITTED)
        s->soonest_ms = s->now_ms;
    free_victims(s);
    if (s->cursor == NULL)
        end_scan(s);
    else
        timeout_set(&s->timer, STEP_MS);
}

static void propose(struct kv_expiry *s)
{
    struct engine_op ops[STEP_DELETES];
    struct engine_guard guards[STEP_DELETES];
    for (size_t i = 0; i < s->victim_count; i++) {
        const struct victim *v = &s->victims[i];
        const struct str key = {v->key, v->key_len};
        ops[i] = (struct engine_op){.type = ENGINE_DELETE, .table = STORE_ENTRIES, .key = key};
        guards[i] = (struct engine_guard){.type = ENGINE_GUARD_REVISION,
                                          .table = STORE_ENTRIES,
                                          .key = key,
                                          .revision = v->revision};
    }
    change_log_new_id(s->id);
    const struct engine_proposal p = {.id = str_of(s->id),
                                      .ops = ops,
                                      .op_count = s->victim_count,
                                      .guards = guards,
                                      .guard_count = s->victim_count};
    engine_propose(s->in.engine, &p, on_deleted, s);
}

/* Scans one step from the cursor. The cursor is NULL afterwards if the scan has finished. */
static bool scan_step(struct kv_expiry *s)
{
    struct store_read *read = NULL;
    if (store_read_begin(s->in.store, &read, NULL) != ERR_OK)
        return false;
    char *from = s->cursor;
    const struct str start = {from, s->cursor_len};
    s->cursor = NULL;
    s->scanned = 0;
    store_each(read, STORE_ENTRIES, STR(""), start, check_entry, s);
    store_read_close(read);
    free(from);
    return true;
}

static void on_timer(struct timeout *t)
{
    struct kv_expiry *s = container_of(t, struct kv_expiry, timer);
    struct engine_status status = {0};
    engine_status_get(s->in.engine, &status);
    if (!status.is_coordinator) { /* only the coordinator scans */
        timeout_set(&s->timer, SCAN_INTERVAL_MS);
        return;
    }
    if (!s->scanning) {
        s->scanning = true;
        s->now_ms = store_clock_ms(&s->in.clock);
        s->soonest_ms = 0;
        set_cursor(s, STR(""));
    }
    if (!scan_step(s))
        timeout_set(&s->timer, SCAN_INTERVAL_MS);
    else if (s->victim_count > 0)
        propose(s);
    else if (s->cursor != NULL)
        timeout_set(&s->timer, STEP_MS);
    else
        end_scan(s);
}

struct kv_expiry *kv_expiry_create(struct loop *loop, const struct kv_expiry_options *options)
{
    struct kv_expiry *s = mem_alloc(sizeof(*s));
    s->in = *options;
    timeout_init(&s->timer, loop, on_timer);
    timeout_set(&s->timer, START_MS);
    return s;
}

void kv_expiry_destroy(struct kv_expiry *s)
{
    if (s == NULL)
        return;
    timeout_finish(&s->timer);
    free_victims(s);
    free(s->cursor);
    free(s);
}
