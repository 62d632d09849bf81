#include "config/model/routes/route_match.h"

#include <stdarg.h>
#include <stdio.h>
#include <string.h>

#include "config/model/fields/scalar.h"
#include "config/model/policies/policies_checks.h"
#include "core/base/mem.h"
#include "core/base/utf8.h"
#include "core/codec/http/http_head.h"
#include "core/codec/ip_address.h"
#include "core/codec/json/json_access.h"

enum { PATH_SIZE = 1024, TEXT_SIZE = 256, QUOTED_MAX = 80, LABEL_MAX = 63 };

const char *route_match_source_name(enum route_match_source source)
{
    static const char *const names[] = {"headers", "query", "cookies"};
    return names[source];
}

const json_t *route_match_clients(const json_t *when)
{
    return json_object_get(when, "clients");
}

struct route_match_condition route_match_condition_of(const json_t *value)
{
    return (struct route_match_condition){
        .exact = json_is_object(value) ? json_object_get(value, "exact") : value,
        .regex = json_text_member(value, "regex"),
        .is_absent = json_is_false(json_object_get(value, "present")),
        .ignores_case = json_get_bool(value, "ignoreCase"),
    };
}

const json_t *route_match_value(const struct route_match_condition *c, size_t i)
{
    if (json_is_array(c->exact))
        return json_array_get(c->exact, i);
    return i == 0 ? c->exact : NULL;
}

/* --- hosts and order --- */

static bool is_host_name(struct str name)
{
    size_t label = 0;
    for (size_t i = 0; i < name.len; i++) {
        const char c = str_lower(name.p[i]);
        const bool is_allowed =
            (c >= 'a' && c <= 'z') || (c >= '0' && c <= '9') || c == '-' || c == '_';
        if (c == '.' ? label == 0 : !is_allowed || label == LABEL_MAX)
            return false;
        label = c == '.' ? 0 : label + 1;
    }
    return label > 0;
}

/* ip_address_parse() also accepts spaces, brackets and a port, which no request's host has. */
static bool is_ipv6_address(struct str text)
{
    struct ip_address address;
    const size_t colon = str_index(text, ':', 0);
    return colon < text.len && str_index(text, ':', colon + 1) < text.len && text.p[0] != '[' &&
           str_trim(text).len == text.len && ip_address_parse(text, &address);
}

enum err_code route_match_check_host(struct str text, struct err *e)
{
    if (is_host_name(str_starts(text, STR("*.")) ? str_skip(text, 2) : text) ||
        is_ipv6_address(text))
        return ERR_OK;
    return err_set(e, ERR_INVALID,
                   "must be a host such as api.example.com, a wildcard such as *.example.com or "
                   "an IP address; in ASCII, without a port, brackets or a final dot");
}

enum err_code route_match_check_order(struct str text, struct err *e)
{
    return str_has_control(text) ? err_set(e, ERR_INVALID, "must not contain control characters")
                                 : ERR_OK;
}

/* --- when --- */

struct reader {
    const char *base;
    bool is_loose;
    struct model_problems *problems;
    enum route_match_source source;
    char path[PATH_SIZE]; /* of the value being read */
    bool failed;
};

/* member may be NULL. */
static void __attribute__((format(printf, 3, 4)))
report(struct reader *d, const char *member, const char *fmt, ...)
{
    char path[PATH_SIZE + QUOTED_MAX + 1];
    char text[TEXT_SIZE];
    const struct str shown = utf8_cut(str_of(member), QUOTED_MAX);
    va_list args;
    va_start(args, fmt);
    (void)vsnprintf(text, sizeof(text), fmt, args);
    va_end(args);
    (void)snprintf(path, sizeof(path), "%s%s%.*s", d->path, member != NULL ? "." : "",
                   STR_ARG(shown));
    model_problems_add(d->problems, path, "%s", text);
    d->failed = true;
}

