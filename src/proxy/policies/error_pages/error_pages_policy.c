/* Error pages policy: replaces the body of an error (docs/internals/design/proxy.md).
 *
 * The error is a failure of the gateway, a fixed response without a body, or a chosen response of the
 * upstream. A page passes no route, so it cannot cause another error. Without a page, the client
 * gets JSON. */
#include <stdio.h>
#include <stdlib.h>

#include "config/model/policies/policies_fields.h"
#include "core/base/container.h"
#include "core/base/log.h"
#include "core/base/log_limit.h"
#include "core/base/mem.h"
#include "core/codec/http/accept.h"
#include "core/codec/http/status_filter.h"
#include "core/codec/json/json.h"
#include "proxy/policies/error_pages/error_pages_fetch.h"
#include "proxy/policies/error_pages/error_pages_template.h"
#include "proxy/policies/policy_table.h"
#include "proxy/policies/static/static_lookup.h"
#include "proxy/request/downstream/proxy_response.h"
#include "proxy/request/downstream/replaced_response.h"
#include "proxy/request/forward/proxy_headers.h"
#include "proxy/request/modules/base/module_error_format.h"
#include "proxy/request/modules/call/module_breaker.h"
#include "proxy/request/modules/next/module_next.h"
#include "proxy/request/modules/next/module_subrequest.h"
#include "proxy/request/proxy_error.h"
#include "proxy/request/proxy_policy.h"
#include "proxy/request/request_variable.h"

enum {
    FETCHES_MAX = 512, /* concurrent per worker, shared by the namespaces */
    BODY_MAX = 256 * 1024,
    STATUS_SIZE = 8,
};

#define HTML_TYPE STR("text/html; charset=utf-8")
#define JSON_TYPE STR("application/json")
#define PLAIN_JSON                                                                                 \
    STR("{\"error\":\"{error.message}\",\"status\":\"{error.status}\","                            \
        "\"request_id\":\"{request.id}\",\"code\":\"{error.code}\"}")

enum source { SOURCE_HTML, SOURCE_FILE, SOURCE_SERVICE, SOURCE_NONE };

/* The strings point into the section, unless noted. */
struct error_pages_config {
    const json_t *pages[SOURCE_NONE]; /* by status or class; may be NULL */
    struct static_config *files;      /* owned; NULL: no root */
    char *ns;                         /* owned */
    const char *service;
    json_t *service_headers; /* may be NULL */
    bool is_for_all_clients;
    struct buf json; /* empty: none */
    struct str upstream;
    uint64_t timeout_ms;
    struct log_limit warnings;
};

struct error_pages_request {
    struct proxy_request *r;
    enum proxy_step step; /* ERROR_PAGE, or FINAL_RESPONSE for the upstream's error */
    uint16_t status;
    char status_text[STATUS_SIZE];
    bool is_failure; /* the error is r->failure */
    bool is_for_middleware;
    bool has_timer;
    bool timed_out;
    struct http_headers headers; /* of the error, unless it is a failure */
    enum source source;          /* NONE: no page is awaited */
    struct str location;         /* of the page, in its root or service */
    struct timeout timer;
    struct static_lookup lookup;
    struct error_pages_fetch fetch;
};

static void *create(const json_t *section, const struct policy_scope *scope)
{
    struct error_pages_config *c = mem_alloc(sizeof(*c));
    const struct str root = policies_fields_string(section, "errorPages.root");
    const json_t *json = json_object_get(section, "json");
    c->pages[SOURCE_HTML] = json_object_get(section, "html");
    c->pages[SOURCE_FILE] = json_object_get(section, "files");
    c->pages[SOURCE_SERVICE] = json_object_get(section, "paths");
    c->files = root.len > 0 ? static_config_create_exact(root, scope->ns_name) : NULL;
    c->ns = mem_dup(scope->ns_name.p, scope->ns_name.len);
    c->service = policies_fields_string(section, "errorPages.service").p;
    c->service_headers = json_object_get(section, "serviceHeaders");
    c->is_for_all_clients = policies_fields_bool(section, "errorPages.allClients");
    c->upstream = policies_fields_string(section, "errorPages.upstream");
    c->timeout_ms = model_ns_to_ms(policies_fields_duration_ns(section, "errorPages.timeout"));
    buf_init(&c->json, BODY_MAX);
    if (json != NULL && !json_text_write(&c->json, json))
        buf_clear(&c->json);
    return c;
}

