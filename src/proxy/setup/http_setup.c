#include "proxy/setup/http_setup.h"

#include "config/routing/path_ambiguity.h"
#include "core/codec/ip_address.h"
#include "core/io/line_writer.h"
#include "core/io/resolver.h"
#include "core/shm/node_names.h"

enum {
    HALF_CLOSE_PROBE_MS = 100,
    DNS_TTL_MAX_MS = 60000,
    DNS_NEGATIVE_MS = 1000,
    DNS_NAMES_MAX = 4096,
};

struct http1_limits http_setup_limits(const struct config_limits *l)
{
    return (struct http1_limits){.line_max = (uint32_t)l->request_line_max,
                                 .head_max = (uint32_t)l->header_max,
                                 .headers_max = (uint32_t)l->header_fields_max,
                                 .trailer_max = (uint32_t)l->trailer_max};
}

static struct line_writer_options access_log_options(const struct config *c)
{
    return (struct line_writer_options){
        .name = "access log",
        .path = c->proxy.access_log_file,
        .buffer_max = (size_t)c->limits.access_log_buffer,
    };
}

enum err_code http_setup_check_access_log(const struct config *c, struct err *e)
{
    const struct line_writer_options options = access_log_options(c);
    return c->proxy.access_log == CONFIG_ACCESS_LOG_OFF ? ERR_OK : line_writer_check(&options, e);
}

enum err_code http_setup_access_log(struct loop *loop, const struct config *c,
                                    struct line_writer **ret, struct err *e)
{
    const struct line_writer_options options = access_log_options(c);
    return line_writer_open(loop, &options, ret, e);
}

struct http_server_options http_setup_server(const struct config_limits *l)
{
    return (struct http_server_options){
        .limits = http_setup_limits(l),
        .header_timeout_ms = (uint64_t)l->header_timeout_ms,
        .idle_timeout_ms = (uint64_t)l->client_idle_timeout_ms,
        .body_rate_min = (uint64_t)l->request_body_rate_min,
        .buffer = (size_t)l->exchange_buffer,
        .request_memory = (size_t)l->request_memory,
        .connections_max = (uint32_t)l->client_connections,
        .drain_max = (uint32_t)l->exchange_buffer,
        .http2_streams = (uint32_t)l->http2_streams,
        .http2_window_max = (uint32_t)l->http2_window_max,
        .http2_window_memory = (size_t)l->http2_window_memory,
        .half_close_probe_ms = HALF_CLOSE_PROBE_MS,
    };
}

struct http_client_options http_setup_client(const struct config_limits *l,
                                             struct resolver *resolver)
{
    return (struct http_client_options){
        .limits = http_setup_limits(l),
        .idle_timeout_ms = (uint64_t)l->upstream_idle_timeout_ms,
        .keepalive_ms = (uint64_t)l->upstream_keepalive_ms,
        .buffer = (size_t)l->exchange_buffer,
        .request_memory = (size_t)l->request_memory,
        .connections_max = (uint32_t)l->upstream_connections,
        .queue_max = (uint32_t)l->upstream_queue,
        .streams_max = (uint32_t)l->upstream_streams,
        .long_request_ms = (uint64_t)l->upstream_long_request_ms,
        /* Idle connections to many hosts must not use up the worker's descriptors. */
        .idle_max = (uint32_t)(l->client_connections / 2 + l->upstream_connections),
        .keeps_answers = true,
        .resolver = resolver,
    };
}

struct proxy_options http_setup_proxy(const struct config *c)
{
    return (struct proxy_options){
        .x_forwarded_headers = !c->proxy.disable_x_forwarded_headers,
        .path_flags = config_path_flags(c),
        .ambiguity_options = (c->proxy.guard_letter_case ? PATH_AMBIGUITY_CASE : 0U) |
                             (c->proxy.guard_trailing_slash ? PATH_AMBIGUITY_TRAILING_SLASH : 0U),
        .upstream_http2 = c->proxy.upstream_http2,
        .connect_timeout_ms = (uint64_t)c->limits.connect_timeout_ms,
        .request_timeout_ms = (uint64_t)c->limits.request_timeout_ms,
        .request_body_max = (uint64_t)c->limits.request_body_max,
        .retries_max = (uint32_t)c->limits.retries_max,
        .tunnel_idle_ms = (uint64_t)c->limits.tunnel_idle_timeout_ms,
        .module_memory = (size_t)c->limits.module_request_memory,
        .module_buffer_max = (size_t)c->limits.module_body_max,
        .body_wait_ms = (uint64_t)c->limits.body_wait_ms,
        .replay_max = (size_t)c->limits.exchange_buffer,
        .request_body_timeout_ms = (uint64_t)c->limits.client_idle_timeout_ms,
    };
}

struct fetch_options http_setup_fetch(const struct config *c, struct resolver *resolver)
{
    const struct config_limits *l = &c->limits;
    struct fetch_options options = {
        .resolver = resolver,
        .limits = http_setup_limits(l),
        .connect_timeout_ms = (uint64_t)l->fetch_connect_timeout_ms,
        .idle_timeout_ms = (uint64_t)l->fetch_idle_timeout_ms,
        .keepalive_ms = (uint64_t)l->upstream_keepalive_ms,
        .connections_max = (uint32_t)l->fetch_connections,
        .queue_max = (uint32_t)l->fetch_queue,
        .streams_max = (uint32_t)l->upstream_streams,
        .long_request_ms = (uint64_t)l->upstream_long_request_ms,
        .idle_max = (uint32_t)l->fetch_idle_connections,
        .deny_private = c->proxy.disable_private_ips,
        .deny_link_local = c->kubernetes.enabled,
    };
    options.limits.head_max = (uint32_t)l->fetch_header_max;
    return options;
}

static void save_answer(void *names, uint32_t owner, struct str host,
                        const struct resolver_answer *answer)
{
    node_names_save(names, owner, host, answer);
}

static bool load_answer(void *names, struct str host, struct resolver_answer *ret)
{
    return node_names_load(names, host, ret);
}

void http_setup_share_resolver(struct resolver *r, struct node_names *names, uint32_t workers)
{
    resolver_share(r, &(struct resolver_sharing){workers, save_answer, load_answer, names});
}

static bool is_private(const struct sockaddr *address)
{
    struct ip_address ip;
    return ip_address_from_sockaddr(address, &ip) && ip_address_is_private(&ip);
}

struct resolver *http_setup_resolver(struct loop *loop, const struct config *c)
{
    const struct resolver_options options = {
        .ttl_max_ms = DNS_TTL_MAX_MS,
        .negative_ms = DNS_NEGATIVE_MS,
        .timeout_ms = (uint64_t)c->limits.dns_timeout_ms,
        .names_max = DNS_NAMES_MAX,
        .is_private = is_private,
        .domains = c->proxy.dns_domains.v,
        .domain_count = c->proxy.dns_domains.n,
        .servers = *c->proxy.dns_server != '\0' ? c->proxy.dns_server : NULL};
    return resolver_create(loop, &options);
}
