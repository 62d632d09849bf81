#include "proxy/request/diagnose/request_trace.h"

#include "core/base/now.h"
#include "core/base/offline.h"
#include "core/codec/http/status_filter.h"
#include "core/shm/node_segment.h"
#include "proxy/catalog/catalog_route.h"
#include "proxy/request/diagnose/trace_json.h"
#include "proxy/request/diagnose/trace_recording.h"
#include "proxy/request/modules/next/module_subrequest.h"
#include "proxy/request/proxy_offline.h"

enum { RECORDINGS_MAX = 512 }; /* per worker; further requests are not traced */

static bool is_in_scope(const struct proxy_request *r, const struct node_traces_session *s)
{
    const bool is_anywhere = strcmp(s->ns, "*") == 0;
    if (r->route == NULL)
        return s->route[0] == '\0' && (is_anywhere || r->series.namespace_key == s->namespace_key);
    const struct model_route *route = r->route->model;
    return s->only_unmatched == 0 && (is_anywhere || strcmp(s->ns, route->ns) == 0) &&
           (s->route[0] == '\0' || strcmp(s->route, route->name) == 0);
}

/* Returns true if the slot has a running session that wants the request, whatever its outcome. */
static bool is_wanted_by(const struct proxy_request *r, uint32_t slot,
                         struct node_traces_session *s)
{
    struct node_traces *traces = node_segment_traces(r->proxy->options.node);
    return ((atomic_load(r->proxy->active_traces) >> slot) & 1) != 0 &&
           node_traces_get(traces, slot, now_mono_ns(), s) && s->state == NODE_TRACES_RECORDING &&
           is_in_scope(r, s) && str_starts(r->path, str_of(s->path)) &&
           (s->method[0] == '\0' || str_eq_nocase(r->down->request->method, str_of(s->method)));
}

static bool is_wanted(const struct proxy_request *r)
{
    struct node_traces_session s;
    for (uint32_t slot = 0; slot < NODE_TRACES_SESSIONS; slot++) {
        if (is_wanted_by(r, slot, &s))
            return true;
    }
    return false;
}

/* Runs once, as soon as the request has left the steps up to MATCH. */
static void decide(struct proxy_request *r)
{
    const struct proxy_request *outer = r->is_inner ? *r->outer : NULL;
    const bool is_needed = outer != NULL ? outer->observer != NULL : offline_is_on || is_wanted(r);
    r->is_observed = is_needed && r->proxy->recordings < RECORDINGS_MAX;
    if (r->is_observed)
        trace_recording_create(r);
}

void request_trace_before(struct proxy_request *r)
{
    if (r->observer == NULL && r->step > PROXY_MATCH)
        decide(r);
    if (r->observer != NULL)
        trace_recording_before(r);
}

void request_trace_after(struct proxy_request *r, enum proxy_step step, enum proxy_action action)
{
    if (r->observer != NULL)
        trace_recording_after(r, step, action);
}

static void deliver(struct proxy_request *r, const struct node_failures_entry *outcome)
{
    struct node_traces_session s;
    struct buf text;
    buf_init(&text, NODE_TRACES_RESULT_MAX);
    if (offline_is_on && trace_json_write(r, outcome, &(struct node_traces_session){0}, &text))
        proxy_offline_hooks.traced(r->down, buf_str(&text));
    for (uint32_t slot = 0; slot < NODE_TRACES_SESSIONS; slot++) {
        buf_clear(&text);
        if (is_wanted_by(r, slot, &s) && status_filter_matches(str_of(s.status), outcome->status) &&
            (s.caller[0] == '\0' || str_eq(outcome->caller, str_of(s.caller))) &&
            trace_json_write(r, outcome, &s, &text))
            node_traces_add(node_segment_traces(r->proxy->options.node), slot, &s, buf_str(&text));
    }
    buf_finish(&text);
}

void request_trace_end(struct proxy_request *r, const struct node_failures_entry *outcome)
{
    r->is_observed = false;
    if (r->observer == NULL)
        return;
    trace_recording_end(r);
    if (!r->is_inner)
        deliver(r, outcome);
    trace_recording_destroy(r);
}
