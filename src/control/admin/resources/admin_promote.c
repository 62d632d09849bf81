#include "control/admin/resources/admin_promote.h"

#include "config/model/operations/hidden_fields.h"
#include "control/admin/admin_authz.h"
#include "control/admin/admin_lookup.h"
#include "control/admin/admin_response.h"
#include "control/admin/resources/admin_stored.h"
#include "control/admin/resources/canary_reports.h"
#include "core/base/container.h"
#include "core/codec/json/json_access.h"
#include "state/change/pipeline/change.h"
#include "state/change/stored_resource.h"
#include "state/store/store.h"

/* The fields copied from the new version. The original keeps its name and tags. */
static const char *const promoted_fields[] = {"payload",     "moduleType", "moduleApi",
                                              "scope",       "background", "limits",
                                              "workersMode", "bindings"};

static void on_promoted(void *user, const struct change_result *result)
{
    struct admin_request *rq = user;
    if (!admin_request_end_change(rq))
        return;
    if (result->error.code != ERR_OK) {
        admin_response_err(rq, &result->error);
        return;
    }
    const struct model_ref ref = {
        .kind = MODEL_MODULE, .ns = rq->parts[0], .name = rq->parts[rq->part_count - 1]};
    struct store_read *read = admin_request_snapshot(rq);
    if (read == NULL)
        return;
    if (rq->warnings == NULL)
        rq->warnings = json_array();
    for (size_t i = 0; i < result->warnings.n; i++) {
        json_push(rq->warnings, json_text_string(str_of(result->warnings.v[i].text)));
    }
    admin_stored_reply(rq, read, &ref);
    store_read_close(read);
}

/* Returns the stored module, or NULL after responding. */
static struct model_resource *read_module(struct admin_request *rq, struct store_read *read,
                                          const struct model_ref *ref, uint64_t *revision)
{
    struct str value = {0};
    if (!stored_resource_get(read, ref, &value)) {
        admin_stored_reply_not_found(rq, ref);
        return NULL;
    }
    *revision = store_value_revision(value);
    struct model_resource *r = admin_lookup_decode(MODEL_MODULE, value);
    if (r == NULL)
        admin_stored_reply_unreadable(rq, ref);
    return r;
}

/* Returns the original module with the new version's fields, or NULL after responding. */
static struct model_resource *merge(struct admin_request *rq, const struct model_resource *old,
                                    const struct model_resource *new)
{
    struct model_problems problems = {0};
    json_t *whole = model_encode(old, MODEL_TO_API);
    json_t *source = model_encode(new, MODEL_TO_API);
    for (size_t i = 0; i < ARRAY_LEN(promoted_fields); i++) {
        json_t *value = json_object_get(source, promoted_fields[i]);
        if (value != NULL)
            json_put_shared(whole, promoted_fields[i], value);
        else
            (void)json_object_del(whole, promoted_fields[i]);
    }
    struct model_resource *merged =
        model_decode(MODEL_MODULE, whole, MODEL_FROM_API, NULL, "", &problems);
    if (merged == NULL)
        admin_response_problems(rq, &problems);
    else
        hidden_fields_inherit(merged, new);
    model_problems_finish(&problems);
    json_decref(whole);
    json_decref(source);
    return merged;
}

static void warn_of_rollback(struct admin_request *rq, struct store_read *read,
                             const struct model_ref *ref)
{
    json_t *reports = canary_reports_list(rq->admin->options.local, read);
    json_each (report, reports) {
        if (!canary_reports_is_of(report, ref->ns, ref->name) ||
            !canary_reports_is_rolled_back(report))
            continue;
        if (rq->warnings == NULL)
            rq->warnings = json_array();
        json_push(rq->warnings,
                  json_sprintf("canary %.*s was rolled back on route %.*s: %.*s",
                               STR_ARG(ref->name), STR_ARG(json_text_member(report, "route")),
                               STR_ARG(json_text_member(report, "reason"))));
        break;
    }
    json_decref(reports);
}

static void promote(struct admin_request *rq, struct store_read *read, const struct model_ref *ref)
{
    uint64_t revisions[2] = {0};
    struct model_resource *new = read_module(rq, read, ref, &revisions[0]);
    if (new == NULL)
        return;
    if (new->module.version_of[0] == '\0') {
        admin_response_error(
            rq, ADMIN_CODE_NOT_A_VERSION,
            "module %s/%s is not a version of another module: versionOf is not set", new->module.ns,
            new->module.name);
        model_destroy(new);
        return;
    }
    const struct model_ref original = {
        .kind = MODEL_MODULE, .ns = ref->ns, .name = str_of(new->module.version_of)};
    struct model_resource *old = read_module(rq, read, &original, &revisions[1]);
    struct model_resource *merged = old != NULL ? merge(rq, old, new) : NULL;
    if (merged != NULL) {
        struct change_item items[] = {
            {.command = CHANGE_PUT, .resource = merged, .path = "", .revision = revisions[1]},
            {.command = CHANGE_DELETE, .ref = *ref, .path = "", .revision = revisions[0]},
        };
        const struct change_request request = {.items = items,
                                               .item_count = ARRAY_LEN(items),
                                               .author = rq->author,
                                               .source = STR("admin")};
        warn_of_rollback(rq, read, ref);
        /* The response shows the updated original. */
        if (!arena_copy(&rq->x->arena, original.name, &rq->parts[1]))
            rq->parts[1] = (struct str){0};
        rq->parts[0] = ref->ns;
        rq->part_count = 2;
        admin_request_begin_change(rq);
        change_submit(rq->admin->options.changes, &request, on_promoted, rq);
    }
    model_destroy(old);
    model_destroy(new);
}

void admin_promote_run(struct admin_request *rq)
{
    struct model_ref ref;
    if (!admin_authz_target(rq, MODEL_MODULE, &ref))
        return;
    struct store_read *read = admin_request_snapshot(rq);
    if (read == NULL)
        return;
    promote(rq, read, &ref);
    store_read_close(read);
}