static void destroy(void *config)
{
    struct error_pages_config *c = config;
    if (c->files != NULL)
        static_config_destroy(c->files);
    buf_finish(&c->json);
    free(c->ns);
    free(c);
}

static bool uses(const void *config, enum policy_hook hook)
{
    const struct error_pages_config *c = config;
    return hook != POLICY_FINAL_RESPONSE || c->upstream.len > 0;
}

static struct error_pages_config *config_of(const struct proxy_request *r)
{
    return proxy_policy_config(r, POLICY_ID_ERROR_PAGES);
}

/* Ends the wait for a page, and releases it. */
static void finish(struct proxy_request *r, void *state)
{
    struct error_pages_request *s = state;
    if (s->has_timer)
        timeout_finish(&s->timer);
    if (s->source == SOURCE_FILE)
        static_lookup_release(r, &s->lookup);
    error_pages_fetch_finish(&s->fetch);
    s->has_timer = false;
    s->source = SOURCE_NONE;
}

/* --- the response --- */

static struct str path_of(const struct proxy_request *r)
{
    const struct str target = r->down->request->target;
    return str_slice(target, 0, str_index(target, '?', 0));
}

/* A page shows the URL as the client sent it, because the error may be that it is invalid. */
static struct str request_value(const void *request, struct str name, const struct variable *v)
{
    const struct proxy_request *r = request;
    (void)name;
    if (v->id == VARIABLE_HOST)
        return r->down->request->host;
    if (v->id == VARIABLE_URI)
        return r->down->request->target;
    return v->id == VARIABLE_PATH ? path_of(r) : request_variable_get(r, v);
}

static bool render(const struct error_pages_request *s, struct str text,
                   enum error_pages_format format, struct buf *out)
{
    struct proxy_request *r = s->r;
    const struct str standard = http_head_reason(s->status);
    const struct str reason = standard.len > 0 ? standard : STR("Error");
    const char *code = s->step == PROXY_FINAL_RESPONSE ? "upstream_status" : "policy_status";
    const struct error_pages_values values = {
        .error[ERROR_PAGES_VARIABLE_STATUS] = str_of(s->status_text),
        .error[ERROR_PAGES_VARIABLE_REASON] = reason,
        .error[ERROR_PAGES_VARIABLE_CODE] =
            str_of(s->is_failure ? proxy_error_code(&r->failure) : code),
        .error[ERROR_PAGES_VARIABLE_MESSAGE] = s->is_failure ? str_of(r->failure.message) : reason,
        .find = request_value,
        .user = r,
    };
    return error_pages_template_render(out, text, format, &values);
}

/* A page describes its own body, whatever the header rules say. */
static bool describe_body(struct proxy_request *r, struct http_headers *headers, struct str type)
{
    (void)http_head_remove_id(headers, HTTP_HEADER_CONTENT_ENCODING);
    return http_head_set(headers, &r->down->arena, STR("Content-Type"), type);
}

/* Leaves a failure to the proxy, which needs no memory for it. */
static enum proxy_action on_no_memory(const struct error_pages_request *s)
{
    return s->is_failure ? PROXY_NEXT : proxy_error_out_of_memory(s->r);
}

static enum proxy_action send_body(struct error_pages_request *s, struct str type, struct str body)
{
    struct proxy_request *r = s->r;
    struct http_headers own = s->headers;
    struct http_headers all;
    if (s->is_failure && !proxy_response_error_headers(r, &own))
        return on_no_memory(s);
    if (module_state_is_awaited(r)) {
        return describe_body(r, &own, type) ? proxy_response_from_gateway(r, s->status, &own, body)
                                            : on_no_memory(s);
    }
    const bool ok = s->is_failure ? proxy_headers_local_response(r, s->status, &own, &all)
                                  : proxy_headers_response(r, &own, r->response.head.version, &all);
    if (!ok || !describe_body(r, &all, type))
        return on_no_memory(s);
    const enum proxy_action action = proxy_response_send_local(r, s->status, &all, type, body);
    if (s->step == PROXY_FINAL_RESPONSE)
        module_breaker_on_response(r);
    return action;
}

