#include "control/cluster/join/join_request.h"

#include <stdlib.h>

#include "core/base/container.h"
#include "core/base/mem.h"
#include "core/codec/json/json.h"
#include "core/io/timeout.h"
#include "http/client/buffered_request.h"
#include "proxy/upstream/upstream_url.h"

enum { TEXT_MAX = 1024 * 1024, TIMEOUT_MS = 3000, HTTP_OK = 200 };

struct join_request {
    struct http_client *client;
    char *address;
    struct buf body; /* holds the request, then the response */
    struct arena arena;
    struct buffered_request request;
    struct timeout unsent; /* reports a failure to build the request, asynchronously */
    struct err error;
    uint16_t status;
    join_request_fn done;
    void *user;
};

static void destroy(struct join_request *a)
{
    buffered_request_cancel(&a->request);
    timeout_finish(&a->unsent);
    buf_finish(&a->body);
    arena_finish(&a->arena);
    free(a->address);
    free(a);
}

static void finish(struct join_request *a)
{
    json_t *json = a->error.code == ERR_OK ? json_text_parse(buf_str(&a->body), NULL) : NULL;
    const json_t *response = a->status == HTTP_OK ? json_object_get(json, "data") : NULL;
    const struct str why = json_text_member(json, "error");
    if (a->error.code == ERR_OK && response == NULL)
        (void)err_set(&a->error, ERR_INVALID, "%s responded with %u%s%.*s", a->address,
                      (unsigned)a->status, why.len > 0 ? ": " : "", STR_ARG(why));
    a->done(a->user, response, &a->error);
    json_decref(json);
    destroy(a);
}

static void on_done(void *user, const struct buffered_request_result *result)
{
    struct join_request *a = user;
    a->status = result->status;
    if (result->outcome == BUFFERED_REQUEST_TOO_LARGE)
        (void)err_set(&a->error, ERR_TOO_LARGE, "%s: the response is too large", a->address);
    else if (result->outcome == BUFFERED_REQUEST_TIMED_OUT)
        (void)err_set(&a->error, ERR_TIMEOUT, "%s did not respond in time", a->address);
    else if (result->outcome == BUFFERED_REQUEST_RESET)
        (void)err_set(&a->error, ERR_UNAVAILABLE, "%s: %s", a->address,
                      exchange_reset_text(result->reset.code));
    finish(a);
}

static void on_unsent(struct timeout *t)
{
    finish(container_of(t, struct join_request, unsent));
}

static void send_request(struct join_request *a, struct loop *loop, const struct upstream_url *url)
{
    struct http_header fields[] = {
        {STR("Content-Type"), STR("application/json"), HTTP_HEADER_CONTENT_TYPE}};
    const struct http_head head = {.method = STR("POST"),
                                   .scheme = url->secure ? STR("https") : STR("http"),
                                   .authority = url->authority,
                                   .target = STR("/api/v1/cluster/join"),
                                   .headers = {.v = fields, .n = 1, .cap = 1},
                                   .content_length = (int64_t)a->body.len};
    const struct http_client_request request = {.host = url->host,
                                                .port = url->port,
                                                .security = url->secure ? HTTP_CLIENT_VERIFIED
                                                                        : HTTP_CLIENT_PLAIN,
                                                .head = &head,
                                                .connect_timeout_ms = TIMEOUT_MS,
                                                .fresh = true};
    const struct buffered_request_options options = {.loop = loop,
                                                     .client = a->client,
                                                     .request_body = buf_str(&a->body),
                                                     .response_body = &a->body,
                                                     .response_max = TEXT_MAX,
                                                     .timeout_ms = TIMEOUT_MS,
                                                     .on_done = on_done,
                                                     .user = a};
    buffered_request_start(&a->request, &request, &options);
    buf_clear(&a->body);
}

struct join_request *join_request_start(struct loop *loop, struct http_client *client,
                                        const char *address, const json_t *body,
                                        join_request_fn done, void *user)
{
    struct join_request *a = mem_alloc(sizeof(*a));
    struct upstream_url url = {0};
    *a = (struct join_request){
        .client = client, .address = mem_strdup(address), .done = done, .user = user};
    arena_init(&a->arena, TEXT_MAX);
    buf_init(&a->body, TEXT_MAX);
    timeout_init(&a->unsent, loop, on_unsent);
    if (upstream_url_parse(&a->arena, str_of(a->address), &url, &a->error) != ERR_OK ||
        !json_text_write(&a->body, body)) {
        timeout_set(&a->unsent, 0);
        return a;
    }
    send_request(a, loop, &url);
    return a;
}

void join_request_cancel(struct join_request *a)
{
    if (a != NULL)
        destroy(a);
}

unsigned join_request_status(const struct join_request *a)
{
    return a->status;
}
