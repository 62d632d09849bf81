#include "programs/cli/import/kong_plugins/kong_plugin_traffic.h"

#include <ctype.h>
#include <string.h>

#include "config/model/policies/policies.h"
#include "config/model/routes/rate_limits.h"
#include "core/base/container.h"
#include "core/base/time_units.h"
#include "core/codec/json/json_access.h"
#include "programs/cli/import/kong_file/kong_json.h"
#include "programs/cli/import/kong_plugins/kong_json_schema.h"
#include "programs/cli/import/kong_plugins/kong_plugin_body.h"

enum { TEXT_SIZE = 2048 };

/* --- limits --- */

/* Sets the rate limit key. */
static void set_limit_by(struct kong_target *t, const json_t *config, const char *where)
{
    const char *by = kong_json_string(config, "limit_by");
    const char *header = kong_json_string(config, "header_name");
    if (by == NULL)
        by = kong_json_string(config, "identifier");
    if (by == NULL || strcmp(by, "consumer") == 0 || strcmp(by, "credential") == 0) {
        t->limits_by_credential = by != NULL && strcmp(by, "credential") == 0;
        if (t->has_auth)
            json_put_string(t->route, "limitBy", "caller");
    } else if (strcmp(by, "header") == 0 && header != NULL) {
        json_put(t->route, "limitBy", json_sprintf("header:%s", header));
    } else if (strcmp(by, "service") == 0) {
        t->limits_by_service = true;
        json_put_string(t->route, "limitBy", "route");
    } else if (strcmp(by, "ip") != 0) {
        kong_target_close(t, where, "limit_by %s cannot be translated", by);
    }
}

struct windows {
    size_t n;
    struct kong_plugin_traffic_limit v[RATE_LIMITS_WINDOWS_MAX];
};

/* A window is redundant if the first one cannot exhaust it. */
static bool add_window(struct windows *all, json_int_t requests, json_int_t seconds)
{
    const struct kong_plugin_traffic_limit *first = &all->v[0];
    if (requests <= 0 || seconds <= 0 || seconds > 366 * S_PER_DAY)
        return false;
    if (all->n > 0 && seconds >= first->seconds &&
        requests / ((seconds + first->seconds - 1) / first->seconds) >= first->requests)
        return true;
    if (all->n == RATE_LIMITS_WINDOWS_MAX || requests > RATE_REQUESTS_MAX)
        return false;
    all->v[all->n++] = (struct kong_plugin_traffic_limit){requests, seconds};
    return true;
}

static bool read_windows(const json_t *config, struct windows *ret)
{
    static const struct {
        const char *name;
        json_int_t seconds;
    } windows[] = {{"second", 1},
                   {"minute", 60},
                   {"hour", 3600},
                   {"day", S_PER_DAY},
                   {"month", 31 * S_PER_DAY},
                   {"year", 366 * S_PER_DAY}};
    const json_t *limits = json_object_get(config, "limit"); /* rate-limiting-advanced */
    const json_t *sizes = json_object_get(config, "window_size");
    bool ok = json_array_size(limits) == json_array_size(sizes);
    *ret = (struct windows){0};
    for (size_t i = 0; ok && i < json_array_size(limits); i++) {
        ok = add_window(ret, json_integer_value(json_array_get(limits, i)),
                        json_integer_value(json_array_get(sizes, i)));
    }
    for (size_t i = 0; ok && i < ARRAY_LEN(windows); i++) {
        if (json_is_number(json_object_get(config, windows[i].name)))
            ok = add_window(ret, kong_json_number(config, windows[i].name, 0), windows[i].seconds);
    }
    return ok && ret->n > 0;
}

bool kong_plugin_traffic_limit(const json_t *config, struct kong_plugin_traffic_limit *ret)
{
    struct windows all;
    const bool ok = read_windows(config, &all);
    *ret = all.v[0];
    return ok && all.n == 1 && ret->seconds <= S_PER_DAY;
}

void kong_plugin_traffic_set_limit(json_t *route, struct kong_plugin_traffic_limit limit)
{
    json_put_int(route, "rateLimit", limit.requests);
    if (limit.seconds > 1)
        json_put(route, "ratePeriod", json_sprintf("%llds", (long long)limit.seconds));
}

