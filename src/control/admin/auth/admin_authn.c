#include "control/admin/auth/admin_authn.h"

#include <assert.h>
#include <stdlib.h>

#include "control/admin/admin_response.h"
#include "control/admin/auth/admin_account_cache.h"
#include "control/admin/auth/admin_auth_config.h"
#include "control/admin/auth/admin_sessions.h"
#include "control/admin/auth/admin_sso_sessions.h"
#include "core/base/container.h"
#include "core/base/log.h"
#include "core/base/mem.h"
#include "core/base/now.h"
#include "core/base/time_units.h"
#include "core/codec/ip_address.h"
#include "core/codec/json/json.h"
#include "core/codec/prometheus.h"
#include "core/credentials/login_throttle.h"
#include "core/credentials/password_verifier.h"
#include "core/io/loop.h"
#include "core/shm/node_failures.h"
#include "core/shm/node_segment.h"

/* A hash with no known password. It is verified for an unknown user, and after a mismatch with a
 * plain-text password from the configuration, so that the response time reveals nothing. */
#define DUMMY_HASH STR("$y$j9T$7mTl3BhQSYlFq3LOtJ3F41$1111111111111111111111111111111111111111111")

struct admin_authn {
    struct loop *loop;
    struct admin_auth_config *auth;
    struct admin_account_cache *accounts;
    struct admin_sessions *sessions;
    struct password_verifier *passwords;
    struct login_throttle *throttle;
    struct node_segment *node; /* may be NULL */
    uint64_t overflows;        /* of the password queue */
};

/* A login that waits for throttling or password verification. */
struct admin_login {
    struct admin_authn *authn;
    struct admin_request *rq; /* NULL: the client disconnected */
    admin_request_fn admitted;
    struct admin_auth_config_claim claim;
    char *client; /* the client's address */
    uint64_t since_ms;
};

static void on_overflow(void *user)
{
    struct admin_authn *authn = user;
    authn->overflows++;
    if (authn->node != NULL)
        node_failures_add_password_overflow(node_segment_failures(authn->node), STR("admin API"));
}

struct admin_authn *admin_authn_create(struct loop *loop,
                                       const struct admin_auth_config_options *options,
                                       struct admin_account_cache *accounts,
                                       struct node_segment *node)
{
    struct admin_authn *authn = mem_alloc(sizeof(*authn));
    authn->loop = loop;
    authn->auth = admin_auth_config_create(options);
    authn->accounts = accounts;
    authn->sessions = admin_sessions_create();
    authn->passwords = password_verifier_create(loop);
    authn->node = node;
    password_verifier_on_overflow(authn->passwords, on_overflow, authn);
    authn->throttle = login_throttle_create();
    return authn;
}

void admin_authn_destroy(struct admin_authn *authn)
{
    password_verifier_destroy(authn->passwords); /* ends all pending logins */
    login_throttle_destroy(authn->throttle);
    admin_sessions_destroy(authn->sessions);
    admin_auth_config_destroy(authn->auth);
    free(authn);
}

const struct admin_auth_config *admin_authn_config(const struct admin_authn *authn)
{
    return authn->auth;
}

struct password_verifier *admin_authn_passwords(const struct admin_authn *authn)
{
    return authn->passwords;
}

struct admin_sessions *admin_authn_sessions(const struct admin_authn *authn)
{
    return authn->sessions;
}

bool admin_authn_write_metrics(const struct admin_authn *authn, struct buf *out)
{
    static const char name[] = "dgate_admin_password_queue_full_total";
    return prometheus_family(out, name, PROMETHEUS_COUNTER,
                             "Logins and password changes that the admin API rejected with 503 "
                             "because too many passwords waited.") &&
           prometheus_sample(out, name, NULL, authn->overflows);
}

/* --- identifying the caller --- */

/* Borrowed from the configuration, or from the account cache until its next lookup. */
struct identity {
    struct str author;
    struct str hash;        /* password hash; "": the claim was already compared */
    bool matches;           /* the result, if hash is "" */
    bool is_token;          /* unguessable, so it needs no throttling */
    int64_t expires_ms;     /* 0: never */
    const json_t *roles;    /* NULL: unrestricted */
    struct str fingerprint; /* a stored account's password hash or token digest */
};