static void check_value(struct reader *d, const char *member, const json_t *value)
{
    const struct str text = json_text_str(value);
    if (!json_is_string(value)) {
        const bool quote = json_is_number(value) || json_is_boolean(value);
        report(d, member, "expected a string, got %s%s", scalar_type_name(value),
               quote ? "; put it in quotes" : "");
        model_problems_set_cause(d->problems, quote ? MODEL_CAUSE_VALUE : MODEL_CAUSE_NO_STRING);
    } else if (text.len > ROUTE_MATCH_VALUE_MAX) {
        report(d, member, "must have at most %d bytes", ROUTE_MATCH_VALUE_MAX);
    } else if (str_index(text, '\0', 0) < text.len) {
        report(d, member, "must not contain a NUL character");
    } else if (d->source != ROUTE_MATCH_QUERY && !http_head_is_value(text)) {
        report(d, member, "must not have control characters, or spaces at either end");
    } else if (d->source == ROUTE_MATCH_COOKIES && str_contains(text, STR(";"))) {
        report(d, member, "must not contain \";\", which ends a cookie");
    }
}

static void check_values(struct reader *d, const char *member, const json_t *values)
{
    const size_t n = json_array_size(values);
    if (!json_is_array(values))
        check_value(d, member, values);
    else if (n == 0 || n > FIELDS_LIST_MAX)
        report(d, member, "must have 1 to %d values", FIELDS_LIST_MAX);
    for (size_t i = 0; i < n && n <= FIELDS_LIST_MAX; i++)
        check_value(d, member, json_array_get(values, i));
}

static void read_flag(struct reader *d, const char *key, const json_t *value, json_t *out)
{
    bool flag = false;
    if (!scalar_bool(value, d->is_loose, &flag))
        report(d, key, "expected true or false, got %s", scalar_type_name(value));
    json_put_bool(out, key, flag);
}

static void read_member(struct reader *d, const char *key, json_t *value, json_t *out)
{
    const struct str text = json_text_str(value);
    if (strcmp(key, "exact") == 0) {
        check_values(d, key, value);
        json_put_shared(out, key, value);
    } else if (strcmp(key, "regex") == 0) {
        if (text.len == 0 || text.len > ROUTE_MATCH_VALUE_MAX || str_has_control(text))
            report(d, key, "expected a regular expression, without control characters");
        json_put_shared(out, key, value);
    } else if (strcmp(key, "present") == 0) {
        read_flag(d, key, value, out);
    } else if (strcmp(key, "ignoreCase") == 0) {
        read_flag(d, "ignoreCase", value, out);
    } else {
        report(d, key, "unknown field; a condition has: exact, regex, present, ignoreCase");
        model_problems_set_code(d->problems, MODEL_PROBLEM_UNKNOWN_FIELD);
    }
}

static json_t *read_condition(struct reader *d, json_t *value)
{
    static const char *const names[] = {"exact", "regex", "present", "ignoreCase", NULL};
    if (!json_is_object(value)) {
        check_values(d, NULL, value);
        return json_incref(value);
    }
    json_t *out = json_object();
    const size_t known = d->problems->n;
    json_t *members = fields_respell(value, names, d->path, d->problems);
    d->failed = d->failed || members == NULL;
    json_each_member (key, member, members)
        read_member(d, key, member, out);
    json_decref(members);
    const bool has_case = json_object_get(out, "ignoreCase") != NULL;
    if (d->problems->n > known)
        return out;
    if (json_object_size(out) != (has_case ? 2U : 1U))
        report(d, NULL, "must have exactly one of exact, regex and present");
    else if (has_case && json_object_get(out, "present") != NULL)
        report(d, "ignoreCase", "has no effect with present");
    return out;
}

/* Returns true for a header that the HTTP layer consumes, except Upgrade. */
static bool is_consumed(struct str name)
{
    const enum http_header_id id = http_head_header_id(name);
    return id != HTTP_HEADER_UPGRADE && http_head_is_managed(id, false);
}

/* earlier has the conditions of this source that precede it. */
static void check_name(struct reader *d, struct str name, const json_t *value, json_t *earlier)
{
    if (!model_name_valid(name, ROUTE_MATCH_NAME_MAX)) {
        report(d, NULL, "a name must have 1 to %d bytes and no control characters",
               ROUTE_MATCH_NAME_MAX);
    } else if (d->source != ROUTE_MATCH_QUERY && !http_head_is_token(name)) {
        report(d, NULL, "a name may have letters, digits and !#$%%&'*+-.^_`|~ only");
    }
    if (d->source != ROUTE_MATCH_HEADERS)
        return;
    if (str_eq_nocase(name, STR("host"))) {
        if (json_object_get(value, "regex") == NULL)
            report(d, NULL, "cannot be a condition, except with regex; use the route's hosts");
    } else if (is_consumed(name)) {
        report(d, NULL, "cannot be a condition: it describes the connection or the framing");
    }
    json_each_member (other, unused, earlier) {
        if (str_eq_nocase(name, str_of(other)))
            report(d, NULL, "is given twice, also as %s", other);
    }
}

