#include "programs/cli/import/ingress/config_map.h"

#include "config/file/keys/keys.h"
#include "config/model/policies/policies_checks.h"
#include "control/kube/ingress/nginx_access.h"
#include "control/kube/ingress/nginx_size.h"
#include "core/base/container.h"
#include "core/codec/http/http_head.h"
#include "core/codec/ip_address.h"
#include "core/codec/json/json_path.h"

enum { DEFAULT_TIMEOUT_S = 60, WORKERS_MAX = 256, DAY_S = 24 * 3600, HSTS_AGE = 365 * DAY_S };

/* One key of a ConfigMap. */
struct entry {
    const json_t *objects;
    const json_t *data;
    const char *text;
    const char *detail; /* of its row */
    json_t *values;
};

/* Returns a new {outcome, message}. */
typedef json_t *(*reader_fn)(const struct entry *k);

/* Steals message. */
static json_t *outcome(const char *name, json_t *message)
{
    return json_pack("{s:s, s:o}", "outcome", name, "message", message);
}

static json_t *lost(const char *why)
{
    return outcome("lost", json_string(why));
}

static json_t *unneeded(const char *why)
{
    return outcome("unneeded", json_string(why));
}

static bool is_true(const struct entry *k, const char *key)
{
    return str_eq_nocase(str_of(json_path_text(k->data, key)), STR("true"));
}

static bool is_off(const char *text)
{
    return text[0] == '\0' || str_eq_nocase(str_of(text), STR("false")) ||
           str_eq_nocase(str_of(text), STR("off"));
}

/* path is "limits.header_max", below root unless that is NULL. Steals value. */
static json_t *set(const struct entry *k, const char *root, const char *path, json_t *value)
{
    json_t *map = root != NULL ? json_ensure_object(k->values, root) : k->values;
    const char *rest = path;
    for (const char *dot = strchr(rest, '.'); dot != NULL; dot = strchr(rest, '.')) {
        json_t *name = json_stringn(rest, (size_t)(dot - rest));
        map = json_ensure_object(map, json_string_value(name));
        json_decref(name);
        rest = dot + 1;
    }
    json_put(map, rest, value);
    return outcome("translated",
                   json_sprintf("%s%s%s", root != NULL ? root : "", root != NULL ? "." : "", path));
}

/* --- keys without a value --- */

static json_t *read_lost(const struct entry *k)
{
    return lost(k->detail);
}

static json_t *read_unneeded(const struct entry *k)
{
    (void)k;
    return unneeded("DGate needs no such setting");
}

static json_t *read_switch(const struct entry *k)
{
    return is_off(k->text) ? unneeded("it is off") : lost(k->detail);
}

static json_t *read_guard(const struct entry *k)
{
    return is_off(k->text) ? unneeded("it is off") : outcome("guard", json_string(k->detail));
}

static json_t *read_same(const struct entry *k)
{
    return outcome(str_eq_nocase(str_of(k->text), str_of(k->detail)) ? "unneeded" : "lost",
                   json_sprintf("DGate always behaves as with %s", k->detail));
}

static json_t *read_snippets(const struct entry *k)
{
    return outcome(
        is_off(k->text) ? "lost" : "unneeded",
        json_string("DGate always translates the directives of its list, and no others"));
}

static json_t *read_tls_versions(const struct entry *k)
{
    const bool is_same =
        strcmp(k->text, "TLSv1.2 TLSv1.3") == 0 || strcmp(k->text, "TLSv1.3 TLSv1.2") == 0;
    if (strstr(k->text, "TLSv1.2") == NULL)
        return outcome("guard", json_string(k->detail));
    return is_same ? unneeded(k->detail) : lost(k->detail);
}

/* --- the client's address --- */

static bool uses_headers(const struct entry *k)
{
    return is_true(k, "use-forwarded-headers") || is_true(k, "enable-real-ip");
}