static bool find_account(const struct admin_authn *authn,
                         const struct admin_auth_config_claim *claim, struct identity *ret)
{
    struct admin_account_cache_entry account = {0};
    const bool is_password = claim->type == ADMIN_AUTH_CONFIG_PASSWORD;
    const bool is_token =
        !is_password && str_starts(claim->secret, STR(ADMIN_ACCOUNT_CACHE_TOKEN_PREFIX));
    if (authn->accounts == NULL || (!is_password && !is_token) ||
        !(is_password ? admin_account_cache_user(authn->accounts, claim->user, &account)
                      : admin_account_cache_token(authn->accounts, claim->secret, &account)))
        return false;
    *ret = (struct identity){.author = account.author,
                             .hash = account.hash,
                             .matches = is_token,
                             .is_token = is_token,
                             .expires_ms = account.expires_ms,
                             .roles = account.roles,
                             .fingerprint = account.fingerprint};
    return true;
}

static bool find(const struct admin_authn *authn, const struct admin_auth_config_claim *claim,
                 struct identity *ret)
{
    struct admin_auth_config_account account = {0};
    if (!admin_auth_config_find(authn->auth, claim, &account))
        return find_account(authn, claim, ret);
    *ret = (struct identity){
        .author = account.author, .hash = account.hash, .matches = account.matches};
    return true;
}

/* Returns true if the caller needs no further verification: it has a valid token, or a password or
 * key that was verified recently. */
static bool is_verified(const struct admin_authn *authn,
                        const struct admin_auth_config_claim *claim, const struct identity *caller)
{
    if (caller->is_token || (caller->hash.len == 0 && !caller->matches))
        return caller->matches;
    return password_verifier_is_cached(
        authn->passwords, caller->hash.len > 0 ? caller->hash : caller->author, claim->secret);
}

/* Finds the account of the request's session. Fails if the account's credential has changed. */
static bool find_by_session(const struct admin_authn *authn, const struct http_head *head,
                            struct identity *ret)
{
    struct admin_sessions_info session = {0};
    struct admin_account_cache_entry account = {0};
    if (!admin_sessions_find(authn->sessions, head, &session))
        return false;
    if (session.kind == ADMIN_SESSIONS_CONFIG) {
        *ret = (struct identity){.author = session.author, .expires_ms = session.expires_ms};
        return true;
    }
    const bool is_user = session.kind == ADMIN_SESSIONS_USER;
    if (authn->accounts == NULL ||
        !(is_user ? admin_account_cache_user(authn->accounts, session.author, &account)
                  : admin_account_cache_token_by_digest(authn->accounts, session.fingerprint,
                                                        &account)) ||
        !str_eq(account.fingerprint, session.fingerprint))
        return false;
    const bool sooner = account.expires_ms != 0 && account.expires_ms < session.expires_ms;
    *ret = (struct identity){.author = account.author,
                             .roles = account.roles,
                             .fingerprint = account.fingerprint,
                             .expires_ms = sooner ? account.expires_ms : session.expires_ms};
    return true;
}

bool admin_authn_identify(struct admin_request *rq, struct admin_sessions_info *ret)
{
    const struct admin_authn *authn = rq->admin->authn;
    const struct str target = rq->x->request->target;
    const size_t mark = str_index(target, '?', 0);
    struct admin_auth_config_claim claim;
    struct identity caller = {0};
    admin_auth_config_read_claim(authn->auth, rq->x,
                                 str_skip(target, mark < target.len ? mark + 1 : mark), &claim);
    const bool ok = claim.type != ADMIN_AUTH_CONFIG_NO_CREDENTIAL && find(authn, &claim, &caller) &&
                    is_verified(authn, &claim, &caller);
    if (ok) {
        *ret = (struct admin_sessions_info){
            .kind = caller.fingerprint.len == 0                ? ADMIN_SESSIONS_CONFIG
                    : claim.type == ADMIN_AUTH_CONFIG_PASSWORD ? ADMIN_SESSIONS_USER
                                                               : ADMIN_SESSIONS_TOKEN,
            .author = caller.author,
            .fingerprint = caller.fingerprint,
            .expires_ms = caller.expires_ms};
    }
    admin_auth_config_claim_finish(&claim);
    return ok;
}

