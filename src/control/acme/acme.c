/* The queue has each ACME domain with its due time. When a domain is due, the manager takes the
 * lease and begins an attempt (acme_attempt.h). The next one begins when that has ended, or waits
 * for DNS. The lease is released when no attempt is left. */
#include "control/acme/acme.h"

#include <inttypes.h>
#include <stdlib.h>
#include <string.h>

#include "config/file/config.h"
#include "config/model/model.h"
#include "control/acme/acme_attempt.h"
#include "control/acme/acme_failure.h"
#include "control/acme/acme_lease.h"
#include "control/acme/acme_provider.h"
#include "control/acme/acme_queue.h"
#include "control/acme/acme_schedule.h"
#include "control/acme/acme_wildcard.h"
#include "core/base/container.h"
#include "core/base/log.h"
#include "core/base/mem.h"
#include "core/base/now.h"
#include "core/base/time_units.h"
#include "core/codec/json/json_access.h"
#include "core/io/timeout.h"
#include "process/worker_links.h"
#include "state/change/kv/system_entries.h"
#include "state/commit/engine.h"
#include "state/commit/job.h"

enum {
    LEASE_RETRY_MS = 30 * MS_PER_S, /* retry delay while another node holds the lease */
    /* No domain with a DNS provider begins while this many attempts exist. */
    ATTEMPTS_MAX = 64,
    NAMESPACE_ATTEMPTS_MAX = 8,
};

struct acme {
    struct acme_options options;
    struct acme_schedule_ca ca;
    struct acme_queue queue;
    struct acme_lease *lease;
    struct timeout next;
    int64_t due_ms;    /* of the first domain */
    struct buf domain; /* store key of the domain for which the lease is being taken, or empty */
    struct acme_attempt_env env;
    struct {
        VEC_OF(struct acme_attempt *);
    } attempts;
};

static void schedule(struct acme *a);

static void reload_queue(struct acme *a)
{
    acme_queue_reload_all(&a->queue);
    if (acme_queue_first(&a->queue) != NULL && !a->options.tls)
        log_warn("acme", "cannot order certificates: TLS is disabled (proxy.tls)");
}

/* --- attempts --- */

/* retry_ms: see acme_attempt_env.on_ended. */
static void requeue(struct acme *a, struct str key, int64_t retry_ms)
{
    if (retry_ms > 0)
        acme_queue_postpone(&a->queue, key, retry_ms);
    else
        acme_queue_reload(&a->queue, key);
}

/* The last attempt takes its index. */
static void remove_attempt(struct acme *a, size_t i, int64_t retry_ms)
{
    struct acme_attempt *attempt = a->attempts.v[i];
    a->attempts.v[i] = a->attempts.v[--a->attempts.n];
    requeue(a, acme_attempt_key(attempt), retry_ms);
    acme_attempt_destroy(attempt);
}

static void on_ended(void *user, struct acme_attempt *attempt, int64_t retry_ms)
{
    struct acme *a = user;
    size_t i = 0;
    while (a->attempts.v[i] != attempt)
        i++;
    remove_attempt(a, i, retry_ms);
    schedule(a);
}

static void on_waiting(void *user)
{
    schedule(user);
}

/* A corrected or deleted domain must not wait for the records of its old settings. */
static void cancel_outdated(struct acme *a)
{
    for (size_t i = a->attempts.n; i-- > 0;) {
        struct store_read *read = NULL;
        if (store_read_begin(a->options.store, &read, NULL) != ERR_OK)
            return;
        const bool is_outdated = acme_attempt_is_outdated(a->attempts.v[i], read);
        if (store_read_end(read, NULL) == ERR_OK && is_outdated)
            remove_attempt(a, i, 0);
    }
}

static bool is_busy(void *user, const struct acme_queue_entry *entry)
{
    const struct acme *a = user;
    const struct str key = buf_str(&entry->key);
    const struct str ns = str_slice(key, 0, str_index(key, '\0', ACME_DOMAIN_KEY_PREFIX.len) + 1);
    size_t of_namespace = 0;
    for (size_t i = 0; i < a->attempts.n; i++) {
        const struct str other = acme_attempt_key(a->attempts.v[i]);
        if (str_eq(other, key))
            return true;
        of_namespace += str_starts(other, ns);
    }
    return entry->uses_dns &&
           (a->attempts.n >= ATTEMPTS_MAX || of_namespace >= NAMESPACE_ATTEMPTS_MAX);
}