/* The error format of a module is the one that its clients parse, so it takes precedence. */
static bool has_module_format(struct proxy_request *r)
{
    struct http_headers headers = {0};
    struct str body;
    return module_error_format_render(r, &headers, &body);
}

static enum proxy_action send_json(struct error_pages_request *s)
{
    const struct str own = buf_str(&config_of(s->r)->json);
    struct buf body;
    if (s->is_failure && (own.len == 0 || has_module_format(s->r)))
        return PROXY_NEXT;
    buf_init(&body, BODY_MAX);
    const enum proxy_action action =
        render(s, own.len > 0 ? own : PLAIN_JSON, ERROR_PAGES_JSON, &body)
            ? send_body(s, JSON_TYPE, buf_str(&body))
            : on_no_memory(s);
    buf_finish(&body);
    return action;
}

static enum proxy_action fall_back(struct error_pages_request *s, const char *why)
{
    struct error_pages_config *c = config_of(s->r);
    if (log_limit_allows(&c->warnings)) {
        log_warn("proxy",
                 "request %.*s: cannot use the error page %.*s for status %u in namespace %s: %s",
                 STR_ARG(s->r->id), STR_ARG(s->location), (unsigned)s->status, c->ns, why);
    }
    return send_json(s);
}

static enum proxy_action send_template(struct error_pages_request *s, struct str type,
                                       struct str text)
{
    struct buf body;
    buf_init(&body, BODY_MAX);
    const enum proxy_action action =
        render(s, text, ERROR_PAGES_HTML, &body)
            ? send_body(s, type, buf_str(&body))
            : fall_back(s, "it is larger than 256 KiB with its variables");
    buf_finish(&body);
    return action;
}

/* --- pages from files and services --- */

static enum proxy_action on_file(struct error_pages_request *s, enum static_lookup_status status)
{
    const struct static_file *f = s->lookup.file;
    switch (status) {
    case STATIC_LOOKUP_WAITING:
        return s->timed_out ? fall_back(s, "timed out") : PROXY_SUSPEND;
    case STATIC_LOOKUP_FOUND:
        return f->fd >= 0 ? fall_back(s, "it is larger than 128 KiB")
                          : send_template(s, HTML_TYPE, (struct str){f->data, (size_t)f->size});
    case STATIC_LOOKUP_MISSING:
        return fall_back(s, "the file does not exist");
    case STATIC_LOOKUP_FORBIDDEN:
        return fall_back(s, "the file is not readable");
    case STATIC_LOOKUP_FAILED:
        return fall_back(s, s->lookup.why);
    case STATIC_LOOKUP_NO_MEMORY:
        break;
    }
    return on_no_memory(s);
}

static enum proxy_action on_fetch(struct error_pages_request *s)
{
    const struct error_pages_fetch *f = &s->fetch;
    if (f->why != NULL)
        return fall_back(s, f->why);
    if (f->is_done && f->body.len == 0)
        return fall_back(s, "it is empty");
    if (f->is_done)
        return send_body(s, f->type.len > 0 ? f->type : HTML_TYPE, buf_str(&f->body));
    return s->timed_out ? fall_back(s, "timed out") : PROXY_SUSPEND;
}

static void on_timeout(struct timeout *t)
{
    struct error_pages_request *s = container_of(t, struct error_pages_request, timer);
    s->timed_out = true;
    loop_schedule(s->r->proxy->loop, &s->r->wake);
}

/* The schema allows only {error.status} in a location, and that needs no escaping. */
static bool set_location(struct error_pages_request *s, struct str pattern)
{
    struct buf text;
    buf_init(&text, POLICIES_STRING_MAX);
    const bool ok = render(s, pattern, ERROR_PAGES_HTML, &text) &&
                    arena_copy(&s->r->down->arena, buf_str(&text), &s->location);
    buf_finish(&text);
    return ok;
}

