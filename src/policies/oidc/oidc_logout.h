/* OIDC logout request: sends the browser to the provider (OpenID Connect RP-Initiated Logout 1.0).
 * Without it, the next page load would silently log the user in again. */
#ifndef POLICIES_OIDC_OIDC_LOGOUT_H
#define POLICIES_OIDC_OIDC_LOGOUT_H

#include "base/buf.h"

struct oidc_logout {
    struct str endpoint;
    struct str client_id;
    struct str id_token;   /* may be empty, like return_url */
    struct str return_url; /* post_logout_redirect_uri */
};

/* Returns true if the request is too long for a URL. */
bool oidc_logout_needs_form(const struct oidc_logout *q);

/* Append the request as a URL, or as an HTML page that posts it. Return false at out's limit. */
bool oidc_logout_write_url(const struct oidc_logout *q, struct buf *out)
    __attribute__((warn_unused_result));
bool oidc_logout_write_form(const struct oidc_logout *q, struct buf *out)
    __attribute__((warn_unused_result));

#endif
