/* Fetch redirects: which responses redirect, and how the request changes (Fetch standard,
 * "HTTP-redirect fetch"). */
#ifndef HTTP_FETCH_FETCH_REDIRECT_H
#define HTTP_FETCH_FETCH_REDIRECT_H

#include "http/fetch/fetch.h"
#include "http/fetch/fetch_url.h"

bool fetch_redirect_is_status(uint16_t status);

/* Makes q the request that follows the redirect. Clears has_body if that has no body. */
void fetch_redirect_rewrite(struct fetch_request *q, uint16_t status, const struct fetch_url *from,
                            const struct fetch_url *to);

#endif
