/* A refresh: take the lease -> token endpoint -> save a rotated token -> userinfo endpoint -> save
 * the claims and release the lease.
 *
 * Every write is guarded by the session's revision, so a logout in between wins. A node that finds
 * another node's lease waits briefly for the result and then serves the session as it is.
 */
#include "proxy/policies/oidc/oidc_refresh.h"

#include <stdlib.h>

#include "core/base/fair_pool.h"
#include "core/base/log.h"
#include "core/base/log_limit.h"
#include "core/base/mem.h"
#include "core/base/now.h"
#include "core/base/vec.h"
#include "core/codec/json/json_access.h"
#include "core/codec/url.h"
#include "core/io/loop.h"
#include "core/io/timeout.h"
#include "http/fetch/fetch.h"
#include "http/fetch/fetch_json.h"
#include "process/worker_links.h"
#include "proxy/policies/auth/email_claims.h"
#include "proxy/policies/auth/jwks_source.h"
#include "proxy/policies/auth/jwt.h"
#include "proxy/policies/oidc/oidc_refresh_lease.h"
#include "proxy/policies/oidc/oidc_session.h"
#include "state/change/change_log.h"
#include "state/change/kv/system_entries.h"
#include "state/commit/job.h"

enum {
    FORM_MAX = 64 * 1024,
    STATUS_OK = 200,
    SLOTS = 512,                 /* refreshes and the calls that wait for them */
    REQUEST_MAX_MS = 30 * 1000,  /* one request to the provider */
    LEASE_MARGIN_MS = 10 * 1000, /* for the writes before and after it, and clock skew */
    LEASE_WAIT_MS = 2000,        /* for the result of another node */
    LEASE_POLL_MS = 50,
    SAVE_RETRY_MS = 1000,
    SAVE_TRIES_MAX = 30,
};

struct token_refresh;
typedef void (*step_fn)(struct token_refresh *n);

struct token_refresh {
    struct hmap_node node; /* by name */
    struct fair_pool_item slot;
    struct oidc_refresh *owner;
    char *name;
    char id[CHANGE_LOG_ID_SIZE]; /* identifies the lease holder */
    json_t *params;
    json_t *session; /* the value to store */
    uint64_t revision;
    uint64_t began_ms;
    struct timeout timer;
    step_fn after_timer;
    step_fn after_save;
    uint32_t save_tries;
    bool is_rejected;
    struct fetch_json *fetch; /* NULL: none is running */
    json_t *spent;            /* the refresh token that the provider has responded to */
    json_t *access_token;
    json_t *claims; /* of a new ID token; NULL: there is none */
    struct {
        VEC_OF(struct worker_links_call *);
    } waiting;
};

struct oidc_refresh {
    struct loop *loop;
    struct oidc_session_store sessions_store;
    struct fetch_pool *pool;
    uint64_t request_ms;
    struct hmap refreshes;
    struct fair_pool slots;
    struct log_limit full_log;
};

struct oidc_refresh *oidc_refresh_create(struct loop *loop, const struct oidc_session_store *s,
                                         const struct fetch_options *options)
{
    struct oidc_refresh *r = mem_alloc(sizeof(*r));
    const uint64_t request_ms = fetch_json_timeout_ms(options);
    r->loop = loop;
    r->sessions_store = *s;
    r->pool = fetch_pool_create(loop, options);
    r->request_ms = request_ms < REQUEST_MAX_MS ? request_ms : REQUEST_MAX_MS;
    fair_pool_init(&r->slots, SLOTS);
    return r;
}

static void reply_all(struct token_refresh *n)
{
    for (size_t i = 0; i < n->waiting.n; i++)
        worker_links_reply(n->waiting.v[i], ERR_OK, STR("null"));
    vec_finish(&n->waiting);
    fair_pool_resize(&n->slot, 1);
}

static void end(struct token_refresh *n)
{
    reply_all(n);
    hmap_remove(&n->owner->refreshes, &n->node);
    fair_pool_remove(&n->slot);
    fetch_json_cancel(n->fetch);
    timeout_finish(&n->timer);
    json_decref(n->claims);
    json_decref(n->access_token);
    json_decref(n->spent);
    json_decref(n->session);
    json_decref(n->params);
    free(n->name);
    free(n);
}

void oidc_refresh_destroy(struct oidc_refresh *r)
{
    struct hmap_node *n = NULL;
    if (r == NULL)
        return;
    while ((n = hmap_any(&r->refreshes)) != NULL)
        end(container_of(n, struct token_refresh, node));
    hmap_finish(&r->refreshes);
    fair_pool_finish(&r->slots);
    fetch_pool_destroy(r->pool);
    free(r);
}