static bool uses_ca(const struct acme *a)
{
    for (size_t i = 0; i < a->attempts.n; i++) {
        if (!acme_attempt_is_waiting(a->attempts.v[i]))
            return true;
    }
    return false;
}

/* --- the lease --- */

static void abandon_attempts(struct acme *a)
{
    while (a->attempts.n > 0)
        remove_attempt(a, 0, now_wall_ms() + LEASE_RETRY_MS);
}

static void on_leased(void *user, bool taken)
{
    struct acme *a = user;
    struct store_read *read = NULL;
    const struct str key = buf_str(&a->domain);
    if (!taken && a->attempts.n > 0) {
        log_warn("acme", "cannot keep the order lease; this node abandons its orders");
        abandon_attempts(a);
    }
    if (!taken || store_read_begin(a->options.store, &read, NULL) != ERR_OK) {
        requeue(a, key, now_wall_ms() + LEASE_RETRY_MS);
    } else {
        struct acme_attempt *attempt = acme_attempt_begin(&a->env, read, key);
        const bool is_read = store_read_end(read, NULL) == ERR_OK;
        if (attempt != NULL)
            vec_push(&a->attempts, attempt);
        else
            requeue(a, key, is_read ? 0 : now_wall_ms() + LEASE_RETRY_MS);
    }
    buf_clear(&a->domain);
    schedule(a);
}

static void on_lease_lost(void *user)
{
    struct acme *a = user;
    log_warn("acme", "another node has taken the order lease; this node abandons its orders");
    abandon_attempts(a);
    schedule(a);
}

/* --- scheduling --- */

/* Sets the timer. Due times are by the wall clock, which may jump: check every second. */
static void schedule(struct acme *a)
{
    if (a->domain.len > 0 || uses_ca(a)) {
        timeout_clear(&a->next);
        return;
    }
    const struct acme_queue_entry *w = acme_queue_first(&a->queue);
    a->due_ms = w != NULL ? w->due_ms : INT64_MAX;
    if (a->due_ms < a->env.paused_until_ms)
        a->due_ms = a->env.paused_until_ms;
    if (a->due_ms > now_wall_ms() && a->attempts.n == 0)
        acme_lease_release(a->lease);
    if (w != NULL && a->options.tls)
        timeout_set(&a->next, 0);
    else
        timeout_clear(&a->next);
}

static void on_next(struct timeout *t)
{
    struct acme *a = container_of(t, struct acme, next);
    if (a->due_ms > now_wall_ms()) {
        timeout_set(t, MS_PER_S);
        return;
    }
    const struct acme_queue_entry *w = acme_queue_next_due(&a->queue, now_wall_ms());
    if (w == NULL) {
        schedule(a);
        return;
    }
    (void)!buf_add(&a->domain, buf_str(&w->key)); /* store keys fit */
    acme_lease_take(a->lease);
}

struct acme *acme_create(const struct acme_options *options)
{
    struct acme *a = mem_alloc(sizeof(*a));
    const uint64_t hashes[] = {str_hash(options->directory), str_hash(options->email),
                               str_hash(options->eab_kid), str_hash(options->eab_hmac_key)};
    *a = (struct acme){.options = *options,
                       .ca = {.directory = options->directory,
                              .since_ms = now_wall_ms(),
                              .can_order = options->tls}};
    (void)snprintf(a->ca.settings, sizeof(a->ca.settings), "%016" PRIx64,
                   str_hash((struct str){(const char *)hashes, sizeof(hashes)}));
    a->lease = acme_lease_create(&(struct acme_lease_options){.loop = options->loop,
                                                              .store = options->store,
                                                              .engine = options->engine,
                                                              .node_id = options->node_id,
                                                              .on_taken = on_leased,
                                                              .on_lost = on_lease_lost,
                                                              .user = a});
    acme_queue_init(&a->queue, options->store, &a->ca, is_busy, a);
    a->env =
        (struct acme_attempt_env){.options = &a->options,
                                  .ca = &a->ca,
                                  .provider = acme_provider_create(options->loop, options->links),
                                  .on_waiting = on_waiting,
                                  .on_ended = on_ended,
                                  .user = a};
    buf_init(&a->domain, STORE_KEY_MAX);
    timeout_init(&a->next, options->loop, on_next);
    reload_queue(a);
    schedule(a);
    return a;
}