static enum proxy_action load(struct error_pages_request *s, enum source source, struct str pattern)
{
    struct proxy_request *r = s->r;
    const struct error_pages_config *c = config_of(r);
    if (!set_location(s, pattern))
        return on_no_memory(s);
    s->source = source;
    s->has_timer = true;
    timeout_init(&s->timer, r->proxy->loop, on_timeout);
    timeout_set(&s->timer, c->timeout_ms);
    proxy_request_deadline_clear(r);
    if (source == SOURCE_FILE) {
        s->lookup.name = str_skip(s->location, 1);
        return on_file(s, static_lookup_init(r, &s->lookup, c->files)
                              ? static_lookup_start(r, &s->lookup)
                              : STATIC_LOOKUP_FAILED);
    }
    const struct error_pages_fetch_request q = {.ns = c->ns,
                                                .service = c->service,
                                                .target = s->location,
                                                .status = s->status,
                                                .status_text = str_of(s->status_text),
                                                .path = path_of(r),
                                                .headers = c->service_headers,
                                                .passes_accept = c->is_for_all_clients};
    error_pages_fetch_start(&s->fetch, r, proxy_policy_worker(r->proxy, POLICY_ID_ERROR_PAGES), &q);
    return on_fetch(s);
}

/* --- the choice --- */

static bool gets_page(const struct proxy_request *r)
{
    const struct http_headers *headers =
        module_state_is_awaited(r) ? &r->headers : &r->down->request->headers;
    return config_of(r)->is_for_all_clients || accept_prefers(headers, STR("text/html"), JSON_TYPE);
}

/* gRPC has its own errors, and the modules that make subrequests read the original ones. */
static bool is_exempt(const struct proxy_request *r)
{
    const struct http_header *type =
        http_head_find(&r->down->request->headers, HTTP_HEADER_CONTENT_TYPE);
    struct str suffix;
    return module_subrequest_is_routed(r) ||
           (type != NULL && grpc_kind_of(type->value, &suffix) != GRPC_NONE);
}

/* A page for the status precedes one for its class. */
static enum proxy_action choose(struct error_pages_request *s)
{
    const struct error_pages_config *c = config_of(s->r);
    const char status_class[] = {s->status_text[0], 'x', 'x', '\0'};
    const char *const keys[] = {s->status_text, status_class};
    if (!gets_page(s->r))
        return send_json(s);
    for (size_t i = 0; i < ARRAY_LEN(keys); i++) {
        for (enum source source = SOURCE_HTML; source < SOURCE_NONE; source++) {
            const struct str page = json_text_member(c->pages[source], keys[i]);
            if (page.len > 0)
                return source == SOURCE_HTML ? send_template(s, HTML_TYPE, page)
                                             : load(s, source, page);
        }
    }
    return send_json(s);
}

static struct error_pages_request *create_state(struct proxy_request *r, uint16_t status)
{
    struct error_pages_request *s = proxy_policy_state(r, POLICY_ID_ERROR_PAGES);
    if (s != NULL)
        finish(r, s);
    else
        s = proxy_policy_state_create(r, POLICY_ID_ERROR_PAGES, sizeof(*s));
    if (s == NULL)
        return NULL;
    *s = (struct error_pages_request){.r = r,
                                      .step = r->step,
                                      .status = status,
                                      .is_for_middleware = module_state_is_awaited(r),
                                      .source = SOURCE_NONE};
    (void)snprintf(s->status_text, sizeof(s->status_text), "%u", (unsigned)status);
    return s;
}

/* Releases the page as soon as it is sent, because a slow client may keep the request. */
static enum proxy_action conclude(struct error_pages_request *s, enum proxy_action action)
{
    if (action != PROXY_SUSPEND)
        finish(s->r, s);
    return action;
}

static enum proxy_action resume(struct error_pages_request *s)
{
    return conclude(s, s->source == SOURCE_FILE ? on_file(s, static_lookup_resume(s->r, &s->lookup))
                                                : on_fetch(s));
}

