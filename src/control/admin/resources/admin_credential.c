/* A credential is stored as a document in the collection that policies refer to. admin_account.c
 * hashes its password first. */
#include "control/admin/resources/admin_credential.h"

#include <stdlib.h>

#include "config/model/fields/checks.h"
#include "config/model/fields/expiry.h"
#include "config/model/routes/rate.h"
#include "control/admin/admin_authz.h"
#include "control/admin/admin_lookup.h"
#include "control/admin/admin_request.h"
#include "control/admin/admin_response.h"
#include "control/admin/resources/admin_change.h"
#include "control/admin/resources/admin_document.h"
#include "control/admin/resources/admin_input.h"
#include "core/base/container.h"
#include "core/base/mem.h"
#include "core/base/now.h"
#include "core/codec/json/json_access.h"
#include "core/credentials/credential.h"

/* The fields of the body, and which of them are stored in the document's data. */
static const struct {
    const char *name;
    bool is_stored;
} fields[] = {
    {"namespace", false}, {"collection", false}, {"user", false},   {"password", true},
    {"caller", true},     {"groups", true},      {"expires", true}, {"rateLimit", true},
    {"quota", true},      {"limitKey", true},
};

static void check_names(json_t *body, struct model_problems *problems)
{
    json_each_member (key, value, body) {
        bool known = false;
        for (size_t i = 0; i < ARRAY_LEN(fields); i++)
            known = known || str_eq(str_of(key), str_of(fields[i].name));
        if (!known) {
            model_problems_add_as(problems, MODEL_PROBLEM_UNKNOWN_FIELD, key,
                                  "unknown field; expected namespace, collection, caller, groups, "
                                  "expires, rateLimit, quota, limitKey, user or password");
        }
    }
}

static void check_groups(const json_t *groups, struct model_problems *problems)
{
    struct err e;
    if (groups != NULL && !json_is_array(groups))
        model_problems_add(problems, "groups", "expected a list of strings");
    json_each (group, groups) {
        const struct str name = json_text_str(group);
        if (checks_name(name, &e) != ERR_OK || str_index(name, ',', 0) < name.len)
            model_problems_add(problems, "groups",
                               "each must be 1 to 100 bytes without commas and control characters");
    }
}

static bool is_quota_limit(const json_t *value)
{
    return json_is_number(value) && json_number_value(value) >= 0 &&
           json_number_value(value) <= 1e15;
}

static void check_quota(json_t *quota, struct model_problems *problems)
{
    bool is_valid = quota == NULL || is_quota_limit(quota) || json_object_size(quota) > 0;
    json_each_member (name, limit, quota)
        is_valid = is_valid && is_quota_limit(limit);
    if (!is_valid)
        model_problems_add(problems, "quota",
                           "must be a limit from 0 to 1e15, or such limits by quota name");
}

static void check_limit_key(const json_t *given, struct model_problems *problems)
{
    struct err e;
    const struct str text = json_text_str(given);
    const bool names_credential = str_starts(text, STR(CREDENTIAL_KEY)) ||
                                  str_starts(text, STR(CREDENTIAL_USER)) ||
                                  str_starts(text, STR("dg_"));
    if (given != NULL && checks_name(text, &e) != ERR_OK) {
        model_problems_add(problems, "limitKey", "%s", e.msg);
    } else if (names_credential && !credential_is_key_id(text)) {
        model_problems_add(problems, "limitKey",
                           "must be a name, or the whole ID of an API key as \"dgate credential "
                           "--list\" shows it");
    }
}

/* A usage report shows the count of a shared name as "limitKey:NAME". */
static void resolve_caller_id(json_t *body)
{
    const struct str prefix = STR("limitKey:");
    const struct str text = json_text_member(body, "limitKey");
    if (str_starts(text, prefix))
        json_put_str(body, "limitKey", str_skip(text, prefix.len));
}

/* The key that limitKey names may itself continue another's counts. A revoked one has no document. */
static void resolve_limit_key(const struct admin *a, json_t *body, struct model_ref old,
                              struct model_problems *problems)
{
    struct store_read *read = NULL;
    struct err e = {0};
    old.name = json_text_member(body, "limitKey");
    if (!credential_is_key_id(old.name))
        return;
    if (store_read_begin(a->options.store, &read, &e) != ERR_OK) {
        model_problems_add(problems, "limitKey", "cannot be looked up: %s", e.msg);
        return;
    }
    struct model_resource *r = admin_lookup_read(read, &old);
    json_t *inherited = r != NULL ? json_object_get(r->document.data, "limitKey") : NULL;
    if (json_string_length(inherited) > 0)
        json_put_shared(body, "limitKey", inherited);
    model_destroy(r);
    if (store_read_end(read, &e) != ERR_OK)
        model_problems_add(problems, "limitKey", "cannot be looked up: %s", e.msg);
}