static void on_timer(struct timeout *t)
{
    struct token_refresh *n = container_of(t, struct token_refresh, timer);
    n->after_timer(n);
}

static void later(struct token_refresh *n, uint64_t delay_ms, step_fn step)
{
    n->after_timer = step;
    timeout_set(&n->timer, delay_ms);
}

static void warn(const struct token_refresh *n, const char *what, const char *endpoint,
                 const char *why)
{
    log_warn("server", "%s: %.*s: %s (namespace %.*s)", what,
             STR_ARG(jwks_source_shown_url(json_text_member(n->params, endpoint))), why,
             STR_ARG(json_text_member(n->params, "namespace")));
}

/* --- the store --- */

static json_t *read_session(const struct token_refresh *n, uint64_t *revision)
{
    struct store_read *read = NULL;
    if (store_read_begin(n->owner->sessions_store.store, &read, NULL) != ERR_OK)
        return NULL;
    json_t *session =
        system_entries_get(read, SYSTEM_ENTRIES_OIDC_SESSION, str_of(n->name), revision);
    store_read_close(read);
    return session;
}

static void write_session(struct token_refresh *n, engine_done_fn done)
{
    const struct oidc_session_store *c = &n->owner->sessions_store;
    const int64_t left_ms = json_get_int(n->session, "endsAt") - now_wall_ms();
    const struct system_entries_write w = {
        .kind = SYSTEM_ENTRIES_OIDC_SESSION,
        .name = str_of(n->name),
        .value = n->is_rejected ? NULL : n->session,
        .ttl_ms = left_ms > 0 ? (uint64_t)left_ms : 1,
        .guarded = true,
        .revision = n->revision,
    };
    system_entries_write(c->engine, c->store, &w, done, n);
}

static void on_served(void *user)
{
    end(user);
}

/* Replies once every worker has the current state. */
static void finish(struct token_refresh *n)
{
    struct engine_status status;
    engine_status_get(n->owner->sessions_store.engine, &status);
    oidc_session_store_when_served(&n->owner->sessions_store, status.revision, on_served, n);
}

static void on_saved(void *user, const struct engine_result *result);

/* The result still applies if the lease is ours, or if the stored token is the one that was spent:
 * then nothing else can refresh the session. */
static void save_again(struct token_refresh *n)
{
    json_t *stored = read_session(n, &n->revision);
    const bool applies = str_eq(oidc_refresh_lease_holder(stored), str_of(n->id)) ||
                         json_equal(json_object_get(stored, "refreshToken"), n->spent);
    json_decref(stored);
    if (applies)
        write_session(n, on_saved);
    else
        finish(n);
}

/* A rotated token exists only here until it is saved, so the write outlasts a leader election. */
static void on_saved(void *user, const struct engine_result *result)
{
    struct token_refresh *n = user;
    const bool is_transient =
        result->outcome != ENGINE_REJECTED || result->error.code == ERR_UNAVAILABLE;
    if (result->outcome == ENGINE_COMMITTED) {
        n->revision = result->revision;
        n->after_save(n);
    } else if (!is_transient || ++n->save_tries == SAVE_TRIES_MAX) {
        warn(n, "cannot save a refreshed session", "url", result->error.msg);
        end(n);
    } else if (result->outcome == ENGINE_CONFLICT) {
        later(n, 0, save_again);
    } else {
        reply_all(n);
        later(n, SAVE_RETRY_MS, save_again);
    }
}

static void save(struct token_refresh *n, step_fn next)
{
    n->after_save = next;
    write_session(n, on_saved);
}

static int64_t lease_ms(const struct token_refresh *n)
{
    return (int64_t)n->owner->request_ms + LEASE_MARGIN_MS;
}

static void set_lease(struct token_refresh *n)
{
    oidc_refresh_lease_take(n->session, n->id, now_wall_ms() + lease_ms(n));
}

/* --- the provider --- */

static void postpone(struct token_refresh *n, const char *why, int64_t retry_after_ms)
{
    warn(n, "cannot refresh a session", "url", why);
    oidc_refresh_lease_postpone(n->session, now_wall_ms(), retry_after_ms);
    save(n, finish);
}

static bool has_same_claim(const json_t *a, const json_t *b, const char *claim)
{
    const json_t *value = json_object_get(a, claim);
    return json_is_string(value) && json_equal(value, json_object_get(b, claim));
}

/* Reads a refreshed ID token (OpenID Connect Core section 12.2). It comes directly from the token
 * endpoint, so its signature is not verified (section 3.1.3.7). */