/* --- admitting and rejecting --- */

/* A Basic challenge opens the browser's login dialog. The console has its own login form, so its
 * requests get another scheme. */
static void reject(struct admin_request *rq, enum admin_code code, const char *why)
{
    if (admin_account_cache_has_failed(rq->admin->accounts)) {
        admin_response_error(rq, ADMIN_CODE_UNAVAILABLE, "the stored accounts cannot be read");
        return;
    }
    if (admin_sso_sessions_is_unreadable(rq)) {
        admin_response_error(rq, ADMIN_CODE_UNAVAILABLE, "the stored sessions cannot be read");
        return;
    }
    const bool from_console =
        http_head_find_name(&rq->x->request->headers, STR(ADMIN_SESSIONS_HEADER)) != NULL;
    admin_response_unauthorized(rq, code,
                                from_console ? STR("Session realm=\"Access to DGate Admin API\"")
                                             : admin_auth_config_challenge(rq->admin->auth),
                                why);
}

static bool has_sso_session(const struct admin_request *rq)
{
    struct admin_sso_sessions_info session;
    if (!admin_sso_sessions_find(rq, &session))
        return false;
    admin_sso_sessions_info_finish(&session);
    return true;
}

bool admin_authn_has_session(const struct admin_request *rq)
{
    struct admin_sessions_info local;
    return rq->x != NULL &&
           (admin_sessions_find(admin_authn_sessions(rq->admin->authn), rq->x->request, &local) ||
            has_sso_session(rq));
}

static bool account_is_unchanged(const struct admin_request *rq)
{
    if (admin_sso_sessions_is_author(rq->author))
        return has_sso_session(rq);
    struct admin_account_cache *accounts = rq->admin->accounts;
    const struct str fingerprint = str_of(rq->fingerprint);
    struct admin_account_cache_entry account = {0};
    /* user names cannot contain ':' */
    const bool is_token = str_index(rq->author, ':', 0) < rq->author.len;
    const bool found = is_token
                           ? admin_account_cache_token_by_digest(accounts, fingerprint, &account)
                           : admin_account_cache_user(accounts, rq->author, &account);
    return found && str_eq(account.fingerprint, fingerprint) &&
           json_equal(account.roles, rq->roles) &&
           (account.expires_ms == 0 || account.expires_ms > now_wall_ms());
}

/* Checks that the account is unchanged since admission, because the body may have taken hours.
 * Returns false after responding 401. */
static bool reauthenticate(struct admin_request *rq)
{
    if (rq->fingerprint == NULL || account_is_unchanged(rq))
        return true;
    reject(rq, ADMIN_CODE_ACCOUNT_CHANGED,
           "the account changed or expired while the body was sent: send the request again");
    return false;
}

static void admit(struct admin_request *rq, const struct identity *caller,
                  admin_request_fn admitted)
{
    if (caller->expires_ms != 0 && caller->expires_ms <= now_wall_ms()) {
        log_info("admin", "rejected %.*s: the credential has expired", STR_ARG(caller->author));
        reject(rq, ADMIN_CODE_TOKEN_EXPIRED,
               "the token has expired: an admin can create a new one");
        return;
    }
    rq->author = (struct str){mem_dup(caller->author.p, caller->author.len), caller->author.len};
    rq->roles = caller->roles != NULL ? json_deep_copy(caller->roles) : NULL;
    rq->fingerprint = caller->fingerprint.len > 0
                          ? mem_dup(caller->fingerprint.p, caller->fingerprint.len)
                          : NULL;
    rq->expires_ms = caller->expires_ms;
    rq->reauthenticate = reauthenticate;
    admitted(rq);
}

/* Handles a request that has no credential and no session of a local account. */
static void admit_by_sso(struct admin_request *rq, admin_request_fn admitted)
{
    struct admin_sso_sessions_info session;
    if (!admin_sso_sessions_find(rq, &session)) {
        reject(rq, ADMIN_CODE_CREDENTIAL_REQUIRED,
               "authentication required: send a user name and password, a key or a token");
        return;
    }
    const struct identity caller = {.author = json_text_str(session.author),
                                    .roles = session.roles,
                                    .fingerprint = str_of(session.id),
                                    .expires_ms = session.expires_ms};
    admit(rq, &caller, admitted);
    admin_sso_sessions_info_finish(&session);
}

