/* Admin API authorization (RBAC): checks a request against the caller's roles
 * (config/model/roles.h). */
#ifndef CONTROL_ADMIN_ADMIN_AUTHZ_H
#define CONTROL_ADMIN_ADMIN_AUTHZ_H

#include "config/model/roles.h"
#include "control/admin/admin_request.h"

/* Returns false after responding 403 with the missing role. An empty name in ref means all
 * resources of that kind in the namespace; an empty namespace means all namespaces. */
bool admin_authz_check(struct admin_request *rq, const struct model_ref *ref, enum roles_access use)
    __attribute__((warn_unused_result));

/* Finds the resource that an action targets and authorizes a write to it. The path ends in
 * NAMESPACE/NAME, or in NAME with the namespace from the query or the default. Returns false after
 * responding: the namespace is missing, or the caller may not write. */
bool admin_authz_target(struct admin_request *rq, enum model_kind kind, struct model_ref *ret)
    __attribute__((warn_unused_result));

/* Like admin_authz_check(), for server-wide operations. what names the operation in the error, such
 * as "read the metrics". */
bool admin_authz_check_everywhere(struct admin_request *rq, enum roles_role needed,
                                  const char *what) __attribute__((warn_unused_result));

/* Like admin_authz_check(), for a write to the resource in body. The namespace is the body's
 * "namespace", else the query's; for a namespace it is the body's "name". A name that is not a
 * string is left to the decoder. */
bool admin_authz_body(struct admin_request *rq, const json_t *body)
    __attribute__((warn_unused_result));

/* Checks that run before the request body is read. They see only the path and the query, so
 * handlers must also authorize the resource in the body. They return false after responding. */
typedef bool (*admin_authz_fn)(struct admin_request *rq);

/* Allows any authenticated caller. */
bool admin_authz_any_caller(struct admin_request *rq);

/* Allows an editor of any namespace. */
bool admin_authz_any_editor(struct admin_request *rq);

/* Authorizes PUT, PATCH and DELETE of a resource or document. */
bool admin_authz_resource(struct admin_request *rq);

/* Authorizes an action on the resource in the path, as admin_authz_target() does. */
bool admin_authz_action(struct admin_request *rq);

/* Allows a caller who may store modules in the query's namespace. */
bool admin_authz_modules(struct admin_request *rq);

/* Returns true if a list may include the resource stored under key: callers see only the namespaces
 * that they may read. */
bool admin_authz_can_list(const struct admin_request *rq, struct str key);

/* Responds with the caller's name and roles. */
void admin_authz_whoami(struct admin_request *rq);

/* Returns false for a caller that an API without a login has admitted without a credential. */
bool admin_authz_is_authenticated(const struct admin_request *rq);

#endif
