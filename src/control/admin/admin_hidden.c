#include "control/admin/admin_hidden.h"

#include "config/model/operations/hidden_fields.h"
#include "config/model/roles.h"
#include "control/admin/admin_lookup.h"
#include "core/base/mem.h"
#include "core/codec/json/json_access.h"
#include "state/change/stored_resource.h"

bool admin_hidden_is_console(const struct admin_request *rq)
{
    return rq->x == NULL ||
           http_head_find_name(&rq->x->request->headers, STR(ADMIN_REQUEST_SESSION_HEADER)) != NULL;
}

bool admin_hidden_may_read(const json_t *roles, const struct model_ref *ref)
{
    const struct str ns = ref->kind == MODEL_NAMESPACE ? ref->name : ref->ns;
    return (ns.len > 0 ? roles_in(roles, ns) : roles_everywhere(roles)) >= ROLES_EDITOR;
}

json_t *admin_hidden_apply(const struct admin_request *rq, const struct model_resource *r,
                           json_t *resource)
{
    const struct model_ref ref = model_ref_of(r);
    return admin_hidden_may_read(rq->roles, &ref) && !admin_hidden_is_console(rq)
               ? resource
               : hidden_fields_hide_in(r, resource);
}

static bool list_marked(void *user, struct str key, struct str value)
{
    struct model_resource *r = str_contains(value, STR(HIDDEN_FIELDS_NAME))
                                   ? admin_lookup_decode(MODEL_ROUTE, value)
                                   : NULL;
    (void)key;
    if (r != NULL)
        hidden_fields_list(r, user);
    model_destroy(r);
    return true;
}

static void mask_member(const struct hidden_values *values, json_t *finding, const char *name)
{
    if (hidden_values_find(values, json_text_member(finding, name)).len == 0)
        return;
    char *text = mem_strdup(json_get_text(finding, name));
    hidden_values_mask(values, text);
    json_put_string(finding, name, text);
    free(text);
}

void admin_hidden_mask_findings(struct store *store, json_t *findings)
{
    struct store_read *read = NULL;
    struct hidden_values values;
    if (json_array_size(findings) == 0 || store_read_begin(store, &read, NULL) != ERR_OK)
        return;
    json_t *list = json_array();
    stored_resource_each_of_kind(read, MODEL_ROUTE, list_marked, list);
    store_read_close(read); /* a route that cannot be read has no findings */
    hidden_values_init(&values, list);
    json_each (finding, findings) {
        mask_member(&values, finding, "message");
        mask_member(&values, finding, "hint");
    }
    hidden_values_finish(&values);
    json_decref(list);
}