/* Returns a new array, or NULL unless all ranges are valid. */
static json_t *trusted_ranges(const struct entry *k)
{
    struct str rest = str_of(json_path_text(k->data, "proxy-real-ip-cidr"));
    struct str item;
    struct ip_address_cidr range;
    json_t *ranges = json_array();
    bool is_valid = true;
    while (is_valid && str_next_item(&rest, &item)) {
        is_valid = ip_address_cidr_parse(item, &range);
        json_push(ranges, json_text_string(item));
    }
    json_t *same = is_valid && json_array_size(ranges) > 0 ? nginx_access_ranges(ranges) : NULL;
    json_decref(ranges);
    return same;
}

static json_t *read_proxy_protocol(const struct entry *k)
{
    if (!is_true(k, "use-proxy-protocol"))
        return is_off(k->text) ? unneeded("it is off") : lost("must be true or false");
    json_t *ranges = trusted_ranges(k);
    const bool has_ranges = ranges != NULL;
    json_decref(ranges);
    if (!uses_headers(k))
        json_put_string(k->values, "clientIpHeader", "none");
    json_t *result = set(k, NULL, "proxyProtocol", json_true());
    if (has_ranges)
        return result;
    json_decref(result);
    return lost("proxyProtocol needs trustedProxies: set it to the ranges of your load balancers");
}

/* Without ranges, ingress-nginx lets every client name its own address. */
static json_t *read_forwarded(const struct entry *k)
{
    if (is_off(k->text))
        return unneeded("it is off");
    json_t *ranges = trusted_ranges(k);
    return ranges != NULL ? set(k, NULL, "trustedProxies", ranges)
                          : lost("set trustedProxies to the ranges of your load balancers; without "
                                 "a valid proxy-real-ip-cidr, DGate trusts no peer");
}

static json_t *read_trusted_proxies(const struct entry *k)
{
    if (!uses_headers(k) && !is_true(k, "use-proxy-protocol"))
        return unneeded("no other key uses it");
    json_t *ranges = trusted_ranges(k);
    return ranges != NULL ? set(k, NULL, "trustedProxies", ranges)
                          : lost("must be IP addresses or CIDR ranges, separated by commas");
}

static json_t *read_client_header(const struct entry *k)
{
    if (!uses_headers(k))
        return unneeded("no other key uses it");
    return http_head_is_token(str_of(k->text))
               ? set(k, NULL, "clientIpHeader", json_string(k->text))
               : lost("must be a header name");
}

/* --- numbers --- */

static json_t *set_limit(const struct entry *k, const char *path, uint64_t n)
{
    const struct keys_key *key = keys_find(str_of(path));
    if (n < (uint64_t)key->min || n > (uint64_t)key->max)
        return outcome("lost", json_sprintf("config.%s must be %lld to %lld", path,
                                            (long long)key->min, (long long)key->max));
    return set(k, "config", path, json_integer((json_int_t)n));
}

static bool parse_seconds(const char *text, uint64_t *ret)
{
    struct str digits = str_of(text);
    digits.len -= str_ends(digits, STR("s"));
    return str_to_u64(digits, INT32_MAX, ret);
}

static json_t *read_number(const struct entry *k)
{
    uint64_t n = 0;
    return str_to_u64(str_of(k->text), INT32_MAX, &n) ? set_limit(k, k->detail, n)
                                                      : lost("must be a number");
}

static json_t *read_size(const struct entry *k)
{
    uint64_t n = 0;
    return nginx_size_parse(str_of(k->text), &n) ? set_limit(k, k->detail, n)
                                                 : lost("must be a size such as 8m");
}

static json_t *read_seconds(const struct entry *k)
{
    uint64_t n = 0;
    return parse_seconds(k->text, &n) ? set_limit(k, k->detail, n * 1000)
                                      : lost("must be a number of seconds");
}

/* One idle timeout covers both directions. */
static json_t *read_idle_timeout(const struct entry *k)
{
    uint64_t read = 0;
    uint64_t send = 0;
    if (!parse_seconds(k->text, &send))
        return lost("must be a number of seconds");
    if (!parse_seconds(json_path_text(k->data, "proxy-read-timeout"), &read))
        read = DEFAULT_TIMEOUT_S;
    if (!parse_seconds(json_path_text(k->data, "proxy-send-timeout"), &send))
        send = 0;
    return set_limit(k, "limits.upstream_idle_timeout_ms", (read > send ? read : send) * 1000);
}

