#include "proxy/request/forward/proxy_grpc.h"

#include "config/model/services/service_upstream.h"
#include "core/base/log.h"
#include "core/codec/base64.h"
#include "core/codec/url.h"
#include "proxy/catalog/catalog_route.h"
#include "proxy/catalog/catalog_service.h"
#include "proxy/request/forward/proxy_tunnel.h"
#include "proxy/request/proxy_backend.h"
#include "proxy/request/proxy_error.h"
#include "proxy/request/proxy_policy.h"

enum {
    TEXT_MAX = 1024 * 1024,
    MESSAGE_MAX = 8192,
    NO_IDLE_TIMEOUT_MS = 7 * 24 * 60 * 60 * 1000,
};

static const struct str no_detail;

static enum grpc_kind kind_of(const struct http_head *head, struct str *suffix)
{
    const struct http_header *type = http_head_find(&head->headers, HTTP_HEADER_CONTENT_TYPE);
    return type != NULL ? grpc_kind_of(type->value, suffix) : GRPC_NONE;
}

/* Applies the client's grpc-timeout if it is shorter than totalTimeout. */
static void set_deadline(struct proxy_request *r)
{
    const struct http_header *f =
        http_head_find_name(&r->down->request->headers, STR("grpc-timeout"));
    int64_t ns = 0;
    const int64_t total = proxy_backend_total_timeout_ns(r);
    r->grpc.has_timeout = f != NULL && grpc_timeout_parse(f->value, &ns);
    r->grpc.timeout_ns = ns;
    if (!r->grpc.has_timeout || ns == 0 || (total > 0 && total <= ns))
        return;
    proxy_request_deadline_clear(r);
    proxy_request_deadline_set(r, ns);
    r->grpc.uses_client_deadline = true;
}

uint64_t proxy_grpc_idle_timeout_ms(const struct proxy_request *r)
{
    if (r->grpc.kind == GRPC_NONE)
        return 0;
    const uint64_t idle = proxy_tunnel_idle_ms(r);
    return idle > 0 ? idle : NO_IDLE_TIMEOUT_MS;
}

enum proxy_action proxy_grpc_begin(struct proxy_request *r)
{
    struct str suffix;
    r->grpc.kind = kind_of(r->down->request, &suffix);
    if (r->grpc.kind == GRPC_NONE)
        return PROXY_NEXT;
    if (r->grpc.kind == GRPC_PLAIN && r->down->request->version >= HTTP_2)
        r->down->body_timeout_ms = proxy_grpc_idle_timeout_ms(r);
    buf_init(&r->grpc.decoded, TEXT_MAX);
    set_deadline(r);
    return PROXY_NEXT;
}

bool proxy_grpc_has_only_http1(const struct proxy_request *r)
{
    const struct catalog_service *s = r->service;
    if (s->model->http2_only ||
        (r->program != NULL &&
         ((route_modules_functions(r->program) >> SCRIPT_FETCH_UPSTREAM) & 1) != 0))
        return false;
    const struct str scheme = str_of(service_upstream_scheme(s->model));
    if (url_is_secure(scheme) || url_is_h2c(scheme))
        return false;
    for (size_t i = 0; i < s->url_count; i++) {
        if (s->urls[i].secure || s->urls[i].http2)
            return false;
    }
    return true;
}

enum proxy_action proxy_grpc_select_web_mode(struct proxy_request *r)
{
    const int64_t mode = r->service != NULL          ? r->service_model->grpc_web
                         : proxy_request_has_next(r) ? MODEL_GRPC_WEB_PASS
                                                     : MODEL_GRPC_WEB_TRANSLATE;
    r->grpc.passes_web = mode == MODEL_GRPC_WEB_PASS ||
                         (mode == MODEL_GRPC_WEB_AUTO && proxy_grpc_has_only_http1(r));
    return PROXY_NEXT;
}