static void read_source(struct reader *d, json_t *given, json_t *when)
{
    const char *source = route_match_source_name(d->source);
    if (!json_is_null(given) && !json_is_object(given)) {
        report(d, source, "expected an object of conditions by name, got %s",
               scalar_type_name(given));
        return;
    }
    if (json_object_size(given) > ROUTE_MATCH_CONDITIONS_MAX) {
        report(d, source, "must have at most %d conditions", ROUTE_MATCH_CONDITIONS_MAX);
        return;
    }
    json_t *out = json_object();
    json_each_member (name, value, given) {
        const struct str shown = utf8_cut(str_of(name), QUOTED_MAX);
        (void)snprintf(d->path, sizeof(d->path), "%s.%s.%.*s", d->base, source, STR_ARG(shown));
        check_name(d, str_of(name), value, out);
        json_put(out, name, read_condition(d, value));
    }
    if (json_object_size(out) > 0)
        json_put_shared(when, source, out);
    json_decref(out);
}

/* An empty list is rejected: it would match no client or, if it were dropped, all. */
static void read_clients(struct reader *d, json_t *given, json_t *when)
{
    const size_t n = json_array_size(given);
    if (json_is_null(given))
        return;
    if (n == 0 || n > FIELDS_LIST_MAX) {
        report(d, "clients", "expected a list of 1 to %d IP addresses or CIDR ranges",
               FIELDS_LIST_MAX);
        return;
    }
    for (size_t i = 0; i < n; i++) {
        struct err e = {0};
        (void)snprintf(d->path, sizeof(d->path), "%s.clients[%zu]", d->base, i);
        if (policies_checks_ip_range(json_text_str(json_array_get(given, i)), &e) != ERR_OK)
            report(d, NULL, "%s", e.msg);
    }
    json_put_shared(when, "clients", given);
}

static json_t *read_when(json_t *given, const char *path, bool is_loose,
                         struct model_problems *problems)
{
    static const char *const names[] = {"clients", "headers", "query", "cookies", NULL};
    struct reader d = {.base = path, .is_loose = is_loose, .problems = problems};
    if (!json_is_object(given)) {
        model_problems_add(problems, path,
                           "expected an object with clients, headers, query or cookies, got %s",
                           scalar_type_name(given));
        return NULL;
    }
    json_t *sources = fields_respell(given, names, path, problems);
    if (sources == NULL)
        return NULL;
    json_t *when = json_object();
    json_each_member (key, value, sources) {
        (void)snprintf(d.path, sizeof(d.path), "%s", path);
        d.source = 0;
        while (d.source < ROUTE_MATCH_SOURCES &&
               strcmp(key, route_match_source_name(d.source)) != 0)
            d.source++;
        if (d.source < ROUTE_MATCH_SOURCES) {
            read_source(&d, value, when);
        } else if (strcmp(key, "clients") == 0) {
            read_clients(&d, value, when);
        } else {
            report(&d, key, "unknown field; when has: clients, headers, query, cookies");
            model_problems_set_code(problems, MODEL_PROBLEM_UNKNOWN_FIELD);
        }
    }
    json_decref(sources);
    if (!d.failed)
        return when;
    json_decref(when);
    return NULL;
}

static json_t *when_schema(void)
{
    json_t *text = json_pack("{s:s}", "type", "string");
    json_t *flag = json_pack("{s:s}", "type", "boolean");
    json_t *list = json_pack("{s:s, s:O}", "type", "array", "items", text);
    json_t *full = json_pack("{s:s, s:{s:{s:[O, O]}, s:O, s:O, s:o}, s:b}", "type", "object",
                             "properties", "exact", "anyOf", text, list, "regex", text, "present",
                             flag, "ignoreCase", flag, "additionalProperties", 0);
    json_t *source = json_pack("{s:s, s:{s:[o, o, o]}}", "type", "object", "additionalProperties",
                               "anyOf", text, list, full);
    json_t *clients = json_pack("{s:s, s:O, s:s}", "type", "array", "items", text, "description",
                                "IP addresses and CIDR ranges; one must have the client's address");
    return json_pack("{s:s, s:{s:O, s:O, s:o, s:o}, s:b}", "type", "object", "properties",
                     "headers", source, "query", source, "cookies", source, "clients", clients,
                     "additionalProperties", 0);
}

