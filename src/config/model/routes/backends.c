#include "config/model/routes/backends.h"

#include <stdio.h>
#include <string.h>

#include "config/model/fields/fields.h"
#include "config/model/fields/scalar.h"
#include "config/model/policies/policies.h"
#include "config/model/services/service_sharing.h"
#include "core/base/container.h"
#include "core/base/utf8.h"
#include "core/codec/http/http_head.h"
#include "core/codec/json/json_access.h"

enum { STATUS_MIN = 400, STATUS_MAX = 599, QUOTED_MAX = 80 };

/* --- reading --- */

struct reading {
    const char *path; /* of the entry */
    bool is_loose;
    struct model_problems *problems;
};

/* Truncates a long path, which is only used in messages. */
static const char *path_of(char out[POLICIES_PATH_SIZE], const char *base, struct str member)
{
    (void)snprintf(out, POLICIES_PATH_SIZE, "%.400s%s%.*s", base, base[0] != '\0' ? "." : "",
                   STR_ARG(utf8_cut(member, QUOTED_MAX)));
    return out;
}

static json_t *read_service(const struct reading *r, const json_t *value, const char *at)
{
    struct err e = {0};
    if (!json_is_string(value)) {
        model_problems_add(r->problems, at, "expected a string, got %s", scalar_type_name(value));
        model_problems_set_cause(r->problems, MODEL_CAUSE_NO_STRING);
        return NULL;
    }
    if (service_sharing_check_reference(json_text_str(value), &e) == ERR_OK)
        return json_text_string(json_text_str(value));
    model_problems_add(r->problems, at, "%s", e.msg);
    return NULL;
}

static json_t *read_int(const struct reading *r, const json_t *value, const char *at, int min,
                        int max)
{
    int64_t n = 0;
    if (scalar_int(value, r->is_loose, &n) && n >= min && n <= max)
        return json_integer(n);
    model_problems_add(r->problems, at, "must be an integer, %d to %d", min, max);
    return NULL;
}

static json_t *read_member(const struct reading *r, const char *key, json_t *value)
{
    char at[POLICIES_PATH_SIZE];
    const struct policies_input in = {.base = path_of(at, r->path, str_of(key)),
                                      .loose = r->is_loose,
                                      .of_backend = true,
                                      .problems = r->problems};
    if (strcmp(key, "service") == 0)
        return read_service(r, value, at);
    if (strcmp(key, "status") == 0)
        return read_int(r, value, at, STATUS_MIN, STATUS_MAX);
    if (strcmp(key, "weight") == 0)
        return read_int(r, value, at, 0, BACKENDS_WEIGHT_MAX);
    if (strcmp(key, "policies") == 0)
        return policies_read(value, &in);
    model_problems_add_as(r->problems, MODEL_PROBLEM_UNKNOWN_FIELD, at,
                          "unknown field; a backend has: service, status, weight, policies");
    return NULL;
}

static bool check_entry(const struct reading *r, const json_t *entry)
{
    char at[POLICIES_PATH_SIZE];
    const bool has_service = json_object_get(entry, "service") != NULL;
    const bool has_status = json_object_get(entry, "status") != NULL;
    if (!has_service && !has_status) {
        model_problems_add_as(r->problems, MODEL_PROBLEM_REQUIRED,
                              path_of(at, r->path, STR("service")), "is required without status");
    } else if (has_service && has_status) {
        model_problems_add(r->problems, path_of(at, r->path, STR("status")),
                           "cannot be combined with service");
    } else if (has_status && json_object_get(entry, "policies") != NULL) {
        model_problems_add(r->problems, path_of(at, r->path, STR("policies")),
                           "has no effect without service");
    } else {
        return true;
    }
    return false;
}

