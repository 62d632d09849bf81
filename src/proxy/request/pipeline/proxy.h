/* Proxy: the entry point of the request pipeline (match, policies, modules, upstream, response). It
 * works only with the exchanges of http/, never with sockets. docs/reference/proxy-behavior.md
 * describes the behavior, and proxy_request.h the steps. */
#ifndef PROXY_REQUEST_PIPELINE_PROXY_H
#define PROXY_REQUEST_PIPELINE_PROXY_H

#include "core/shm/proxy_stats.h"
#include "http/exchange.h"
#include "proxy/request/proxy_options.h"

struct catalog;
struct http_client;
struct loop;
struct proxy;
struct tls_failures_report;

/* Copies options and borrows everything else. Never returns NULL. */
struct proxy *proxy_create(struct loop *loop, struct catalog *catalog, struct http_client *client,
                           const struct proxy_options *options);

/* Requires that no request is active: call it after destroying the HTTP server and before
 * destroying the HTTP client. */
void proxy_destroy(struct proxy *p);

/* Reports that the worker accepts no more connections. The WebSockets of modules then close. */
void proxy_drain(struct proxy *p);

/* Aborts the tunnels and the event streams of GET requests, also those that begin later. */
void proxy_end_streams(struct proxy *p);

/* An http_server_fn: user is the struct proxy. */
void proxy_handle(void *user, struct exchange *x);

/* For http_server_options.expects_proxy_header. */
bool proxy_expects_proxy_header(const struct proxy *p, uint16_t port, const char *peer);

/* Adds a client's failed TLS handshake to the last failures. */
void proxy_handshake_failed(struct proxy *p, const struct tls_failures_report *report);

/* Replaces the option redirect_https. Nothing points into hosts afterwards. */
void proxy_set_https_hosts(struct proxy *p, const struct model_strings *hosts);

/* Replaces the option of that name. */
void proxy_set_ambiguity_options(struct proxy *p, unsigned options);

void proxy_stats_get(const struct proxy *p, struct proxy_stats *ret);

#endif