/* Returns true if an API without a login admits the caller by its connection. Callers on other
 * machines are in the allow list, without which the API listens only on loopback. */
static bool needs_no_credential(const struct admin_request *rq)
{
    const uint8_t user = rq->x->peer.user;
    return !rq->admin->has_auth &&
           (user == EXCHANGE_USER_OWN || user == EXCHANGE_USER_UNCHECKED || rq->is_monitoring);
}

/* Handles a request without a credential or a local session. */
static void admit_anonymous(struct admin_request *rq, admin_request_fn admitted)
{
    if (rq->admin->has_auth) {
        admit_by_sso(rq, admitted);
    } else if (needs_no_credential(rq)) {
        admitted(rq);
    } else if (rq->x->peer.user == EXCHANGE_USER_OTHER) {
        reject(rq, ADMIN_CODE_TOKEN_REQUIRED,
               "only root and the server's user need no token: use sudo, or get a token with "
               "\"sudo dgate token create NAME roles='*:admin'\"");
    } else {
        reject(rq, ADMIN_CODE_TOKEN_REQUIRED,
               "the kernel does not name the user of this connection (sock_diag): send a token, "
               "or set admin.auth_method");
    }
}

/* Returns true for a credential that is not for this API, from a caller who needs none. A token
 * always counts, so that a deleted one does not make its holder an admin. */
static bool is_ignored(const struct admin_request *rq, const struct admin_auth_config_claim *claim)
{
    struct identity caller = {0};
    return needs_no_credential(rq) &&
           !str_starts(claim->secret, STR(ADMIN_ACCOUNT_CACHE_TOKEN_PREFIX)) &&
           !find(rq->admin->authn, claim, &caller);
}

static void login_free(struct admin_login *login)
{
    if (login->rq != NULL)
        login->rq->login = NULL;
    admin_auth_config_claim_finish(&login->claim);
    free(login->client);
    free(login);
}

static void login_succeed(struct admin_login *login, const struct identity *caller)
{
    struct admin_authn *authn = login->authn;
    struct admin_request *rq = login->rq;
    const admin_request_fn admitted = login->admitted;
    login_throttle_record_success(authn->throttle, str_of(login->client), loop_now_ms(authn->loop));
    login_free(login);
    if (rq != NULL)
        admit(rq, caller, admitted);
}

static void login_fail(struct admin_login *login)
{
    struct admin_authn *authn = login->authn;
    struct admin_request *rq = login->rq;
    const unsigned failures = login_throttle_record_failure(authn->throttle, str_of(login->client),
                                                            loop_now_ms(authn->loop));
    const bool has_name = login->claim.type == ADMIN_AUTH_CONFIG_PASSWORD;
    log_warn("admin", "failed %s%.*s%s from %s, %u so far", has_name ? "login as \"" : "key",
             STR_ARG(login->claim.user), has_name ? "\"" : "", login->client, failures);
    login_free(login);
    if (rq != NULL)
        reject(rq, ADMIN_CODE_CREDENTIAL_INVALID,
               has_name ? "invalid user name or password" : "invalid key or token");
}

/* --- pending logins --- */

/* Looks the account up again, because its password may have changed during verification. */
static void conclude(struct admin_login *login)
{
    struct admin_authn *authn = login->authn;
    struct identity caller = {0};
    const bool found = find(authn, &login->claim, &caller);
    if (found && caller.hash.len == 0 && caller.matches)
        password_verifier_cache(authn->passwords, caller.author, login->claim.secret);
    if (found && is_verified(authn, &login->claim, &caller))
        login_succeed(login, &caller);
    else
        login_fail(login);
}

static void on_checked(void *user, enum password_verifier_result result)
{
    struct admin_login *login = user;
    struct admin_request *rq = login->rq;
    if (result == PASSWORD_VERIFIER_MATCH) {
        conclude(login);
        return;
    }
    if (result == PASSWORD_VERIFIER_MISMATCH) {
        login_fail(login);
        return;
    }
    login_free(login);
    if (rq != NULL && result == PASSWORD_VERIFIER_DENIED)
        admin_response_throttled(rq, LOGIN_THROTTLE_WAIT_MAX_MS / MS_PER_S);
    else if (rq != NULL)
        admin_response_error(rq, ADMIN_CODE_BUSY, "too many logins at once: try again");
}

