#include "programs/runtime/harness_jwks.h"

#include <stdlib.h>

#include "core/base/log.h"
#include "core/base/mem.h"
#include "core/base/now.h"
#include "core/codec/json/json_access.h"
#include "http/fetch/fetch.h"
#include "http/fetch/fetch_json.h"
#include "proxy/policies/auth/jwks.h"
#include "proxy/policies/auth/jwks_source.h"
#include "proxy/policies/auth/oidc_discovery.h"

enum { REPLY_MAX = 2 * FETCH_JSON_BODY_MAX, STATUS_OK = 200 };

struct harness_jwks {
    struct loop *loop;
    struct fetch_pool *pool;
    uint64_t timeout_ms;
    json_t *args;              /* of the running call; NULL: none */
    struct jwks_source source; /* points into args */
    struct fetch_json *fetch;
    script_state_done done;
    void *done_user;
};

static const struct err UNAVAILABLE = {.code = ERR_UNAVAILABLE, .msg = "this needs a server"};

struct harness_jwks *harness_jwks_create(struct loop *loop, const struct fetch_options *options)
{
    struct harness_jwks *k = mem_alloc(sizeof(*k));
    k->loop = loop;
    k->pool = fetch_pool_create(loop, options);
    k->timeout_ms = fetch_json_timeout_ms(options);
    return k;
}

/* Ends the call. Takes keys; if they are NULL, it logs why. */
static void finish(struct harness_jwks *k, json_t *keys, const char *why)
{
    struct buf text;
    const json_int_t now = now_wall_ms();
    json_auto_t *reply =
        json_pack("{s:o?, s:I, s:I}", "keys", keys, "fetchedAt", now, "nextAt", now);
    buf_init(&text, REPLY_MAX);
    const bool ok = keys != NULL && json_text_write(&text, reply);
    if (!ok) {
        const struct str name = jwks_source_name(json_text_member(k->args, "source"));
        log_warn("proxy", "cannot fetch JWKS of %.*s: %s", STR_ARG(name), why);
    }
    json_decref(k->args);
    k->args = NULL;
    k->fetch = NULL;
    k->done(k->done_user, buf_str(&text), ok ? NULL : &UNAVAILABLE);
    buf_finish(&text);
}

void harness_jwks_destroy(struct harness_jwks *k)
{
    if (k == NULL)
        return;
    fetch_json_cancel(k->fetch);
    if (k->args != NULL)
        finish(k, NULL, "the run has ended");
    fetch_pool_destroy(k->pool);
    free(k);
}

static void start(struct harness_jwks *k, struct str url, fetch_json_fn done)
{
    const struct fetch_json_request request = {.url = url,
                                               .accept = STR("*/*"),
                                               .ca_pem = k->source.ca_pem,
                                               .follows_redirects = true,
                                               .timeout_ms = k->timeout_ms};
    k->fetch = fetch_json_start(k->loop, k->pool, &request, done, k);
}

/* Ends the call unless the response is 200. */
static bool accepts(struct harness_jwks *k, const struct fetch_json_response *response)
{
    if (response->error == NULL && response->status == STATUS_OK)
        return true;
    finish(k, NULL, response->error != NULL ? response->error : "response status is not 200");
    return false;
}

static void on_keys(void *user, const struct fetch_json_response *response)
{
    if (accepts(user, response))
        finish(user, jwks_trim(response->json, NULL), "response is not a JWKS");
}

static void on_discovery(void *user, const struct fetch_json_response *response)
{
    struct harness_jwks *k = user;
    const char *why = NULL;
    if (!accepts(k, response))
        return;
    json_auto_t *url = oidc_discovery_jwks_url(&k->source, response->json, &why);
    if (url != NULL)
        start(k, json_text_str(url), on_keys);
    else
        finish(k, NULL, why);
}

void harness_jwks_call(void *user, uint64_t op, struct str args, script_state_done done,
                       void *done_user)
{
    struct harness_jwks *k = user;
    json_auto_t *parsed = json_text_parse(args, NULL);
    const struct str source = json_text_member(parsed, "source");
    (void)op;
    if (source.len == 0 || k->args != NULL) {
        done(done_user, STR(""), &UNAVAILABLE);
        return;
    }
    k->args = json_incref(parsed);
    k->source = jwks_source_parse(source);
    k->done = done;
    k->done_user = done_user;
    json_auto_t *discovery = k->source.issuer.len > 0 ? oidc_discovery_url(&k->source) : NULL;
    if (discovery != NULL)
        start(k, json_text_str(discovery), on_discovery);
    else
        start(k, k->source.jwks_uri, on_keys);
}