static void read_id_token(struct token_refresh *n, struct str text)
{
    const json_t *old = json_object_get(n->session, "claims");
    struct jwt t;
    json_t *claims = jwt_parse(&t, text) ? json_text_parse(t.claims.text, NULL) : NULL;
    if (claims != NULL && has_same_claim(claims, old, "iss") && has_same_claim(claims, old, "sub"))
        n->claims = json_incref(claims);
    json_decref(claims);
    jwt_finish(&t);
}

/* Updates the claims. Userinfo for another subject is ignored (OpenID Connect Core section 5.3.2).
 * With a new ID token and userinfo, the claims are rebuilt as after a login: a claim that both
 * omit, such as the last group, is dropped. */
static void update_claims(struct token_refresh *n, json_t *userinfo)
{
    json_t *old = json_object_get(n->session, "claims");
    const bool is_same_subject = has_same_claim(userinfo, old, "sub");
    json_t *claims = json_copy(n->claims != NULL ? n->claims : is_same_subject ? userinfo : old);
    if (n->claims != NULL && is_same_subject)
        email_claims_add_userinfo(claims, userinfo);
    else
        email_claims_inherit(claims, old);
    json_put(n->session, "claims", claims);
    oidc_refresh_lease_succeed(n->session, now_wall_ms());
    save(n, finish);
}

static void on_userinfo(void *user, const struct fetch_json_response *response)
{
    struct token_refresh *n = user;
    const bool is_read = response->status == STATUS_OK && response->json != NULL;
    n->fetch = NULL;
    if (!is_read)
        warn(n, "the userinfo request failed", "userinfo",
             response->error != NULL ? response->error : "the response is not 200 with JSON");
    update_claims(n, is_read ? response->json : NULL);
}

static void request_userinfo(struct token_refresh *n)
{
    json_t *authorization = json_sprintf("Bearer %s", json_string_value(n->access_token));
    const struct fetch_json_request request = {.url = json_text_member(n->params, "userinfo"),
                                               .authorization = json_text_str(authorization),
                                               .ca_pem = json_text_member(n->params, "ca"),
                                               .timeout_ms = n->owner->request_ms};
    n->fetch = fetch_json_start(n->owner->loop, n->owner->pool, &request, on_userinfo, n);
    json_decref(authorization);
}

static void apply_tokens(struct token_refresh *n, const json_t *tokens)
{
    json_t *next = json_object_get(tokens, "refresh_token");
    if (json_string_length(next) > 0)
        json_put_shared(n->session, "refreshToken", next);
    if (json_object_get(n->session, "accessToken") != NULL)
        oidc_session_set_access_token(n->session, tokens, now_wall_ms());
    read_id_token(n, json_text_member(tokens, "id_token"));
    n->access_token = json_incref(json_object_get(tokens, "access_token"));
    if (json_string_length(n->access_token) == 0 ||
        json_text_member(n->params, "userinfo").len == 0) {
        update_claims(n, n->claims); /* no userinfo: these are the only new claims */
    } else if (json_equal(json_object_get(n->session, "refreshToken"), n->spent)) {
        request_userinfo(n);
    } else { /* Save the rotated token first, in case this node dies during the userinfo request. */
        set_lease(n);
        save(n, request_userinfo);
    }
}

static void on_tokens(void *user, const struct fetch_json_response *response)
{
    struct token_refresh *n = user;
    struct err why;
    const enum oidc_refresh_lease_outcome outcome =
        oidc_refresh_lease_classify(response->status, response->json);
    (void)err_set(&why, ERR_UNAVAILABLE, "status %u, error \"%.*s\"", (unsigned)response->status,
                  STR_ARG(json_text_member(response->json, "error")));
    n->fetch = NULL;
    if (outcome == OIDC_REFRESH_LEASE_OUTAGE) {
        postpone(n, response->error != NULL ? response->error : why.msg, response->retry_after_ms);
        return;
    }
    n->spent = json_incref(json_object_get(n->session, "refreshToken"));
    if (outcome == OIDC_REFRESH_LEASE_GRANTED) {
        apply_tokens(n, response->json);
        return;
    }
    log_info("server", "session ended: %.*s rejected its refresh token: %s (namespace %.*s)",
             STR_ARG(jwks_source_shown_url(json_text_member(n->params, "url"))), why.msg,
             STR_ARG(json_text_member(n->params, "namespace")));
    n->is_rejected = true;
    save(n, finish);
}

static void request_tokens(struct token_refresh *n)
{
    struct buf form;
    buf_init(&form, FORM_MAX);
    if (buf_add(&form, json_text_member(n->params, "form")) &&
        buf_add(&form, STR("&refresh_token=")) &&
        url_encode(&form, json_text_member(n->session, "refreshToken"))) {
        const struct fetch_json_request request = {
            .url = json_text_member(n->params, "url"),
            .authorization = json_text_member(n->params, "authorization"),
            .form = buf_str(&form),
            .ca_pem = json_text_member(n->params, "ca"),
            .timeout_ms = n->owner->request_ms,
        };
        n->fetch = fetch_json_start(n->owner->loop, n->owner->pool, &request, on_tokens, n);
    } else {
        postpone(n, "the refresh token is too large", 0);
    }
    buf_finish(&form);
}

