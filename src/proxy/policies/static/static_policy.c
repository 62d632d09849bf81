/* Static policy: serves files (docs/internals/design/static-files-and-caching.md).
 *
 * A request looks for its file, and then for the fallback: first in the cache, then on a thread.
 * If it finds neither, the route's service or requestHandler gets it. */
#include <inttypes.h>

#include "config/model/model.h"
#include "config/model/policies/guard_settings.h"
#include "config/model/routes/maintenance_route.h"
#include "core/base/log.h"
#include "core/codec/url.h"
#include "core/codec/url_path.h"
#include "proxy/catalog/catalog.h"
#include "proxy/catalog/catalog_route.h"
#include "proxy/policies/policy_table.h"
#include "proxy/policies/static/static_accel.h"
#include "proxy/policies/static/static_guard.h"
#include "proxy/policies/static/static_lookup.h"
#include "proxy/policies/static/static_path.h"
#include "proxy/policies/static/static_response.h"
#include "proxy/policies/static/static_types.h"
#include "proxy/policies/static/static_worker.h"
#include "proxy/request/client_ip.h"
#include "proxy/request/forward/proxy_headers.h"
#include "proxy/request/proxy_ambiguity.h"
#include "proxy/request/proxy_error.h"
#include "proxy/request/proxy_listener.h"
#include "proxy/request/proxy_policy.h"

/* References to the maintenance route and its policies; or NULL. */
struct static_page_owner {
    struct catalog_route *route;
    struct policy *policy;
};

struct static_request {
    struct static_lookup lookup;
    struct static_response response; /* its file is NULL during the search */
    struct static_page_owner page;
    struct str rewritten;    /* the path, if a policy or module changed it */
    struct str merged;       /* the URL without repeated slashes, if the client must request that */
    bool is_renamed;         /* a policy or module changed the last segment of the path */
    bool awaits_maintenance; /* the lookup is for the maintenance page */
    bool starts_over;        /* the search needs another round, for another name or encoding */
};

static const struct str no_detail;

static void *create(const json_t *section, const struct policy_scope *scope)
{
    struct static_config *c = static_config_create(section, scope->ns_name);
    if (scope->route != NULL && c->maintenance.files == NULL)
        c->maintenance.route = maintenance_route_name(scope->route);
    return c;
}

static void destroy(void *config)
{
    static_config_destroy(config);
}

static void finish(struct proxy_request *r, void *state)
{
    struct static_request *s = state;
    static_lookup_release(r, &s->lookup);
    static_job_release(s->response.job);
    policy_unref(s->page.policy);
    catalog_route_unref(s->page.route);
}

static bool has_other_handler(const struct proxy_request *r)
{
    return r->service != NULL || proxy_request_has_function(r, SCRIPT_REQUEST_HANDLER);
}

static enum proxy_action give_up(struct proxy_request *r, const struct static_request *s)
{
    proxy_request_count(r, PROXY_COUNTER_STATIC_NOT_FOUND);
    if (has_other_handler(r))
        return PROXY_NEXT;
    if (s->merged.len > 0)
        return static_response_redirect(r, 301, s->merged, "");
    return proxy_error_reject(r, PROXY_CODE_FILE_NOT_FOUND, "file not found", no_detail);
}

/* --- a file was found --- */

/* Returns true if the path leads to the request's route. */
static bool has_same_route(const struct proxy_request *r, struct str path)
{
    const struct http_head *head = r->down->request;
    const struct catalog_namespace *ns = proxy_listener_namespace(r);
    const struct router_request request = {.head = head,
                                           .method = head->method,
                                           .path = path,
                                           .client = client_ip_address(r),
                                           .claims = r->claims};
    struct router_match m;
    return ns != NULL && router_select(ns->router, &request, &m) == ROUTER_FOUND &&
           m.target == r->route;
}

/* Redirects to the URL that the file should have. Another route may guard "/@admin/" from a request
 * for "/%40admin/", and the relative links of an index need a trailing slash. */