void kong_plugin_traffic_rate(struct kong_target *t, const json_t *config, const char *where)
{
    struct kong_plugin_traffic_limit limit;
    struct windows all;
    if (t->rate_seconds > 0) {
        kong_target_close(t, where, "a route supports one rate-limiting plugin");
        return;
    }
    if (!read_windows(config, &all)) {
        kong_target_close(t, where,
                          "a limit needs 1 to %d windows, of at most %d requests and one year",
                          RATE_LIMITS_WINDOWS_MAX, RATE_REQUESTS_MAX);
        return;
    }
    t->rate_seconds = all.v[0].seconds;
    t->rate_windows = json_array();
    for (size_t i = 0; i < all.n; i++) {
        json_push(t->rate_windows, json_sprintf("%lld/%llds", (long long)all.v[i].requests,
                                                (long long)all.v[i].seconds));
    }
    if (kong_plugin_traffic_limit(config, &limit))
        kong_plugin_traffic_set_limit(t->route, limit);
    else
        json_put_shared(t->route, "rateWindows", t->rate_windows);
    if (!json_get_bool(config, "hide_client_headers"))
        json_put_string(t->route, "rateHeaders", "kong");
    set_limit_by(t, config, where);
}

void kong_plugin_traffic_size(struct kong_target *t, const json_t *config, const char *where)
{
    const char *unit = kong_json_string(config, "size_unit");
    json_int_t size = kong_json_number(config, "allowed_payload_size", 128);
    if (size <= 0) { /* 0 would mean no limit */
        kong_target_close(t, where, "allowed_payload_size must be at least 1");
        return;
    }
    if (unit == NULL || strcmp(unit, "megabytes") == 0)
        size *= 1024 * 1024;
    else if (strcmp(unit, "kilobytes") == 0)
        size *= 1024;
    else if (strcmp(unit, "bytes") != 0)
        kong_target_close(t, where, "size_unit must be megabytes, kilobytes or bytes");
    json_put_int(t->route, "maxRequestBody", size);
}

/* --- CORS --- */

static void copy_strings(json_t *to, const char *name, const json_t *list)
{
    if (json_array_size(list) > 0)
        json_put(to, name, json_deep_copy(list));
}

static void add_origins(const struct kong_target *t, json_t *cors, const json_t *origins,
                        const char *where)
{
    json_each (origin, origins) {
        struct err e = {0};
        if (policies_field_at("cors.origins")->check(json_text_str(origin), &e) == ERR_OK)
            kong_json_append(cors, "origins", json_string_value(origin));
        else
            import_report_unsupported(t->report, where, "origin %.*s: %s",
                                      STR_ARG(json_text_str(origin)), e.msg);
    }
    if (json_array_size(origins) == 0)
        kong_json_append(cors, "origins", "*");
}

void kong_plugin_traffic_cors(struct kong_target *t, const json_t *config, const char *where)
{
    json_t *cors = json_object();
    const json_int_t age = kong_json_number(config, "max_age", 0);
    add_origins(t, cors, json_object_get(config, "origins"), where);
    const json_t *origins = json_object_get(cors, "origins");
    const bool is_any = json_has_string(origins, "*");
    if (is_any)
        json_put(cors, "origins", json_pack("[s]", "*"));
    if (json_get_bool(config, "preflight_continue"))
        import_report_differs(t->report, where,
                              "preflight_continue: the gateway responds to preflights");
    if (json_get_bool(config, "private_network")) {
        import_report_differs(
            t->report, where,
            "private_network: not supported; browsers do not get this permission");
    }
    copy_strings(cors, "methods", json_object_get(config, "methods"));
    copy_strings(cors, "headers", json_object_get(config, "headers"));
    copy_strings(cors, "expose", json_object_get(config, "exposed_headers"));
    if (json_get_bool(config, "credentials")) {
        if (is_any) {
            import_report_unsupported(t->report, where,
                                      "credentials with all origins: every site could "
                                      "act as the user; list the origins");
        } else {
            json_put_bool(cors, "credentials", true);
        }
    }
    if (age > 0)
        json_put(cors, "maxAge",
                 json_sprintf("%llds", (long long)(age < S_PER_DAY ? age : S_PER_DAY)));
    if (json_object_get(cors, "origins") != NULL)
        json_put_shared(t->policies, "cors", cors);
    json_decref(cors);
}

/* --- transformers --- */

/* Returns true if a policy would parse part of text as a variable. Policies have no escape for
 * that. */
