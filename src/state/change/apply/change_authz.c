#include "state/change/apply/change_authz.h"

#include <inttypes.h>
#include <string.h>

#include "config/model/operations/hidden_fields.h"
#include "config/model/policies/policies.h"
#include "config/model/roles.h"
#include "core/codec/json/json.h"
#include "state/change/stored_resource.h"
#include "state/change/validate/change_set.h"
#include "state/commit/history.h"

static struct str namespace_of(const struct model_ref *ref)
{
    return ref->kind == MODEL_NAMESPACE ? ref->name : ref->ns;
}

static enum roles_role needed_role(const struct change_authz *a)
{
    return a->request->dry_run ? ROLES_VIEWER : ROLES_EDITOR;
}

static bool is_editor(const struct change_authz *a, const struct model_ref *ref)
{
    return roles_in(a->request->roles, namespace_of(ref)) >= ROLES_EDITOR;
}

/* Rejects a viewer's plan whose result would depend on secrets or private documents. */
static bool reject_viewer(struct change_authz *a, const char *verb, const struct model_ref *ref)
{
    char label[MODEL_LABEL_SIZE];
    model_ref_label(ref, label);
    (void)err_set_reason(
        a->rejection, ERR_REASON_ROLE_REQUIRED,
        "to %s %s needs the role editor in %.*s, because it concerns private data: ask "
        "an admin for it",
        verb, label, STR_ARG(namespace_of(ref)));
    return false;
}

/* Whether a plan has a difference would confirm a guess. */
static bool has_hidden_fields(const struct change_authz *a, const struct model_ref *ref)
{
    struct str value = {0};
    if (!hidden_fields_exist_in(ref->kind) || !stored_resource_get(a->read, ref, &value))
        return false;
    json_t *stored = json_text_parse(store_value_json(value), NULL);
    const bool has = hidden_fields_has_stored(ref->kind, stored);
    json_decref(stored);
    return has;
}

bool change_authz_listed(void *user, const struct model_ref *ref)
{
    struct change_authz *a = user;
    /* A writer records even the resources that it does not change. */
    const bool writes = a->request->writer.len > 0 && !a->request->dry_run;
    if (roles_check(a->request->roles, ref, writes ? ROLES_WRITE : ROLES_READ, a->rejection) !=
        ERR_OK)
        return false;
    if (!is_editor(a, ref) && (change_visibility_is_private(&a->visibility_cache, a->read, ref) ||
                               has_hidden_fields(a, ref)))
        return reject_viewer(a, "plan", ref);
    return true;
}

/* --- rollbacks --- */

struct touched {
    const struct change_apply_request *request;
    bool is_hidden; /* the caller may not read one of the resources */
};

static bool on_touched(void *user, struct str key)
{
    struct touched *t = user;
    const struct change_apply_request *r = t->request;
    struct model_ref ref = {0};
    if (!model_key_parse_all(key, &ref) || (r->undo == 0 && model_kind_is_account(ref.kind)) ||
        (r->ns.len > 0 && !str_eq(r->ns, namespace_of(&ref))))
        return true;
    t->is_hidden = t->is_hidden || !roles_allow(r->roles, &ref, ROLES_READ);
    return !t->is_hidden;
}

static bool may_undo(struct change_authz *a)
{
    const struct change_apply_request *r = a->request;
    struct touched t = {.request = r};
    if (roles_check_anywhere(r->roles, needed_role(a), "undo a change", a->rejection) != ERR_OK)
        return false;
    history_each(a->read, r->undo, on_touched, &t);
    if (t.is_hidden) {
        (void)err_set_reason(a->rejection, ERR_REASON_ROLE_REQUIRED,
                             "to undo change %" PRIu64
                             " needs the role for all that it changed: ask an admin for it",
                             r->undo);
    }
    return !t.is_hidden;
}

static bool may_roll_back(struct change_authz *a)
{
    const struct change_apply_request *r = a->request;
    const struct model_ref all = {.kind = MODEL_ROUTE, .ns = r->ns};
    struct touched t = {.request = r};
    if (!roles_allow(r->roles, &all, ROLES_READ)) {
        (void)err_set_reason(
            a->rejection, ERR_REASON_ROLE_REQUIRED,
            "to roll back needs the role %s %s%.*s: ask an admin for it, or name a "
            "namespace of yours",
            roles_name(needed_role(a)), r->ns.len > 0 ? "in " : "for all namespaces",
            STR_ARG(r->ns));
        return false;
    }
    history_each_after(a->read, r->to, on_touched, &t);
    if (t.is_hidden) {
        (void)err_set_reason(a->rejection, ERR_REASON_ROLE_REQUIRED,
                             "to roll back to revision %" PRIu64
                             " needs the role for all that changed since: ask an admin for it",
                             r->to);
    }
    return !t.is_hidden;
}

