/* OIDC login and logout (policies/oidc/oidc_config.h). A page load is redirected to the identity
 * provider, which redirects back to the callback path. The callback exchanges the code, stores a
 * session and redirects to the original page. The callback and logout paths are served regardless
 * of the host's routes. */
#ifndef POLICIES_OIDC_OIDC_LOGIN_H
#define POLICIES_OIDC_OIDC_LOGIN_H

#include "proxy/proxy_request.h"

struct oidc_login;

/* The before_route hook: serves the callback and logout paths of the namespace's OIDC policies. */
enum proxy_action oidc_login_serve(struct proxy_request *r);

/* Redirects a page load to the identity provider. Call it again while it returns PROXY_SUSPEND. */
enum proxy_action oidc_login_redirect(struct proxy_request *r);

/* The response_headers hook: lets a browser reload the 503 of a slow provider. */
bool oidc_login_response_headers(const struct proxy_request *r, const void *config,
                                 struct http_headers *fields);

/* Removes the gateway's cookies from the upstream request, because they are credentials. Returns
 * false at the arena's limit. */
bool oidc_login_strip_cookies(const struct proxy_request *r, struct http_headers *fields)
    __attribute__((warn_unused_result));

/* Releases the request slot when the request ends. */
void oidc_login_finish(struct proxy_request *r, void *state);

#endif