static json_t *read_read_timeout(const struct entry *k)
{
    json_t *result = read_seconds(k);
    json_t *idle = read_idle_timeout(k);
    const bool is_whole = json_path_is(idle, "outcome", "translated");
    json_decref(is_whole ? idle : result);
    return is_whole ? result : idle;
}

/* "4 8k": one buffer must hold the request line, and all of them the headers. */
static json_t *read_header_buffers(const struct entry *k)
{
    const struct str text = str_of(k->text);
    const size_t space = str_index(text, ' ', 0);
    const uint64_t usual = (uint64_t)keys_find(STR("limits.request_line_max"))->default_int;
    uint64_t count = 0;
    uint64_t size = 0;
    if (!str_to_u64(str_slice(text, 0, space), 1024, &count) ||
        !nginx_size_parse(str_trim(str_skip(text, space)), &size))
        return lost("must be a number and a size, such as 4 16k");
    if (size > usual)
        json_decref(set_limit(k, "limits.request_line_max", size));
    /* The limit also covers responses, so it must not shrink. */
    if (count * size <= (uint64_t)keys_find(str_of(k->detail))->default_int)
        return unneeded("the default of config.limits.header_max covers it");
    return set_limit(k, k->detail, count * size);
}

static json_t *read_workers(const struct entry *k)
{
    uint64_t n = 0;
    if (strcmp(k->text, "auto") == 0)
        return unneeded("workers is auto by default");
    return str_to_u64(str_of(k->text), WORKERS_MAX, &n) && n > 0
               ? set(k, NULL, "workers", json_integer((json_int_t)n))
               : lost("must be auto, or 1 to 256");
}

static json_t *read_shutdown(const struct entry *k)
{
    const uint64_t max = (uint64_t)keys_find(STR("limits.shutdown_grace_ms"))->max / 1000;
    uint64_t n = 0;
    return parse_seconds(k->text, &n) && n <= max
               ? set(k, NULL, "shutdown.graceSeconds", json_integer((json_int_t)n))
               : outcome("lost", json_sprintf("must be at most %d seconds", (int)max));
}

/* --- logs and headers --- */

static json_t *read_log_level(const struct entry *k)
{
    static const char *const rows[][2] = {
        {"debug", "debug"}, {"info", "info"},  {"notice", "info"}, {"warn", "warn"},
        {"error", "error"}, {"crit", "error"}, {"alert", "error"}, {"emerg", "error"}};
    for (size_t i = 0; i < ARRAY_LEN(rows); i++) {
        if (strcmp(k->text, rows[i][0]) == 0)
            return set(k, NULL, "logLevel", json_string(rows[i][1]));
    }
    return lost("must be a log level of nginx");
}

static json_t *read_access_log(const struct entry *k)
{
    return is_off(k->text) ? set(k, "config", "proxy.access_log", json_string("text"))
                           : unneeded("the access log is off by default");
}

static json_t *set_header(const struct entry *k, const char *name, json_t *value)
{
    json_t *proxy = json_ensure_object(json_ensure_object(k->values, "config"), "proxy");
    json_put(json_ensure_object(proxy, "global_headers"), name, value);
    return outcome("translated", json_string("config.proxy.global_headers"));
}

static json_t *read_hsts(const struct entry *k)
{
    const char *given = json_path_text_or(k->data, "hsts-max-age", NULL);
    uint64_t age = HSTS_AGE;
    if (is_off(json_path_text_or(k->data, "hsts", "true")))
        return unneeded("hsts is off");
    if (given != NULL && !str_to_u64(str_of(given), INT32_MAX, &age))
        return lost("hsts-max-age must be a number of seconds");
    const bool has_subdomains =
        !is_off(json_path_text_or(k->data, "hsts-include-subdomains", "true"));
    return set_header(k, "Strict-Transport-Security",
                      json_sprintf("max-age=%d%s%s", (int)age,
                                   has_subdomains ? "; includeSubDomains" : "",
                                   is_true(k, "hsts-preload") ? "; preload" : ""));
}