/* The stored entry always has its weight, and no empty policies. */
static json_t *read_entry(const struct reading *r, json_t *given)
{
    static const char *const names[] = {"service", "status", "weight", "policies", NULL};
    bool ok = true;
    if (!json_is_object(given)) {
        model_problems_add(r->problems, r->path, "expected {service, weight}, got %s",
                           scalar_type_name(given));
        return NULL;
    }
    json_t *members = fields_respell(given, names, r->path, r->problems);
    if (members == NULL)
        return NULL;
    json_t *entry = json_object();
    json_each_member (key, value, members) {
        if (json_is_null(value))
            continue;
        json_t *member = read_member(r, key, value);
        ok = ok && member != NULL;
        if (member != NULL && (!json_is_object(member) || json_object_size(member) > 0))
            json_put_shared(entry, key, member);
        json_decref(member);
    }
    json_decref(members);
    if (json_object_get(entry, "weight") == NULL)
        json_put_int(entry, "weight", 1);
    if (ok && check_entry(r, entry))
        return entry;
    json_decref(entry);
    return NULL;
}

static json_t *read_list(json_t *value, const char *path, bool is_loose,
                         struct model_problems *problems)
{
    const size_t n = json_array_size(value);
    if (!json_is_array(value) || n > BACKENDS_MAX) {
        model_problems_add(problems, path, "must be a list of at most %d {service, weight}",
                           BACKENDS_MAX);
        return NULL;
    }
    json_t *list = json_array();
    for (size_t i = 0; i < n; i++) {
        char at[POLICIES_PATH_SIZE];
        (void)snprintf(at, sizeof(at), "%.400s[%zu]", path, i);
        json_t *entry =
            read_entry(&(struct reading){at, is_loose, problems}, json_array_get(value, i));
        if (entry != NULL)
            json_push(list, entry);
    }
    if (json_array_size(list) == n)
        return list;
    json_decref(list);
    return NULL;
}

/* --- the schema --- */

static json_t *integer_schema(int min, int max, const char *doc)
{
    return json_pack("{s:s, s:i, s:i, s:s}", "type", "integer", "minimum", min, "maximum", max,
                     "description", doc);
}

static json_t *list_schema(void)
{
    json_t *policies = policies_schema_of_backends();
    json_put_string(policies, "description", "applied after the route's policies of the same name");
    json_t *members = json_pack(
        "{s:{s:s, s:i, s:s}, s:o, s:o, s:o}", "service", "type", "string", "maxLength",
        (int)SERVICE_SHARING_REFERENCE_MAX, "description",
        "NAME, or NAMESPACE/NAME if it is shared", "weight",
        integer_schema(0, BACKENDS_WEIGHT_MAX, "relative share of the requests; default 1"),
        "status",
        integer_schema(STATUS_MIN, STATUS_MAX, "instead of service: respond with this error"),
        "policies", policies);
    return json_pack("{s:s, s:i, s:{s:s, s:o, s:b}}", "type", "array", "maxItems",
                     (int)BACKENDS_MAX, "items", "type", "object", "properties", members,
                     "additionalProperties", 0);
}

const struct fields_shape backends_shape = {.read = read_list, .schema = list_schema};

/* --- a decoded route --- */

size_t backends_count(const struct model_route *route)
{
    return route != NULL ? json_array_size(route->forwarding.backends) : 0;
}

struct backends_entry backends_at(const struct model_route *route, size_t index)
{
    const json_t *entry = json_array_get(route->forwarding.backends, index);
    return (struct backends_entry){
        .service = json_get_string(entry, "service"),
        .status = (uint16_t)json_get_int(entry, "status"),
        .weight = (uint32_t)json_get_int(entry, "weight"),
        .policies = json_object_get(entry, "policies"),
    };
}

bool backends_has_service(const struct model_route *route)
{
    return (route->service != NULL && route->service[0] != '\0') || backends_count(route) > 0;
}

void backends_each_service(const struct model_route *route, backends_service_fn fn, void *user)
{
    if (route->service[0] != '\0')
        fn(user, MODEL_SERVICE, route->service, "service");
    for (size_t i = 0; i < backends_count(route); i++) {
        char path[POLICIES_PATH_SIZE];
        const char *name = backends_at(route, i).service;
        (void)snprintf(path, sizeof(path), "backends[%zu].service", i);
        if (name != NULL)
            fn(user, MODEL_SERVICE, name, path);
    }
}

