#include "control/acme/acme_lease.h"

#include <stdio.h>
#include <stdlib.h>
#include <unistd.h>

#include "core/base/container.h"
#include "core/base/log.h"
#include "core/base/mem.h"
#include "core/base/now.h"
#include "core/base/time_units.h"
#include "core/codec/json/json.h"
#include "core/io/timeout.h"
#include "state/change/kv/system_entries.h"

enum { LEASE_MS = 10 * MS_PER_MINUTE, RENEW_MS = LEASE_MS / 3, TICK_MS = 1000, HOLDER_SIZE = 256 };

struct acme_lease {
    struct acme_lease_options options;
    char holder[HOLDER_SIZE];
    uint64_t revision;
    int64_t renew_ms; /* by the wall clock */
    struct timeout tick;
    bool held;
    bool taking;    /* on_taken is due */
    bool retried;   /* that attempt has had a conflict */
    bool writing;   /* a write is pending */
    bool destroyed; /* freed once that write completes */
};

static void delete_entry(const struct acme_lease *l)
{
    const struct system_entries_write w = {
        .kind = SYSTEM_ENTRIES_ACME_LEASE, .guarded = true, .revision = l->revision};
    system_entries_write(l->options.engine, l->options.store, &w, NULL, NULL);
}

static bool write_entry(struct acme_lease *l);

static void on_written(void *user, const struct engine_result *result)
{
    struct acme_lease *l = user;
    const bool written = result->outcome == ENGINE_COMMITTED;
    l->writing = false;
    if (l->destroyed) {
        free(l);
        return;
    }
    /* The conflict may be with this node's own release, which was still pending. */
    if (l->taking && result->outcome == ENGINE_CONFLICT && !l->retried) {
        l->retried = true;
        if (write_entry(l))
            return;
    }
    if (written) {
        l->revision = result->revision;
        l->renew_ms = now_wall_ms() + RENEW_MS;
    }
    if (l->taking) {
        l->taking = false;
        l->held = written;
        timeout_set(&l->tick, TICK_MS);
        l->options.on_taken(l->options.user, written);
    } else if (written && l->held) {
        log_debug("acme", "renewed the order lease");
    } else if (written) {
        delete_entry(l);
    }
}

/* Returns false, without writing, if another node holds the lease. */
static bool write_entry(struct acme_lease *l)
{
    struct store_read *read = NULL;
    uint64_t revision = 0;
    json_t *stored = NULL;
    if (store_read_begin(l->options.store, &read, NULL) == ERR_OK) {
        stored = system_entries_get(read, SYSTEM_ENTRIES_ACME_LEASE, STR(""), &revision);
    }
    const bool is_free =
        store_read_end(read, NULL) == ERR_OK &&
        (stored == NULL || str_eq(json_text_member(stored, "holder"), str_of(l->holder)));
    json_decref(stored);
    if (!is_free)
        return false;
    json_t *value = json_pack("{s:s}", "holder", l->holder);
    const struct system_entries_write w = {.kind = SYSTEM_ENTRIES_ACME_LEASE,
                                           .value = value,
                                           .ttl_ms = LEASE_MS,
                                           .guarded = true,
                                           .revision = revision};
    l->writing = true;
    system_entries_write(l->options.engine, l->options.store, &w, on_written, l);
    json_decref(value);
    return true;
}

/* The lease expires by elapsed time, so setting the wall clock back must not delay a renewal. */
static bool is_due(const struct acme_lease *l)
{
    const int64_t left_ms = l->renew_ms - now_wall_ms();
    return left_ms <= 0 || left_ms > RENEW_MS;
}

/* A renewal that failed is repeated on the next tick. */
static void on_tick(struct timeout *t)
{
    struct acme_lease *l = container_of(t, struct acme_lease, tick);
    if (!l->held)
        return;
    timeout_set(t, TICK_MS);
    if (l->writing || !is_due(l) || write_entry(l))
        return;
    l->held = false;
    l->options.on_lost(l->options.user);
}

struct acme_lease *acme_lease_create(const struct acme_lease_options *options)
{
    struct acme_lease *l = mem_calloc(1, sizeof(*l));
    l->options = *options;
    timeout_init(&l->tick, options->loop, on_tick);
    if (options->node_id.len > 0)
        (void)snprintf(l->holder, sizeof(l->holder), "%.*s", STR_ARG(options->node_id));
    else
        (void)gethostname(l->holder, sizeof(l->holder) - 1);
    return l;
}

void acme_lease_destroy(struct acme_lease *l)
{
    acme_lease_release(l);
    timeout_finish(&l->tick);
    l->destroyed = true;
    if (!l->writing)
        free(l);
}

void acme_lease_take(struct acme_lease *l)
{
    l->retried = false;
    l->taking = l->writing || write_entry(l);
    if (l->taking)
        return;
    l->held = false;
    l->options.on_taken(l->options.user, false);
}

void acme_lease_release(struct acme_lease *l)
{
    if (l->held && !l->writing)
        delete_entry(l);
    l->held = false;
}
