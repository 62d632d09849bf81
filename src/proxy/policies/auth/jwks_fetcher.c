#include "proxy/policies/auth/jwks_fetcher.h"

#include <stdlib.h>
#include <string.h>

#include "core/base/container.h"
#include "core/base/fair_pool.h"
#include "core/base/hmap.h"
#include "core/base/job_failures.h"
#include "core/base/log.h"
#include "core/base/log_limit.h"
#include "core/base/mem.h"
#include "core/base/now.h"
#include "core/codec/json/json_access.h"
#include "core/codec/json/json_size.h"
#include "core/credentials/credential.h"
#include "core/io/loop.h"
#include "http/fetch/fetch.h"
#include "http/fetch/fetch_json.h"
#include "process/worker_links.h"
#include "proxy/policies/auth/auth_config.h"
#include "proxy/policies/auth/jwks.h"
#include "proxy/policies/auth/oidc_discovery.h"
#include "state/change/kv/system_entries.h"
#include "state/commit/job.h"

enum {
    REPLY_MAX = 2 * FETCH_JSON_BODY_MAX,
    REFRESH_MS = 5 * 60 * 1000,
    RETRY_MS = 30 * 1000,
    CACHE_BYTES = 32 * 1024 * 1024,
    ENTRY_BYTES = 4096, /* added to the size of each set */
    FETCH_SLOTS = 256,
    CALL_SLOTS = 2048, /* calls of workers that wait for a fetch */
    STATUS_OK = 200,
    IGNORED_LOGGED_MAX = 32, /* keys of one JWKS */
};

/* The cached JWKS of a source. */
struct key_set {
    struct hmap_node node; /* by source */
    char *source;
    struct jwks_source parts; /* of source */
    struct str name;          /* for the log */
    uint64_t ignored_hash;    /* of the last messages about unusable keys */
    struct jwks_fetcher *owner;
    struct hmap users;
    json_t *keys;     /* an array; NULL: none yet */
    json_t *provider; /* provider metadata for logins; NULL: not discovered */
    size_t bytes;     /* size of keys and provider */
    int64_t fetched_ms;
    int64_t next_ms;            /* no fetch begins before */
    struct fetch_json *fetch;   /* NULL: none is running */
    struct fair_pool_item slot; /* of the fetch */
    bool is_from_store;         /* the keys were loaded from the store; no fetch has ended yet */
    bool is_saved;              /* this process wrote the stored copy */
    struct ilist waiting;       /* struct waiter */
};

/* A namespace that uses a set. Each is charged the whole size, and the set is dropped with the last
 * of them: no namespace can evict a set that another one uses. */
struct set_user {
    struct hmap_node node; /* by namespace */
    struct fair_pool_item item;
    struct key_set *set;
};

struct waiter {
    struct ilist_node node;
    struct fair_pool_item slot;
    struct worker_links_call *call;
};

struct jwks_fetcher {
    struct loop *loop;
    struct store *store;
    struct engine *engine;
    struct fetch_pool *pool;
    uint64_t timeout_ms;
    struct hmap sets;
    struct fair_pool cache;
    struct fair_pool fetches;
    struct fair_pool calls;
    struct log_limit eviction_log;
    struct log_limit full_log;
};

struct jwks_fetcher *jwks_fetcher_create(struct loop *loop, struct store *store,
                                         struct engine *engine, const struct fetch_options *options)
{
    struct jwks_fetcher *k = mem_alloc(sizeof(*k));
    k->loop = loop;
    k->store = store;
    k->engine = engine;
    k->pool = fetch_pool_create(loop, options);
    k->timeout_ms = fetch_json_timeout_ms(options);
    fair_pool_init(&k->cache, CACHE_BYTES);
    fair_pool_init(&k->fetches, FETCH_SLOTS);
    fair_pool_init(&k->calls, CALL_SLOTS);
    return k;
}

static void reply_all(struct key_set *s);

static struct job_failures_subject subject_of(const struct key_set *s, struct str ns)
{
    return (struct job_failures_subject){JOB_FAILURES_JWKS, "namespace", ns, ns, str_of(s->source)};
}

static void drop_user(struct jwks_fetcher *k, struct set_user *u)
{
    struct key_set *s = u->set;
    const struct job_failures_subject subject = subject_of(s, u->node.key);
    job_failures_clear(&subject);
    hmap_remove(&s->users, &u->node);
    fair_pool_remove(&u->item);
    free(u);
    if (s->users.count > 0)
        return;
    hmap_remove(&k->sets, &s->node);
    hmap_finish(&s->users);
    fetch_json_cancel(s->fetch);
    fair_pool_remove(&s->slot);
    reply_all(s);
    json_decref(s->keys);
    json_decref(s->provider);
    free(s->source);
    free(s);
}

