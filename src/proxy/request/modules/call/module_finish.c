#include "proxy/request/modules/call/module_finish.h"

#include <stdio.h>
#include <stdlib.h>

#include "core/base/container.h"
#include "core/base/mem.h"
#include "core/base/time_units.h"
#include "core/codec/json/json.h"
#include "proxy/catalog/catalog_route.h"
#include "proxy/catalog/catalog_service.h"
#include "proxy/request/modules/body/module_events.h"
#include "proxy/request/modules/call/module_call.h"
#include "proxy/request/observe/proxy_access_log.h"
#include "proxy/request/proxy_error.h"
#include "script/script_log_fields.h"

enum { OUTCOME_SIZE = 256 + MODULE_EVENTS_REPORT_SIZE };

struct module_finish {
    struct script_exchange x;
    struct script_run *run;
    struct script_continuation continuation;
    struct arena arena;
    struct catalog_route *route;     /* references, for the models in x */
    struct catalog_service *service; /* may be NULL */
    char outcome[OUTCOME_SIZE];
};

/* The arena can hold both arenas of the request, so copies do not fail. */
static struct str copy(struct module_finish *f, struct str s)
{
    struct str text = {0};
    return arena_copy(&f->arena, s, &text) ? text : (struct str){0};
}

static void copy_lists(struct module_finish *f, const struct script_exchange *from)
{
    struct http_head head;
    if (http_head_copy(&f->arena, &(struct http_head){.headers = from->request_headers}, &head))
        f->x.request_headers = head.headers;
    struct script_param *params =
        from->param_count > 0 ? arena_alloc(&f->arena, from->param_count * sizeof(*params)) : NULL;
    if (params == NULL)
        return;
    for (size_t i = 0; i < from->param_count; i++) {
        params[i].name = copy(f, from->params[i].name);
        params[i].value = copy(f, from->params[i].value);
    }
    f->x.params = params;
    f->x.param_count = from->param_count;
}

void module_finish_prepare(struct proxy_request *r, struct script_run *run)
{
    struct script_exchange *x = &r->modules->x;
    struct module_finish *f = mem_alloc(sizeof(*f));
    arena_init(&f->arena, 2 * (r->down->arena.limit + r->modules->arena.limit));
    f->run = run;
    f->route = catalog_route_ref(r->route);
    f->service = r->service != NULL ? catalog_service_ref(r->service) : NULL;
    f->x = (struct script_exchange){
        .arena = &f->arena,
        .id = copy(f, x->id),
        .trace = copy(f, x->trace),
        .traceparent = copy(f, x->traceparent),
        .tracestate = copy(f, x->tracestate),
        .method = copy(f, x->method),
        .path = copy(f, x->path),
        .query = copy(f, x->query),
        .host = copy(f, x->host),
        .client_host = copy(f, x->client_host),
        .secure = x->secure,
        .certificate = copy(f, x->certificate),
        .tls_cipher = x->tls_cipher,
        .proto = x->proto,
        .remote_address = copy(f, x->remote_address),
        .country = x->country,
        .client = copy(f, x->client),
        .caller = copy(f, x->caller),
        .has_access_log = x->log_fields != NULL,
        .log_fields = x->log_fields,
        .content_length = x->content_length,
        .route = x->route,
        .service = x->service,
        .response_sent = true,
    };
    if (x->continuation != NULL) {
        f->continuation = *x->continuation;
        f->x.continuation = &f->continuation;
    }
    copy_lists(f, x);
    x->successor = &f->x;
}

static void release(void *user)
{
    struct module_finish *f = user;
    buf_finish(&f->x.response_body);
    buf_finish(&f->x.request_body.written);
    buf_finish(&f->x.upstream_body.written);
    script_log_fields_destroy(f->x.log_fields);
    arena_finish(&f->arena);
    catalog_service_unref(f->service);
    catalog_route_unref(f->route);
    free(f);
}

/* The gateway aborts from within a step; the client's reset is an event. */
static const char *reason_of(const struct proxy_request *r)
{
    if (r->abort_reason == NULL)
        return r->failure.status != 0 ? "error" : "completed";
    const bool is_shutdown = r->abort_reason == exchange_reset_text(EXCHANGE_SHUTDOWN);
    return r->running || is_shutdown ? "aborted" : "disconnected";
}

/* Returns the outcome with one more element, unless last is NULL. */
static struct str add_last_event(struct module_finish *f, struct str outcome,
                                 const struct buf *last)
{
    if (last == NULL)
        return outcome;
    struct buf text;
    json_t *string = json_text_string(buf_str(last));
    buf_init(&text, OUTCOME_SIZE + 8 * last->max);
    const bool fits = buf_add(&text, str_slice(outcome, 0, outcome.len - 1)) &&
                      buf_add(&text, STR(",")) && json_text_write(&text, string) &&
                      buf_add(&text, STR("]"));
    const struct str longer = fits ? copy(f, buf_str(&text)) : (struct str){0};
    buf_finish(&text);
    json_decref(string);
    return longer.len > 0 ? longer : outcome;
}

void module_finish_run(struct proxy_request *r)
{
    struct module_finish *f = container_of(r->modules->x.successor, struct module_finish, x);
    const bool was_shed = r->failure.code == PROXY_CODE_MODULE_OVERLOADED; /* no module has run */
    const bool has_passed = !was_shed && (r->modules->has_passed_modifiers ||
                                          !proxy_request_has_function(r, SCRIPT_REQUEST_MODIFIER));
    char events[MODULE_EVENTS_REPORT_SIZE];
    module_events_report(r->modules->events, events);
    const int len =
        snprintf(f->outcome, sizeof(f->outcome), "[%u,%llu,%llu,%llu,\"%s\",\"%s\",%s,%s]",
                 (unsigned)r->response.status, (unsigned long long)r->upload.received,
                 (unsigned long long)proxy_access_log_body_sent(r),
                 (unsigned long long)(r->times.duration_ns / NS_PER_US), reason_of(r),
                 r->failure.status != 0 ? proxy_error_code(&r->failure) : "",
                 has_passed ? "true" : "false", events);
    const struct str outcome = {f->outcome, (size_t)len};
    script_finish_begin(f->run, add_last_event(f, outcome, module_events_last(r->modules->events)),
                        release, f);
}
