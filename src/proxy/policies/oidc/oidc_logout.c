#include "proxy/policies/oidc/oidc_logout.h"

#include "core/codec/json/json.h"
#include "core/codec/url.h"
#include "proxy/policies/auth/auth_cache.h"
#include "proxy/policies/auth/browser_request.h"
#include "proxy/policies/oidc/oidc_cookie.h"
#include "proxy/policies/oidc/oidc_flow.h"
#include "proxy/policies/oidc/oidc_page.h"
#include "proxy/policies/oidc/oidc_response.h"
#include "proxy/policies/oidc/oidc_session.h"
#include "proxy/request/client_ip.h"
#include "proxy/request/proxy_error.h"
#include "proxy/request/proxy_state.h"

enum { HINT_IN_URL_MAX = 4096 }; /* servers commonly accept request lines of 8 KiB */

typedef bool (*parameter_fn)(struct buf *out, const char *name, struct str value);

struct request {
    struct str endpoint;
    struct str client_id;
    struct str id_token;   /* may be empty, like return_url */
    struct str return_url; /* post_logout_redirect_uri */
};

static bool add_optional(const struct request *q, struct buf *out, parameter_fn add)
{
    return (q->id_token.len == 0 || add(out, "id_token_hint", q->id_token)) &&
           (q->return_url.len == 0 || add(out, "post_logout_redirect_uri", q->return_url));
}

static bool write_url(const struct request *q, struct buf *out)
{
    return buf_add(out, q->endpoint) &&
           buf_add(out, str_contains(q->endpoint, STR("?")) ? STR("&") : STR("?")) &&
           buf_add(out, STR("client_id=")) && url_encode(out, q->client_id) &&
           add_optional(q, out, url_add_param);
}

static bool add_input(struct buf *out, const char *name, struct str value)
{
    return buf_addf(out, "<input type=\"hidden\" name=\"%s\" value=", name) &&
           oidc_page_add_attribute(out, value) && buf_add(out, STR(">\n"));
}

/* The button is for browsers that do not run the script. */
static bool write_form(const struct request *q, struct buf *out)
{
    return buf_add(out,
                   STR("<!doctype html>\n<title>Log out</title>\n<form method=\"post\" action=")) &&
           oidc_page_add_attribute(out, q->endpoint) && buf_add(out, STR(">\n")) &&
           add_input(out, "client_id", q->client_id) && add_optional(q, out, add_input) &&
           buf_add(out,
                   STR("<button>Log "
                       "out</button>\n</form>\n<script>document.forms[0].submit()</script>\n"));
}

static enum proxy_action send_to_provider_logout(struct proxy_request *r, struct oidc_response *a,
                                                 struct str endpoint)
{
    const struct oidc_flow *l = oidc_flow_of(r);
    struct request q = {endpoint, l->policy->rules.audience, l->id_token,
                        l->policy->post_logout_redirect};
    const bool is_form = q.id_token.len > HINT_IN_URL_MAX;
    struct str text = {0};
    struct buf b;
    buf_init(&b, OIDC_RESPONSE_PAGE_MAX);
    const bool fits = (!str_starts(q.return_url, STR("/")) ||
                       oidc_response_own_url(r, q.return_url, &q.return_url)) &&
                      (is_form ? write_form(&q, &b) : write_url(&q, &b)) &&
                      arena_copy(&r->down->arena, buf_str(&b), &text);
    buf_finish(&b);
    if (!fits)
        return proxy_error_out_of_memory(r);
    return is_form ? oidc_response_text(r, a, STR("text/html; charset=utf-8"), text)
                   : oidc_response_redirect(r, a, text);
}

/* Only a page load can follow a redirect to another site. */
static enum proxy_action reply_to_logout(struct proxy_request *r, struct oidc_response *a)
{
    const struct oidc_flow *l = oidc_flow_of(r);
    const struct str endpoint = json_text_member(l->provider, "end_session_endpoint");
    if (browser_request_is_navigation(r->down->request)) {
        if (l->policy->provider_logout_url.len > 0)
            return oidc_response_redirect(r, a, l->policy->provider_logout_url);
        if (endpoint.len > 0)
            return send_to_provider_logout(r, a, endpoint);
        if (l->policy->post_logout_redirect.len > 0)
            return oidc_response_redirect(r, a, l->policy->post_logout_redirect);
    }
    return oidc_response_text(r, a, STR("text/plain; charset=utf-8"), STR("You are logged out.\n"));
}

static enum proxy_action log_out(struct proxy_request *r)
{
    struct oidc_flow *l = oidc_flow_of(r);
    char name[OIDC_CONFIG_NAME_SIZE];
    struct oidc_response a = {0};
    if (l->change != NULL && !l->change->done)
        return PROXY_SUSPEND;
    if (l->change != NULL && l->change->failed)
        return proxy_error_reject(r, PROXY_CODE_SESSION_STORE_FAILED, "cannot delete the session",
                                  (struct str){0});
    /* The session ends even if the metadata is unavailable. */
    if (l->policy->provider_logout_url.len == 0 && oidc_flow_awaits_provider(r))
        return PROXY_SUSPEND;
    if (!oidc_response_set_cookie(
            r, &a, oidc_config_session_name(l->policy, client_ip_secure(r), name), NULL, 0))
        return proxy_error_out_of_memory(r);
    return reply_to_logout(r, &a);
}

enum proxy_action oidc_logout_begin(struct proxy_request *r)
{
    struct oidc_flow *l = oidc_flow_of(r);
    struct oidc_session s;
    l->run = log_out;
    if (!oidc_cookie_find(r, l->policy, &s, &l->secret))
        return auth_cache_take_failure(r) ? proxy_state_reject_unreadable(r) : log_out(r);
    const bool fits = arena_copy(&r->down->arena, s.id_token, &l->id_token);
    oidc_session_finish(&s);
    if (!fits)
        return proxy_error_out_of_memory(r);
    l->change = oidc_cookie_write(r, l->secret, NULL);
    return PROXY_SUSPEND;
}