static bool has_variable(struct str text)
{
    size_t name = SIZE_MAX; /* length of the name since the last "{" */
    for (size_t i = 0; i < text.len; i++) {
        const char c = text.p[i];
        if (c == '}' && name != SIZE_MAX && name > 0)
            return true;
        const bool is_name = isalnum((unsigned char)c) || strchr("_-.*", c) != NULL;
        name = c == '{' ? 0 : is_name && name != SIZE_MAX ? name + 1 : SIZE_MAX;
    }
    return false;
}

/* Parses Kong's "Name:value". The value may be a secret, so the report shows only the name. */
static void set_pair(struct kong_target *t, const char *path, struct str text, const char *where)
{
    const size_t colon = str_index(text, ':', 0);
    const struct str name = str_slice(text, 0, colon);
    const struct str value = str_trim(str_skip(text, colon < text.len ? colon + 1 : colon));
    if (colon == text.len || str_contains(value, STR("$(")) || has_variable(value)) {
        kong_target_close(t, where, "%.*s: %s", STR_ARG(name),
                          colon == text.len ? "expected NAME:VALUE"
                                            : "templates and {NAME} need a module");
    } else if (strcmp(path, "headers.request.set") == 0 && str_eq_nocase(name, STR("host"))) {
        json_put_str(kong_json_section(t->policies, "rewrite"), "host", value);
    } else {
        kong_target_note_copy(t, where, name, value);
        (void)json_object_setn_new(kong_json_section(t->policies, path), name.p, name.len,
                                   json_text_string(value));
    }
}

static void set_pairs(struct kong_target *t, const char *path, const json_t *pairs,
                      const char *where)
{
    json_each (pair, pairs)
        set_pair(t, path, json_text_str(pair), where);
}

static void remove_names(const struct kong_target *t, const char *path, const json_t *names)
{
    json_each (name, names) {
        if (json_is_string(name))
            kong_json_append(kong_json_section(t->policies, path), "remove",
                             json_string_value(name));
    }
}

/* Kong's add skips existing entries, and its replace skips missing ones. Using both, which is
 * common, equals set. */
static void report_set_semantics(const struct kong_target *t, const json_t *config,
                                 const char *member, const char *where)
{
    const json_t *add = json_object_get(json_object_get(config, "add"), member);
    const json_t *replace = json_object_get(json_object_get(config, "replace"), member);
    if (json_equal(add, replace))
        return;
    if (json_array_size(add) > 0)
        import_report_differs(t->report, where, "add.%s also replaces existing values", member);
    if (json_array_size(replace) > 0)
        import_report_differs(t->report, where, "replace.%s also adds missing values", member);
}

/* Converts "/api/$(uri_captures['id'])" to "/api/{id}". */
static void set_path(struct kong_target *t, const char *uri, const char *where)
{
    static const char *const marks[] = {"$(uri_captures[\"", "$(uri_captures['", "$(uri_captures.",
                                        "$(uri_captures["};
    char path[TEXT_SIZE];
    size_t n = 0;
    const bool is_plain = strpbrk(uri, "{}?") == NULL;
    while (*uri != '\0' && n < sizeof(path) - 2) {
        size_t k = 0;
        while (k < ARRAY_LEN(marks) && strncmp(uri, marks[k], strlen(marks[k])) != 0)
            k++;
        if (k == ARRAY_LEN(marks)) {
            path[n++] = *uri++;
            continue;
        }
        uri += strlen(marks[k]);
        path[n++] = '{';
        while (*uri != '\0' && strchr("'\")]", *uri) == NULL && n < sizeof(path) - 2)
            path[n++] = *uri++;
        path[n++] = '}';
        uri += strcspn(uri, ")");
        uri += *uri == ')' ? 1 : 0;
    }
    path[n] = '\0';
    if (!is_plain || *uri != '\0' || strstr(path, "$(") != NULL)
        kong_target_close(t, where, "replace.uri: this template needs a module");
    else
        json_put(kong_json_section(t->policies, "rewrite"), "path", json_string(path));
}

