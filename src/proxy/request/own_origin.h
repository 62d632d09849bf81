/* Own origin: the client chooses Host, so it must not choose where a module's fetch() goes
 * (js/runtime/own_origin.ts). An origin is trusted if the configuration names its host exactly, and
 * its port is absent, the listener's or the public one. So is the listener's own address.
 * Routing ignores X-Forwarded-Host, so only the route itself can name another host for it. */
#ifndef PROXY_REQUEST_OWN_ORIGIN_H
#define PROXY_REQUEST_OWN_ORIGIN_H

/* script_exchange.untrusted_origins; request is a struct proxy_request with a route. */
char *own_origin_untrusted(const void *request);

#endif