/* Changes a gRPC Content-Type to that of another kind, keeping its suffix. */
static bool set_content_type(struct proxy_request *r, struct http_headers *headers,
                             enum grpc_kind kind)
{
    const struct http_header *f = http_head_find(headers, HTTP_HEADER_CONTENT_TYPE);
    struct str suffix = {0};
    struct str text = {0};
    if (f == NULL || grpc_kind_of(f->value, &suffix) == GRPC_NONE)
        return true;
    return arena_printf(&r->down->arena, &text, "%.*s%.*s", STR_ARG(grpc_kind_content_type(kind)),
                        STR_ARG(suffix)) &&
           http_head_set(headers, &r->down->arena, STR("Content-Type"), text);
}

bool proxy_grpc_begin_nested(struct proxy_request *r, const struct proxy_request *outer)
{
    (void)proxy_grpc_begin(r);
    if (r->grpc.kind < GRPC_WEB)
        return true;
    if (outer->grpc.kind < GRPC_WEB || outer->grpc.passes_web)
        return proxy_grpc_select_web_mode(r) == PROXY_NEXT;
    r->grpc.kind = GRPC_PLAIN;
    return set_content_type(r, &r->headers, GRPC_PLAIN);
}

bool proxy_grpc_rewrite_request(struct proxy_request *r, struct http_head *head)
{
    if (r->grpc.kind == GRPC_NONE || r->grpc.passes_web)
        return true;
    head->te_trailers = true;
    if (r->grpc.kind == GRPC_PLAIN)
        return true;
    if (r->grpc.kind == GRPC_WEB_TEXT && !r->upload.replaced && !r->upload.ended)
        head->content_length = HTTP_LENGTH_UNKNOWN;
    return set_content_type(r, &head->headers, GRPC_PLAIN);
}

bool proxy_grpc_receive(struct proxy_request *r, struct str *data)
{
    struct buf *text = &r->grpc.decoded;
    if (r->grpc.kind != GRPC_WEB_TEXT || r->grpc.passes_web)
        return true;
    buf_clear(text);
    const bool ok = grpc_text_decode(&r->grpc.decoder, *data, text);
    *data = buf_str(text);
    if (!ok)
        (void)proxy_error_reject(r, PROXY_CODE_INVALID_BODY, "request body is not valid base64",
                                 no_detail);
    return ok;
}

bool proxy_grpc_receive_end(struct proxy_request *r)
{
    const bool complete = r->grpc.kind != GRPC_WEB_TEXT || grpc_text_is_complete(&r->grpc.decoder);
    if (!complete)
        (void)proxy_error_reject(r, PROXY_CODE_INVALID_BODY, "request body has truncated base64",
                                 no_detail);
    return complete;
}

static bool is_status_header(const struct http_header *f)
{
    return str_eq_nocase(f->name, STR("grpc-status")) ||
           str_eq_nocase(f->name, STR("grpc-message")) ||
           str_eq_nocase(f->name, STR("grpc-status-details-bin"));
}

/* Records the grpc-status, if there is one. headers may be NULL. */
static void record_status(struct proxy_request *r, const struct http_headers *headers)
{
    const struct http_header *f =
        headers != NULL ? http_head_find_name(headers, STR("grpc-status")) : NULL;
    uint64_t status = 0;
    if (f == NULL || !str_to_u64(f->value, UINT8_MAX, &status))
        return;
    r->grpc.has_status = true;
    r->grpc.status = (uint8_t)status;
}

void proxy_grpc_count(struct proxy_request *r)
{
    if (r->grpc.kind != GRPC_NONE) {
        proxy_request_count(r, r->grpc.has_status && r->grpc.status == 0
                                   ? PROXY_COUNTER_GRPC_OK
                                   : PROXY_COUNTER_GRPC_FAILED);
    }
}

