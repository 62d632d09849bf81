/* HTTP basic authentication (RFC 7617). A thread verifies the password, unless it was verified
 * recently on this node. Wrong passwords are rate-limited per client: past the limit, none is verified.
 */
#include <stdlib.h>

#include "config/model/model.h"
#include "core/base/mem.h"
#include "core/base/now.h"
#include "core/base/time_units.h"
#include "core/codec/ip_address.h"
#include "core/codec/json/json_view.h"
#include "core/credentials/credential.h"
#include "core/credentials/password_hash.h"
#include "core/credentials/password_verifier.h"
#include "core/shm/node_failures.h"
#include "core/shm/node_segment.h"
#include "proxy/catalog/catalog_route.h"
#include "proxy/policies/auth/auth_cache.h"
#include "proxy/policies/auth/auth_state.h"
#include "proxy/policies/auth/authenticator.h"
#include "proxy/policies/auth/credential_lease.h"
#include "proxy/policies/auth/verified_cache.h"
#include "proxy/policy_api/policy_caller.h"
#include "proxy/request/client_ip.h"
#include "proxy/request/proxy_error.h"
#include "proxy/request/proxy_state.h"

enum { KEY_ATTEMPTS = 'f', KEY_FAILURES = 'F', BUSY_RETRY_AFTER_S = 1 };

/* Dummy hash for unknown users, so that their verification takes as long as any other. */
static const char dummy_hash[] =
    "$y$j9T$tvOKovc//JlVxrMbP9epS0$nQBwMW/SO7n8b7hsB8WqA.xPEFXnejZ/9G3.2TLFKL3";

/* A client's rate limit for wrong passwords: two buckets that all workers share. A verification
 * takes a token from the first and returns it unless the password was wrong. The second counts only
 * wrong passwords. So while only the first is empty, verifications are running, and the next waits. */
struct attempts {
    struct node_rate *rate; /* NULL: unlimited */
    uint64_t key;
    uint64_t failures_key;
    struct node_rate_limit limit;
};

/* A queued or running password verification. It may outlive its request. */
struct verification {
    struct proxy_request *request; /* NULL: the request has ended */
    struct attempts attempts;
    enum password_verifier_result result;
    struct verified_cache_entry correct;
    struct verified_cache_entry running;
    bool has_started;
    bool has_token;
    bool done;
};

struct basic_auth {
    struct policy_caller *claimed;     /* while the password is verified */
    struct verification *verification; /* NULL: none is running */
};

static struct attempts attempts_of(const struct proxy_request *r, struct str client)
{
    struct node_segment *node = r->proxy->options.node;
    const uint64_t n = (uint64_t)auth_state_config(r)->failures;
    const struct str ns = str_of(r->route->model->ns);
    if (node == NULL)
        return (struct attempts){0};
    return (struct attempts){
        .rate = node_segment_rate(node),
        .key = node_segment_owned_key(node, KEY_ATTEMPTS, ns, client, (struct str){0}),
        .failures_key = node_segment_owned_key(node, KEY_FAILURES, ns, client, (struct str){0}),
        .limit = {NS_PER_MINUTE / n, (uint32_t)n},
    };
}

/* Returns how long the client is locked out for its wrong passwords; 0 if it is not. */
static uint64_t lockout_ns(const struct attempts *a)
{
    if (a->rate == NULL)
        return 0;
    return node_rate_peek(a->rate, a->failures_key, &a->limit, now_mono_ns()).wait_ns;
}

static enum proxy_action throttle(struct proxy_request *r, const struct attempts *a)
{
    const enum proxy_action action = proxy_error_reject(
        r, PROXY_CODE_TOO_MANY_AUTH_FAILURES, "too many wrong passwords", (struct str){0});
    r->failure.retry_after_s = (uint32_t)(lockout_ns(a) / NS_PER_S) + 1;
    return action;
}

static enum proxy_action shed(struct proxy_request *r)
{
    struct node_segment *node = r->proxy->options.node;
    if (node != NULL)
        node_failures_add_password_overflow(node_segment_failures(node), STR("proxy"));
    proxy_request_count(r, PROXY_COUNTER_PASSWORD_QUEUE_FULL);
    const enum proxy_action action = proxy_error_reject(
        r, PROXY_CODE_AUTH_BUSY, "too many passwords wait for a check", (struct str){0});
    r->failure.retry_after_s = BUSY_RETRY_AFTER_S;
    return action;
}

static enum password_verifier_turn gate(void *user)
{
    struct verification *c = user;
    const struct attempts *a = &c->attempts;
    if (c->request == NULL || lockout_ns(a) > 0)
        return PASSWORD_VERIFIER_DENY;
    /* In this order, because a worker adds its result before it stops running. */
    const bool runs_elsewhere = verified_cache_has(&c->running);
    if (verified_cache_has(&c->correct))
        return PASSWORD_VERIFIER_KNOWN;
    if (runs_elsewhere)
        return PASSWORD_VERIFIER_WAIT;
    c->has_token =
        a->rate != NULL && node_rate_take(a->rate, a->key, &a->limit, now_mono_ns()) == 0;
    c->has_started = c->has_token || a->rate == NULL;
    if (c->has_started)
        verified_cache_add(&c->running);
    return c->has_started ? PASSWORD_VERIFIER_START : PASSWORD_VERIFIER_WAIT;
}

