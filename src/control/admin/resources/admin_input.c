#include "control/admin/resources/admin_input.h"

#include <string.h>

#include "config/model/fields/fields.h"
#include "config/model/operations/hidden_fields.h"
#include "config/model/operations/hidden_input.h"
#include "config/model/roles.h"
#include "control/admin/admin_condition.h"
#include "control/admin/admin_lookup.h"
#include "control/admin/admin_response.h"
#include "control/admin/resources/admin_change.h"
#include "core/codec/json/json_access.h"
#include "core/codec/json/json_exact.h"
#include "state/change/stored_resource.h"

enum { SHOWN_MAX = 100 };

static int shown_len(struct str s)
{
    return (int)(s.len < SHOWN_MAX ? s.len : SHOWN_MAX);
}

/* Renames the body's member for field to the canonical spelling. */
static void rename_member(enum model_kind kind, json_t *body, const char *field)
{
    if (json_object_get(body, field) != NULL)
        return;
    json_each_member (key, value, body) {
        const struct fields_field *f = fields_find(kind, str_of(key), MODEL_FROM_API);
        if (f != NULL && strcmp(f->name, field) == 0) {
            json_put_shared(body, field, value);
            (void)json_object_del(body, key);
            return;
        }
    }
}

void admin_input_set(const struct admin_request *rq, json_t *body, const char *field,
                     struct str value, struct model_problems *problems)
{
    rename_member(rq->kind, body, field);
    if (value.len == 0)
        return;
    const json_t *given = json_object_get(body, field);
    struct str text = json_text_str(given);
    if (given != NULL && !json_is_string(given))
        return; /* the decoder reports it */
    if (text.len > 0 && !str_eq(text, value)) {
        model_problems_add(problems, field, "is \"%.*s\", but \"%.*s\" in the path or query",
                           shown_len(text), text.p, shown_len(value), value.p);
    } else {
        json_put_str(body, field, value);
    }
}

void admin_input_set_ns(const struct admin_request *rq, json_t *body, struct str in_path,
                        struct model_problems *problems)
{
    struct str in_query = admin_request_param(rq, ADMIN_REQUEST_NAMESPACE);
    admin_input_set(rq, body, "namespace", in_path, problems);
    if (in_path.len > 0)
        return;
    const json_t *given = json_object_get(body, "namespace");
    bool is_same = str_eq(in_query, admin_request_default_ns(rq));
    if (in_query.len > 0 && json_is_string(given) && json_string_length(given) == 0 && !is_same) {
        model_problems_add(problems, "namespace",
                           "is empty, which means the default namespace, but \"%.*s\" in the "
                           "query: give it only once",
                           shown_len(in_query), in_query.p);
        return;
    }
    admin_input_set(rq, body, "namespace", in_query, problems);
}

struct str admin_input_string(const json_t *body, const char *field, struct str fallback,
                              struct model_problems *problems)
{
    const json_t *given = json_object_get(body, field);
    struct str text = json_text_str(given);
    if (given != NULL && !json_is_string(given))
        model_problems_add(problems, field, "expected a string");
    else if (text.len == 0 && fallback.len == 0)
        model_problems_add_as(problems, MODEL_PROBLEM_REQUIRED, field, "is required");
    return text.len > 0 ? text : fallback;
}

struct model_resource *admin_input_decode(struct admin_request *rq, json_t *body,
                                          const struct model_resource *stored,
                                          struct model_problems *problems)
{
    const struct hidden_input in = {stored, MODEL_FROM_API,
                                    rq->admin->options.default_namespace ? "default" : NULL, ""};
    struct model_resource *r =
        hidden_input_has_placeholder(rq->kind, body)
            ? hidden_input_decode(rq->kind, body, &in, problems)
            : model_decode(rq->kind, body, in.source, in.default_ns, in.base, problems);
    json_decref(body);
    if (problems->n > 0) {
        admin_response_problems(rq, problems);
        model_destroy(r);
        r = NULL;
    }
    if (r != NULL)
        hidden_input_mark_replacements(r, stored);
    model_problems_finish(problems);
    return r;
}

/* Reads the resource that the body replaces, if its hidden fields matter. Returns false after
 * responding. */
static bool read_replaced(struct admin_request *rq, const json_t *body, bool keeps_values,
                          struct model_resource **ret, uint64_t *revision)
{
    struct str value = {0};
    struct model_ref ref = {.kind = rq->kind, .name = json_text_member(body, "name")};
    if (!hidden_fields_exist_in(rq->kind))
        return true;
    if (model_kind_has_namespace(rq->kind))
        ref.ns = json_text_member(body, "namespace");
    if (model_kind_has_namespace(rq->kind) && ref.ns.len == 0)
        ref.ns = admin_request_default_ns(rq);
    struct store_read *read = admin_request_snapshot(rq);
    if (read == NULL)
        return false;
    if (roles_allow(rq->roles, &ref, ROLES_WRITE) && stored_resource_get(read, &ref, &value) &&
        (keeps_values || str_contains(value, STR(HIDDEN_FIELDS_NAME)))) {
        *ret = admin_lookup_decode(rq->kind, value);
        *revision = store_value_revision(value);
    }
    store_read_close(read);
    return true;
}

bool admin_input_keeps_numbers(struct admin_request *rq)
{
    struct err e = {0};
    if (json_exact_check(buf_str(&rq->body), &e) == ERR_OK)
        return true;
    admin_response_error(rq, ADMIN_CODE_INVALID_BODY, "%s", e.msg);
    return false;
}

void admin_input_put(struct admin_request *rq, json_t *body, struct model_problems *problems)
{
    struct model_resource *stored = NULL;
    uint64_t revision = 0;
    uint64_t wanted = 0;
    const bool keeps_values = hidden_input_has_placeholder(rq->kind, body);
    if (!read_replaced(rq, body, keeps_values, &stored, &revision)) {
        json_decref(body);
        model_problems_finish(problems);
        return;
    }
    struct model_resource *r = admin_input_decode(rq, body, stored, problems);
    model_destroy(stored);
    if (r == NULL)
        return;
    if (!admin_condition_parse(rq, &wanted))
        model_destroy(r);
    else if (keeps_values && (wanted == CHANGE_ANY || wanted == CHANGE_PRESENT))
        admin_change_put_at(rq, r, revision, NULL); /* or it could undo a new value */
    else
        admin_change_put(rq, r);
}

void admin_input_delete(struct admin_request *rq, const struct model_ref *ref,
                        struct model_problems *problems)
{
    if (problems->n > 0)
        admin_response_problems(rq, problems);
    else
        admin_change_delete(rq, ref);
    model_problems_finish(problems);
}