static enum proxy_action check_url(struct proxy_request *r, const struct static_request *s)
{
    struct str plain;
    if (s->response.is_fallback)
        return PROXY_NEXT;
    if (s->merged.len > 0)
        return static_response_redirect(r, 301, s->merged, "");
    if (!static_path_plain_form(r->path, &r->down->arena, &plain))
        return proxy_error_out_of_memory(r);
    if (plain.len != r->path.len && !has_same_route(r, plain))
        return static_response_redirect(r, 301, plain, "");
    if (s->response.file->index != NULL && !s->is_renamed && !str_ends(r->path, STR("/")))
        return static_response_redirect(r, 301, r->path, "/");
    return PROXY_NEXT;
}

static void release_file(struct proxy_request *r, struct static_request *s)
{
    static_lookup_release(r, &s->lookup);
    s->response.file = NULL;
}

/* Searches again without the encoding of the file. */
static enum proxy_action skip_variant(struct proxy_request *r, struct static_request *s)
{
    const struct static_file_encodings tried = s->lookup.encodings;
    size_t n = 0;
    s->lookup.encodings = (struct static_file_encodings){0};
    for (size_t i = 0; i < ARRAY_LEN(tried.v); i++) {
        if (tried.v[i] != s->response.file->encoding)
            s->lookup.encodings.v[n++] = tried.v[i];
    }
    release_file(r, s);
    s->starts_over = true;
    return PROXY_NEXT;
}

/* Only the route that guards a file serves it. A client that is redirected there meets its guards. */
static enum proxy_action send_unless_guarded(struct proxy_request *r, struct static_request *s)
{
    const struct static_guard_query query = {
        .rewritten = s->rewritten,
        .name = s->lookup.name,
        .extension_len = static_config_extension_length(s->response.config, s->lookup.name),
        .is_fallback = s->response.is_fallback,
        .file = s->response.file};
    struct str url;
    switch (static_guard_check(r, &query, &url)) {
    case STATIC_GUARD_OPEN:
        break;
    case STATIC_GUARD_SUBSTITUTE:
        if (!query.is_fallback || s->response.config->fallback_status == 200)
            return static_response_redirect(r, 302, url, "");
        release_file(r, s);
        return give_up(r, s);
    case STATIC_GUARD_VARIANT:
        return skip_variant(r, s);
    case STATIC_GUARD_ALIAS:
        return proxy_error_reject(r, PROXY_CODE_FILE_FORBIDDEN,
                                  "file is guarded under another name", no_detail);
    case STATIC_GUARD_NO_MEMORY:
        return proxy_error_out_of_memory(r);
    }
    const enum proxy_action action = static_response_begin(r, &s->response);
    return action == PROXY_NEXT ? static_response_send(r, &s->response) : action;
}

static enum proxy_action serve(struct proxy_request *r, struct static_request *s,
                               struct static_file *f)
{
    s->response.file = f;
    const enum proxy_action action = check_url(r, s);
    return action == PROXY_NEXT ? send_unless_guarded(r, s) : action;
}

/* --- the search --- */

static bool accepts_html(const struct proxy_request *r, struct static_request *s)
{
    const struct http_header *accept =
        http_head_find_name(static_response_request(r), STR("Accept"));
    s->response.varies_by_accept = true;
    return accept != NULL && str_contains(accept->value, STR("text/html"));
}

/* A missing script or image must not get the page of a single-page application with status 200. A
 * browser that navigates to such a path asks for HTML. Clients of well-known URIs (RFC 8615) take
 * any 200 for the document. */
static bool wants_fallback(const struct proxy_request *r, struct static_request *s)
{
    const struct static_config *c = s->response.config;
    if (c->fallback.len == 0 || s->response.is_fallback)
        return false;
    if (c->fallback_status != 200)
        return true;
    if (str_starts(r->path, STR("/.well-known/")) ||
        str_starts(s->lookup.name, STR(".well-known/")))
        return false;
    const struct str type = static_types_find(c->types, s->lookup.name);
    return type.len == 0 || static_types_is_html(type) || accepts_html(r, s);
}

static enum proxy_action on_missing(struct proxy_request *r, struct static_request *s)
{
    if (!wants_fallback(r, s))
        return give_up(r, s);
    s->response.is_fallback = true;
    s->lookup.name = s->response.config->fallback;
    s->starts_over = true;
    return PROXY_NEXT;
}