/* This also runs if the client has disconnected. */
static void on_verified(void *user, enum password_verifier_result result)
{
    struct verification *c = user;
    const struct attempts *a = &c->attempts;
    if (c->has_started && result == PASSWORD_VERIFIER_MATCH)
        verified_cache_add(&c->correct);
    if (c->has_started)
        verified_cache_remove(&c->running);
    if (c->has_token && result == PASSWORD_VERIFIER_MISMATCH) {
        node_rate_charge(a->rate, a->failures_key, a->limit.period_ns, NS_PER_MINUTE,
                         now_mono_ns());
    } else if (c->has_token) {
        node_rate_refund(a->rate, a->key, &a->limit);
    }
    if (c->request == NULL) {
        free(c);
        return;
    }
    c->result = result;
    c->done = true;
    loop_schedule(c->request->proxy->loop, &c->request->wake);
}

static enum proxy_action handle_result(struct proxy_request *r, struct basic_auth *s,
                                       enum password_verifier_result result)
{
    struct policy_caller *claimed = s->claimed;
    s->claimed = NULL;
    if (result == PASSWORD_VERIFIER_MATCH && claimed != NULL)
        return credential_lease_admit(r, claimed);
    policy_caller_unref(claimed);
    if (result == PASSWORD_VERIFIER_BUSY)
        return shed(r);
    return authenticator_reject(r, PROXY_CODE_PASSWORD_INVALID, "invalid user name or password");
}

static enum proxy_action verify(struct proxy_request *r, struct basic_auth *s, struct str hash,
                                const struct auth_config_credential *credential)
{
    const struct str password = credential->password;
    struct password_verifier *passwords = authenticator_verifier(r);
    const struct verified_cache_entry correct =
        verified_cache_entry_of(r, VERIFIED_CACHE_PASSWORD, hash, password);
    if (verified_cache_has(&correct) || password_verifier_is_cached(passwords, hash, password))
        return handle_result(r, s, PASSWORD_VERIFIER_MATCH);
    const struct ip_address address = ip_address_client_key(client_ip_address(r));
    const struct str client = {(const char *)address.bytes, sizeof(address.bytes)};
    const struct attempts attempts = attempts_of(r, client);
    if (lockout_ns(&attempts) > 0)
        return throttle(r, &attempts);
    s->verification = mem_alloc(sizeof(*s->verification));
    s->verification->request = r;
    s->verification->attempts = attempts;
    s->verification->correct = correct;
    /* By name, not by hash: unknown users have the same hash, and waiting would reveal them. */
    s->verification->running =
        verified_cache_entry_of(r, VERIFIED_CACHE_PASSWORD_RUNNING, credential->text, password);
    const struct password_verifier_attempt attempt = {
        .owner = str_of(auth_state_config(r)->ns),
        .client = client,
        .hash = hash,
        .password = password,
        .gate = gate,
        .done = on_verified,
        .user = s->verification,
    };
    password_verifier_attempt(passwords, &attempt);
    return PROXY_SUSPEND;
}

static enum proxy_action check_password(struct proxy_request *r, struct basic_auth *s,
                                        const struct auth_config_credential *credential)
{
    struct str id = {0};
    struct str hash = str_of(dummy_hash);
    if (!arena_printf(&r->down->arena, &id, CREDENTIAL_USER "%.*s", STR_ARG(credential->text)))
        return proxy_error_out_of_memory(r);
    const struct str data = credential->text.len > 0 ? auth_cache_credential(r, id) : STR("");
    if (auth_cache_take_failure(r))
        return proxy_state_reject_unreadable(r);
    const struct str value = json_view_find(data, STR("password"));
    char *space = arena_alloc(&r->down->arena, value.len + 1);
    if (space == NULL)
        return proxy_error_out_of_memory(r);
    const struct str stored_hash = json_view_string(value, space);
    if (password_hash_is_verifiable(stored_hash)) { /* API clients can write any document */
        hash = stored_hash.p == space ? stored_hash : str_copy_to(&space, stored_hash);
        r->caller_lease.proof = hash;
        s->claimed = policy_caller_from_credential(STR("basic"), id, data, STR(""), now_wall_ms());
    }
    return verify(r, s, hash, credential);
}

static enum proxy_action authenticate(struct proxy_request *r,
                                      const struct auth_config_credential *credential, void *state)
{
    struct basic_auth *s = state;
    if (s->verification == NULL)
        return check_password(r, s, credential);
    if (!s->verification->done)
        return PROXY_SUSPEND;
    const struct verification ended = *s->verification;
    free(s->verification);
    s->verification = NULL;
    return ended.result == PASSWORD_VERIFIER_DENIED ? throttle(r, &ended.attempts)
                                                    : handle_result(r, s, ended.result);
}

static void finish(void *state)
{
    struct basic_auth *s = state;
    policy_caller_unref(s->claimed);
    if (s->verification != NULL && s->verification->done)
        free(s->verification);
    else if (s->verification != NULL)
        s->verification->request = NULL; /* on_verified() frees it */
}

const struct authenticator basic_auth_authenticator = {
    .state_size = sizeof(struct basic_auth),
    .authenticate = authenticate,
    .finish = finish,
};
