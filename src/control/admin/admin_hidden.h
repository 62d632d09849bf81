/* Hidden fields in responses (config/model/operations/hidden_fields.h). Editors get them, since a
 * module could read them anyway. Viewers and the console get placeholders. */
#ifndef CONTROL_ADMIN_ADMIN_HIDDEN_H
#define CONTROL_ADMIN_ADMIN_HIDDEN_H

#include "control/admin/admin_request.h"

bool admin_hidden_is_console(const struct admin_request *rq);

/* Returns true if a caller with the roles gets the hidden fields of ref. */
bool admin_hidden_may_read(const json_t *roles, const struct model_ref *ref);

/* Takes ownership of a JSON form of r, and returns what the caller gets of it. */
json_t *admin_hidden_apply(const struct admin_request *rq, const struct model_resource *r,
                           json_t *resource) __attribute__((warn_unused_result));

/* Masks the marked strings of routes in the texts of findings, which may quote their paths. */
void admin_hidden_mask_findings(struct store *store, json_t *findings);

#endif
