/* Client country: the country of the client address, from the GeoIP database. */
#ifndef PROXY_REQUEST_CLIENT_COUNTRY_H
#define PROXY_REQUEST_CLIENT_COUNTRY_H

#include "proxy/request/client_ip.h"
#include "proxy/request/proxy_request.h"

/* Sets *ret to the code, which is never freed; empty: the address has no country. Returns false if
 * this node has no usable database. */
static inline bool client_country_find(const struct proxy_request *r, struct str address,
                                       struct str *ret)
{
    const struct proxy_options *o = &r->proxy->options;
    return o->find_country != NULL && o->find_country(o->find_country_user, address, ret);
}

/* Returns the code; empty if it is unknown for any reason. */
static inline struct str client_country_code(const struct proxy_request *r)
{
    struct str code __attribute__((uninitialized));
    return client_country_find(r, client_ip_address(r), &code) ? code : (struct str){0};
}

#endif
