/* Own origin: the client chooses Host, so it must not choose where a module's fetch() goes
 * (js/runtime/own_origin.ts). An origin is trusted if the configuration names its host exactly, and
 * its port is absent, the listener's or the public one. So is the listener's own address. */
#ifndef PROXY_REQUEST_OWN_ORIGIN_H
#define PROXY_REQUEST_OWN_ORIGIN_H

#include "core/base/str.h"

/* script_exchange.untrusted_host; request is a struct proxy_request with a route. */
struct str own_origin_untrusted_host(const void *request);

#endif
