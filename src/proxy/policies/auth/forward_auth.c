/* Forward authentication: an auth service decides about each request. It gets a GET without a body,
 * with the client's headers and the original target in X-Forwarded-*.
 *
 * 2xx allows the request, and the service's cookies are added to the response. Redirects and 4xx go
 * to the client unchanged, except that a page load with 401 goes to signInUrl. Any other status, a
 * failure or a timeout gives 503.
 */
#include "config/model/model.h"
#include "core/codec/url.h"
#include "http/client/buffered_request.h"
#include "proxy/catalog/catalog_route.h"
#include "proxy/policies/auth/auth_config.h"
#include "proxy/policies/auth/auth_state.h"
#include "proxy/policies/auth/authenticator.h"
#include "proxy/policies/auth/browser_request.h"
#include "proxy/policies/auth/forward_auth_config.h"
#include "proxy/policy_api/header_names.h"
#include "proxy/request/client_ip.h"
#include "proxy/request/downstream/proxy_response.h"
#include "proxy/request/forward/proxy_headers.h"
#include "proxy/request/forward/proxy_hops.h"
#include "proxy/request/forward/proxy_identity.h"
#include "proxy/request/forward/proxy_pin.h"
#include "proxy/request/proxy_error.h"
#include "proxy/request/proxy_hidden.h"
#include "proxy/request/request_variable.h"
#include "proxy/upstream/upstream_url.h"

enum {
    BODY_MAX = 1024 * 1024, /* of a response relayed to the client */
    BODY_IGNORED = 64 * 1024,
};

static const struct str no_detail;

struct forward_auth {
    struct proxy_request *request;
    struct buffered_request subrequest;
    struct upstream_url url;
    struct str page_uri; /* the client's path and query */
    struct str page_url;
    struct http_head auth_request;
    struct http_head response; /* status 0: no response */
    struct buf body;
    bool ended;        /* the needed part of the response has arrived */
    bool is_retry;     /* the first connection was stale */
    const char *error; /* failure reason; NULL: no failure */
};

static bool is_allowed(const struct forward_auth *f)
{
    return f->response.status / 100 == 2;
}

static void wake(const struct forward_auth *f)
{
    loop_schedule(f->request->proxy->loop, &f->request->wake);
}

/* --- the auth request --- */

/* Keeps only the headers for the auth service. The input is r->headers, which already lacks the
 * client's untrusted forwarding headers. */
static void filter_headers(const struct forward_auth_config *policy, struct http_headers *fields)
{
    uint32_t kept = 0;
    for (uint32_t i = 0; i < fields->n; i++) {
        if (forward_auth_config_sends(policy, fields->v[i].name))
            fields->v[kept++] = fields->v[i];
    }
    fields->n = kept;
}

/* Builds the path with the query, and the absolute URL. Neither has a length limit. */
static bool write_url(struct proxy_request *r, struct str start, struct str *uri, struct str *url)
{
    struct buf b;
    buf_init(&b, start.len + r->path.len + 1 + r->query.len);
    const bool fits = buf_add(&b, start) && buf_add(&b, r->path) &&
                      (!r->has_query || (buf_add(&b, STR("?")) && buf_add(&b, r->query))) &&
                      arena_copy(&r->down->arena, buf_str(&b), url);
    buf_finish(&b);
    *uri = fits ? str_skip(*url, start.len) : (struct str){0};
    return fits;
}

/* Describes the original request like Traefik's forwardAuth, and with the X-Original-* headers
 * common in nginx setups. */
