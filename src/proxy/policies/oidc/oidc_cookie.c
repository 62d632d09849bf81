#include "proxy/policies/oidc/oidc_cookie.h"

#include <stdlib.h>

#include "core/base/log.h"
#include "core/base/mem.h"
#include "core/base/now.h"
#include "core/codec/http/cookie.h"
#include "core/credentials/credential.h"
#include "process/messages.h"
#include "proxy/policies/auth/auth_cache.h"
#include "proxy/policies/auth/auth_config.h"
#include "proxy/policies/auth/claims_identity.h"
#include "proxy/policies/oidc/oidc_client_auth.h"
#include "proxy/policies/oidc/oidc_config.h"
#include "proxy/policies/oidc/oidc_refresh_lease.h"
#include "proxy/policies/oidc/oidc_session.h"
#include "proxy/policies/oidc/oidc_state.h"
#include "proxy/policy_api/policy_caller.h"
#include "proxy/request/client_ip.h"
#include "proxy/request/proxy_state.h"

/* The slots keep slow providers from taking all of the worker's calls to control. */
enum { SESSION_MAX = 1024 * 1024, LOGIN_SLOTS = 256, REFRESH_SLOTS = 256 };

struct oidc_worker {
    struct fair_pool logins;
    struct fair_pool refresh_slots;
    struct hmap refreshes;
};

/* One call to control, for all requests of a session. */
struct refresh {
    struct hmap_node node; /* by id */
    struct fair_pool_item slot;
    struct oidc_worker *owner; /* NULL: the proxy is gone */
    struct ilist waiting;      /* struct oidc_cookie_change */
    uint64_t began_ms;
    char id[CREDENTIAL_ID_SIZE];
};

static struct oidc_worker *worker_of(const struct proxy *p)
{
    return proxy_policy_worker(p, POLICY_ID_OIDC);
}

void *oidc_cookie_worker_create(void)
{
    struct oidc_worker *s = mem_alloc(sizeof(*s));
    fair_pool_init(&s->logins, LOGIN_SLOTS);
    fair_pool_init(&s->refresh_slots, REFRESH_SLOTS);
    return s;
}

static void detach(struct refresh *f)
{
    hmap_remove(&f->owner->refreshes, &f->node);
    fair_pool_remove(&f->slot);
    f->owner = NULL;
}

void oidc_cookie_worker_destroy(void *state)
{
    struct oidc_worker *s = state;
    struct hmap_node *n = NULL;
    while ((n = hmap_any(&s->refreshes)) != NULL)
        detach(container_of(n, struct refresh, node));
    hmap_finish(&s->refreshes);
    fair_pool_finish(&s->refresh_slots);
    fair_pool_finish(&s->logins);
    free(s);
}

bool oidc_cookie_take_slot(struct proxy_request *r, const struct oidc_config *l,
                           struct fair_pool_item *slot)
{
    struct fair_pool *logins = &worker_of(r->proxy)->logins;
    if (!fair_pool_admits(logins, str_of(l->ns)))
        return false;
    fair_pool_add(logins, slot, str_of(l->ns), 1);
    return true;
}

static bool find_secret(const struct proxy_request *r, const struct oidc_config *l,
                        struct str *secret)
{
    char name[OIDC_CONFIG_NAME_SIZE];
    return cookie_find(&r->down->request->headers,
                       oidc_config_session_name(l, client_ip_secure(r), name), secret) &&
           secret->len > 0;
}

static bool read(const struct proxy_request *r, const struct oidc_config *l, struct str secret,
                 struct oidc_session *ret)
{
    const struct proxy_options *o = &r->proxy->options;
    char id[CREDENTIAL_ID_SIZE];
    struct buf text;
    buf_init(&text, SESSION_MAX);
    const enum err_code code =
        o->read_session != NULL ? o->read_session(o->store_user, credential_id(secret, id), &text)
                                : ERR_NOT_FOUND;
    const bool found = code == ERR_OK && oidc_session_read(ret, l, buf_str(&text), now_wall_ms());
    if (code == ERR_UNAVAILABLE)
        auth_cache_note_failure(r);
    buf_finish(&text);
    return found;
}

