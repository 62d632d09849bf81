#include "control/kube/client/api_client.h"

#include "config/file/config.h"
#include "core/base/container.h"
#include "core/base/file.h"
#include "core/base/log.h"
#include "core/base/mem.h"
#include "core/codec/text_encoding.h"
#include "core/codec/url.h"
#include "core/io/loop.h"
#include "http/tls/tls_client_config.h"

enum {
    KIB = 1024,
    FILE_MAX = 1024 * KIB,
    REREAD_MS = 60 * 1000,
    CONNECT_TIMEOUT_MS = 10 * 1000,
    KEEPALIVE_MS = 10 * 1000,
    CONNECTIONS_MAX = 128,
};

struct api_client {
    struct loop *loop;
    const struct config_kubernetes *config;
    struct http_client *http;
    struct url url;
    struct str authority;
    struct buf authorization;
    struct buf ca;
    struct tls_client_config *tls;
    uint64_t reread_ms; /* when the files are read next */
    struct api_client_stats stats;
};

/* A request for http/, with its storage. */
struct outgoing {
    struct http_header headers[4];
    struct http_head head;
    struct http_client_request request;
};

/* Returns the file's text without the final line break; empty after an error. */
static struct str read_file(const char *path, struct buf *file)
{
    struct err e = {0};
    buf_clear(file);
    if (file_read(path, file, &e) != ERR_OK) {
        log_warn("kubernetes", "cannot read %s, so its last content stays in use: %s", path, e.msg);
        return STR("");
    }
    struct str text = text_encoding_strip_bom(buf_str(file));
    while (text.len > 0 && (text.p[text.len - 1] == '\n' || text.p[text.len - 1] == '\r'))
        text.len--;
    return text;
}

static void read_credentials(struct api_client *c)
{
    struct buf file;
    buf_init(&file, FILE_MAX);
    const struct str token = read_file(c->config->token_file, &file);
    if (token.len > 0 && http_head_is_value(token)) {
        buf_clear(&c->authorization);
        (void)!(buf_add(&c->authorization, STR("Bearer ")) && buf_add(&c->authorization, token));
    }
    const struct str ca = read_file(c->config->ca_file, &file);
    if (ca.len > 0 && !str_eq(ca, buf_str(&c->ca))) {
        buf_clear(&c->ca);
        (void)!buf_add(&c->ca, ca);
        tls_client_config_release(c->tls);
        c->tls = tls_client_config_create(&(struct tls_client_config_source){.ca_pem = ca});
    }
    buf_finish(&file);
    const uint64_t watch_ms = (uint64_t)c->config->watch_timeout_ms;
    c->reread_ms = loop_now_ms(c->loop) + (watch_ms < REREAD_MS ? watch_ms : REREAD_MS);
}

static struct http_client_request destination(const struct api_client *c)
{
    return (struct http_client_request){.host = c->url.host,
                                        .port = c->url.port,
                                        .security = HTTP_CLIENT_VERIFIED,
                                        .tls_config = c->tls,
                                        .protocol = HTTP_CLIENT_HTTP1,
                                        .connect_timeout_ms = CONNECT_TIMEOUT_MS};
}

static void prepare(struct api_client *c, const struct api_client_request *r, struct outgoing *o)
{
    const struct str json = STR("application/json");
    if (loop_now_ms(c->loop) >= c->reread_ms)
        read_credentials(c);
    o->headers[0] = (struct http_header){STR("Authorization"), buf_str(&c->authorization),
                                         HTTP_HEADER_AUTHORIZATION};
    o->headers[1] = (struct http_header){STR("User-Agent"), STR("dgate"), HTTP_HEADER_USER_AGENT};
    o->headers[2] = (struct http_header){
        STR("Accept"), r->accept != NULL ? str_of(r->accept) : json, HTTP_HEADER_OTHER};
    o->headers[3] = (struct http_header){
        STR("Content-Type"), r->type != NULL ? str_of(r->type) : json, HTTP_HEADER_CONTENT_TYPE};
    const uint32_t count = r->body.len > 0 ? 4 : 3;
    o->head = (struct http_head){.method = str_of(r->method),
                                 .scheme = STR("https"),
                                 .authority = c->authority,
                                 .target = r->target,
                                 .headers = {o->headers, count, count},
                                 .content_length = (int64_t)r->body.len,
                                 .no_body = r->body.len == 0};
    o->request = destination(c);
    o->request.head = &o->head;
}

struct exchange *api_client_open(struct api_client *c, const struct api_client_request *request,
                                 const struct exchange_events *events, void *user)
{
    struct outgoing o;
    assert(request->body.len == 0);
    prepare(c, request, &o);
    o.request.events = events;
    o.request.user = user;
    return http_client_open(c->http, &o.request);
}

void api_client_start(struct api_client *c, struct buffered_request *r,
                      const struct api_client_request *request,
                      struct buffered_request_options options)
{
    struct outgoing o;
    prepare(c, request, &o);
    options.loop = c->loop;
    options.client = c->http;
    options.request_body = request->body;
    buffered_request_start(r, &o.request, &options);
}

void api_client_note_status(struct api_client *c, uint16_t status)
{
    c->stats.responses[status < 600 ? status / 100 : 5]++;
    c->stats.throttled += status == 429;
    if (status == 401)
        c->reread_ms = 0;
}

void api_client_drop_connections(struct api_client *c)
{
    const struct http_client_request to = destination(c);
    http_client_evict(c->http, &to);
}

struct loop *api_client_loop(const struct api_client *c)
{
    return c->loop;
}

const struct api_client_stats *api_client_stats(const struct api_client *c)
{
    return &c->stats;
}

struct api_client *api_client_create(struct loop *loop, struct resolver *resolver,
                                     const struct config_kubernetes *config)
{
    const struct http_client_options options = {
        .limits = {.line_max = 16 * KIB,
                   .head_max = 256 * KIB,
                   .headers_max = 1000,
                   .trailer_max = 16 * KIB},
        /* The requests' own deadlines come first. */
        .idle_timeout_ms = 2 * (uint64_t)config->watch_timeout_ms + REREAD_MS,
        .keepalive_ms = KEEPALIVE_MS,
        .buffer = (size_t)64 * KIB,
        .request_memory = (size_t)1024 * KIB,
        .connections_max = CONNECTIONS_MAX,
        .queue_max = CONNECTIONS_MAX,
        .resolver = resolver,
    };
    struct api_client *c = mem_alloc(sizeof(*c));
    const struct str server = str_of(config->api_server);
    const enum err_code code = url_parse(server, &c->url, NULL);
    assert(code == ERR_OK);
    c->authority = str_slice(server, STR("https://").len, server.len - c->url.path.len);
    c->loop = loop;
    c->config = config;
    c->http = http_client_create(loop, &options);
    buf_init(&c->authorization, (size_t)2 * FILE_MAX);
    buf_init(&c->ca, FILE_MAX);
    /* Until the file is read, no CA is trusted, not even those of the system. */
    c->tls = tls_client_config_create(&(struct tls_client_config_source){.ca_pem = STR("none")});
    return c;
}

void api_client_destroy(struct api_client *c)
{
    http_client_destroy(c->http);
    tls_client_config_release(c->tls);
    buf_finish(&c->authorization);
    buf_finish(&c->ca);
    free(c);
}