static bool add_forwarded_headers(struct proxy_request *r, struct forward_auth *f,
                                  struct http_headers *fields)
{
    struct arena *a = &r->down->arena;
    const struct str scheme = client_ip_secure(r) ? STR("https") : STR("http");
    const struct str host = client_ip_host(r);
    const struct str method = r->down->request->method;
    struct str start;
    return arena_printf(a, &start, "%.*s://%.*s", STR_ARG(scheme), STR_ARG(host)) &&
           write_url(r, start, &f->page_uri, &f->page_url) &&
           http_head_set(fields, a, STR("X-Forwarded-For"), client_ip_address(r)) &&
           http_head_set(fields, a, STR("X-Forwarded-Proto"), scheme) &&
           http_head_set(fields, a, STR("X-Forwarded-Host"), host) &&
           http_head_set(fields, a, STR("X-Forwarded-Method"), method) &&
           http_head_set(fields, a, STR("X-Forwarded-Uri"), f->page_uri) &&
           http_head_set(fields, a, STR("X-Original-Method"), method) &&
           http_head_set(fields, a, STR("X-Original-URL"), f->page_url) &&
           http_head_add(fields, a, STR("CDN-Loop"),
                         (struct str){r->route->loop_token, sizeof(r->route->loop_token)});
}

static bool set_headers(struct proxy_request *r, const struct forward_auth_config *policy)
{
    struct arena *a = &r->down->arena;
    for (size_t i = 0; i < policy->headers.n; i++) {
        const struct forward_auth_config_header *h = &policy->headers.v[i];
        struct str value;
        if (http_head_header_id(h->name) == HTTP_HEADER_CDN_LOOP)
            continue; /* loop detection needs it */
        header_names_remove(&r->headers, h->name);
        if (!policy_template_expand(&h->value, request_variable_find, r, a, &value) ||
            (value.len > 0 && http_head_is_value(value) &&
             !http_head_add(&r->headers, a, h->name, value)))
            return false;
    }
    return true;
}

static bool build_request(struct proxy_request *r, struct forward_auth *f)
{
    const struct forward_auth_config *policy = auth_state_config(r)->forward;
    struct err e;
    if (upstream_url_parse(&r->down->arena, policy->url, &f->url, &e) != ERR_OK ||
        !upstream_url_target(&r->down->arena, &f->url, (struct str){0}, (struct upstream_query){0},
                             &f->auth_request.target))
        return false;
    filter_headers(policy, &r->headers);
    proxy_identity_drop_for_auth(r, policy->url);
    if (!add_forwarded_headers(r, f, &r->headers) || !set_headers(r, policy))
        return false;
    f->auth_request.method = STR("GET");
    f->auth_request.scheme = f->url.secure ? STR("https") : STR("http");
    const struct str host = r->down->request->authority;
    f->auth_request.authority = policy->preserves_host && host.len > 0 ? host : f->url.authority;
    f->auth_request.no_body = true;
    f->auth_request.headers = r->headers;
    return true;
}

/* --- the auth response --- */

static void on_head(void *user, const struct http_head *head)
{
    struct forward_auth *f = user;
    if (!http_head_copy(&f->request->down->arena, head, &f->response)) {
        f->error = "response has too many headers";
        f->response.status = 0;
    }
    if (f->error == NULL && !is_allowed(f))
        return;
    /* The body is not needed. Drain it if it is short, so that the connection can be reused. */
    f->ended = true;
    buffered_request_detach(&f->subrequest, BODY_IGNORED);
    wake(f);
}

static void open_exchange(struct forward_auth *f);

static void on_done(void *user, const struct buffered_request_result *result)
{
    struct forward_auth *f = user;
    if (result->outcome == BUFFERED_REQUEST_COMPLETE) {
        f->ended = true;
    } else if (result->outcome == BUFFERED_REQUEST_TOO_LARGE) {
        f->error = "response is too large";
    } else if (result->reset.stale && !f->is_retry) {
        f->is_retry = true;
        open_exchange(f);
        return;
    } else {
        f->error = exchange_reset_text(result->reset.code);
    }
    wake(f);
}