bool oidc_cookie_find(const struct proxy_request *r, const struct oidc_config *l,
                      struct oidc_session *ret, struct str *secret)
{
    return find_secret(r, l, secret) && read(r, l, *secret, ret);
}

static int64_t earlier(int64_t a, int64_t b)
{
    return a < b ? a : b;
}

/* Returns when to retry after a refresh that left the session due. */
static int64_t retry_time(const struct oidc_session *s, int64_t now_ms)
{
    const int64_t lease_end_ms = oidc_refresh_lease_end_ms(s->json);
    const int64_t retry_ms = now_ms + OIDC_REFRESH_LEASE_RETRY_MS;
    return lease_end_ms > now_ms ? earlier(lease_end_ms, retry_ms) : retry_ms;
}

struct policy_caller *oidc_cookie_caller(struct proxy_request *r, bool *is_due)
{
    const struct oidc_config *l = oidc_state_config(r);
    const int64_t now_ms = now_wall_ms();
    struct oidc_session s;
    struct str secret;
    if (!find_secret(r, l, &secret))
        return NULL;
    struct policy_caller *caller = auth_cache_get_session(r, secret);
    if (caller != NULL || !read(r, l, secret, &s))
        return caller;
    const bool needs_refresh = s.refresh_due_ms <= now_ms;
    const bool is_usable = s.usable_until_ms > now_ms;
    if (is_usable && is_due != NULL && needs_refresh) {
        *is_due = true;
    } else if (is_usable) {
        /* After a failed refresh, cache the caller only until the next retry. */
        caller = claims_identity_of_session(r, s.claims, l->groups);
        caller->access_token = json_incref(s.access_token);
        auth_cache_put_session(
            r, secret, caller,
            earlier(s.usable_until_ms, needs_refresh ? retry_time(&s, now_ms) : s.refresh_due_ms));
    }
    oidc_session_finish(&s);
    return caller;
}

/* Missing state says nothing about the session. Its return changes the revisions. */
const char *oidc_cookie_check_lease(struct proxy_request *r)
{
    const struct proxy_options *o = &r->proxy->options;
    const struct oidc_config *l = oidc_state_config(r);
    struct caller_lease *lease = &r->caller_lease;
    char id[CREDENTIAL_ID_SIZE];
    struct str secret;
    if (lease->proof.len == 0 &&
        !(find_secret(r, l, &secret) &&
          arena_copy(&r->down->arena, credential_id(secret, id), &lease->proof)))
        return "the login session cannot be checked";
    const bool goes_on =
        proxy_state_is_missing(r, l->ns) ||
        caller_lease_is_current(lease, o->session_revision(o->store_user, lease->proof)) ||
        o->has_session(o->store_user, lease->proof);
    return goes_on ? NULL : "the login session has ended";
}

static void on_written(void *user, struct str result, const struct err *error)
{
    struct oidc_cookie_change *c = user;
    (void)result;
    if (c->request == NULL) {
        free(c);
        return;
    }
    c->done = true;
    c->failed = error != NULL;
    loop_schedule(c->request->proxy->loop, &c->request->wake);
}

struct oidc_cookie_change *oidc_cookie_write(struct proxy_request *r, struct str secret,
                                             const struct oidc_session *s)
{
    const struct proxy_options *o = &r->proxy->options;
    struct oidc_cookie_change *c = mem_alloc(sizeof(*c));
    struct buf args;
    c->request = r;
    oidc_session_write_store_call(&args, secret, s, now_wall_ms());
    if (o->call_control != NULL)
        o->call_control(o->call_control_user, MESSAGES_CALL_SESSION, buf_str(&args), on_written, c);
    else
        on_written(c, (struct str){0}, &(struct err){.code = ERR_UNAVAILABLE});
    buf_finish(&args);
    return c;
}