static enum password_verifier_turn gate(void *user)
{
    const struct admin_login *login = user;
    const struct admin_authn *authn = login->authn;
    if (login->rq == NULL)
        return PASSWORD_VERIFIER_DENY;
    const enum login_throttle_turn turn = login_throttle_begin(
        authn->throttle, str_of(login->client), login->since_ms, loop_now_ms(authn->loop));
    if (turn == LOGIN_THROTTLE_REJECT)
        return PASSWORD_VERIFIER_DENY;
    return turn == LOGIN_THROTTLE_START ? PASSWORD_VERIFIER_START : PASSWORD_VERIFIER_WAIT;
}

/* Returns the hash to verify; empty for a key, and for a correct plain-text password. */
static struct str hash_to_verify(const struct admin_login *login)
{
    struct identity caller = {0};
    const bool found = find(login->authn, &login->claim, &caller);
    if (login->claim.type != ADMIN_AUTH_CONFIG_PASSWORD ||
        (found && caller.hash.len == 0 && caller.matches))
        return STR("");
    return caller.hash.len > 0 ? caller.hash : DUMMY_HASH;
}

static void cleanup(struct admin_request *rq)
{
    if (rq->login != NULL)
        rq->login->rq = NULL;
    rq->login = NULL;
}

static const struct admin_request_hooks hooks = {.cleanup = cleanup};

/* Takes ownership of the claim. */
static void begin_login(struct admin_request *rq, const struct admin_auth_config_claim *claim,
                        admin_request_fn admitted)
{
    struct admin_authn *authn = rq->admin->authn;
    const struct str client = admin_auth_config_client(authn->auth, rq->x);
    const struct ip_address network = ip_address_client_key(client);
    struct admin_login *login = mem_alloc(sizeof(*login));
    *login = (struct admin_login){.authn = authn,
                                  .rq = rq,
                                  .admitted = admitted,
                                  .claim = *claim,
                                  .client = mem_dup(client.p, client.len),
                                  .since_ms = loop_now_ms(authn->loop)};
    rq->login = login;
    rq->hooks = &hooks;
    const struct password_verifier_attempt attempt = {
        .owner = {(const char *)network.bytes, sizeof(network.bytes)},
        .client = login->claim.user,
        .hash = hash_to_verify(login),
        .password = login->claim.secret,
        .gate = gate,
        .done = on_checked,
        .user = login,
    };
    password_verifier_attempt(authn->passwords, &attempt);
}

void admin_authn_authenticate(struct admin_request *rq, struct str query, admin_request_fn admitted)
{
    struct admin_authn *authn = rq->admin->authn;
    struct admin_auth_config_claim claim;
    struct identity caller = {0};
    if (!admin_auth_config_allows(authn->auth, rq->x)) {
        log_debug("admin", "rejected %s: not in allow_list", rq->x->peer.address);
        admin_response_error(rq, ADMIN_CODE_ADDRESS_NOT_ALLOWED, "this address is not allowed");
        return;
    }
    if (rq->is_join)
        rq->roles = json_object(); /* no roles: the body authenticates the joining node */
    if (rq->admin->options.health_only || rq->is_join) {
        admitted(rq);
        return;
    }
    admin_auth_config_read_claim(authn->auth, rq->x, query, &claim);
    if (claim.type == ADMIN_AUTH_CONFIG_NO_CREDENTIAL &&
        find_by_session(authn, rq->x->request, &caller)) {
        admin_auth_config_claim_finish(&claim);
        admit(rq, &caller, admitted);
    } else if (claim.type == ADMIN_AUTH_CONFIG_NO_CREDENTIAL || is_ignored(rq, &claim)) {
        admin_auth_config_claim_finish(&claim);
        admit_anonymous(rq, admitted);
    } else if (find(authn, &claim, &caller) && is_verified(authn, &claim, &caller)) {
        admin_auth_config_claim_finish(&claim);
        admit(rq, &caller, admitted);
    } else {
        begin_login(rq, &claim, admitted);
    }
}