json_t *backends_without_policies(const struct model_route *route)
{
    json_t *list = backends_count(route) > 0 ? json_array() : NULL;
    for (size_t i = 0; i < backends_count(route); i++) {
        json_t *entry = json_copy(json_array_get(route->forwarding.backends, i));
        (void)json_object_del(entry, "policies");
        json_push(list, entry);
    }
    return list;
}

bool backends_retries_method(const struct model_forwarding *f, struct str method)
{
    for (size_t i = 0; i < f->retry_methods.n; i++)
        if (str_eq(str_of(f->retry_methods.v[i]), method))
            return true;
    return http_head_method_idempotent(method);
}

enum err_code backends_check_retry_method(struct str text, struct err *e)
{
    if (!http_head_is_token(text) || str_contains(text, STR("*")))
        return err_set(e, ERR_INVALID, "must be an HTTP method such as POST");
    if (http_head_method_idempotent(text))
        return err_set(e, ERR_INVALID, "has no effect: idempotent methods are always retried");
    return ERR_OK;
}

/* --- rules between fields --- */

struct rule {
    bool is_broken;
    const char *field;
    const char *text;
};

static bool check_rules(const struct rule *rules, size_t n, const char *base,
                        struct model_problems *problems)
{
    bool ok = true;
    for (size_t i = 0; i < n; i++) {
        char at[POLICIES_PATH_SIZE];
        if (!rules[i].is_broken)
            continue;
        model_problems_add(problems, path_of(at, base, str_of(rules[i].field)), "%s",
                           rules[i].text);
        ok = false;
    }
    return ok;
}

const char *const backends_service_fields[] = {
    "attemptTimeout", "idleTimeout", "retries", "retryOn", "retryMethods", "retryTimeout", NULL};

static bool check_local_route(const struct model_resource *r, const char *base,
                              struct model_problems *problems)
{
    bool ok = true;
    for (const char *const *name = backends_service_fields; *name != NULL; name++) {
        const struct fields_field *f = fields_find(MODEL_ROUTE, str_of(*name), MODEL_FROM_STORE);
        const struct rule rule = {!fields_is_empty(f, r), *name,
                                  "has no effect without service or backends"};
        ok = check_rules(&rule, 1, base, problems) && ok;
    }
    return ok;
}

static bool check_route(const struct model_route *route, const char *base,
                        struct model_problems *problems)
{
    static const char no_retries[] = "has no effect with retries 0";
    const struct model_forwarding *f = &route->forwarding;
    const struct rule rules[] = {
        {route->service[0] != '\0' && f->backends != NULL, "backends",
         "cannot be combined with service; list that service as a backend"},
        {f->retries == 0 && f->retry_on.n > 0, "retryOn", no_retries},
        {f->retries == 0 && f->retry_methods.n > 0, "retryMethods", no_retries},
        {f->retries == 0 && f->retry_timeout_ns > 0, "retryTimeout", no_retries},
        {f->total_timeout_ns > 0 && f->attempt_timeout_ns > f->total_timeout_ns, "attemptTimeout",
         "must not exceed totalTimeout"},
    };
    return check_rules(rules, ARRAY_LEN(rules), base, problems);
}

bool backends_check(const struct model_resource *r, const char *base,
                    struct model_problems *problems)
{
    if (r->kind == MODEL_ROUTE) {
        const bool ok = backends_has_service(&r->route) || check_local_route(r, base, problems);
        return check_route(&r->route, base, problems) && ok;
    }
    if (r->kind != MODEL_SERVICE)
        return true;
    const struct rule rule = {
        r->service.shared_with.n > 0 && strchr(r->service.ns, '/') != NULL, "sharedWith",
        "needs a namespace without \"/\" in its name, because routes write NAMESPACE/NAME"};
    return check_rules(&rule, 1, base, problems);
}

struct str backends_short_name(const char *ns, struct str service)
{
    const bool is_own =
        str_starts(service, str_of(ns)) && str_starts(str_skip(service, strlen(ns)), STR("/"));
    return is_own ? str_skip(service, strlen(ns) + 1) : service;
}