void kong_plugin_traffic_request(struct kong_target *t, const json_t *config, const char *where)
{
    const json_t *add = json_object_get(config, "add");
    const json_t *replace = json_object_get(config, "replace");
    const json_t *append = json_object_get(config, "append");
    const json_t *removed = json_object_get(config, "remove");
    const char *uri = kong_json_string(replace, "uri");
    remove_names(t, "headers.request", json_object_get(removed, "headers"));
    remove_names(t, "rewrite.query", json_object_get(removed, "querystring"));
    set_pairs(t, "headers.request.set", json_object_get(add, "headers"), where);
    set_pairs(t, "headers.request.set", json_object_get(replace, "headers"), where);
    set_pairs(t, "headers.request.add", json_object_get(append, "headers"), where);
    set_pairs(t, "rewrite.query.set", json_object_get(add, "querystring"), where);
    set_pairs(t, "rewrite.query.set", json_object_get(replace, "querystring"), where);
    set_pairs(t, "rewrite.query.set", json_object_get(append, "querystring"), where);
    report_set_semantics(t, config, "headers", where);
    report_set_semantics(t, config, "querystring", where);
    if (json_array_size(json_object_get(append, "querystring")) > 0)
        import_report_differs(t->report, where, "append.querystring replaces existing values");
    if (uri != NULL)
        set_path(t, uri, where);
    kong_plugin_body_request(t, config, where);
}

void kong_plugin_traffic_response(struct kong_target *t, const json_t *config, const char *where)
{
    remove_names(t, "headers.response",
                 json_object_get(json_object_get(config, "remove"), "headers"));
    set_pairs(t, "headers.response.set", json_object_get(json_object_get(config, "add"), "headers"),
              where);
    set_pairs(t, "headers.response.set",
              json_object_get(json_object_get(config, "replace"), "headers"), where);
    set_pairs(t, "headers.response.add",
              json_object_get(json_object_get(config, "append"), "headers"), where);
    report_set_semantics(t, config, "headers", where);
    kong_plugin_body_response(t, config, where);
}

void kong_plugin_traffic_validate(struct kong_target *t, const json_t *config, const char *where)
{
    const char *version = kong_json_string(config, "version");
    const char *text = kong_json_string(config, "body_schema");
    struct err e = {0};
    json_t *schema = text != NULL && version != NULL && strcmp(version, "kong") != 0
                         ? json_text_parse(str_of(text), &e)
                         : NULL;
    if (schema == NULL) {
        kong_target_close(t, where, "body_schema must be a JSON Schema, with version: draft4");
        return;
    }
    (void)json_object_del(schema, "$schema"); /* newer drafts support most of draft 4 */
    const char *keyword = kong_json_schema_check(schema);
    if (keyword != NULL) {
        kong_target_close(t, where, "body_schema: %s cannot be translated", keyword);
        json_decref(schema);
        return;
    }
    json_put(kong_json_section(t->policies, "validate"), "body", schema);
}

/* --- responses --- */

void kong_plugin_traffic_cache(struct kong_target *t, const json_t *config, const char *where)
{
    json_t *cache = kong_json_section(t->policies, "cache");
    (void)where;
    json_put(cache, "ttl",
             json_sprintf("%llds", (long long)kong_json_number(config, "cache_ttl", 300)));
    copy_strings(cache, "vary", json_object_get(config, "vary_headers"));
}

void kong_plugin_traffic_respond(struct kong_target *t, const json_t *config, const char *where)
{
    const char *message = kong_json_string(config, "message");
    const char *body = kong_json_string(config, "body");
    const char *type = kong_json_string(config, "content_type");
    json_t *respond = json_object();
    if (kong_json_string(config, "trigger") != NULL) {
        kong_target_close(t, where, "trigger needs a module");
        json_decref(respond);
        return;
    }
    const json_int_t status = kong_json_number(config, "status_code", 503);
    json_put_int(respond, "status", status);
    json_t *json = body != NULL && (type == NULL || strstr(type, "json") != NULL)
                       ? json_text_parse(str_of(body), NULL)
                       : NULL;
    if (json != NULL)
        json_put(respond, "json", json);
    else if (body != NULL)
        json_put(respond, "text", json_string(body));
    else if (message != NULL)
        json_put(respond, "json", json_pack("{s:s}", "message", message));
    json_put(t->policies, "respond", respond);
}

void kong_plugin_traffic_redirect(struct kong_target *t, const json_t *config, const char *where)
{
    const char *to = kong_json_string(config, "location");
    if (to == NULL || json_get_bool(config, "keep_incoming_path")) {
        kong_target_close(t, where,
                          "keep_incoming_path: use {*} for the path in policies.redirect.to");
        return;
    }
    if (has_variable(str_of(to))) {
        kong_target_close(t, where, "location contains {NAME}, which would be a variable");
        return;
    }
    json_put(
        t->policies, "redirect",
        json_pack("{s:s, s:I}", "to", to, "status", kong_json_number(config, "status_code", 301)));
}
