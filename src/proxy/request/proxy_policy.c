#include "proxy/request/proxy_policy.h"

#include <assert.h>

#include "core/codec/url.h"
#include "core/io/memory_file.h"
#include "http/client_base/client_stream.h"
#include "proxy/catalog/catalog_lookup.h"
#include "proxy/catalog/catalog_route.h"
#include "proxy/request/client_ip.h"
#include "proxy/request/proxy_listener.h"

/* One policy of a route. */
struct entry {
    const struct policy_type *type;
    const void *config;
};

static struct entry next(const struct proxy_request *r, policy_mask *left)
{
    const unsigned id = policy_type_next(left);
    return (struct entry){r->policy->table->types[id], r->policy->configs[id]};
}

/* --- state --- */

void proxy_policy_start(struct proxy *p)
{
    p->policies = catalog_lookup_policy_table(p->catalog);
    assert(p->policies != NULL);
    for (unsigned id = 0; id < p->policies->count; id++) {
        if (p->policies->types[id]->worker_create != NULL)
            p->policy_slots[id] = p->policies->types[id]->worker_create();
    }
}

void proxy_policy_stop(struct proxy *p)
{
    for (unsigned id = p->policies->count; id-- > 0;) {
        if (p->policy_slots[id] != NULL)
            p->policies->types[id]->worker_destroy(p->policy_slots[id]);
        p->policy_slots[id] = NULL;
    }
}

void *proxy_policy_state_create(struct proxy_request *r, unsigned id, size_t size)
{
    struct arena *a = &r->down->arena;
    assert(r->policy != NULL && proxy_policy_state(r, id) == NULL);
    if (r->policy_slots == NULL)
        r->policy_slots = arena_alloc(a, r->policy->table->count * sizeof(*r->policy_slots));
    if (r->policy_slots == NULL)
        return NULL;
    r->policy_slots[id] = arena_alloc(a, size);
    return r->policy_slots[id];
}

void proxy_policy_finish(struct proxy_request *r)
{
    const struct policy_table *table = r->policy->table;
    for (unsigned id = 0; r->policy_slots != NULL && id < table->count; id++) {
        if (r->policy_slots[id] != NULL && table->types[id]->finish != NULL)
            table->types[id]->finish(r, r->policy_slots[id]);
    }
    caller_lease_end(&r->caller_lease);
    r->policy_slots = NULL;
    r->filters = NULL;
}

/* --- phases --- */

/* Returns the types that the current step must call: all of them, or the rest after a
 * suspension. */
static policy_mask resume(struct proxy_request *r, policy_mask all)
{
    const policy_mask suspended = r->suspended_policies;
    r->suspended_policies = 0;
    return suspended != 0 && r->suspended_step == r->step ? suspended : all;
}

/* Records where a suspended step resumes. left begins with the type of the interrupting hook. */
static enum proxy_action interrupt(struct proxy_request *r, enum proxy_action action,
                                   policy_mask left)
{
    if (action == PROXY_SUSPEND) {
        r->suspended_policies = left;
        r->suspended_step = r->step;
    } else {
        r->deciding_policy = (uint8_t)(policy_type_next(&left) + 1);
    }
    return action;
}

static enum proxy_action run_phase(struct proxy_request *r, enum policy_hook phase,
                                   policy_mask left)
{
    while (left != 0) {
        const policy_mask before = left;
        const struct entry e = next(r, &left);
        const enum proxy_action action = e.type->phases[phase](r, e.config);
        if (action != PROXY_NEXT)
            return interrupt(r, action, before);
    }
    return PROXY_NEXT;
}

static enum policy_hook phase_of(const struct proxy_request *r)
{
    static const enum policy_hook phases[PROXY_STEP_COUNT] = {
        [PROXY_ACCESS] = POLICY_ACCESS,
        [PROXY_EARLY_RESPONSE] = POLICY_EARLY_RESPONSE,
        [PROXY_AUTHENTICATE] = POLICY_AUTHENTICATE,
        [PROXY_SELECT_SERVICE] = POLICY_SELECT_SERVICE,
        [PROXY_AUTH_HEADERS] = POLICY_AUTH_HEADERS,
        [PROXY_CONTENT] = POLICY_CONTENT,
        [PROXY_REWRITE] = POLICY_REWRITE,
        [PROXY_REQUEST_HEADERS] = POLICY_REQUEST_HEADERS,
        [PROXY_BEFORE_UPSTREAM] = POLICY_BEFORE_UPSTREAM,
        [PROXY_BEFORE_ATTEMPT] = POLICY_BEFORE_ATTEMPT,
        [PROXY_UPSTREAM_RESPONSE] = POLICY_UPSTREAM_RESPONSE,
        [PROXY_FINAL_RESPONSE] = POLICY_FINAL_RESPONSE,
    };
    return phases[r->step];
}

enum proxy_action proxy_policy_step(struct proxy_request *r)
{
    const enum policy_hook phase = phase_of(r);
    return run_phase(r, phase, resume(r, r->policy->hooks[phase]));
}