void acme_destroy(struct acme *a)
{
    if (a == NULL)
        return;
    acme_lease_destroy(a->lease);
    for (size_t i = 0; i < a->attempts.n; i++)
        acme_attempt_destroy(a->attempts.v[i]);
    vec_finish(&a->attempts);
    acme_provider_destroy(a->env.provider);
    acme_queue_finish(&a->queue);
    timeout_finish(&a->next);
    buf_finish(&a->domain);
    free(a);
}

static bool changes_wildcard(const struct engine_applied *applied)
{
    for (size_t i = 0; i < applied->key_count; i++) {
        const struct engine_key *k = &applied->keys[i];
        struct str domain = k->key;
        const bool is_state =
            k->table == STORE_ENTRIES &&
            (system_entries_key_is(k->key, SYSTEM_ENTRIES_ACME_FAILURE, &domain) ||
             system_entries_key_is(k->key, SYSTEM_ENTRIES_CERTIFICATE, &domain));
        if ((is_state || k->table == STORE_RESOURCES) &&
            str_starts(domain, ACME_DOMAIN_KEY_PREFIX) && acme_wildcard_is_site(domain))
            return true;
    }
    return false;
}

void acme_applied(struct acme *a, const struct engine_applied *applied)
{
    bool changed = applied->reset;
    if (a == NULL)
        return;
    for (size_t i = 0; i < applied->key_count && !applied->reset; i++) {
        const struct engine_key *k = &applied->keys[i];
        struct str domain = {0};
        if (k->table == STORE_ENTRIES &&
            (system_entries_key_is(k->key, SYSTEM_ENTRIES_ACME_FAILURE, &domain) ||
             system_entries_key_is(k->key, SYSTEM_ENTRIES_ACME_RECORDS, &domain))) {
            acme_queue_reload(&a->queue, domain);
            changed = true;
        }
        if (k->table != STORE_RESOURCES || !str_starts(k->key, ACME_DOMAIN_KEY_PREFIX))
            continue;
        changed = true;
        if (str_ends(k->key, STR("\0"))) {
            reload_queue(a);
            break;
        }
        acme_queue_reload(&a->queue, k->key);
    }
    if (applied->reset) {
        reload_queue(a);
    } else if (changes_wildcard(applied)) {
        acme_queue_reload_below_wildcards(&a->queue);
        changed = true;
    }
    if (changed) {
        cancel_outdated(a);
        schedule(a);
    }
}

/* --- requested retries --- */

struct retry {
    acme_retry_fn done;
    void *user;
};

static void on_retry_stored(void *user, const struct engine_result *result)
{
    struct retry *r = user;
    struct err e = result->error;
    if (result->outcome == ENGINE_CONFLICT)
        (void)err_set(&e, ERR_CONFLICT, "another attempt has just started or ended");
    r->done(r->user, result->outcome == ENGINE_COMMITTED ? NULL : &e, 0);
    free(r);
}

/* Returns the failure entry of the domain, or NULL with e set. */
static json_t *read_failure(const struct acme *a, struct store_read *read,
                            const struct model_ref *ref, struct str key, struct err *e)
{
    char label[MODEL_LABEL_SIZE];
    struct str value = {0};
    model_ref_label(ref, label);
    if (!store_get(read, STORE_RESOURCES, key, &value)) {
        (void)err_set(e, ERR_NOT_FOUND, "%s not found", label);
        return NULL;
    }
    json_t *domain = json_text_parse(store_value_json(value), NULL);
    json_t *failure = NULL;
    if (!json_get_bool(domain, "acme")) {
        (void)err_set(e, ERR_CONFLICT, "%s does not use ACME", label);
    } else if (!a->options.tls) {
        (void)err_set(e, ERR_CONFLICT, "cannot order certificates: TLS is disabled (proxy.tls)");
    } else {
        failure = acme_schedule_failure(read, &a->ca, key, domain);
        if (failure == NULL)
            (void)err_set(e, ERR_CONFLICT, "%s has no failed order", label);
    }
    json_decref(domain);
    return failure;
}