bool change_authz_rollback(struct change_authz *a)
{
    if (roles_everywhere(a->request->roles) == ROLES_ADMIN)
        return true;
    return a->request->undo != 0 ? may_undo(a) : may_roll_back(a);
}

/* --- sets --- */

static bool reject_set(struct change_authz *a, const char *verb)
{
    (void)err_set_reason(
        a->rejection, ERR_REASON_ROLE_REQUIRED,
        "to %s the set %.*s needs the role for all its members: ask an admin for it, or "
        "give your set another name",
        verb, STR_ARG(a->request->set));
    return false;
}

/* Checks the role in the member's namespace, so that editors can add to a set that contains their
 * namespace resource. */
static bool on_member(void *user, struct str key)
{
    struct change_authz *a = user;
    struct model_ref ref = {0};
    return !model_key_parse(key, &ref) ||
           roles_in(a->request->roles, namespace_of(&ref)) >= needed_role(a) ||
           reject_set(a, "join");
}

static bool may_join(struct change_authz *a, const struct change_differences *d)
{
    if (!d->has_new_members || roles_everywhere(a->request->roles) >= needed_role(a))
        return true;
    change_set_each(a->read, a->request->set, on_member, a);
    return a->rejection->code == ERR_OK;
}

/* --- plans of viewers: validation errors name secrets and documents --- */

struct search {
    const char *name;
    bool found;
};

static void find_secret(void *user, enum model_kind kind, const char *name, const char *path)
{
    struct search *s = user;
    (void)path;
    s->found = s->found || (kind == MODEL_SECRET && strcmp(name, s->name) == 0);
}

struct references {
    struct change_authz *access;
    struct str ns;
    const json_t *stored; /* policies; may be NULL */
};

/* Stored policies, which viewers read, show that their secrets exist. */
static void check_reference(void *user, enum model_kind kind, const char *name, const char *path)
{
    const struct references *r = user;
    const struct model_ref ref = {.kind = kind, .ns = r->ns, .name = str_of(name)};
    struct search s = {.name = name};
    (void)path;
    if (kind != MODEL_SECRET || r->access->rejection->code != ERR_OK)
        return;
    policies_each_reference(r->stored, find_secret, &s);
    if (!s.found)
        (void)reject_viewer(r->access, "plan a new use of", &ref);
}

static bool viewer_may_put(struct change_authz *a, const struct change_diff *one,
                           const struct model_ref *ref)
{
    json_t **wanted = policies_of(one->item.resource);
    struct str value = {0};
    struct err e = {0};
    if (wanted == NULL)
        return true;
    struct model_resource *stored =
        store_get(a->read, STORE_RESOURCES, (struct str){one->key, one->key_len}, &value)
            ? model_decode_stored(ref->kind, store_value_json(value), &e)
            : NULL;
    struct references r = {a, namespace_of(ref), stored != NULL ? *policies_of(stored) : NULL};
    policies_each_reference(*wanted, check_reference, &r);
    model_destroy(stored);
    return a->rejection->code == ERR_OK;
}

static bool viewer_may_delete(struct change_authz *a, const struct model_ref *ref)
{
    const struct model_ref documents = {
        .kind = MODEL_DOCUMENT, .ns = ref->ns, .collection = ref->name};
    if (ref->kind == MODEL_NAMESPACE ||
        (ref->kind == MODEL_COLLECTION &&
         change_visibility_is_private(&a->visibility_cache, a->read, &documents)))
        return reject_viewer(a, "plan the deletion of", ref);
    return true;
}

/* --- differences --- */

static bool may_change(struct change_authz *a, const struct change_diff *one)
{
    const struct change_apply_request *r = a->request;
    const bool is_put = one->item.command == CHANGE_PUT;
    struct model_ref ref = {0};
    if (!model_key_parse_all((struct str){one->key, one->key_len}, &ref))
        return true;
    /* Only a prune finds resources that were not checked before. */
    if (!is_put && r->prune && r->set.len > 0 &&
        !change_visibility_may_see(&a->visibility_cache, a->read, r->roles, &ref))
        return reject_set(a, "prune");
    if (roles_check(r->roles, &ref, r->dry_run ? ROLES_READ : ROLES_WRITE, a->rejection) != ERR_OK)
        return false;
    if (is_editor(a, &ref))
        return true;
    return is_put ? viewer_may_put(a, one, &ref) : viewer_may_delete(a, &ref);
}

bool change_authz_differences(struct change_authz *a, const struct change_differences *d)
{
    if (roles_everywhere(a->request->roles) == ROLES_ADMIN)
        return true;
    for (size_t i = 0; i < d->n; i++) {
        if (!may_change(a, &d->v[i]))
            return false;
    }
    return may_join(a, d);
}
