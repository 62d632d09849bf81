#include "control/admin/resources/admin_export.h"

#include <stdio.h>
#include <stdlib.h>

#include "config/model/operations/hidden_fields.h"
#include "control/admin/admin_authz.h"
#include "control/admin/admin_hidden.h"
#include "control/admin/admin_job.h"
#include "control/admin/admin_lookup.h"
#include "control/admin/admin_request.h"
#include "control/admin/admin_response.h"
#include "control/admin/resources/admin_stored.h"
#include "core/base/container.h"
#include "core/base/mem.h"
#include "core/codec/json/json_access.h"
#include "core/codec/yaml/yaml_write.h"
#include "state/change/apply/change_visibility.h"
#include "state/change/change_memory.h"
#include "state/change/stored_resource.h"
#include "state/change/validate/change_set.h"
#include "state/store/store.h"

enum { TEXT_MAX = 256 * 1024 * 1024, LIST_NAME_SIZE = 32 };

enum outcome { EXPORTED, NO_SET, NO_NAMESPACE, TOO_MUCH_MEMORY, INCOMPLETE, TOO_MUCH_TEXT };

struct exporter {
    struct admin_job job;
    struct admin_request *rq;
    struct store_read *read;
    enum model_kind kind;
    size_t memory; /* of the parsed resources */
    struct str ns;
    struct str set; /* empty: none */
    bool is_yaml;
    bool is_console;
    json_t *hidden_values; /* the marked strings in the export; NULL: they are not wanted */
    json_t *list;
    struct change_visibility contents;
    bool is_incomplete; /* the set has members that the caller may not read */
    enum outcome outcome;
    struct buf text;
};

/* Returns true if the caller may export ref; viewers get no secrets. A set is exported completely
 * or not at all, because an apply with prune deletes what the file lacks. */
static bool may_export(struct exporter *x, const struct model_ref *ref)
{
    if (change_visibility_may_see(&x->contents, x->read, x->rq->roles, ref))
        return true;
    x->is_incomplete = x->set.len > 0;
    return false;
}

/* Omits the data of private documents, like that of secrets. An apply leaves both unchanged. */
static void omit_private_data(struct exporter *x, const struct model_ref *ref, json_t *resource)
{
    if (!change_visibility_is_shown(&x->contents, x->read, ref))
        (void)json_object_del(resource, "data");
}

static bool is_too_large(const struct exporter *x)
{
    return x->memory > CHANGE_MEMORY_MAX && roles_everywhere(x->rq->roles) != ROLES_ADMIN;
}

static void add(struct exporter *x, struct str key, struct str value)
{
    struct model_ref ref = {0};
    if (!model_key_parse(key, &ref) || ref.kind != x->kind)
        return;
    const struct str ns = ref.kind == MODEL_NAMESPACE ? ref.name : ref.ns;
    if ((x->ns.len > 0 && !str_eq(x->ns, ns)) || !may_export(x, &ref) || is_too_large(x))
        return;
    x->memory += change_memory_of(value);
    struct model_resource *r = admin_lookup_verify(x->read, ref.kind, key, value, &x->job.error);
    if (r == NULL)
        return;
    json_t *resource = model_encode(r, MODEL_TO_FILE);
    omit_private_data(x, &ref, resource);
    if (x->is_console || !admin_hidden_may_read(x->rq->roles, &ref))
        resource = hidden_fields_hide_in(r, resource);
    else if (x->hidden_values != NULL)
        hidden_fields_list(r, x->hidden_values);
    json_push(x->list, resource);
    model_destroy(r);
}

static bool on_stored(void *user, struct str key, struct str value)
{
    struct exporter *x = user;
    add(x, key, value);
    return !atomic_load(&x->job.is_canceled);
}

static bool on_member(void *user, struct str key)
{
    struct exporter *x = user;
    struct str value = {0};
    if (store_get(x->read, stored_resource_table(x->kind), key, &value))
        add(x, key, value);
    return !atomic_load(&x->job.is_canceled);
}

/* Documents are data, so they are exported only with a set that they belong to. */
static json_t *collect(struct exporter *x, struct str set)
{
    json_t *all = json_object();
    if (set.len > 0)
        json_put_str(all, "set", set);
    for (int kind = 0; kind < MODEL_KIND_COUNT; kind++) {
        char name[LIST_NAME_SIZE];
        const char *one = model_kind_name((enum model_kind)kind);
        x->kind = (enum model_kind)kind;
        x->list = json_array();
        if (set.len > 0)
            change_set_each(x->read, set, on_member, x);
        else if (x->kind != MODEL_DOCUMENT)
            stored_resource_each_of_kind(x->read, x->kind, on_stored, x);
        (void)snprintf(name, sizeof(name), "%ss", one);
        if (json_array_size(x->list) > 0)
            json_put_shared(all, name, x->list);
        json_decref(x->list);
    }
    if (json_array_size(x->hidden_values) > 0)
        json_put_shared(all, HIDDEN_VALUES_KEY, x->hidden_values);
    return all;
}