enum proxy_action proxy_policy_observed_step(struct proxy_request *r)
{
    const enum policy_hook phase = phase_of(r);
    for (policy_mask left = resume(r, r->policy->hooks[phase]); left != 0;) {
        const policy_mask before = left;
        const struct entry e = next(r, &left);
        const enum proxy_action action = e.type->phases[phase](r, e.config);
        if (r->observer != NULL)
            r->observer->policy(r, e.type, action);
        if (action != PROXY_NEXT)
            return interrupt(r, action, before);
    }
    return PROXY_NEXT;
}

enum proxy_action proxy_policy_run(struct proxy_request *r, enum policy_hook phase)
{
    const enum proxy_action action = run_phase(r, phase, r->policy->hooks[phase]);
    assert(action != PROXY_SUSPEND);
    return action;
}

/* --- before routing --- */

enum proxy_action proxy_policy_before_route(struct proxy_request *r)
{
    if (r->namespace_policies == 0)
        r->namespace_policies = r->ns->reserved.types;
    for (policy_mask left = resume(r, r->namespace_policies); left != 0;) {
        const policy_mask before = left;
        const struct policy_type *t = r->proxy->policies->types[policy_type_next(&left)];
        const enum proxy_action action = t->before_route(r);
        if (action != PROXY_NEXT)
            return interrupt(r, action, before);
    }
    return PROXY_NEXT;
}

bool proxy_policy_strip_headers(const struct proxy_request *r, struct http_headers *headers)
{
    for (policy_mask left = r->namespace_policies; left != 0;) {
        const struct policy_type *t = r->proxy->policies->types[policy_type_next(&left)];
        if (t->strip_headers != NULL && !t->strip_headers(r, headers))
            return false;
    }
    return true;
}

static struct policy *policy_at(const struct proxy_request *r, struct catalog_namespace *ns,
                                struct str path)
{
    const struct http_head *head = r->down->request;
    const struct router_request request = {.head = head,
                                           .method = head->method,
                                           .path = path,
                                           .client = client_ip_address(r),
                                           .claims = r->claims};
    struct router_match m __attribute__((uninitialized));
    if (router_select(ns->router, &request, &m) == ROUTER_FOUND)
        return catalog_route_policy(m.target);
    return NULL;
}

static bool needs_error_headers(const struct proxy_request *r)
{
    const struct policy_table *table = r->proxy->policies;
    for (unsigned id = 0; id < table->count; id++) {
        const struct policy_type *t = table->types[id];
        if (t->needs_error_headers != NULL && t->needs_error_headers(r->down->request))
            return true;
    }
    return false;
}

void proxy_policy_find(struct proxy_request *r)
{
    const struct http_head *head = r->down->request;
    struct str raw;
    struct str path;
    struct str query;
    bool has_query = false;
    if (r->policy != NULL || r->route != NULL)
        return;
    const bool needs_headers = needs_error_headers(r);
    if (!needs_headers &&
        (r->failure.code == PROXY_CODE_NO_NAMESPACE || r->failure.code == PROXY_CODE_NO_ROUTE))
        return;
    struct catalog_namespace *ns = proxy_listener_namespace(r);
    if (ns == NULL)
        return;
    url_split_target(head->target, &raw, &query, &has_query);
    struct policy *p = NULL;
    const unsigned flags = r->proxy->options.path_flags;
    if (url_path_normalize(raw, flags, &r->down->arena, &path) == URL_PATH_OK)
        p = policy_at(r, ns, path);
    p = p != NULL ? p : ns->policy;
    if (needs_headers || policy_has(p, POLICY_ERROR_PAGE))
        r->policy = policy_ref(p);
}

/* --- the other hooks --- */

void proxy_policy_request_sent(struct proxy_request *r)
{
    for (policy_mask left = r->policy->hooks[POLICY_REQUEST_SENT]; left != 0;) {
        const struct entry e = next(r, &left);
        e.type->request_sent(r, e.config);
    }
}

bool proxy_policy_upstream_error(struct proxy_request *r)
{
    for (policy_mask left = r->policy->hooks[POLICY_UPSTREAM_ERROR]; left != 0;) {
        const struct entry e = next(r, &left);
        if (e.type->upstream_error(r, e.config))
            return true;
    }
    return false;
}

enum proxy_action proxy_policy_error_page(struct proxy_request *r)
{
    enum proxy_action action = PROXY_NEXT;
    for (policy_mask left = r->policy->hooks[POLICY_ERROR_PAGE];
         left != 0 && action == PROXY_NEXT;) {
        const struct entry e = next(r, &left);
        action = e.type->error_page(r, e.config);
    }
    return action;
}

/* A continuation leaves the headers to its parent, except for those that depend on its own state. */
static policy_mask response_header_types(const struct proxy_request *r)
{
    policy_mask types = r->policy->hooks[POLICY_RESPONSE_HEADERS];
    for (policy_mask left = r->is_continuation ? types : 0; left != 0;) {
        const unsigned id = policy_type_next(&left);
        if (proxy_policy_state(r, id) == NULL)
            types &= ~((policy_mask)1 << id);
    }
    return types;
}

