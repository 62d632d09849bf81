#include "proxy/request/diagnose/trace_json.h"

#include <jansson.h>

#include "core/base/now.h"
#include "core/base/time_units.h"
#include "core/base/utf8.h"
#include "core/codec/http/credential_name.h"
#include "core/codec/http/safe_headers.h"
#include "core/codec/json/json_access.h"
#include "core/codec/url.h"
#include "core/credentials/credential.h"
#include "proxy/catalog/catalog_route.h"
#include "proxy/request/diagnose/request_failure.h"
#include "proxy/request/diagnose/trace_recording.h"
#include "proxy/request/modules/next/added_credentials.h"
#include "proxy/request/proxy_hidden.h"

enum { TEXT_MAX = 512, PARAMETERS_MAX = 32, PARAMETER_NAME_MAX = 64 };

struct writer {
    const struct proxy_request *r;
    struct trace_recording *t;
    const struct node_traces_session *session;
};

/* Omits an empty text, and masks what looks like a key or a token. */
static void set_text(const struct writer *w, json_t *o, const char *name, struct str text)
{
    if (text.len > 0) {
        text = credential_mask(utf8_cut(text, TEXT_MAX), &w->t->arena);
        json_put_str(o, name, text);
    }
}

static json_t *ms_of(uint64_t ns)
{
    const uint64_t us = ns / NS_PER_US;
    return json_real((double)us / US_PER_MS);
}

/* --- values --- */

static bool is_policy_credential(const struct proxy_request *r, struct str name, bool is_query)
{
    for (unsigned id = 0; r->policy != NULL && id < r->policy->table->count; id++) {
        const struct policy_type *type = r->policy->table->types[id];
        if (r->policy->configs[id] != NULL && type->credential != NULL &&
            type->credential(r->policy->configs[id], name, is_query) != POLICY_CREDENTIAL_NONE)
            return true;
    }
    return false;
}

static bool is_listed(const char *list, struct str name, bool ignores_case)
{
    struct str rest = str_of(list);
    struct str item;
    while (str_next_item(&rest, &item)) {
        if (ignores_case ? str_eq_nocase(item, name) : str_eq(item, name))
            return true;
    }
    return false;
}

/* Location, Referer and their like hold URLs, whose queries are as secret as the request's. */
static struct str without_query(const struct writer *w, struct str value)
{
    char cleaned[REQUEST_FAILURE_REASON_SIZE];
    struct str marked = {0};
    const struct str shown = request_failure_clean(value, cleaned);
    if (shown.len == value.len || str_eq(value, STR("?0")) || str_eq(value, STR("?1")))
        return value;
    (void)!arena_printf(&w->t->arena, &marked, "%.*s%s", STR_ARG(shown),
                        str_contains(value, STR("?")) ? "?***" : "");
    return marked;
}

static json_t *header_of(const struct writer *w, struct str name, const struct str *value,
                         bool is_response)
{
    json_t *o = json_pack("{s:o}", "name", json_text_string(name));
    if (value != NULL &&
        (safe_headers_has(name) || is_listed(w->session->show_headers, name, true)) &&
        !credential_name_hides(name, *value) && !is_policy_credential(w->r, name, false) &&
        !proxy_hidden_has_name(w->r, name) &&
        (is_response || !added_credentials_has_header(w->r, name, *value))) {
        json_put_string(o, "value", "");
        set_text(w, o, "value", without_query(w, *value));
    }
    return o;
}

static json_t *headers_of(const struct writer *w, const struct trace_headers *headers,
                          bool is_response)
{
    json_t *list = json_array();
    for (uint32_t i = 0; i < headers->n; i++)
        json_push(list, header_of(w, headers->v[i].name, &headers->v[i].value, is_response));
    return list;
}

/* A parameter without a value may be a secret as a whole, such as Base64 with its padding. So its
 * name is hidden too. */
static json_t *parameter_of(const struct writer *w, struct str pair)
{
    const size_t equals = str_index(pair, '=', 0);
    const struct str name = str_slice(pair, 0, equals);
    const bool is_shown =
        is_listed(w->session->show_query, name, false) && str_index(name, '%', 0) == name.len &&
        str_index(name, '+', 0) == name.len && !credential_name_is_hidden(name) &&
        !is_policy_credential(w->r, name, true) && !proxy_hidden_has_name(w->r, name) &&
        !added_credentials_has_parameter(w->r, &(struct url_param){.text = pair, .name = name});
    json_t *o = json_pack("{s:s}", "name", "***");
    if (is_shown || (equals + 1 < pair.len && !str_eq(str_skip(pair, equals), STR("=="))))
        set_text(w, o, "name", utf8_cut(name, PARAMETER_NAME_MAX));
    if (is_shown) {
        json_put_string(o, "value", "");
        set_text(w, o, "value", str_skip(pair, equals < pair.len ? equals + 1 : equals));
    }
    return o;
}

