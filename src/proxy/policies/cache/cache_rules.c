#include "proxy/policies/cache/cache_rules.h"

#include <stdlib.h>

#include "config/model/model.h"
#include "config/model/policies/policies_fields.h"
#include "core/base/container.h"
#include "core/base/mem.h"
#include "core/base/time_units.h"
#include "core/codec/http/cache_control.h"
#include "core/codec/http/http_date.h"
#include "core/codec/json/json.h"
#include "proxy/policy_api/header_names.h"

static int64_t seconds_of(const json_t *section, const char *path)
{
    return policies_fields_duration_ns(section, path) / NS_PER_S;
}

static struct str *names_of(const json_t *list, size_t *count)
{
    *count = json_array_size(list);
    struct str *names = *count > 0 ? mem_calloc(*count, sizeof(*names)) : NULL;
    for (size_t i = 0; i < *count; i++)
        names[i] = json_text_str(json_array_get(list, i));
    return names;
}

struct cache_rules *cache_rules_create(const json_t *section)
{
    struct cache_rules *c = mem_alloc(sizeof(*c));
    c->ttl = seconds_of(section, "cache.ttl");
    c->revalidate = seconds_of(section, "cache.staleWhileRevalidate");
    c->error = seconds_of(section, "cache.staleIfError");
    c->per_caller = policies_fields_bool(section, "cache.perCaller");
    c->fills_on_range = policies_fields_bool(section, "cache.fillOnRange");
    c->vary = names_of(json_object_get(section, "vary"), &c->vary_count);
    c->credentials = names_of(json_object_get(section, "credentialHeaders"), &c->credential_count);
    return c;
}

void cache_rules_destroy(struct cache_rules *c)
{
    if (c == NULL)
        return;
    free(c->vary);
    free(c->credentials);
    free(c);
}

bool cache_rules_permits_sharing(const struct cache_control *c)
{
    return c->is_public || c->s_maxage >= 0 || c->must_revalidate;
}

bool cache_rules_names_credential(const struct cache_rules *c, struct str name)
{
    for (size_t i = 0; i < c->credential_count; i++) {
        if (header_names_equivalent(c->credentials[i], name))
            return true;
    }
    return false;
}

/* Returns true for known status codes. With must-understand, others are not stored. */
static bool is_understood(uint16_t status)
{
    return http_head_reason(status).len > 0;
}

/* Heuristically cacheable statuses (RFC 9110 section 15.1), except errors that may be transient. */
static bool is_heuristically_cacheable(uint16_t status)
{
    static const uint16_t statuses[] = {200, 203, 204, 300, 301, 308, 410};
    for (size_t i = 0; i < ARRAY_LEN(statuses); i++) {
        if (statuses[i] == status)
            return true;
    }
    return false;
}

static bool has(const struct http_headers *fields, struct str name)
{
    return http_head_find_name(fields, name) != NULL;
}

/* Returns true for endless streams and for responses that set a cookie. */
static bool is_unshareable(const struct http_headers *fields)
{
    const struct str type = http_head_value(fields, STR("Content-Type"));
    const struct str kinds[] = {STR("text/event-stream"), STR("application/grpc"),
                                STR("multipart/x-mixed-replace")};
    bool unshareable = http_head_find(fields, HTTP_HEADER_SET_COOKIE) != NULL;
    for (size_t i = 0; i < ARRAY_LEN(kinds); i++)
        unshareable = unshareable || str_starts_nocase(type, kinds[i]);
    return unshareable;
}

static bool has_vary_star(const struct http_headers *fields)
{
    for (uint32_t i = 0; i < fields->n; i++) {
        struct str rest = fields->v[i].value;
        struct str name;
        if (!str_eq_nocase(fields->v[i].name, STR("Vary")))
            continue;
        while (str_next_item(&rest, &name)) {
            if (str_eq(name, STR("*")))
                return true;
        }
    }
    return false;
}

static bool is_allowed(const struct cache_rules_response *a, const struct cache_control *c)
{
    /* These depend on the request's conditions or range, which are not in the key. */
    const bool is_conditional =
        a->status == 206 || a->status == 304 || a->status == 412 || a->status == 416;
    const bool no_store = c->no_store && !(c->must_understand && is_understood(a->status));
    const bool is_permitted = !a->needs_permission || cache_rules_permits_sharing(c);
    return a->status >= 200 && !is_conditional && !no_store && !c->is_private && is_permitted &&
           (!c->must_understand || is_understood(a->status)) && !is_unshareable(a->fields) &&
           !has_vary_star(a->fields);
}

/* Returns the freshness lifetime according to Expires, or CACHE_CONTROL_NONE. */
static int64_t expires_after(const struct http_headers *fields, int64_t date)
{
    int64_t end = 0;
    if (!has(fields, STR("Expires")))
        return CACHE_CONTROL_NONE;
    if (!http_date_parse(http_head_value(fields, STR("Expires")), &end) || end <= date)
        return 0;
    return end - date < CACHE_CONTROL_AGE_MAX ? end - date : CACHE_CONTROL_AGE_MAX;
}

static int64_t lifetime(const struct cache_rules *p, const struct cache_rules_response *a,
                        const struct cache_control *c, int64_t date)
{
    const int64_t expires = expires_after(a->fields, date);
    if (c->no_cache)
        return 0;
    if (c->s_maxage >= 0)
        return c->s_maxage;
    if (c->max_age >= 0)
        return c->max_age;
    if (expires >= 0)
        return expires;
    return p->ttl > 0 && !a->needs_permission && is_heuristically_cacheable(a->status)
               ? p->ttl
               : CACHE_CONTROL_NONE;
}

/* Returns the initial age. The first Age value counts; an invalid one is ignored (RFC 9111 section
 * 5.1). */
static int64_t age_of(const struct http_headers *fields, int64_t now, int64_t date)
{
    const struct str text = http_head_value(fields, STR("Age"));
    const int64_t specified =
        cache_control_parse_age(str_trim(str_slice(text, 0, str_index(text, ',', 0))));
    return now - date > specified ? now - date : specified;
}

static int64_t or_default(int64_t specified, int64_t fallback)
{
    return specified >= 0 ? specified : fallback;
}

bool cache_rules_is_storable(const struct cache_rules *p, const struct cache_rules_response *a,
                             struct cache_rules_freshness *ret)
{
    const struct cache_control c = cache_control_parse(a->fields);
    const bool has_validator = has(a->fields, STR("ETag")) || has(a->fields, STR("Last-Modified"));
    int64_t date = 0;
    if (!is_allowed(a, &c))
        return false;
    if (!http_date_parse(http_head_value(a->fields, STR("Date")), &date))
        date = a->now;
    const int64_t fresh = lifetime(p, a, &c, date);
    if (fresh < 0)
        return false;
    struct cache_rules_freshness t = {.age = age_of(a->fields, a->now, date), .fresh = fresh};
    /* s-maxage also forbids serving stale responses (RFC 9111 section 5.2.2.10). */
    if (!c.must_revalidate && !c.no_cache && c.s_maxage < 0) {
        t.revalidate = or_default(c.stale_while_revalidate, p->revalidate);
        t.error = or_default(c.stale_if_error, p->error);
    }
    if (t.age >= t.fresh + t.revalidate && t.age >= t.fresh + t.error && !has_validator)
        return false;
    *ret = t;
    return true;
}