static bool observe_response_headers(const struct proxy_request *r, struct http_headers *headers)
{
    r->observer->response_headers(r, NULL, headers);
    for (policy_mask left = response_header_types(r); left != 0;) {
        const struct entry e = next(r, &left);
        if (!e.type->response_headers(r, e.config, headers))
            return false;
        r->observer->response_headers(r, e.type, headers);
    }
    return true;
}

bool proxy_policy_response_headers(const struct proxy_request *r, struct http_headers *headers)
{
    if (r->observer != NULL)
        return observe_response_headers(r, headers);
    for (policy_mask left = response_header_types(r); left != 0;) {
        const struct entry e = next(r, &left);
        if (!e.type->response_headers(r, e.config, headers))
            return false;
    }
    return true;
}

static bool start_filters(struct proxy_request *r, struct http_head *head)
{
    for (policy_mask left = r->policy->hooks[POLICY_RESPONSE_BODY]; left != 0;) {
        const struct entry e = next(r, &left);
        if (!e.type->response_body(r, e.config, head))
            return false;
    }
    return true;
}

/* Tunnels and the event streams of GET requests have no end, and their clients reconnect. */
static void track_stream(struct proxy_request *r, const struct http_head *head)
{
    struct proxy *p = r->proxy;
    const bool reconnects = head->status == 101 || (str_eq(r->down->request->method, STR("GET")) &&
                                                    client_stream_is_events(head));
    if (!reconnects || r->subrequest != NULL || r->is_inner || ilist_linked(&r->stream_node))
        return;
    ilist_push(&p->streams, &r->stream_node);
    if (p->ends_streams)
        loop_schedule(p->loop, &p->end_streams);
}

bool proxy_policy_send_head(struct proxy_request *r, struct http_head *head)
{
    if (head->content_length == HTTP_LENGTH_UNKNOWN || head->status == 101)
        track_stream(r, head);
    if (head->content_length == HTTP_LENGTH_UNKNOWN) /* or'ed with 1, because 0 means none */
        r->times.stream_ns = (proxy_request_now(r) - r->times.begin_ns) | 1;
    if (r->policy != NULL && !r->is_continuation && !start_filters(r, head))
        return false;
    exchange_send_head(r->down, head);
    return true;
}

void proxy_policy_add_filter(struct proxy_request *r, struct proxy_filter *f)
{
    struct proxy_filter **end = &r->filters;
    while (*end != NULL)
        end = &(*end)->next;
    f->next = NULL;
    *end = f;
}

size_t proxy_policy_send_file(struct proxy_request *r, const struct memory_file *file,
                              struct str data)
{
    enum { WORTHWHILE = 32 * 1024 };
    if (file == NULL || file->fd < 0 || data.len < WORTHWHILE || r->filters != NULL ||
        r->grpc.kind != GRPC_NONE)
        return 0;
    assert(data.p >= file->data && data.p + data.len <= file->data + file->len);
    return exchange_send_file(r->down, file->fd, (uint64_t)(data.p - file->data), data.len);
}

bool proxy_policy_owns(const struct proxy_request *r, enum policy_hook hook, struct str name)
{
    for (policy_mask left = r->policy->hooks[POLICY_OWNS_HEADER] & r->policy->hooks[hook];
         left != 0;) {
        const struct entry e = next(r, &left);
        if (e.type->owns_header(e.config, name))
            return true;
    }
    return false;
}

bool proxy_policy_caller_key(const struct proxy_request *r, policy_key_fn add, void *key)
{
    for (policy_mask left = r->policy->hooks[POLICY_CALLER_KEY]; left != 0;) {
        const struct entry e = next(r, &left);
        if (!e.type->caller_key(r, e.config, add, key))
            return false;
    }
    return true;
}

struct str proxy_policy_mask_url(const struct proxy_request *r, struct str url)
{
    for (policy_mask left = r->policy->hooks[POLICY_MASK_URL]; left != 0;) {
        const struct entry e = next(r, &left);
        url = e.type->mask_url(e.config, url, &r->down->arena);
    }
    return url;
}

void proxy_policy_log(const struct proxy_request *r, struct access_record *record)
{
    for (policy_mask left = r->policy->hooks[POLICY_LOG]; left != 0;)
        next(r, &left).type->log(r, record);
}

void proxy_policy_restart(struct proxy_request *r)
{
    policy_mask later = 0;
    for (enum policy_hook phase = POLICY_CONTENT; phase < POLICY_PHASE_COUNT; phase++)
        later |= r->policy->hooks[phase];
    while (later != 0) {
        const unsigned id = policy_type_next(&later);
        const struct policy_type *t = r->policy->table->types[id];
        void *state = proxy_policy_state(r, id);
        if (state == NULL)
            continue;
        if (t->finish != NULL)
            t->finish(r, state);
        r->policy_slots[id] = NULL;
    }
}