static void open_exchange(struct forward_auth *f)
{
    const struct forward_auth_config *policy = auth_state_config(f->request)->forward;
    const uint64_t timeout_ms = policy->timeout_ms;
    struct http_client_request request = {
        .host = f->url.host,
        .port = f->url.port,
        .tenant = str_of(f->request->route->model->ns),
        .security = f->url.secure ? HTTP_CLIENT_VERIFIED : HTTP_CLIENT_PLAIN,
        .protocol = HTTP_CLIENT_HTTP1,
        .head = &f->auth_request,
        .connect_timeout_ms = timeout_ms,
        .idle_timeout_ms = timeout_ms,
        .fresh = f->is_retry,
    };
    if (f->url.secure && policy->skips_tls_verify)
        request.security = HTTP_CLIENT_UNVERIFIED;
    const struct buffered_request_options options = {
        .client = f->request->proxy->client,
        .response_body = &f->body,
        .response_max = BODY_MAX,
        .on_head = on_head,
        .on_done = on_done,
        .user = f,
    };
    proxy_pin_set(f->request, PROXY_PIN_SUBREQUEST, f->url.text, &request);
    buffered_request_start(&f->subrequest, &request, &options);
}

/* --- the decision --- */

static enum proxy_action send_request(struct proxy_request *r, struct forward_auth **ret)
{
    struct forward_auth *f = arena_alloc(&r->down->arena, sizeof(*f));
    if (f == NULL)
        return proxy_error_out_of_memory(r);
    if (proxy_headers_prepare(r) != PROXY_NEXT)
        return PROXY_JUMP;
    if (proxy_hops_is_loop(r)) {
        return proxy_error_reject(
            r, PROXY_CODE_LOOP_DETECTED,
            "loop detected: the auth service is behind the route that it protects", no_detail);
    }
    if (!build_request(r, f))
        return proxy_error_out_of_memory(r);
    f->request = r;
    buf_init(&f->body, BODY_MAX);
    open_exchange(f);
    proxy_request_timer_set(r, auth_state_config(r)->forward->timeout_ms);
    *ret = f;
    return PROXY_SUSPEND;
}

static enum proxy_action fail(struct proxy_request *r, const char *error)
{
    struct str detail = {0};
    const char *text = "auth service unavailable";
    const struct str url =
        proxy_hidden_url(r, STR("/policies/auth/forward/url"), auth_state_config(r)->forward->url);
    if (!arena_printf(&r->down->arena, &detail, "%s: %s (%.*s)", text, error, STR_ARG(url)))
        detail.len = 0;
    return proxy_error_reject(r, PROXY_CODE_FORWARD_AUTH_UNAVAILABLE, text, detail);
}

/* Relays the auth service's redirect or rejection to the client. */
static enum proxy_action relay_response(struct proxy_request *r, const struct forward_auth *f)
{
    const uint16_t status = f->response.status;
    struct http_headers fields;
    if (r->grpc.kind != GRPC_NONE) {
        return proxy_error_fail(
            r, &(struct proxy_failure){.code = PROXY_CODE_FORWARD_AUTH_DENIED,
                                       .status = status >= 400 ? status : 0,
                                       .message = "auth service denied the request",
                                       .skip_error_handler = true});
    }
    if (!proxy_headers_local_response(r, status, &f->response.headers, &fields))
        return proxy_error_out_of_memory(r);
    return proxy_response_send_local(r, status, &fields, no_detail, buf_str(&f->body));
}

static bool copy_cookies(const struct forward_auth *f, struct arena *a, struct http_headers *fields)
{
    bool fits = true;
    for (uint32_t i = 0; fits && i < f->response.headers.n; i++) {
        const struct http_header *field = &f->response.headers.v[i];
        if (field->id == HTTP_HEADER_SET_COOKIE)
            fits = http_head_add(fields, a, field->name, field->value);
    }
    return fits;
}

static struct str sign_in_variable(const void *request, struct str name, const struct variable *v)
{
    const struct str value = request_variable_find(request, name, v);
    const bool is_path = v->id == VARIABLE_URI || v->id == VARIABLE_PATH;
    return is_path ? url_keep_local(value) : value;
}