static void retry_domain(struct acme *a, struct store_read *read, const struct model_ref *ref,
                         struct str key, struct retry r)
{
    char when[NOW_RFC3339_SIZE];
    struct err e = {0};
    json_t *failure = read_failure(a, read, ref, key, &e);
    const int64_t now_ms = now_wall_ms();
    const int64_t asked_ms = acme_failure_not_before(failure);
    const int64_t allowed_ms =
        asked_ms > a->env.paused_until_ms ? asked_ms : a->env.paused_until_ms;
    if (store_read_error(read, &e) != ERR_OK || failure == NULL) {
        r.done(r.user, &e, 0);
    } else if (allowed_ms > now_ms) {
        now_rfc3339(allowed_ms, when);
        (void)err_set(&e, ERR_UNAVAILABLE, "the CA has asked for a pause until %s", when);
        r.done(r.user, &e, allowed_ms - now_ms);
    } else if (json_get_int(failure, "nextAt") <= now_ms) {
        r.done(r.user, NULL, 0); /* it is due or running */
    } else {
        struct system_entries_write w = {.kind = SYSTEM_ENTRIES_ACME_FAILURE,
                                         .name = key,
                                         .value = failure,
                                         .ttl_ms = MS_PER_DAY,
                                         .guarded = true};
        struct retry *pending = mem_alloc(sizeof(*pending));
        *pending = r;
        json_decref(system_entries_get(read, w.kind, key, &w.revision));
        acme_failure_make_due(read, key, failure);
        system_entries_write(a->options.engine, a->options.store, &w, on_retry_stored, pending);
    }
    json_decref(failure);
}

void acme_retry(struct acme *a, const struct model_ref *domain, acme_retry_fn done, void *user)
{
    struct store_read *read = NULL;
    struct err e = {0};
    struct buf key;
    buf_init(&key, STORE_KEY_MAX);
    if (a == NULL)
        (void)err_set(&e, ERR_UNAVAILABLE, "the server is starting or stopping");
    else if (!model_key(&key, domain))
        (void)err_set(&e, ERR_NOT_FOUND, "domain not found");
    else if (store_read_begin(a->options.store, &read, &e) == ERR_OK)
        retry_domain(a, read, domain, buf_str(&key), (struct retry){done, user});
    store_read_close(read);
    buf_finish(&key);
    if (e.code != ERR_OK)
        done(user, &e, 0);
}

/* The job (state/commit/job.h). */

static void *create_job(const struct job_env *env)
{
    const struct config *config = env->config;
    const struct acme_options options = {
        .loop = env->loop,
        .store = env->store,
        .engine = env->engine,
        .client = env->client,
        .links = env->links,
        .dns_resolvers = &config->acme.dns_resolvers,
        .dns_server = config->proxy.dns_domains.n == 0 ? config->proxy.dns_server : "",
        .dns_timeout_ms = (uint64_t)config->limits.dns_timeout_ms,
        .node_id = str_of(config->node_id),
        .directory = str_of(config->acme.directory),
        .email = str_of(config->acme.email),
        .eab_kid = str_of(config->acme.eab_kid),
        .eab_hmac_key = str_of(config->acme.eab_hmac_key),
        .tls = config->proxy.tls.enabled};
    return getenv(ACME_OFF_VARIABLE) == NULL ? acme_create(&options) : NULL;
}

static void on_applied(void *job, const struct engine_applied *applied)
{
    acme_applied(job, applied);
}

/* Handles a worker's MESSAGES_CALL_DNS_RESULT. */
static void on_call(void *job, struct worker_links_call *call, struct str args)
{
    struct acme *a = job;
    acme_provider_report(a->env.provider, args);
    worker_links_reply(call, ERR_OK, STR("null"));
}

static void destroy_job(void *job)
{
    acme_destroy(job);
}

const struct job_type acme_job = {
    .name = "acme",
    .start_when = JOB_START_READY,
    .stop_when = JOB_STOP_EARLY, /* needs the commit engine while it stops */
    .create = create_job,
    .applied = on_applied,
    .call = on_call,
    .destroy = destroy_job,
};
