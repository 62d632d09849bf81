/* Offline worker: gives a request of the owner what its connection would. Members of the request:
 *   secure   true: it came over TLS
 *   port     the port that it came to; 0: proxy.port or proxy.tls.port
 *   caller   see proxy/request/proxy_offline.h; such a request also passes a client CA
 *   country  of its address
 *   fresh    true: rate limits and quotas are reset first
 *   earlier  with fresh: so many equal requests have just taken tokens of its rate limits
 *   purge    [namespace, route] whose cached responses are purged first */
#ifndef PROGRAMS_SERVER_WORKER_WORKER_OFFLINE_H
#define PROGRAMS_SERVER_WORKER_WORKER_OFFLINE_H

#include "core/base/str.h"
#include "http/server/http_server.h"

struct worker;

/* Opens the link. handle gets w and each request. */
void worker_offline_open(struct worker *w, http_server_fn handle);

/* Replaces worker_geoip_find(). */
bool worker_offline_find_country(void *user, struct str address, struct str *ret);

#endif