static void explain_link(const struct proxy_request *r, const struct static_file_link *link)
{
    struct static_config *c = proxy_policy_config(r, POLICY_ID_STATIC);
    struct str fix = STR("replace it with a copy of the file");
    if (link == NULL || !log_limit_allows(&c->link_warnings))
        return;
    if (link->is_directory &&
        !arena_printf(&r->down->arena, &fix,
                      "to serve it, add this path to the site: %.*s/%s/**: %s",
                      STR_ARG(url_path_trim_slash(r->stripped_prefix)), link->name, link->target))
        return;
    log_warn("proxy",
             "route %s/%s: the symlink %.*s/%s is not followed, because it leaves the folder; %.*s",
             r->route->model->ns, r->route->model->name, STR_ARG(c->root), link->name, (int)fix.len,
             fix.p);
}

static enum proxy_action on_lookup(struct proxy_request *r, struct static_request *s,
                                   enum static_lookup_status status)
{
    if (status == STATIC_LOOKUP_FOUND)
        return serve(r, s, s->lookup.file);
    if (status != STATIC_LOOKUP_MISSING)
        return static_lookup_reject(r, &s->lookup, status);
    explain_link(r, s->lookup.link);
    return on_missing(r, s);
}

static enum proxy_action look_up(struct proxy_request *r, struct static_request *s)
{
    return on_lookup(r, s, static_lookup_start(r, &s->lookup));
}

/* --- the start of a request --- */

/* Applies the rewrite policy to a copy of the path, because it runs again if a service gets the
 * request. */
static enum proxy_action rewritten_path(struct proxy_request *r, struct str *ret)
{
    const struct str path = r->upstream_path;
    const struct str query = r->query;
    const struct str host = r->upstream_host;
    const bool has_query = r->has_query;
    const struct str stripped_prefix = r->stripped_prefix;
    const uint16_t added_prefix_len = r->added_prefix_len;
    const enum proxy_action action = proxy_policy_run(r, POLICY_REWRITE);
    *ret = r->upstream_path;
    r->upstream_path = path;
    r->query = query;
    r->upstream_host = host;
    r->has_query = has_query;
    r->stripped_prefix = stripped_prefix;
    r->added_prefix_len = added_prefix_len;
    return action;
}

static struct str last_segment(struct str path)
{
    const size_t at = str_after_last(path, '/');
    return str_skip(path, at);
}

/* A module or an auth service may have admitted the request by the spelling of its path. */
static bool may_depend_on_spelling(const struct proxy_request *r)
{
    return r->subrequest != NULL || r->is_continuation || r->segment != NULL ||
           !catalog_route_is_current(r->route) ||
           guard_settings_any((struct guard_settings){r->route->model, r->route->ns});
}

/* Merges the repeated slashes of *path, unless another route guards the result. The file is sent
 * only if the merged URL would surely get it too. Returns false without memory. */
static bool merge_slashes(struct proxy_request *r, struct static_request *s, struct str *path)
{
    const unsigned flags = URL_PATH_MERGE_SLASHES | URL_PATH_BACKSLASH | URL_PATH_KEEP_DOTS;
    struct arena *a = &r->down->arena;
    struct str url;
    struct str merged;
    if (url_path_normalize(r->path, flags, a, &url) != URL_PATH_OK ||
        !static_path_plain_form(url, a, &url))
        return false;
    if (proxy_ambiguity_is_guarded(r, url) ||
        url_path_normalize(*path, flags, a, &merged) != URL_PATH_OK)
        return true;
    if (s->rewritten.len > 0 || may_depend_on_spelling(r) || !has_same_route(r, url))
        s->merged = url;
    *path = merged;
    return true;
}