/* Converts a relative expiry to a timestamp. */
static void resolve_expiry(json_t *body, struct model_problems *problems)
{
    char text[NOW_RFC3339_SIZE];
    const int64_t now = now_wall_ms();
    const json_t *given = json_object_get(body, "expires");
    int64_t ms = 0;
    if (given == NULL)
        return;
    if (!expiry_read(json_text_str(given), now, &ms) || ms <= now) {
        model_problems_add(problems, "expires",
                           "must be in the future, on a day that exists: a time such as "
                           "2027-01-31T12:00:00Z, a date, or a duration such as 90d");
        return;
    }
    now_rfc3339(ms, text);
    json_put(body, "expires", json_string(text));
}

static void check_fields(json_t *body, struct model_problems *problems)
{
    struct err e;
    const json_t *caller = json_object_get(body, "caller");
    const json_t *user = json_object_get(body, "user");
    const json_t *limit = json_object_get(body, "rateLimit");
    const json_int_t n = json_integer_value(limit);
    const struct str name = json_text_str(user);
    check_names(body, problems);
    if ((caller != NULL || user == NULL) && checks_name(json_text_str(caller), &e) != ERR_OK)
        model_problems_add(problems, "caller", "%s", e.msg);
    if (user != NULL && (checks_name(name, &e) != ERR_OK || str_index(name, ':', 0) < name.len))
        model_problems_add(problems, "user",
                           "must be 1 to 100 bytes without ':' and control characters");
    if ((user == NULL) != (json_object_get(body, "password") == NULL))
        model_problems_add_as(problems, MODEL_PROBLEM_REQUIRED, user == NULL ? "user" : "password",
                              "is missing: user and password go together");
    if (limit != NULL && (!json_is_integer(limit) || n < 1 || n > RATE_REQUESTS_MAX))
        model_problems_add(problems, "rateLimit", "must be 1 to %d", (int)RATE_REQUESTS_MAX);
    check_groups(json_object_get(body, "groups"), problems);
    check_quota(json_object_get(body, "quota"), problems);
    check_limit_key(json_object_get(body, "limitKey"), problems);
    resolve_expiry(body, problems);
}

/* Returns the document's id. Without a user name, it generates an API key. */
static json_t *make_id(struct admin_request *rq, const json_t *body)
{
    char key[CREDENTIAL_KEY_SIZE];
    char id[CREDENTIAL_ID_SIZE];
    const char *user = json_get_string(body, "user");
    if (user != NULL)
        return json_sprintf("%s%s", CREDENTIAL_USER, user);
    credential_generate(key);
    free(rq->secret);
    rq->secret = mem_strdup(key);
    rq->secret_name = "key";
    return json_text_string(credential_id(str_of(key), id));
}

static json_t *make_document(struct admin_request *rq, const json_t *body, struct str ns,
                             struct str collection)
{
    json_t *data = json_object();
    for (size_t i = 0; i < ARRAY_LEN(fields); i++) {
        json_t *value = json_object_get(body, fields[i].name);
        if (fields[i].is_stored && value != NULL)
            json_put_shared(data, fields[i].name, value);
    }
    return json_pack("{s:o, s:o, s:o, s:o}", "id", make_id(rq, body), "namespace",
                     json_text_string(ns), "collection", json_text_string(collection), "data",
                     data);
}

void admin_credential_create(struct admin_request *rq)
{
    struct model_problems problems = {0};
    json_t *body = admin_request_object(rq);
    if (body == NULL)
        return;
    rq->kind = MODEL_DOCUMENT;
    if (!admin_authz_body(rq, body)) {
        json_decref(body);
        return;
    }
    rq->is_credential = json_object_get(body, "user") != NULL;
    const struct str ns = admin_input_string(body, "namespace", admin_request_ns(rq), &problems);
    const struct str collection =
        admin_input_string(body, "collection", (struct str){0}, &problems);
    resolve_caller_id(body);
    check_fields(body, &problems);
    if (problems.n == 0 && admin_document_are_public(rq->admin, ns, collection)) {
        model_problems_add(&problems, "collection",
                           "is public, so every viewer could read the hashes: create it with "
                           "\"visibility\": \"private\"");
    }
    const struct model_ref documents = {.kind = MODEL_DOCUMENT, .ns = ns, .collection = collection};
    if (problems.n == 0)
        resolve_limit_key(rq->admin, body, documents, &problems);
    if (problems.n == 0) {
        admin_input_put(rq, make_document(rq, body, ns, collection), &problems);
    } else {
        admin_response_problems(rq, &problems);
        model_problems_finish(&problems);
    }
    json_decref(body);
}
