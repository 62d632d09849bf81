/* Own origin: the client chooses Host, so it must not choose where a module's fetch() goes
 * (js/runtime/own_origin.ts). An origin is trusted if the configuration names its host exactly, and
 * its port is absent, the listener's or the public one. So is the listener's own address.
 * Routing ignores X-Forwarded-Host, so only the route itself can name another host for it. */
#ifndef PROXY_REQUEST_OWN_ORIGIN_H
#define PROXY_REQUEST_OWN_ORIGIN_H

enum own_origin_part { OWN_ORIGIN_NAME = 1, OWN_ORIGIN_PORT = 2 };

/* script_exchange.untrusted_origins; request is a struct proxy_request with a route. A digit before
 * each origin has the parts that the configuration does not have at all. */
char *own_origin_untrusted(const void *request);

#endif