static void on_refreshed(void *user, struct str result, const struct err *error)
{
    struct refresh *f = user;
    if (f->owner != NULL)
        detach(f);
    for (struct ilist_node *n = ilist_pop(&f->waiting); n != NULL; n = ilist_pop(&f->waiting))
        on_written(container_of(n, struct oidc_cookie_change, node), result, error);
    free(f);
}

/* Returns false if the refresh cannot be started. */
static bool start_refresh(struct proxy_request *r, struct str secret, const json_t *provider,
                          struct oidc_cookie_change *first)
{
    const struct proxy_options *o = &r->proxy->options;
    const struct oidc_config *l = oidc_state_config(r);
    struct oidc_worker *s = worker_of(r->proxy);
    struct buf form;
    struct buf authorization;
    buf_init(&form, OIDC_CLIENT_AUTH_FORM_MAX);
    buf_init(&authorization, OIDC_CLIENT_AUTH_HEADER_MAX);
    const bool starts = o->call_control != NULL &&
                        fair_pool_admits(&s->refresh_slots, str_of(l->ns)) &&
                        buf_add(&form, STR("grant_type=refresh_token")) &&
                        oidc_client_auth_add(r, l, provider, &form, &authorization);
    if (starts) {
        const struct oidc_session_refresh q = {.secret = secret,
                                               .ns = l->ns,
                                               .authorization = buf_str(&authorization),
                                               .form = buf_str(&form),
                                               .provider = provider,
                                               .ca_pem = l->ca_pem};
        struct refresh *f = mem_alloc(sizeof(*f));
        struct buf args;
        f->owner = s;
        f->began_ms = first->began_ms;
        ilist_init(&f->waiting);
        ilist_push(&f->waiting, &first->node);
        hmap_add(&s->refreshes, &f->node, credential_id(secret, f->id));
        fair_pool_add(&s->refresh_slots, &f->slot, str_of(l->ns), 1);
        oidc_session_write_refresh_call(&args, &q);
        o->call_control(o->call_control_user, MESSAGES_CALL_TOKEN_REFRESH, buf_str(&args),
                        on_refreshed, f);
        buf_finish(&args);
    }
    buf_finish(&authorization);
    buf_finish(&form);
    return starts;
}

struct oidc_cookie_change *oidc_cookie_refresh(struct proxy_request *r, const json_t *provider)
{
    struct oidc_config *l = oidc_state_config(r);
    struct oidc_cookie_change *c = mem_alloc(sizeof(*c));
    char id[CREDENTIAL_ID_SIZE];
    struct str secret = {0};
    const bool found = find_secret(r, l, &secret);
    assert(found); /* the session is due */
    struct hmap_node *running =
        hmap_get(&worker_of(r->proxy)->refreshes, credential_id(secret, id));
    c->request = r;
    c->began_ms = loop_now_ms(r->proxy->loop);
    if (running != NULL) {
        c->began_ms = container_of(running, struct refresh, node)->began_ms;
        ilist_push(&container_of(running, struct refresh, node)->waiting, &c->node);
    } else if (!start_refresh(r, secret, provider, c)) {
        if (log_limit_allows(&l->refresh_log)) {
            log_warn("proxy",
                     "cannot refresh a session: namespace %s has too many refreshes running, or "
                     "the client secret cannot be read",
                     l->ns);
        }
        on_written(c, (struct str){0}, &(struct err){.code = ERR_UNAVAILABLE});
    }
    return c;
}

void oidc_cookie_release(struct oidc_cookie_change *c)
{
    if (c == NULL)
        return;
    if (c->done || ilist_linked(&c->node)) {
        ilist_remove(&c->node);
        free(c);
    } else {
        c->request = NULL;
    }
}