static enum proxy_action send_empty(struct proxy_request *r)
{
    const struct http_headers own = r->response.head.headers;
    return proxy_response_from_gateway(r, r->response.head.status, &own, STR(""));
}

static enum proxy_action on_error(struct proxy_request *r, const void *config)
{
    struct error_pages_request *s = proxy_policy_state(r, POLICY_ID_ERROR_PAGES);
    const bool is_failure = r->failure.status != 0;
    const uint16_t status = is_failure ? r->failure.status : r->response.head.status;
    (void)config;
    if (s != NULL && s->is_for_middleware == module_state_is_awaited(r)) {
        /* A request gets one try, and its middleware another. It may fail again while it waits. */
        const bool is_same =
            s->step == r->step && s->is_failure == is_failure && s->status == status;
        return is_same && s->source != SOURCE_NONE ? resume(s) : conclude(s, PROXY_NEXT);
    }
    if (is_exempt(r))
        return is_failure ? PROXY_NEXT : send_empty(r);
    s = create_state(r, status);
    if (s == NULL)
        return is_failure ? PROXY_NEXT : proxy_error_out_of_memory(r);
    s->is_failure = is_failure;
    s->headers = r->response.head.headers;
    return conclude(s, choose(s));
}

static bool is_json(const struct http_headers *headers)
{
    const struct http_header *f = http_head_find(headers, HTTP_HEADER_CONTENT_TYPE);
    if (f == NULL)
        return false;
    const struct str type = str_trim(str_slice(f->value, 0, str_index(f->value, ';', 0)));
    return str_eq_nocase(type, JSON_TYPE) || str_ends_nocase(type, STR("+json"));
}

/* The upstream's rules for its own page would block the styles and scripts of ours. */
static void remove_page_headers(struct http_headers *headers)
{
    static const char *const names[] = {"Content-Disposition", "Content-Language",
                                        "Content-Location", "Content-Security-Policy",
                                        "Content-Security-Policy-Report-Only"};
    for (size_t i = 0; i < ARRAY_LEN(names); i++)
        (void)http_head_remove(headers, str_of(names[i]));
}

static enum proxy_action on_final_response(struct proxy_request *r, const void *config)
{
    const struct error_pages_config *c = config;
    const struct http_head *head = &r->response.head;
    struct error_pages_request *s = proxy_policy_state(r, POLICY_ID_ERROR_PAGES);
    if (s != NULL)
        return resume(s);
    if (head->status < 400 || !status_filter_matches(c->upstream, head->status) || is_exempt(r))
        return PROXY_NEXT;
    s = create_state(r, head->status);
    if (s == NULL)
        return proxy_error_out_of_memory(r);
    /* An API's own error tells its clients more than ours. */
    if (c->json.len == 0 && is_json(&head->headers) && !gets_page(r))
        return PROXY_NEXT;
    if (!replaced_response_begin(r, &s->headers))
        return proxy_error_out_of_memory(r);
    remove_page_headers(&s->headers);
    proxy_request_timer_clear(r);
    return conclude(s, choose(s));
}

static bool add_vary(const struct proxy_request *r, const void *config,
                     struct http_headers *headers)
{
    (void)config;
    return proxy_policy_state(r, POLICY_ID_ERROR_PAGES) == NULL ||
           http_head_add(headers, &r->down->arena, STR("Vary"), STR("Accept"));
}

static void *worker_create(void)
{
    struct fair_pool *fetches = mem_alloc(sizeof(*fetches));
    fair_pool_init(fetches, FETCHES_MAX);
    return fetches;
}

static void worker_destroy(void *state)
{
    fair_pool_finish(state);
    free(state);
}

const struct policy_type error_pages_policy = {
    .section = "errorPages",
    .is_stateless = true,
    .create = create,
    .destroy = destroy,
    .uses = uses,
    .worker_create = worker_create,
    .worker_destroy = worker_destroy,
    .finish = finish,
    .phases[POLICY_FINAL_RESPONSE] = on_final_response,
    .error_page = on_error,
    .response_headers = add_vary,
};