const struct fields_shape route_match_when_shape = {.read = read_when, .schema = when_schema};

/* --- comparison --- */

static void set_key(json_t *object, struct str key, bool ignores_case, json_t *value)
{
    char *copy = mem_dup(key.p, key.len);
    for (size_t i = 0; ignores_case && i < key.len; i++)
        copy[i] = str_lower(copy[i]);
    (void)json_object_set_new_nocheck(object, copy, value);
    free(copy);
}

/* The values become keys, which the serializer sorts. */
static json_t *canonical_condition(const json_t *value)
{
    const struct route_match_condition c = route_match_condition_of(value);
    json_t *values = json_object();
    for (size_t i = 0; route_match_value(&c, i) != NULL; i++)
        set_key(values, json_text_str(route_match_value(&c, i)), c.ignores_case, json_true());
    return json_pack("[o, o, b, b]", values, json_text_string(c.regex), c.is_absent,
                     c.ignores_case);
}

static json_t *canonical_clients(const json_t *clients)
{
    json_t *ranges = json_object();
    json_each (client, clients) {
        char address[IP_ADDRESS_TEXT_SIZE];
        char key[TEXT_SIZE];
        struct ip_address_cidr range;
        if (!ip_address_cidr_parse(json_text_str(client), &range))
            continue;
        (void)snprintf(key, sizeof(key), "%s/%u", ip_address_text(&range.base, address).p,
                       range.bits);
        json_put_bool(ranges, key, true);
    }
    return ranges;
}

/* Returns a new string that is equal for equivalent conditions. */
static char *canonical_text(const json_t *when)
{
    json_t *all = json_array();
    for (enum route_match_source s = 0; s < ROUTE_MATCH_SOURCES; s++) {
        json_t *given = json_object_get(when, route_match_source_name(s));
        json_t *source = json_object();
        json_each_member (name, value, given)
            set_key(source, str_of(name), s == ROUTE_MATCH_HEADERS, canonical_condition(value));
        json_push(all, source);
    }
    if (route_match_clients(when) != NULL)
        json_push(all, canonical_clients(route_match_clients(when)));
    const size_t flags = JSON_COMPACT | JSON_SORT_KEYS;
    const size_t size = json_dumpb(all, NULL, 0, flags);
    char *text = mem_alloc(size + 1);
    (void)json_dumpb(all, text, size, flags);
    json_decref(all);
    return text;
}

static bool share_host(const struct model_strings *a, const struct model_strings *b)
{
    for (size_t i = 0; i < a->n; i++) {
        for (size_t k = 0; k < b->n; k++) {
            if (str_eq_nocase(str_of(a->v[i]), str_of(b->v[k])))
                return true;
        }
    }
    return a->n == 0 && b->n == 0;
}

uint64_t route_match_digest(const json_t *when)
{
    if (when == NULL)
        return 0;
    char *text = canonical_text(when);
    const uint64_t digest = str_hash(str_of(text));
    free(text);
    return digest;
}

bool route_match_same_conditions(const struct model_route_match *a,
                                 const struct model_route_match *b)
{
    if (a->when == NULL || b->when == NULL)
        return a->when == b->when;
    if (a->digest != b->digest)
        return false;
    char *first = canonical_text(a->when);
    char *second = canonical_text(b->when);
    const bool same = strcmp(first, second) == 0;
    free(first);
    free(second);
    return same;
}

bool route_match_fields_conflict(const struct model_route_match *a,
                                 const struct model_route_match *b)
{
    return str_eq(str_of(a->order), str_of(b->order)) && share_host(&a->hosts, &b->hosts) &&
           route_match_same_conditions(a, b);
}

bool route_match_conflict(const struct model_route *a, const struct model_route *b)
{
    return route_match_fields_conflict(&a->match, &b->match);
}