/* Returns a new "NAMESPACE/NAME". */
static json_t *name_of(const json_t *object)
{
    return json_sprintf("%s/%s", json_path_text(object, "metadata.namespace"),
                        json_path_text(object, "metadata.name"));
}

static const json_t *find_map(const json_t *objects, const char *wanted)
{
    json_each (object, objects) {
        json_t *name = name_of(object);
        const bool is_wanted = json_path_is(name, "", wanted);
        json_decref(name);
        if (is_wanted && json_path_is(object, "kind", "ConfigMap"))
            return object;
    }
    return NULL;
}

static json_t *read_headers(const struct entry *k)
{
    json_t *headers = json_text_unconst(json_path_get(find_map(k->objects, k->text), "data"));
    json_t *result = NULL;
    struct err e;
    json_each_member (name, value, headers) {
        const struct str text = json_text_str(value);
        if (policies_checks_settable_header(str_of(name), &e) != ERR_OK || text.len == 0 ||
            !http_head_is_value(text) || str_contains(text, STR("$"))) {
            return outcome("lost", json_sprintf("%s needs a valid name, and a value without "
                                                "variables; attach a Policy with headers",
                                                name));
        }
    }
    json_each_member (name, value, headers) {
        json_decref(result);
        result = set_header(k, name, json_incref(value));
    }
    return result != NULL ? result : lost("the file lacks that ConfigMap");
}

/* --- ConfigMaps --- */

static const struct row {
    const char *name;
    reader_fn read;
    const char *detail;
} ROWS[] = {
#define KEY(name, reader, detail) {name, reader, detail},
#include "programs/cli/import/ingress/config_map_keys.def"
#undef KEY
};

static const struct row *row_of(const char *key)
{
    for (size_t i = 0; i < ARRAY_LEN(ROWS); i++) {
        if (strcmp(key, ROWS[i].name) == 0)
            return &ROWS[i];
    }
    return NULL;
}

static bool is_port(const char *key)
{
    uint64_t port = 0;
    return str_to_u64(str_of(key), UINT16_MAX, &port);
}

/* Installations name and label it freely, so a known key is enough. The ConfigMaps for TCP and UDP
 * map ports to "NAMESPACE/SERVICE:PORT". */
static bool is_of_controller(const json_t *object)
{
    const json_t *label =
        json_object_get(json_path_get(object, "metadata.labels"), "app.kubernetes.io/name");
    const struct str name = str_of(json_path_text(object, "metadata.name"));
    json_each_member (key, value, json_text_unconst(json_path_get(object, "data"))) {
        const struct str text = json_text_str(value);
        if (row_of(key) != NULL ||
            (is_port(key) && str_index(text, '/', 0) < str_index(text, ':', 0) &&
             str_contains(text, STR(":")) && !str_contains(text, STR("\n"))))
            return true;
    }
    return json_path_is(label, "", "ingress-nginx") &&
           (str_ends(name, STR("controller")) || str_ends(name, STR("configuration")));
}

static json_t *translate(const json_t *objects, const json_t *object)
{
    struct entry k = {objects, json_path_get(object, "data"), NULL, NULL, json_object()};
    json_t *keys = json_array();
    const char *key = NULL;
    json_t *value = NULL;
    json_object_foreach(json_text_unconst(k.data), key, value)
    {
        const struct row *row = row_of(key);
        json_t *entry = json_pack("{s:s}", "key", key);
        json_t *result = NULL;
        k.text = json_string_value(value);
        k.detail = row != NULL ? row->detail : NULL;
        if (row == NULL) {
            result =
                lost(is_port(key) ? "use a TCPRoute; DGate does not proxy UDP" : "no translation");
        } else {
            result = k.text != NULL ? row->read(&k) : lost("must be a string; put it in quotes");
        }
        (void)json_object_update_new(entry, result);
        json_push(keys, entry);
    }
    return json_pack("{s:o, s:o, s:o}", "name", name_of(object), "values", k.values, "keys", keys);
}

json_t *config_map_translate(const json_t *objects)
{
    json_t *all = json_array();
    json_each (object, objects) {
        if (json_path_is(object, "kind", "ConfigMap") && is_of_controller(object))
            json_push(all, translate(objects, object));
    }
    return all;
}
