#include "telemetry/otlp_spans.h"

#include <inttypes.h>
#include <stdio.h>

#include "base/container.h"
#include "codec/hex.h"
#include "codec/http/http_head.h"
#include "codec/json/json.h"
#include "codec/url.h"
#include "telemetry/otlp_attributes.h"

enum { ID_SIZE = 17, NUMBER_SIZE = 24, STATUS_ERROR = 2 };
enum { ERROR_SIZE = 32, URL_MAX = 1024 * 1024, HTTP_PORT = 80, HTTPS_PORT = 443 };
enum { KIND_INTERNAL = 1, KIND_SERVER = 2, KIND_CLIENT = 3 };

static json_t *id(uint64_t n)
{
    char text[ID_SIZE];
    (void)snprintf(text, sizeof(text), "%016" PRIx64, n);
    return json_string(text);
}

static json_t *time_of(uint64_t ns)
{
    char text[NUMBER_SIZE];
    (void)snprintf(text, sizeof(text), "%" PRIu64, ns);
    return json_string(text);
}

/* Clients can send any method, so only standard ones are used in span names and as attributes. */
static bool is_known(struct str method)
{
    static const char *const known[] = {"GET",     "HEAD",    "POST",  "PUT",   "DELETE",
                                        "CONNECT", "OPTIONS", "TRACE", "PATCH", "QUERY"};
    for (size_t i = 0; i < ARRAY_LEN(known); i++) {
        if (str_eq(method, str_of(known[i])))
            return true;
    }
    return false;
}

static json_t *name_of(const struct proxy_spans *t, const struct proxy_span *s)
{
    const struct str sent = s->kind == PROXY_SPAN_ATTEMPT ? s->method : t->method;
    const struct str method = is_known(sent) ? sent : STR("HTTP");
    if (s->kind == PROXY_SPAN_MODULES)
        return json_text_string(s->name);
    if (s->kind == PROXY_SPAN_ATTEMPT || t->route.len == 0)
        return json_text_string(method);
    return json_sprintf("%.*s %.*s/%.*s", STR_ARG(method), STR_ARG(t->ns), STR_ARG(t->route));
}

/* The attributes follow https://opentelemetry.io/docs/specs/semconv/http/http-spans/. */

static void add_method(json_t *a, struct str method)
{
    otlp_attributes_string(a, "http.request.method", is_known(method) ? method : STR("_OTHER"));
    if (!is_known(method))
        otlp_attributes_string(a, "http.request.method_original", method);
}

static void add_server(json_t *a, struct str authority, bool secure)
{
    struct str host = {0};
    uint16_t port = 0;
    if (!url_split_authority(authority, &host, &port))
        return;
    const uint16_t default_port = secure ? HTTPS_PORT : HTTP_PORT;
    otlp_attributes_string(a, "server.address", host);
    otlp_attributes_int(a, "server.port", port != 0 ? port : default_port);
}

/* error.type is the status code if that shows the error. */
static void add_error(json_t *a, const struct proxy_span *s)
{
    char type[ERROR_SIZE];
    const uint16_t first_error = s->kind == PROXY_SPAN_ATTEMPT ? 400 : 500;
    const char *otherwise = s->kind == PROXY_SPAN_MODULES ? "module_error" : "aborted";
    if (s->status >= first_error)
        (void)snprintf(type, sizeof(type), "%u", (unsigned)s->status);
    else
        (void)snprintf(type, sizeof(type), "%s", s->error != NULL ? s->error : otherwise);
    for (char *c = type; *c != '\0'; c++)
        *c = str_lower(*c);
    otlp_attributes_string(a, "error.type", str_of(type));
}

static void add_attempt(json_t *a, const struct proxy_spans *t, const struct proxy_span *s)
{
    struct buf url;
    uint64_t earlier = 0;
    for (const struct proxy_span *other = t->spans; other < s; other++)
        earlier += other->kind == PROXY_SPAN_ATTEMPT;
    add_method(a, s->method);
    add_server(a, s->authority, s->secure);
    otlp_attributes_int(a, "http.request.resend_count", earlier);
    buf_init(&url, URL_MAX);
    if (buf_addf(&url, "%s://%.*s%.*s", s->secure ? "https" : "http", STR_ARG(s->authority),
                 STR_ARG(s->path)))
        otlp_attributes_string(a, "url.full", buf_str(&url));
    buf_finish(&url);
}

static void add_request(json_t *a, const struct proxy_spans *t)
{
    const char *http1 = t->version == HTTP_1_0 ? "1.0" : "1.1";
    add_method(a, t->method);
    add_server(a, t->host, t->secure);
    otlp_attributes_string(a, "url.scheme", t->secure ? STR("https") : STR("http"));
    otlp_attributes_string(a, "url.path", t->path);
    otlp_attributes_string(a, "http.route", t->pattern);
    otlp_attributes_string(a, "network.protocol.version",
                           str_of(t->version == HTTP_2 ? "2" : http1));
    otlp_attributes_string(a, "client.address", t->client);
    otlp_attributes_string(a, "dgate.request_id", t->id);
    otlp_attributes_string(a, "dgate.namespace", t->ns);
    otlp_attributes_string(a, "dgate.route", t->route);
    otlp_attributes_string(a, "dgate.service", t->service);
    otlp_attributes_string(a, "dgate.error_code", str_of(t->code));
}

static json_t *attributes_of(const struct proxy_spans *t, const struct proxy_span *s)
{
    json_t *a = json_array();
    if (s->kind == PROXY_SPAN_REQUEST)
        add_request(a, t);
    else if (s->kind == PROXY_SPAN_ATTEMPT)
        add_attempt(a, t, s);
    otlp_attributes_int(a, "http.response.status_code", s->status);
    if (s->failed)
        add_error(a, s);
    return a;
}

json_t *otlp_spans_create(const struct proxy_spans *t, uint64_t wall_ns)
{
    static const int kinds[] = {[PROXY_SPAN_REQUEST] = KIND_SERVER,
                                [PROXY_SPAN_ATTEMPT] = KIND_CLIENT,
                                [PROXY_SPAN_MODULES] = KIND_INTERNAL};
    json_t *array = json_array();
    char trace[2 * TRACE_CONTEXT_TRACE_SIZE + 1] = {0};
    (void)hex_encode(trace, (struct str){t->context.trace, sizeof(t->context.trace)});
    for (size_t i = 0; i < t->span_count; i++) {
        const struct proxy_span *s = &t->spans[i];
        const uint64_t parent = i > 0 ? t->spans[0].id : t->context.span;
        json_t *o =
            json_pack("{s:s, s:o, s:o, s:i, s:o, s:o, s:o}", "traceId", trace, "spanId", id(s->id),
                      "name", name_of(t, s), "kind", kinds[s->kind], "startTimeUnixNano",
                      time_of(s->begin_ns + wall_ns), "endTimeUnixNano",
                      time_of(s->end_ns + wall_ns), "attributes", attributes_of(t, s));
        if (parent != 0)
            (void)json_object_set_new(o, "parentSpanId", id(parent));
        if (t->state.len > 0)
            (void)json_object_set_new(o, "traceState", json_text_string(t->state));
        if (s->failed)
            (void)json_object_set_new(o, "status", json_pack("{s:i}", "code", STATUS_ERROR));
        (void)json_array_append_new(array, o);
    }
    return array;
}
