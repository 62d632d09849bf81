#include "control/kube/gateway/rule_match.h"

#include "config/routing/regexp.h"
#include "control/kube/kube_name.h"
#include "core/codec/json/json_path.h"

static bool has_type(const json_t *value, const char *type, const char *fallback)
{
    return strcmp(json_path_text_or(value, "type", fallback), type) == 0;
}

/* These return NULL for an unknown type. */

static const char *http_path(struct kube_run *t, const json_t *path)
{
    const char *value = json_path_text_or(path, "value", "/");
    if (has_type(path, "RegularExpression", ""))
        return kube_run_format(t, "~%s", value);
    const bool is_prefix = has_type(path, "PathPrefix", "PathPrefix");
    return value[0] == '/' && (is_prefix || has_type(path, "Exact", ""))
               ? kube_name_path(t, value, is_prefix)
               : NULL;
}

/* Anchors would not match within the path. */
static const char *segment_expression(struct kube_run *t, const char *given)
{
    struct str text = str_of(given + (given[0] == '^'));
    text.len -= str_ends(text, STR("$")) && !str_ends(text, STR("\\$"));
    return text.len > 0 ? kube_run_format(t, "(?:%.*s)", STR_ARG(text)) : "[^/]+";
}

static const char *grpc_path(struct kube_run *t, const json_t *method)
{
    const char *service = json_path_text(method, "service");
    const char *name = json_path_text(method, "method");
    if (has_type(method, "RegularExpression", "")) {
        return kube_run_format(t, "~/%s/%s", segment_expression(t, service),
                               segment_expression(t, name));
    }
    if (!has_type(method, "Exact", "Exact"))
        return NULL;
    service += service[0] == '.';
    if (name[0] == '\0')
        return kube_name_path(t, kube_run_format(t, "/%s", service), true);
    if (service[0] == '\0')
        return kube_run_format(t, "/{}%s",
                               kube_name_path(t, kube_run_format(t, "/%s", name), false));
    return kube_name_path(t, kube_run_format(t, "/%s/%s", service, name), false);
}

static bool has_name(json_t *conditions, const char *name, bool ignores_case)
{
    json_each_member (key, value, conditions) {
        if (ignores_case ? str_eq_nocase(str_of(key), str_of(name)) : strcmp(key, name) == 0)
            return true;
    }
    return false;
}

/* Of the entries with one name, only the first counts. */
static bool add_conditions(const json_t *list, json_t *route, const char *source)
{
    json_each (entry, list) {
        json_t *conditions = json_ensure_object(json_ensure_object(route, "when"), source);
        const char *name = json_path_text(entry, "name");
        const bool is_regex = has_type(entry, "RegularExpression", "");
        if (!is_regex && !has_type(entry, "Exact", "Exact"))
            return false;
        if (!has_name(conditions, name, strcmp(source, "headers") == 0)) {
            json_put(
                conditions, name,
                json_pack("{s:s}", is_regex ? "regex" : "exact", json_path_text(entry, "value")));
        }
    }
    return true;
}

const char *rule_match_apply(struct kube_run *t, const json_t *match, json_t *route)
{
    const bool is_grpc = kube_run_key(t).kind == KUBE_GRPC_ROUTE;
    const char *path = is_grpc ? grpc_path(t, json_path_get(match, "method"))
                               : http_path(t, json_path_get(match, "path"));
    if (path == NULL || !add_conditions(json_path_get(match, "headers"), route, "headers") ||
        !add_conditions(json_path_get(match, "queryParams"), route, "query"))
        return "a match has an unknown type, or a path that does not begin with /";
    json_put(route, "paths", json_pack("[s]", path));
    json_put(route, "methods",
             json_pack("[s]", is_grpc ? "*" : json_path_text_or(match, "method", "*")));
    return NULL;
}

static json_t *with_any_values(const json_t *conditions)
{
    json_t *list = json_array();
    json_each (entry, conditions) {
        json_push(list, json_pack("{s:s, s:s, s:s}", "name", json_path_text(entry, "name"), "type",
                                  "RegularExpression", "value", ".*"));
    }
    return list;
}

const json_t *rule_match_widen(struct kube_run *t, const json_t *match, enum rule_match_width width)
{
    json_t *wide = kube_run_hold(t, json_object());
    if (width < RULE_MATCH_NO_CONDITIONS) {
        json_put(wide, "headers", with_any_values(json_path_get(match, "headers")));
        json_put(wide, "queryParams", with_any_values(json_path_get(match, "queryParams")));
    }
    if (width < RULE_MATCH_PATH_PREFIX) {
        json_put_shared(wide, "path", json_path_get(match, "path"));
        json_put_shared(wide, "method", json_path_get(match, "method"));
        return wide;
    }
    char text[MODEL_NAME_MAX];
    struct str prefix = {text, regexp_literal_prefix(str_of(json_path_text(match, "path.value")),
                                                     text, sizeof(text))};
    prefix.len = str_index(prefix, '\\', 0); /* it could end the quotation */
    json_put(wide, "path",
             json_pack("{s:s, s:s}", "type", "RegularExpression", "value",
                       kube_run_format(t, "\\Q%.*s\\E.*", STR_ARG(prefix))));
    return wide;
}