struct membership {
    const json_t *roles;
    bool found;
};

static bool find_visible_member(void *user, struct str key)
{
    struct membership *m = user;
    struct model_ref ref = {0};
    m->found = model_key_parse(key, &ref) &&
               roles_in(m->roles, ref.kind == MODEL_NAMESPACE ? ref.name : ref.ns) != ROLES_NONE;
    return !m->found;
}

/* A set with members only in other namespaces does not exist for the caller. */
static bool set_is_visible(const struct admin_request *rq, struct store_read *read, struct str set)
{
    struct membership m = {.roles = rq->roles};
    if (roles_everywhere(rq->roles) != ROLES_NONE)
        return change_set_revision(read, set) != 0;
    change_set_each(read, set, find_visible_member, &m);
    return m.found;
}

static enum outcome write_text(struct exporter *x)
{
    if (x->set.len > 0 && !set_is_visible(x->rq, x->read, x->set))
        return NO_SET;
    if (x->ns.len > 0 && !admin_stored_has_namespace(&x->job.options, x->read, x->ns))
        return NO_NAMESPACE;
    enum outcome outcome = EXPORTED;
    json_t *all = collect(x, x->set);
    if (is_too_large(x))
        outcome = TOO_MUCH_MEMORY;
    else if (x->is_incomplete)
        outcome = INCOMPLETE;
    else if (!(x->is_yaml ? yaml_write(&x->text, all) : json_text_write(&x->text, all)))
        outcome = TOO_MUCH_TEXT;
    json_decref(all);
    return outcome;
}

static void work(struct admin_job *job, struct store_read *read)
{
    struct exporter *x = container_of(job, struct exporter, job);
    x->read = read;
    x->outcome = write_text(x);
}

static void respond(struct admin_job *job)
{
    const struct exporter *x = container_of(job, struct exporter, job);
    struct admin_request *rq = x->rq;
    switch (x->outcome) {
    case EXPORTED:
        exchange_respond(rq->x, 200, NULL,
                         x->is_yaml ? STR("application/yaml") : STR("application/json"),
                         buf_str(&x->text));
        break;
    case NO_SET:
        admin_response_error(rq, ADMIN_CODE_NOT_FOUND, "set %.*s: not found", STR_ARG(x->set));
        break;
    case NO_NAMESPACE:
        admin_response_error(rq, ADMIN_CODE_NOT_FOUND, "namespace %.*s: not found", STR_ARG(x->ns));
        break;
    case TOO_MUCH_MEMORY:
        admin_response_error(rq, ADMIN_CODE_TOO_LARGE,
                             "the export takes more than %d bytes of memory: export one namespace "
                             "or a smaller set, or ask a global admin",
                             CHANGE_MEMORY_MAX);
        break;
    case INCOMPLETE:
        admin_response_error(rq, ADMIN_CODE_ROLE_REQUIRED,
                             "to export the set %.*s needs the role for all its members, which is "
                             "editor for secrets and private documents: ask an admin for it",
                             STR_ARG(x->set));
        break;
    case TOO_MUCH_TEXT:
        admin_response_error(rq, ADMIN_CODE_RESPONSE_TOO_LARGE,
                             "the response is too large: export one namespace or set");
        break;
    }
}

static void destroy(struct admin_job *job)
{
    struct exporter *x = container_of(job, struct exporter, job);
    buf_finish(&x->text);
    json_decref(x->hidden_values);
    free(x);
}

void admin_export_run(struct admin_request *rq)
{
    const struct str set = admin_request_param(rq, ADMIN_REQUEST_SET);
    const struct str ns = admin_request_scope(rq);
    const struct model_ref scope = {.kind = MODEL_NAMESPACE, .name = ns};
    if (!admin_request_allow_params(rq, ADMIN_REQUEST_BIT(NAMESPACE) | ADMIN_REQUEST_BIT(SET)) ||
        ((ns.len > 0 || set.len == 0) && !admin_authz_check(rq, &scope, ROLES_READ)) ||
        !admin_request_check_loaded(rq))
        return;
    const struct http_header *accept = http_head_find_name(&rq->x->request->headers, STR("Accept"));
    struct exporter *x = mem_alloc(sizeof(*x));
    *x = (struct exporter){.job = {.work = work, .respond = respond, .destroy = destroy},
                           .rq = rq,
                           .ns = ns,
                           .set = set,
                           .is_yaml = accept != NULL && str_contains(accept->value, STR("yaml"))};
    const struct http_header *prefer = http_head_find_name(&rq->x->request->headers, STR("Prefer"));
    if (prefer != NULL && str_has_item(prefer->value, STR("hidden-values")))
        x->hidden_values = json_array();
    x->is_console = admin_hidden_is_console(rq);
    buf_init(&x->text, TEXT_MAX);
    admin_job_start(rq, &x->job);
}