static enum proxy_action search(struct proxy_request *r, struct static_request *s)
{
    const struct static_config *c = s->response.config;
    const struct http_headers *headers = static_response_request(r);
    struct str path;
    const enum proxy_action action = rewritten_path(r, &path);
    if (action != PROXY_NEXT)
        return action;
    const bool is_rewritten =
        (r->script != NULL && r->script->path_written) || !str_eq(path, r->upstream_path);
    if (is_rewritten)
        s->rewritten = path;
    s->is_renamed = is_rewritten && !str_eq(last_segment(path), last_segment(r->path));
    if (str_contains(r->path, STR("//")) && str_contains(path, STR("//")) &&
        !merge_slashes(r, s, &path))
        return proxy_error_out_of_memory(r);
    /* Ranges refer to the file itself. */
    if (c->encodings.v[0] != NULL && http_head_find_name(headers, STR("Range")) == NULL)
        s->lookup.encodings = static_config_negotiate(c, headers);
    switch (static_path_to_name(path, &r->down->arena, &s->lookup.name)) {
    case STATIC_PATH_OK:
        return look_up(r, s);
    case STATIC_PATH_NO_FILE:
        return on_missing(r, s);
    case STATIC_PATH_HIDDEN: /* may be a deep link, such as /repo/blob/.gitignore */
        return c->fallback.len > 0 && accepts_html(r, s) ? on_missing(r, s) : give_up(r, s);
    case STATIC_PATH_NO_MEMORY:
        break;
    }
    return proxy_error_out_of_memory(r);
}

/* Returns NULL without memory. */
static struct static_request *state_of(struct proxy_request *r)
{
    struct static_request *s = proxy_policy_state(r, POLICY_ID_STATIC);
    return s != NULL ? s : proxy_policy_state_create(r, POLICY_ID_STATIC, sizeof(*s));
}

static enum proxy_action begin(struct proxy_request *r)
{
    const struct http_head *head = r->down->request;
    struct static_config *c = proxy_policy_config(r, POLICY_ID_STATIC);
    const bool is_read = str_eq(head->method, STR("GET")) || str_eq(head->method, STR("HEAD"));
    const bool is_websocket = str_eq_nocase(head->upgrade, STR("websocket"));
    if (c->accel_count > 0)
        static_accel_strip_request(r);
    if (c->root.p == NULL)
        return PROXY_NEXT;
    if ((!is_read || is_websocket) && has_other_handler(r))
        return PROXY_NEXT;
    if (!is_read) {
        const enum proxy_action action = proxy_error_reject(
            r, PROXY_CODE_METHOD_NOT_ALLOWED, "method is not allowed for files", no_detail);
        r->failure.allow = STR("GET, HEAD");
        return action;
    }
    struct static_request *s = state_of(r);
    if (s == NULL || (r->script != NULL && !proxy_headers_adapt_for_modules(r)))
        return proxy_error_out_of_memory(r);
    s->response.config = c;
    if (!static_lookup_init(r, &s->lookup, c))
        return static_lookup_reject(r, &s->lookup, STATIC_LOOKUP_FAILED);
    return search(r, s);
}

static enum proxy_action on_maintenance_lookup(struct proxy_request *r,
                                               struct static_config_maintenance *m,
                                               struct static_lookup *l, struct static_response *s,
                                               enum static_lookup_status status)
{
    if (status == STATIC_LOOKUP_MISSING || l->lacks_root) {
        m->absent_until_ms = loop_now_ms(r->proxy->loop) + m->files->revalidate_ms;
        static_lookup_release(r, l);
        *l = (struct static_lookup){0};
        return PROXY_NEXT;
    }
    if (status == STATIC_LOOKUP_FORBIDDEN) {
        l->why = "the maintenance page is not readable";
        status = STATIC_LOOKUP_FAILED;
    }
    if (status != STATIC_LOOKUP_FOUND)
        return static_lookup_reject(r, l, status);
    s->config = m->files;
    s->file = l->file;
    s->is_fallback = true;
    const enum proxy_action action = static_response_begin(r, s);
    return action == PROXY_NEXT ? static_response_send(r, s) : action;
}

/* While the maintenance page exists, every request gets it with status 503. Returns PROXY_NEXT if
 * there is none, and leaves l and s ready for another search. */
static enum proxy_action begin_maintenance(struct proxy_request *r,
                                           struct static_config_maintenance *m,
                                           struct static_lookup *l, struct static_response *s)
{
    if (loop_now_ms(r->proxy->loop) < m->absent_until_ms)
        return PROXY_NEXT;
    l->name = m->files->fallback;
    return on_maintenance_lookup(r, m, l, s,
                                 static_lookup_init(r, l, m->files) ? static_lookup_start(r, l)
                                                                    : STATIC_LOOKUP_FAILED);
}

static enum proxy_action resume_maintenance(struct proxy_request *r,
                                            struct static_config_maintenance *m,
                                            struct static_lookup *l, struct static_response *s)
{
    return on_maintenance_lookup(r, m, l, s, static_lookup_resume(r, l));
}

