/* What a user or token may do, by namespace: {"*": "viewer", "shop": "editor"}. "*" is for all that are not named.
 *
 * Viewers read all but secrets, editors also write, admins of a namespace also change it itself. An admin of "*" may do everything:
 * users, tokens and what concerns the whole server are theirs.
 */
#ifndef MODEL_ROLES_H
#define MODEL_ROLES_H

#include <jansson.h>

#include "base/err.h"
#include "model/model.h"

enum roles_role { ROLES_NONE, ROLES_VIEWER, ROLES_EDITOR, ROLES_ADMIN };

/* "viewer"; "no role" for ROLES_NONE. */
const char *roles_name(enum roles_role role);

/* Roles as people write them: such an object, or text as "viewer" (which is "*:viewer") or "*:viewer,shop:editor". A new object; NULL
 * with e filled when they are none. */
json_t *roles_read(const json_t *given, struct err *e) __attribute__((warn_unused_result));

/* The role in a namespace. Without roles (NULL) everybody is an admin; so it is below. */
enum roles_role roles_in(const json_t *roles, struct str ns);

/* The least of the roles in all namespaces, also those to come. */
enum roles_role roles_everywhere(const json_t *roles);

/* The highest role in any namespace. */
enum roles_role roles_anywhere(const json_t *roles);

enum roles_use { ROLES_READ, ROLES_WRITE };

/* The role that somebody needs to read or write what ref names, and whether they need it everywhere. An empty name is all of that kind. */
enum roles_role roles_needed(const struct model_ref *ref, enum roles_use use, bool *everywhere);

/* Whether roles suffice for that. The second one says which role is missing, and what to do (FORBIDDEN). */
bool roles_allow(const json_t *roles, const struct model_ref *ref, enum roles_use use);
enum err_code roles_check(const json_t *roles, const struct model_ref *ref, enum roles_use use,
                          struct err *e);

/* The same for what concerns all namespaces: what is what it does, "list the routes of all namespaces". */
enum err_code roles_check_everywhere(const json_t *roles, enum roles_role needed, const char *what,
                                     struct err *e);

/* The same for a request whose namespace is not known yet: the role in any one suffices. */
enum err_code roles_check_anywhere(const json_t *roles, enum roles_role needed, const char *what,
                                   struct err *e);

#endif