void jwks_fetcher_destroy(struct jwks_fetcher *k)
{
    struct fair_pool_item *item = NULL;
    if (k == NULL)
        return;
    while ((item = fair_pool_next(&k->cache)) != NULL)
        drop_user(k, container_of(item, struct set_user, item));
    hmap_finish(&k->sets);
    fair_pool_finish(&k->cache);
    fair_pool_finish(&k->fetches);
    fair_pool_finish(&k->calls);
    fetch_pool_destroy(k->pool);
    free(k);
}

static bool has_valid_keys(const struct key_set *s)
{
    return s->keys != NULL && now_wall_ms() - s->fetched_ms < AUTH_CONFIG_JWKS_MAX_AGE_MS;
}

static void reply(const struct key_set *s, struct worker_links_call *call)
{
    struct buf text;
    if (!has_valid_keys(s)) {
        worker_links_reply(call, ERR_UNAVAILABLE, STR("cannot fetch the issuer's JWKS"));
        return;
    }
    const json_int_t next_ms = s->next_ms;
    json_t *result = json_pack("{s:O, s:I, s:I}", "keys", s->keys, "fetchedAt",
                               (json_int_t)s->fetched_ms, "nextAt", next_ms);
    if (s->provider != NULL)
        json_put_shared(result, "provider", s->provider);
    buf_init(&text, REPLY_MAX);
    const bool fits = json_text_write(&text, result);
    worker_links_reply(call, fits ? ERR_OK : ERR_TOO_LARGE, buf_str(&text));
    buf_finish(&text);
    json_decref(result);
}

static void reply_all(struct key_set *s)
{
    for (struct ilist_node *n = ilist_pop(&s->waiting); n != NULL; n = ilist_pop(&s->waiting)) {
        struct waiter *w = container_of(n, struct waiter, node);
        fair_pool_remove(&w->slot);
        reply(s, w->call);
        free(w);
    }
}

/* --- the store --- */

static void save(struct key_set *s)
{
    char name[CREDENTIAL_ID_SIZE];
    json_t *value =
        json_pack("{s:O, s:I}", "keys", s->keys, "fetchedAt", (json_int_t)s->fetched_ms);
    if (s->provider != NULL)
        json_put_shared(value, "provider", s->provider);
    const struct system_entries_write w = {.kind = SYSTEM_ENTRIES_JWKS,
                                           .name = credential_id(str_of(s->source), name),
                                           .value = value,
                                           .ttl_ms = AUTH_CONFIG_JWKS_MAX_AGE_MS};
    system_entries_write(s->owner->engine, s->owner->store, &w, NULL, NULL);
    json_decref(value);
    s->is_saved = true;
}

static void delete_saved(const struct key_set *s)
{
    char name[CREDENTIAL_ID_SIZE];
    const struct system_entries_write w = {.kind = SYSTEM_ENTRIES_JWKS,
                                           .name = credential_id(str_of(s->source), name)};
    system_entries_write(s->owner->engine, s->owner->store, &w, NULL, NULL);
}

/* A failure concerns logins only, so it does not fail the fetch. */
static void set_provider(struct key_set *s, const json_t *metadata)
{
    struct err e = {0};
    json_decref(s->provider);
    s->provider = oidc_discovery_trim(&s->parts, metadata, &e);
    if (e.code != ERR_OK)
        log_warn("server", "discovery document of %.*s: %s", STR_ARG(s->name), e.msg);
}

static void load(struct key_set *s)
{
    char name[CREDENTIAL_ID_SIZE];
    struct store_read *read = NULL;
    struct err e;
    if (store_read_begin(s->owner->store, &read, &e) != ERR_OK)
        return;
    json_t *stored =
        system_entries_get(read, SYSTEM_ENTRIES_JWKS, credential_id(str_of(s->source), name), NULL);
    store_read_close(read);
    s->keys = jwks_trim(stored, NULL);
    s->fetched_ms = json_get_int(stored, "fetchedAt");
    if (json_object_get(stored, "provider") != NULL)
        set_provider(s, json_object_get(stored, "provider"));
    s->is_from_store = true;
    json_decref(stored);
}

/* --- the cache --- */

static void charge(struct key_set *s)
{
    s->bytes = ENTRY_BYTES + json_size_estimate(s->keys) + json_size_estimate(s->provider);
    hmap_for_each (n, &s->users)
        fair_pool_resize(&container_of(n, struct set_user, node)->item, s->bytes);
}