/* --- the lease --- */

static void acquire(struct token_refresh *n);

static uint64_t waited_ms(const struct token_refresh *n)
{
    return loop_now_ms(n->owner->loop) - n->began_ms;
}

static void wait_for_other_node(struct token_refresh *n)
{
    if (waited_ms(n) < LEASE_WAIT_MS)
        later(n, LEASE_POLL_MS, acquire);
    else
        finish(n);
}

/* Without the lease the token is not sent: its successor could not be saved either. */
static void on_leased(void *user, const struct engine_result *result)
{
    struct token_refresh *n = user;
    if (result->outcome == ENGINE_CONFLICT) {
        wait_for_other_node(n);
    } else if (result->outcome != ENGINE_COMMITTED) {
        warn(n, "cannot refresh a session", "url", result->error.msg);
        end(n);
    } else if (now_wall_ms() + (int64_t)n->owner->request_ms >
               oidc_refresh_lease_end_ms(n->session)) {
        end(n); /* this process was paused, and the lease could expire during the request */
    } else {
        n->revision = result->revision;
        request_tokens(n);
    }
}

static void acquire(struct token_refresh *n)
{
    const int64_t now = now_wall_ms();
    json_decref(n->session);
    n->session = read_session(n, &n->revision);
    const int64_t lease_left_ms = oidc_refresh_lease_end_ms(n->session) - now;
    const bool is_due = json_text_member(n->session, "refreshToken").len > 0 &&
                        oidc_refresh_lease_due_ms(n->session, OIDC_REFRESH_LEASE_MIN_MS) <= now;
    const bool holder_is_slow = lease_left_ms > 0 && lease_ms(n) - lease_left_ms > LEASE_WAIT_MS;
    if (!is_due || holder_is_slow) {
        finish(n);
    } else if (lease_left_ms > 0) {
        wait_for_other_node(n);
    } else {
        set_lease(n);
        write_session(n, on_leased);
    }
}

/* --- calls from workers --- */

static struct token_refresh *create(struct oidc_refresh *r, struct str name, json_t *params)
{
    struct token_refresh *n = mem_alloc(sizeof(*n));
    n->owner = r;
    n->name = mem_dup(name.p, name.len);
    n->params = json_incref(params);
    n->began_ms = loop_now_ms(r->loop);
    change_log_new_id(n->id);
    timeout_init(&n->timer, r->loop, on_timer);
    hmap_add(&r->refreshes, &n->node, (struct str){n->name, name.len});
    fair_pool_add(&r->slots, &n->slot, json_text_member(params, "namespace"), 1);
    return n;
}

static void join(struct oidc_refresh *r, struct worker_links_call *call, json_t *params)
{
    const struct str name = json_text_member(params, "name");
    struct hmap_node *running = hmap_get(&r->refreshes, name);
    struct token_refresh *n = running != NULL ? container_of(running, struct token_refresh, node)
                                              : create(r, name, params);
    vec_push(&n->waiting, call);
    fair_pool_resize(&n->slot, n->waiting.n);
    if (running == NULL)
        acquire(n);
}

void oidc_refresh_run(struct oidc_refresh *r, struct worker_links_call *call, struct str args)
{
    json_t *params = json_text_parse(args, NULL);
    const struct str ns = json_text_member(params, "namespace");
    if (fair_pool_admits(&r->slots, ns)) {
        join(r, call, params);
    } else {
        if (log_limit_allows(&r->full_log))
            log_warn("server", "cannot refresh a session: too many refreshes in namespace %.*s",
                     STR_ARG(ns));
        worker_links_reply(call, ERR_UNAVAILABLE, STR("too many refreshes"));
    }
    json_decref(params);
}

/* The job (state/commit/job.h). */

static void *create_job(const struct job_env *env)
{
    const struct oidc_session_store sessions = oidc_session_store_of(env);
    return oidc_refresh_create(env->loop, &sessions, env->fetch);
}

static void on_call(void *job, struct worker_links_call *call, struct str args)
{
    oidc_refresh_run(job, call, args);
}

static void destroy_job(void *job)
{
    oidc_refresh_destroy(job);
}

const struct job_type oidc_refresh_job = {
    .name = "oidc_refresh",
    .create = create_job,
    .call = on_call,
    .destroy = destroy_job,
};