static json_t *query_of(const struct writer *w)
{
    const struct str target = w->r->down->request->target;
    json_t *list = json_array();
    size_t at = str_index(target, '?', 0);
    while (at < target.len && json_array_size(list) < PARAMETERS_MAX) {
        const size_t end = str_index(target, '&', at + 1);
        if (end > at + 1)
            json_push(list, parameter_of(w, str_slice(target, at + 1, end)));
        at = end;
    }
    return list;
}

/* --- steps --- */

static json_t *changes_of(const struct writer *w, const struct trace_headers_change *c)
{
    json_t *list = json_array();
    for (; c != NULL; c = c->next) {
        json_t *o = json_pack("{s:s, s:s}", "of", c->is_response ? "response" : "request", "change",
                              c->change);
        const bool is_removed = strcmp(c->change, "removed") == 0;
        (void)json_object_update_new(
            o, header_of(w, c->name, is_removed ? NULL : &c->value, c->is_response));
        json_push(list, o);
    }
    return list;
}

static json_t *step_of(const struct writer *w, const struct trace_recording_step *s)
{
    json_t *o = json_pack("{s:s, s:s, s:o, s:o, s:s}", "type", s->type, "name", "", "startMs",
                          ms_of(s->begin_ns - w->r->times.begin_ns), "durationMs",
                          ms_of(s->end_ns - s->begin_ns), "outcome", s->outcome);
    set_text(w, o, "name", s->name);
    set_text(w, o, "phase", s->phase);
    set_text(w, o, "path", s->path);
    if (s->status != 0)
        json_put_int(o, "status", s->status);
    set_text(w, o, "code", s->code);
    set_text(w, o, "detail", s->detail);
    if (s->changes != NULL)
        json_put(o, "headers", changes_of(w, s->changes));
    return o;
}

/* --- the request --- */

static void set_request(const struct writer *w, json_t *o, const struct node_failures_entry *e)
{
    const struct model_route *route = w->r->route != NULL ? w->r->route->model : NULL;
    set_text(w, o, "request", e->request);
    set_text(w, o, "namespace", str_of(route != NULL ? route->ns : NULL));
    set_text(w, o, "route", str_of(route != NULL ? route->name : NULL));
    set_text(w, o, "method", e->method);
    set_text(w, o, "host", e->host);
    set_text(w, o, "path", e->path);
    set_text(w, o, "client", e->client);
    set_text(w, o, "caller", e->caller);
    json_put_int(o, "status", e->status);
    if (e->code.len == 0)
        return;
    json_t *failure = json_object();
    set_text(w, failure, "code", e->code);
    set_text(w, failure, "reason", e->reason);
    set_text(w, failure, "source", e->source);
    set_text(w, failure, "name", e->name);
    json_put(o, "failure", failure);
}

static json_t *trace_of(const struct writer *w, const struct node_failures_entry *outcome)
{
    struct trace_recording *t = w->t;
    struct trace_headers received = {0};
    char time[NOW_RFC3339_SIZE];
    json_t *steps = json_array();
    uint64_t end_ns = w->r->times.begin_ns;
    for (uint32_t i = 0; i < t->step_count; i++)
        end_ns = t->steps[i]->end_ns > end_ns ? t->steps[i]->end_ns : end_ns;
    now_rfc3339(outcome->time_ms - (int64_t)(outcome->duration_us / US_PER_MS), time);
    json_t *o =
        json_pack("{s:s, s:o}", "time", time, "durationMs", ms_of(end_ns - w->r->times.begin_ns));
    set_request(w, o, outcome);
    if (!trace_headers_update(&received, &w->r->down->request->headers, &t->arena, false, NULL))
        t->is_truncated = true;
    for (uint32_t i = 0; i < t->step_count; i++)
        json_push(steps, step_of(w, t->steps[i]));
    json_put(o, "query", query_of(w));
    json_put(o, "requestHeaders", headers_of(w, &received, false));
    json_put(o, "responseHeaders", headers_of(w, &t->response, true));
    json_put(o, "steps", steps);
    if (t->is_truncated)
        json_put_bool(o, "truncated", true);
    return o;
}

/* Removes the least important part. Returns false if none is left. */
static bool shorten(json_t *trace)
{
    static const char *const lists[] = {"responseHeaders", "requestHeaders", "query"};
    json_t *steps = json_object_get(trace, "steps");
    json_put_bool(trace, "truncated", true);
    for (size_t i = 0; i < ARRAY_LEN(lists); i++) {
        json_t *list = json_object_get(trace, lists[i]);
        if (json_array_size(list) > 0)
            return json_array_clear(list) == 0;
    }
    json_each (step, steps) {
        if (json_object_del(step, "headers") == 0)
            return true;
    }
    return json_array_remove(steps, json_array_size(steps) / 2) == 0;
}

bool trace_json_write(const struct proxy_request *r, const struct node_failures_entry *outcome,
                      const struct node_traces_session *session, struct buf *out)
{
    const struct writer w = {r, trace_recording_of(r), session};
    json_t *trace = trace_of(&w, outcome);
    bool fits = json_text_write(out, trace);
    while (!fits && shorten(trace)) {
        buf_clear(out);
        fits = json_text_write(out, trace);
    }
    json_decref(trace);
    return fits;
}