/* May free any set. Its stored copy is deleted too, which bounds the space used in the store. */
static void evict(struct jwks_fetcher *k)
{
    struct fair_pool_item *victim = NULL;
    while ((victim = fair_pool_victim(&k->cache)) != NULL) {
        struct set_user *u = container_of(victim, struct set_user, item);
        if (log_limit_allows(&k->eviction_log))
            log_warn("server", "the JWKS cache is full: evicting the oldest of namespace %.*s",
                     STR_ARG(u->node.key));
        if (u->set->users.count == 1 && u->set->is_saved)
            delete_saved(u->set);
        drop_user(k, u);
    }
}

static struct key_set *set_of(struct jwks_fetcher *k, struct str source)
{
    struct hmap_node *n = hmap_get(&k->sets, source);
    if (n != NULL)
        return container_of(n, struct key_set, node);
    struct key_set *s = mem_alloc(sizeof(*s));
    s->owner = k;
    s->source = mem_dup(source.p, source.len);
    s->parts = jwks_source_parse(str_of(s->source));
    s->name = jwks_source_name(str_of(s->source));
    ilist_init(&s->waiting);
    hmap_add(&k->sets, &s->node, (struct str){s->source, source.len});
    load(s);
    charge(s);
    return s;
}

static void add_user(struct key_set *s, struct str ns)
{
    struct hmap_node *n = hmap_get(&s->users, ns);
    if (n != NULL) {
        fair_pool_touch(&container_of(n, struct set_user, node)->item);
        return;
    }
    struct set_user *u = mem_alloc(sizeof(*u));
    u->set = s;
    fair_pool_add(&s->owner->cache, &u->item, ns, s->bytes);
    hmap_add(&s->users, &u->node, fair_pool_owner_name(&u->item));
}

/* --- the issuer --- */

/* The next fetch needs a request that uses the set. */
static void report(const struct key_set *s, const char *error_text)
{
    const int64_t left_ms = s->next_ms - now_wall_ms();
    hmap_for_each (n, &s->users) {
        const struct job_failures_subject subject = subject_of(s, n->key);
        if (error_text == NULL) {
            job_failures_clear(&subject);
        } else {
            job_failures_set(&subject, left_ms > 0 ? left_ms : 0, "cannot fetch JWKS of %.*s: %s",
                             STR_ARG(s->name), error_text);
        }
    }
}

static void end_fetch(struct key_set *s, const char *error_text)
{
    if (error_text != NULL)
        log_warn("server", "cannot fetch JWKS of %.*s: %s", STR_ARG(s->name), error_text);
    report(s, error_text);
    fair_pool_remove(&s->slot);
    s->fetch = NULL;
    s->is_from_store = false;
    reply_all(s);
    charge(s);
    evict(s->owner);
}

static void start_request(struct key_set *s, struct str url, fetch_json_fn done)
{
    const struct jwks_fetcher *k = s->owner;
    const struct fetch_json_request request = {.url = url,
                                               .accept = STR("*/*"),
                                               .ca_pem = s->parts.ca_pem,
                                               .follows_redirects = true,
                                               .timeout_ms = k->timeout_ms};
    s->fetch = fetch_json_start(k->loop, k->pool, &request, done, s);
}

/* Returns the failure reason, or NULL if the response is 200 with JSON. */
static const char *failure_of(const struct fetch_json_response *response)
{
    if (response->error != NULL)
        return response->error;
    if (response->status != STATUS_OK)
        return "response status is not 200";
    return response->json == NULL ? "response is not JSON" : NULL;
}

static void obey_retry_after(struct key_set *s, const struct fetch_json_response *response)
{
    const int64_t asked_ms = now_wall_ms() + response->retry_after_ms;
    if (response->status != STATUS_OK && asked_ms > s->next_ms)
        s->next_ms = asked_ms;
}

/* Logs the unusable keys, unless they are those of the last fetch. */
static void log_ignored(struct key_set *s, const json_t *ignored)
{
    const size_t n = json_array_size(ignored);
    uint64_t hash = 0;
    for (size_t i = 0; i < n; i++)
        hash ^= str_hash(json_text_str(json_array_get(ignored, i)));
    if (hash == s->ignored_hash)
        return;
    s->ignored_hash = hash;
    for (size_t i = 0; i < n && i < IGNORED_LOGGED_MAX; i++) {
        log_warn("server", "JWKS of %.*s: %s", STR_ARG(s->name),
                 json_string_value(json_array_get(ignored, i)));
    }
    if (n > 1)
        log_warn("server", "JWKS of %.*s: %zu ignored keys in total", STR_ARG(s->name), n);
}

static const char *set_keys(struct key_set *s, const json_t *set)
{
    json_t *ignored = json_array();
    json_t *keys = jwks_trim(set, ignored);
    log_ignored(s, ignored);
    json_decref(ignored);
    if (keys == NULL)
        return "response is not a JWKS";
    json_decref(s->keys);
    s->keys = keys;
    s->fetched_ms = now_wall_ms();
    save(s);
    return NULL;
}

