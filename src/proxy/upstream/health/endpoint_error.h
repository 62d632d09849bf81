/* Endpoint errors: the codes of the failures that a later connection disproves. */
#ifndef PROXY_UPSTREAM_HEALTH_ENDPOINT_ERROR_H
#define PROXY_UPSTREAM_HEALTH_ENDPOINT_ERROR_H

#include "http/exchange.h"

#define ENDPOINT_ERROR_CONNECT         "connect_failed"
#define ENDPOINT_ERROR_CONNECT_TIMEOUT "connect_timeout"

/* Returns NULL for any other failure. */
static inline const char *endpoint_error_code(enum exchange_reset_code code)
{
    if (code == EXCHANGE_CONNECT)
        return ENDPOINT_ERROR_CONNECT;
    return code == EXCHANGE_CONNECT_TIMEOUT ? ENDPOINT_ERROR_CONNECT_TIMEOUT : NULL;
}

#endif