/* Builds the sign-in URL, with the URL of the page as a parameter. */
static bool write_sign_in_url(struct proxy_request *r, const struct forward_auth *f,
                              struct str *ret)
{
    const struct forward_auth_config *policy = auth_state_config(r)->forward;
    const struct str target =
        policy->sign_in_is_relative ? url_keep_local(f->page_uri) : f->page_url;
    struct str url = policy->sign_in_url;
    if (policy->sign_in.n > 0 &&
        !policy_template_expand_as(&policy->sign_in, POLICY_TEMPLATE_TARGET, sign_in_variable, r,
                                   &r->down->arena, &url))
        return false;
    url = url_keep_local(url);
    *ret = url;
    if (policy->sign_in_param.len == 0)
        return true;
    struct buf b;
    buf_init(&b, url.len + policy->sign_in_param.len + 3 * target.len + sizeof("?="));
    const bool fits = buf_add(&b, url) &&
                      buf_add(&b, str_contains(url, STR("?")) ? STR("&") : STR("?")) &&
                      buf_add(&b, policy->sign_in_param) && buf_add(&b, STR("=")) &&
                      url_encode(&b, target) && arena_copy(&r->down->arena, buf_str(&b), ret);
    buf_finish(&b);
    return fits;
}

/* Keeps the cookies of the 401, which may clear an expired session. */
static enum proxy_action redirect_to_sign_in(struct proxy_request *r, const struct forward_auth *f)
{
    struct arena *a = &r->down->arena;
    struct http_headers own = {0};
    struct http_headers fields;
    struct str url;
    if (!write_sign_in_url(r, f, &url) || !http_head_add(&own, a, STR("Location"), url) ||
        !http_head_add(&own, a, STR("Cache-Control"), STR("no-store")) ||
        !copy_cookies(f, a, &own) || !proxy_headers_local_response(r, 302, &own, &fields))
        return proxy_error_out_of_memory(r);
    return proxy_response_send_local(r, 302, &fields, no_detail, no_detail);
}

static enum proxy_action check_response(struct proxy_request *r, struct forward_auth *f,
                                        struct policy_caller **caller)
{
    const uint16_t status = f->response.status;
    const char *error = f->error;
    if (!f->ended && error == NULL && !r->timer_fired)
        return PROXY_SUSPEND;
    if (error == NULL && !f->ended)
        error = "timed out";
    buffered_request_cancel(&f->subrequest);
    proxy_request_timer_clear(r);
    if (error != NULL)
        return fail(r, error);
    if (is_allowed(f)) {
        *caller = forward_auth_config_caller(auth_state_config(r)->forward, &f->response.headers,
                                             client_ip_address(r));
        return PROXY_NEXT;
    }
    if (status >= 500 || status < 300 || status == 304)
        return fail(r, "unexpected response status");
    const struct forward_auth_config *policy = auth_state_config(r)->forward;
    if (status == 401 && policy->sign_in_url.len > 0 && r->grpc.kind == GRPC_NONE &&
        (policy->signs_in_always || browser_request_is_navigation(r->down->request)))
        return redirect_to_sign_in(r, f);
    return relay_response(r, f);
}

static void release(struct forward_auth *f)
{
    if (f == NULL)
        return;
    buffered_request_cancel(&f->subrequest);
    buf_finish(&f->body);
}

/* --- the authenticator: its state is a pointer that is NULL until the request is sent --- */

static enum proxy_action authenticate(struct proxy_request *r,
                                      const struct auth_config_credential *credential, void *state)
{
    struct forward_auth **f = state;
    struct policy_caller *caller = NULL;
    (void)credential;
    if (*f == NULL)
        return send_request(r, f);
    const enum proxy_action action = check_response(r, *f, &caller);
    return action == PROXY_NEXT ? authenticator_admit(r, caller) : action;
}

static bool response_headers(const struct proxy_request *r, const void *state,
                             struct http_headers *fields)
{
    struct forward_auth *const *f = state;
    return *f == NULL || !is_allowed(*f) || copy_cookies(*f, &r->down->arena, fields);
}

static void finish(void *state)
{
    struct forward_auth **f = state;
    release(*f);
}

const struct authenticator forward_auth_authenticator = {
    .state_size = sizeof(struct forward_auth *),
    .authenticate = authenticate,
    .response_headers = response_headers,
    .finish = finish,
};