/* Returns the route's own page, or else that of its maintenance route; or NULL. */
static struct static_config_maintenance *find_page(struct proxy_request *r,
                                                   struct static_request *s,
                                                   struct static_config *c)
{
    if (c->maintenance.files != NULL)
        return &c->maintenance;
    if (s->page.route == NULL) {
        struct catalog_route *owner =
            catalog_find_route(r->proxy->catalog, str_of(c->ns), c->maintenance.route);
        if (owner == NULL)
            return NULL;
        s->page = (struct static_page_owner){catalog_route_ref(owner),
                                             policy_ref(catalog_route_policy(owner))};
    }
    c = s->page.policy != NULL ? s->page.policy->configs[POLICY_ID_STATIC] : NULL;
    return c != NULL && c->maintenance.files != NULL ? &c->maintenance : NULL;
}

static enum proxy_action begin_unless_maintenance(struct proxy_request *r)
{
    struct static_config *c = proxy_policy_config(r, POLICY_ID_STATIC);
    if (c->maintenance.files == NULL && c->maintenance.route.len == 0)
        return begin(r);
    struct static_request *s = state_of(r);
    if (s == NULL)
        return proxy_error_out_of_memory(r);
    struct static_config_maintenance *m = find_page(r, s, c);
    if (m == NULL)
        return begin(r);
    const enum proxy_action action = s->awaits_maintenance
                                         ? resume_maintenance(r, m, &s->lookup, &s->response)
                                         : begin_maintenance(r, m, &s->lookup, &s->response);
    s->awaits_maintenance = action != PROXY_NEXT;
    return s->awaits_maintenance ? action : begin(r);
}

static enum proxy_action on_content(struct proxy_request *r, const void *config)
{
    struct static_request *s = proxy_policy_state(r, POLICY_ID_STATIC);
    (void)config;
    if (s != NULL && s->response.file != NULL)
        return static_response_send(r, &s->response);
    enum proxy_action action = s == NULL || s->awaits_maintenance
                                   ? begin_unless_maintenance(r)
                                   : on_lookup(r, s, static_lookup_resume(r, &s->lookup));
    s = proxy_policy_state(r, POLICY_ID_STATIC);
    while (s != NULL && s->starts_over) {
        s->starts_over = false;
        action = look_up(r, s);
    }
    return action;
}

/* The search for a public file is over, so the upstream's file takes over its state. */
static enum proxy_action on_final_response(struct proxy_request *r, const void *config)
{
    struct static_request *s = proxy_policy_state(r, POLICY_ID_STATIC);
    if (s != NULL && s->response.upstream_headers != NULL)
        return static_accel_resume(r, &s->lookup, &s->response);
    if (!static_accel_is_requested(r))
        return PROXY_NEXT;
    s = state_of(r);
    if (s == NULL)
        return proxy_error_out_of_memory(r);
    static_lookup_release(r, &s->lookup);
    *s = (struct static_request){.page = s->page};
    return static_accel_begin(r, config, &s->lookup, &s->response);
}

static bool uses(const void *config, enum policy_hook hook)
{
    const struct static_config *c = config;
    return hook != POLICY_FINAL_RESPONSE || c->accel_count > 0;
}

/* A 416 tells the size of the file (RFC 9110 section 15.5.17). */
static bool add_file_size(const struct proxy_request *r, const void *config,
                          struct http_headers *headers)
{
    const struct static_request *s = proxy_policy_state(r, POLICY_ID_STATIC);
    struct arena *a = &r->down->arena;
    struct str value;
    (void)config;
    return r->failure.code != PROXY_CODE_RANGE_NOT_SATISFIABLE || r->response.head_status != 416 ||
           (arena_printf(a, &value, "bytes */%" PRIu64, s->response.file->size) &&
            http_head_add(headers, a, STR("Content-Range"), value));
}

const struct policy_type static_policy = {
    .section = "static",
    .create = create,
    .destroy = destroy,
    .uses = uses,
    .worker_create = static_worker_create,
    .worker_destroy = static_worker_destroy,
    .finish = finish,
    .phases[POLICY_CONTENT] = on_content,
    .phases[POLICY_FINAL_RESPONSE] = on_final_response,
    .response_headers = add_file_size,
};
