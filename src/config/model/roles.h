/* Roles (RBAC) of a user or token, by namespace: {"*": "viewer", "shop": "editor"}. "*" covers all
 * namespaces that are not listed.
 *
 * Viewers read everything but secrets and hidden fields. Editors also write. Admins of a namespace also change the
 * namespace itself. An admin of "*" may do everything, including managing users, tokens,
 * listeners and the server. */
#ifndef CONFIG_MODEL_ROLES_H
#define CONFIG_MODEL_ROLES_H

#include <jansson.h>

#include "config/model/model.h"
#include "core/base/err.h"

enum roles_role { ROLES_NONE, ROLES_VIEWER, ROLES_EDITOR, ROLES_ADMIN };

/* Returns a name such as "viewer"; "no role" for ROLES_NONE. */
const char *roles_name(enum roles_role role);

/* Parses roles from such an object, or from a string such as "viewer" (short for "*:viewer") or
 * "*:viewer,shop:editor". Returns a new object, or NULL with e set. */
json_t *roles_read(const json_t *given, struct err *e) __attribute__((warn_unused_result));

/* Returns a new object that has, in each namespace, the higher role of a and b. */
json_t *roles_merge(const json_t *a, const json_t *b) __attribute__((warn_unused_result));

/* Returns the role in a namespace. Here and below, NULL roles mean admin everywhere. */
enum roles_role roles_in(const json_t *roles, struct str ns);

/* Returns the lowest role over all namespaces, including future ones. */
enum roles_role roles_everywhere(const json_t *roles);

/* Returns the highest role in any namespace. */
enum roles_role roles_anywhere(const json_t *roles);

enum roles_access { ROLES_READ, ROLES_WRITE };

/* Returns the role needed to read or write ref, and sets *everywhere if it is needed in all
 * namespaces. An empty name means all resources of the kind. */
enum roles_role roles_needed(const struct model_ref *ref, enum roles_access use, bool *everywhere);

/* Check that roles suffice for the access. roles_check() returns ERR_FORBIDDEN with a message that
 * names the missing role and the fix. */
bool roles_allow(const json_t *roles, const struct model_ref *ref, enum roles_access use);
enum err_code roles_check(const json_t *roles, const struct model_ref *ref, enum roles_access use,
                          struct err *e);

/* The same for an operation on all namespaces. what describes it: "list the routes of all
 * namespaces". */
enum err_code roles_check_everywhere(const json_t *roles, enum roles_role needed, const char *what,
                                     struct err *e);

/* The same for a request whose namespace is not known yet: the role in any namespace suffices. */
enum err_code roles_check_anywhere(const json_t *roles, enum roles_role needed, const char *what,
                                   struct err *e);

#endif
