#include "proxy/upstream/health/health_grpc.h"

#include <assert.h>
#include <stdio.h>
#include <stdlib.h>

#include "config/model/model.h"
#include "core/base/container.h"
#include "core/base/mem.h"
#include "core/codec/http/grpc_health.h"
#include "proxy/upstream/health/endpoint_error.h"
#include "proxy/upstream/health/health_head.h"
#include "proxy/upstream/upstream_transport.h"
#include "proxy/upstream/upstream_url.h"

enum { BODY_MAX = 4096, WHY_SIZE = 256, GRPC_STATUS_MAX = 999, NO_STATUS = GRPC_STATUS_MAX + 1 };

static_assert((int)MODEL_NAME_MAX <= (int)GRPC_HEALTH_SERVICE_MAX, "healthGrpcService must fit");

struct health_grpc {
    struct buffered_request request;
    struct buf body;
    uint64_t grpc_status;
    void (*done)(void *user, bool ok, const char *code, const char *why);
    void *user;
};

static void on_trailers(void *user, const struct http_headers *trailers)
{
    struct health_grpc *g = user;
    const struct http_header *h = http_head_find_name(trailers, STR("grpc-status"));
    if (h != NULL && !str_to_u64(h->value, GRPC_STATUS_MAX, &g->grpc_status))
        g->grpc_status = NO_STATUS;
}

/* An error may come as a trailers-only response. */
static void on_head(void *user, const struct http_head *head)
{
    on_trailers(user, &head->headers);
}

static const char *hint_for(uint64_t grpc_status)
{
    enum { NOT_FOUND = 5, UNIMPLEMENTED = 12 };
    if (grpc_status == NOT_FOUND)
        return " (the server does not know healthGrpcService)";
    return grpc_status == UNIMPLEMENTED ? " (the server does not implement grpc.health.v1)" : "";
}

static bool evaluate(const struct health_grpc *g, const struct buffered_request_result *result,
                     char why[WHY_SIZE])
{
    const char *detail = result->reset.detail;
    uint64_t status = 0;
    if (result->outcome != BUFFERED_REQUEST_COMPLETE) {
        (void)snprintf(why, WHY_SIZE, "%s%s%s", exchange_reset_text(result->reset.code),
                       detail != NULL ? ": " : "", detail != NULL ? detail : "");
    } else if (result->status != 200) {
        (void)snprintf(why, WHY_SIZE, "status %u%s", (unsigned)result->status,
                       health_head_hint(result->status));
    } else if (g->grpc_status != 0 && g->grpc_status != NO_STATUS) {
        (void)snprintf(why, WHY_SIZE, "grpc-status %u%s", (unsigned)g->grpc_status,
                       hint_for(g->grpc_status));
    } else if (g->grpc_status != 0 || !grpc_health_parse_response(buf_str(&g->body), &status)) {
        (void)snprintf(why, WHY_SIZE, "not a gRPC health response");
    } else {
        (void)snprintf(why, WHY_SIZE, "%s", grpc_health_status_name(status));
        return status == GRPC_HEALTH_SERVING;
    }
    return false;
}

static void on_done(void *user, const struct buffered_request_result *result)
{
    struct health_grpc *g = user;
    char why[WHY_SIZE];
    const bool ok = evaluate(g, result, why);
    const char *code = result->outcome != BUFFERED_REQUEST_COMPLETE
                           ? endpoint_error_code(result->reset.code)
                           : NULL;
    void (*done)(void *user, bool ok, const char *code, const char *why) = g->done;
    user = g->user;
    health_grpc_cancel(g);
    done(user, ok, code, why);
}

struct health_grpc *health_grpc_start(const struct health_grpc_options *options)
{
    const struct model_service *s = options->service;
    struct health_grpc *g = mem_alloc(sizeof(*g));
    struct buf message;
    *g = (struct health_grpc){
        .grpc_status = NO_STATUS, .done = options->done, .user = options->user};
    buf_init(&g->body, BODY_MAX);
    buf_init(&message, BODY_MAX);
    (void)!grpc_health_write_request(&message, str_of(s->upstream.health_grpc_service));
    struct health_head_headers headers;
    struct http_head head = {
        .method = STR("POST"),
        .target = STR(GRPC_HEALTH_PATH),
        .content_length = HTTP_LENGTH_UNKNOWN,
        .te_trailers = true,
    };
    health_head_set(&head, &headers, s, options->url,
                    (struct http_header){STR("Content-Type"), STR("application/grpc"),
                                         HTTP_HEADER_CONTENT_TYPE});
    struct http_client_request request = {
        .head = &head, .connect_timeout_ms = model_ns_to_ms(s->health_timeout_ns)};
    upstream_transport_set(&request, options->url, s, options->tls_config);
    request.protocol = HTTP_CLIENT_HTTP2;
    buffered_request_start(&g->request, &request,
                           &(struct buffered_request_options){.client = options->client,
                                                              .request_body = buf_str(&message),
                                                              .response_body = &g->body,
                                                              .response_max = BODY_MAX,
                                                              .on_head = on_head,
                                                              .on_trailers = on_trailers,
                                                              .on_done = on_done,
                                                              .user = g});
    buf_finish(&message);
    return g;
}

void health_grpc_cancel(struct health_grpc *g)
{
    if (g == NULL)
        return;
    buffered_request_cancel(&g->request);
    buf_finish(&g->body);
    free(g);
}