static void on_keys(void *user, const struct fetch_json_response *response)
{
    const char *error_text = failure_of(response);
    obey_retry_after(user, response);
    end_fetch(user, error_text != NULL ? error_text : set_keys(user, response->json));
}

static const char *follow_discovery(struct key_set *s, const json_t *metadata)
{
    const char *why = NULL;
    json_t *reachable = oidc_discovery_jwks_url(&s->parts, metadata, &why);
    if (reachable == NULL)
        return why;
    set_provider(s, metadata);
    start_request(s, json_text_str(reachable), on_keys);
    json_decref(reachable);
    return NULL;
}

static void on_discovery(void *user, const struct fetch_json_response *response)
{
    const char *error_text = failure_of(response);
    obey_retry_after(user, response);
    if (error_text == NULL)
        error_text = follow_discovery(user, response->json);
    if (error_text != NULL)
        end_fetch(user, error_text);
}

static bool has_slot(struct key_set *s, const struct fair_pool *slots, struct str ns)
{
    const bool admits = fair_pool_admits(slots, ns);
    if (!admits && log_limit_allows(&s->owner->full_log)) {
        log_warn("server",
                 "cannot fetch JWKS of %.*s: namespace %.*s has too many JWKS requests running",
                 STR_ARG(s->name), STR_ARG(ns));
    }
    return admits;
}

/* Starts a fetch unless one is running, the last one is too recent, or ns has no slot. */
static void fetch(struct key_set *s, struct str ns, int64_t now)
{
    if (s->fetch != NULL || now < s->next_ms || !has_slot(s, &s->owner->fetches, ns))
        return;
    fair_pool_add(&s->owner->fetches, &s->slot, ns, 1);
    s->next_ms = now + RETRY_MS;
    if (s->parts.issuer.len == 0) {
        start_request(s, s->parts.jwks_uri, on_keys);
        return;
    }
    json_t *url = oidc_discovery_url(&s->parts);
    start_request(s, json_text_str(url), on_discovery);
    json_decref(url);
}

/* --- calls from workers --- */

static bool has_key(const struct key_set *s, struct str id)
{
    bool found = id.len == 0;
    for (size_t i = 0; !found && i < json_array_size(s->keys); i++)
        found = str_eq(json_text_member(json_array_get(s->keys, i), "kid"), id);
    return found;
}

/* Returns true if the cached keys satisfy the call. A token without kid may need a newer key. */
static bool is_cache_hit(const struct key_set *s, struct str id, int64_t now)
{
    return has_valid_keys(s) && has_key(s, id) &&
           (id.len > 0 || s->is_from_store || now - s->fetched_ms < REFRESH_MS);
}

static void wait_for_fetch(struct key_set *s, struct str ns, struct worker_links_call *call)
{
    struct waiter *w = mem_alloc(sizeof(*w));
    w->call = call;
    fair_pool_add(&s->owner->calls, &w->slot, ns, 1);
    ilist_push(&s->waiting, &w->node);
}

void jwks_fetcher_handle_call(struct jwks_fetcher *k, struct worker_links_call *call,
                              struct str args)
{
    struct err e;
    json_t *params = json_text_parse(args, &e);
    const struct str ns = json_text_member(params, "namespace");
    const struct str id = json_text_member(params, "kid");
    struct key_set *s = set_of(k, json_text_member(params, "source"));
    const int64_t now = now_wall_ms();
    const bool is_hit = is_cache_hit(s, id, now);
    add_user(s, ns);
    if (!is_hit || now - s->fetched_ms >= REFRESH_MS)
        fetch(s, ns, now);
    /* An unresponsive issuer must not delay tokens whose key is cached. */
    if (!is_hit && s->fetch != NULL && has_slot(s, &k->calls, ns))
        wait_for_fetch(s, ns, call);
    else
        reply(s, call);
    evict(k);
    json_decref(params);
}

/* The job (state/commit/job.h). */

static void *create_job(const struct job_env *env)
{
    return jwks_fetcher_create(env->loop, env->store, env->engine, env->fetch);
}

static void on_call(void *job, struct worker_links_call *call, struct str args)
{
    jwks_fetcher_handle_call(job, call, args);
}

static void destroy_job(void *job)
{
    jwks_fetcher_destroy(job);
}

const struct job_type jwks_fetcher_job = {
    .name = "jwks_fetcher",
    .stop_when = JOB_STOP_BEFORE_LINKS, /* replies to the waiting calls */
    .create = create_job,
    .call = on_call,
    .destroy = destroy_job,
};
