/* CSRF and DNS rebinding protection. Cross-origin pages may not make changes, and without a
 * credential they may not reach the API under their own host name. Non-browser clients send no
 * Origin, and the Host that they connect to. */
#ifndef CONTROL_ADMIN_AUTH_ADMIN_CSRF_H
#define CONTROL_ADMIN_AUTH_ADMIN_CSRF_H

#include "control/admin/admin_request.h"

/* Returns true if Host is an IP address, localhost or a configured name of the API. */
bool admin_csrf_knows_host(const struct admin_request *rq);

/* The same, and otherwise responds 403. */
bool admin_csrf_check_host(struct admin_request *rq) __attribute__((warn_unused_result));

/* Returns true unless a cross-origin page sent this change; then it responds 403. */
bool admin_csrf_check_change(struct admin_request *rq) __attribute__((warn_unused_result));

#endif