bool proxy_grpc_rewrite_response(struct proxy_request *r, struct http_head *head)
{
    struct arena *a = &r->down->arena;
    struct http_headers remaining = {0};
    struct str suffix;
    if (r->grpc.kind != GRPC_NONE)
        record_status(r, &head->headers);
    if (r->grpc.has_status && head->content_length == 0 && r->segment != NULL)
        head->ends_message = true; /* middleware has returned a trailers-only response */
    if (r->grpc.kind < GRPC_WEB || kind_of(head, &suffix) == GRPC_NONE)
        return true;
    if (r->grpc.passes_web) {
        if (http_head_find(&head->headers, HTTP_HEADER_CONTENT_ENCODING) == NULL)
            r->grpc.scanned = kind_of(head, &suffix);
        return true;
    }
    r->grpc.scanned = GRPC_WEB;
    r->grpc.trailers_in_body = true;
    head->ends_message = false;
    head->no_body = false;
    head->content_length = HTTP_LENGTH_UNKNOWN;
    for (uint32_t i = 0; i < head->headers.n; i++) {
        const struct http_header *f = &head->headers.v[i];
        struct http_headers *to = is_status_header(f) ? &r->grpc.trailers : &remaining;
        if (!http_head_add(to, a, f->name, f->value))
            return false;
    }
    head->headers = remaining;
    return set_content_type(r, &head->headers, r->grpc.kind);
}

/* Sends one padded base64 chunk. gRPC-Web clients decode concatenated chunks. */
static void send_base64(struct proxy_request *r, struct str data)
{
    struct buf text;
    buf_init(&text, SIZE_MAX / 4);
    if (base64_encode(&text, data))
        exchange_send_data(r->down, buf_str(&text));
    buf_finish(&text);
}

/* Follows the frames of a gRPC-Web response, for its status and for proxy_grpc_abort(). */
static void scan(struct proxy_request *r, struct str data)
{
    struct proxy_grpc *g = &r->grpc;
    struct buf plain;
    buf_init(&plain, SIZE_MAX / 4);
    if (g->scanned != GRPC_WEB_TEXT)
        grpc_frames_scan(&g->frames, data);
    else if (grpc_text_decode(&g->response_decoder, data, &plain))
        grpc_frames_scan(&g->frames, buf_str(&plain));
    else
        g->scanned = GRPC_NONE;
    buf_finish(&plain);
    if (g->frames.has_status) {
        g->has_status = true;
        g->status = g->frames.status;
    }
}

void proxy_grpc_send(struct proxy_request *r, struct str data)
{
    if (r->grpc.scanned != GRPC_NONE)
        scan(r, data);
    if (r->grpc.trailers_in_body && r->grpc.kind == GRPC_WEB_TEXT)
        send_base64(r, data);
    else
        proxy_policy_write(r, r->filters, data);
}

void proxy_grpc_end(struct proxy_request *r, const struct http_headers *trailers)
{
    struct buf frame;
    if (r->pass_trailers != NULL)
        trailers = r->pass_trailers(r, trailers);
    if (r->grpc.kind != GRPC_NONE)
        record_status(r, trailers);
    if (!r->grpc.trailers_in_body) {
        proxy_policy_send_end(r, trailers);
        return;
    }
    buf_init(&frame, TEXT_MAX);
    if (grpc_trailers_write(&frame,
                            trailers != NULL && trailers->n > 0 ? trailers : &r->grpc.trailers))
        proxy_grpc_send(r, buf_str(&frame));
    buf_finish(&frame);
    exchange_send_end(r->down, NULL);
}

static bool add_status(struct proxy_request *r, struct http_headers *to)
{
    const struct proxy_failure *f = &r->failure;
    struct arena *a = &r->down->arena;
    const bool deadline_exceeded =
        f->status == 504 && r->grpc.uses_client_deadline && r->grpc.expired;
    struct str status = {0};
    struct str message = {0};
    struct buf text;
    buf_init(&text, MESSAGE_MAX);
    const bool ok = arena_printf(a, &status, "%u",
                                 deadline_exceeded ? GRPC_DEADLINE_EXCEEDED
                                                   : grpc_status_from_http(f->status)) &&
                    grpc_message_write(&text, str_of(f->message)) &&
                    arena_copy(a, buf_str(&text), &message) &&
                    http_head_add(to, a, STR("grpc-status"), status) &&
                    http_head_add(to, a, STR("grpc-message"), message) &&
                    http_head_add(to, a, STR(PROXY_CODE_HEADER), str_of(proxy_error_code(f)));
    buf_finish(&text);
    return ok;
}

bool proxy_grpc_describe_failure(struct proxy_request *r, struct http_head *head)
{
    head->status = 200;
    head->reason = http_head_reason(head->status);
    head->ends_message = true;
    return add_status(r, &head->headers) &&
           http_head_set(&head->headers, &r->down->arena, STR("Content-Type"),
                         grpc_kind_content_type(r->grpc.kind));
}

