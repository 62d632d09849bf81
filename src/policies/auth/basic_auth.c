/* HTTP basic authentication (RFC 7617). A thread verifies the password, unless it was verified
 * recently. Wrong passwords are rate-limited per client: past the limit, none is verified.
 */
#include <stdlib.h>

#include "auth/credential.h"
#include "auth/password_hash.h"
#include "auth/password_verifier.h"
#include "base/mem.h"
#include "base/now.h"
#include "base/time_units.h"
#include "catalog/catalog_route.h"
#include "codec/ip_address.h"
#include "model/model.h"
#include "node/node_segment.h"
#include "policies/auth/auth_state.h"
#include "policies/auth/authenticator.h"
#include "policy/policy_caller.h"
#include "proxy/client_ip.h"
#include "proxy/proxy_error.h"

enum { KEY_FAILURES = 'f' };

/* Dummy hash for unknown users, so that their verification takes as long as any other. */
static const char dummy_hash[] =
    "$y$j9T$tvOKovc//JlVxrMbP9epS0$nQBwMW/SO7n8b7hsB8WqA.xPEFXnejZ/9G3.2TLFKL3";

/* A client's rate limit for wrong passwords. */
struct attempts {
    struct node_rate *rate; /* NULL: unlimited */
    uint64_t key;
    struct node_rate_limit limit;
};

/* A running password verification. It may outlive its request. */
struct verification {
    struct proxy_request *request; /* NULL: the request has ended */
    struct attempts attempts;      /* one attempt is charged, unless .rate is NULL */
    enum password_verifier_result result;
    bool done;
};

struct basic_auth {
    struct policy_caller *claimed;     /* while the password is verified */
    struct verification *verification; /* NULL: none is running */
};

static struct attempts attempts_of(const struct proxy_request *r)
{
    struct node_segment *node = r->proxy->options.node;
    const struct ip_address client = ip_address_client_key(client_ip_address(r));
    const uint64_t n = (uint64_t)auth_state_config(r)->failures;
    if (node == NULL)
        return (struct attempts){0};
    return (struct attempts){
        .rate = node_segment_rate(node),
        .key = node_segment_owned_key(
            node, KEY_FAILURES, str_of(r->route->model->ns),
            (struct str){(const char *)client.bytes, sizeof(client.bytes)}, (struct str){0}),
        .limit = {NS_PER_MINUTE / n, (uint32_t)n},
    };
}

static enum proxy_action throttle(struct proxy_request *r, uint64_t wait_ns)
{
    const enum proxy_action action = proxy_error_reject(
        r, PROXY_CODE_TOO_MANY_AUTH_FAILURES, "too many wrong passwords", (struct str){0});
    r->failure.retry_after_s = (uint32_t)(wait_ns / NS_PER_S) + 1;
    return action;
}

/* Refunds the attempt unless the password was wrong. This also runs if the client has
 * disconnected. */
static void on_verified(void *user, enum password_verifier_result result)
{
    struct verification *c = user;
    if (c->attempts.rate != NULL && result != PASSWORD_VERIFIER_MISMATCH)
        node_rate_refund(c->attempts.rate, c->attempts.key, &c->attempts.limit);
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
        return authenticator_admit(r, claimed);
    policy_caller_unref(claimed);
    if (result == PASSWORD_VERIFIER_BUSY)
        return proxy_error_reject(r, PROXY_CODE_AUTH_BUSY, "too many concurrent password checks",
                                  (struct str){0});
    return authenticator_reject(r, PROXY_CODE_PASSWORD_INVALID, "invalid user name or password");
}

static enum proxy_action verify(struct proxy_request *r, struct basic_auth *s, struct str hash,
                                struct str password)
{
    struct password_verifier *passwords = authenticator_verifier(r);
    if (password_verifier_is_cached(passwords, hash, password))
        return handle_result(r, s, PASSWORD_VERIFIER_MATCH);
    struct attempts attempts = {0};
    if (!password_verifier_is_pending(passwords, hash,
                                      password)) /* identical concurrent attempts count once */
        attempts = attempts_of(r);
    const uint64_t wait_ns = attempts.rate == NULL ? 0
                                                   : node_rate_take(attempts.rate, attempts.key,
                                                                    &attempts.limit, now_mono_ns());
    if (wait_ns > 0)
        return throttle(r, wait_ns);
    s->verification = mem_alloc(sizeof(*s->verification));
    s->verification->request = r;
    s->verification->attempts = attempts;
    password_verifier_check(passwords, str_of(auth_state_config(r)->ns), hash, password,
                            on_verified, s->verification);
    return PROXY_SUSPEND;
}

static enum proxy_action check_password(struct proxy_request *r, struct basic_auth *s,
                                        const struct auth_config_credential *credential)
{
    struct buf document = {0};
    json_t *json = NULL;
    struct str id = {0};
    struct str hash = str_of(dummy_hash);
    if (!arena_printf(&r->down->arena, &id, CREDENTIAL_USER "%.*s", STR_ARG(credential->text)))
        return proxy_error_out_of_memory(r);
    if (credential->text.len > 0 && authenticator_read_document(r, id, &document)) {
        const struct str stored_hash = policy_caller_read_password_hash(buf_str(&document), &json);
        if (password_hash_is_verifiable(stored_hash)) { /* API clients can write any document */
            hash = stored_hash;
            s->claimed =
                policy_caller_from_document(STR("basic"), id, buf_str(&document), now_wall_ms());
        }
    }
    const enum proxy_action action = verify(r, s, hash, credential->password);
    json_decref(json);
    buf_finish(&document);
    return action;
}

static enum proxy_action authenticate(struct proxy_request *r,
                                      const struct auth_config_credential *credential, void *state)
{
    struct basic_auth *s = state;
    if (s->verification == NULL)
        return check_password(r, s, credential);
    if (!s->verification->done)
        return PROXY_SUSPEND;
    const enum password_verifier_result result = s->verification->result;
    free(s->verification);
    s->verification = NULL;
    return handle_result(r, s, result);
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