/* The request may have failed before step GRPC. */
bool proxy_grpc_fail(struct proxy_request *r, struct http_headers *headers)
{
    struct str suffix = {0};
    if (r->grpc.kind == GRPC_NONE)
        r->grpc.kind = kind_of(r->down->request, &suffix);
    if (r->grpc.kind == GRPC_NONE)
        return false;
    struct http_head head = {.status = 200, .content_length = HTTP_LENGTH_UNKNOWN};
    r->grpc.trailers_in_body = r->grpc.kind != GRPC_PLAIN;
    r->grpc.trailers = (struct http_headers){0};
    if (!add_status(r, r->grpc.trailers_in_body ? &r->grpc.trailers : headers) ||
        !http_head_set(headers, &r->down->arena, STR("Content-Type"),
                       grpc_kind_content_type(r->grpc.kind)))
        return false;
    record_status(r, r->grpc.trailers_in_body ? &r->grpc.trailers : headers);
    head.headers = *headers;
    head.ends_message = !r->grpc.trailers_in_body;
    r->response.status = r->failure.status;
    if (r->down->reset_done)
        return true;
    exchange_send_head(r->down, &head);
    proxy_grpc_end(r, NULL);
    return true;
}

/* Returns the status that a client would get if it had the upstream's connection itself. */
static unsigned status_of_abort(const struct proxy_request *r)
{
    const struct proxy_attempt *a = &r->attempt;
    if (r->grpc.expired)
        return r->grpc.uses_client_deadline ? GRPC_DEADLINE_EXCEEDED : GRPC_UNAVAILABLE;
    if (!a->failed)
        return GRPC_INTERNAL;
    if (a->too_large || a->reset.peer_code == HTTP2_ENHANCE_YOUR_CALM)
        return GRPC_RESOURCE_EXHAUSTED;
    if (a->reset.peer_code == HTTP2_CANCEL)
        return GRPC_CANCELLED;
    return a->reset.peer_code == 0 || a->reset.peer_code == HTTP2_REFUSED_STREAM ? GRPC_UNAVAILABLE
                                                                                 : GRPC_INTERNAL;
}

static bool may_end_early(const struct proxy_request *r)
{
    const struct proxy_grpc *g = &r->grpc;
    const struct exchange *x = r->down;
    const struct http_head *head = &r->response.head;
    if (g->kind == GRPC_NONE || !x->head_sent || x->end_sent || x->reset_done ||
        head->status != 200 || head->no_body || head->content_length != HTTP_LENGTH_UNKNOWN)
        return false;
    if (g->kind == GRPC_PLAIN)
        return x->request->version >= HTTP_2;
    return g->scanned >= GRPC_WEB && grpc_frames_may_end(&g->frames) &&
           grpc_text_is_complete(&g->response_decoder);
}

static bool add_abort_status(struct proxy_request *r, struct http_headers *trailers)
{
    struct arena *a = &r->down->arena;
    struct str status = {0};
    struct str message = {0};
    if (r->failure.code == PROXY_CODE_CREDENTIAL_REVOKED)
        return add_status(r, trailers);
    const char *why = r->grpc.expired ? "deadline exceeded" : exchange_reset_text(r->abort_code);
    return arena_printf(a, &status, "%u", status_of_abort(r)) &&
           arena_printf(a, &message, "upstream stream aborted: %s", why) &&
           http_head_add(trailers, a, STR("grpc-status"), status) &&
           http_head_add(trailers, a, STR("grpc-message"), message);
}

bool proxy_grpc_abort(struct proxy_request *r)
{
    struct http_headers trailers = {0};
    if (!may_end_early(r) || !add_abort_status(r, &trailers))
        return false;
    if (r->grpc.passes_web) { /* the trailer frame is ours, in the encoding of the response */
        r->grpc.kind = r->grpc.scanned;
        r->grpc.trailers_in_body = true;
    }
    r->grpc.scanned = GRPC_NONE;
    proxy_grpc_end(r, &trailers);
    return true;
}
