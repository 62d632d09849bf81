#include "core/codec/http/cache_control.h"

#include "core/base/container.h"
#include "core/base/now.h"
#include "core/base/time_units.h"
#include "core/codec/http/http_date.h"

const struct cache_control cache_control_none = {
    .max_age = CACHE_CONTROL_NONE,
    .s_maxage = CACHE_CONTROL_NONE,
    .stale_while_revalidate = CACHE_CONTROL_NONE,
    .stale_if_error = CACHE_CONTROL_NONE,
};

int64_t cache_control_parse_age(struct str text)
{
    uint64_t n = 0;
    for (size_t i = 0; i < text.len; i++) {
        if (text.p[i] < '0' || text.p[i] > '9')
            return 0;
    }
    if (text.len == 0)
        return 0;
    return str_to_u64(text, (uint64_t)CACHE_CONTROL_AGE_MAX, &n) ? (int64_t)n
                                                                 : CACHE_CONTROL_AGE_MAX;
}

/* Returns the length up to the next unquoted comma. */
static size_t item_length(struct str s)
{
    bool is_quoted = false;
    for (size_t i = 0; i < s.len; i++) {
        if (is_quoted && s.p[i] == '\\')
            i++;
        else if (s.p[i] == '"')
            is_quoted = !is_quoted;
        else if (s.p[i] == ',' && !is_quoted)
            return i;
    }
    return s.len;
}

static struct str unquote(struct str s)
{
    return s.len >= 2 && s.p[0] == '"' && s.p[s.len - 1] == '"' ? str_slice(s, 1, s.len - 1) : s;
}

static void set_age(int64_t *age, struct str text)
{
    const int64_t n = cache_control_parse_age(unquote(text));
    *age = *age == CACHE_CONTROL_NONE || *age == n ? n : 0;
}

static void add_directive(struct cache_control *c, struct str name, struct str value)
{
    const struct {
        struct str name;
        bool *flag;
        int64_t *age;
    } directives[] = {
        {STR("no-store"), &c->no_store, NULL},
        {STR("no-cache"), &c->no_cache, NULL},
        {STR("private"), &c->is_private, NULL},
        {STR("public"), &c->is_public, NULL},
        {STR("must-revalidate"), &c->must_revalidate, NULL},
        {STR("proxy-revalidate"), &c->must_revalidate, NULL},
        {STR("must-understand"), &c->must_understand, NULL},
        {STR("only-if-cached"), &c->only_if_cached, NULL},
        {STR("max-age"), NULL, &c->max_age},
        {STR("s-maxage"), NULL, &c->s_maxage},
        {STR("stale-while-revalidate"), NULL, &c->stale_while_revalidate},
        {STR("stale-if-error"), NULL, &c->stale_if_error},
    };
    for (size_t i = 0; i < ARRAY_LEN(directives); i++) {
        if (!str_eq_nocase(name, directives[i].name))
            continue;
        if (directives[i].flag != NULL)
            *directives[i].flag = true;
        else
            set_age(directives[i].age, value);
        return;
    }
}

void cache_control_add(struct cache_control *c, struct str value)
{
    while (value.len > 0) {
        const size_t end = item_length(value);
        const struct str item = str_trim(str_slice(value, 0, end));
        const size_t equals = str_index(item, '=', 0);
        const struct str argument =
            equals < item.len ? str_skip(item, equals + 1) : (struct str){0};
        add_directive(c, str_slice(item, 0, equals), argument);
        value = str_skip(value, end < value.len ? end + 1 : end);
    }
}

struct cache_control cache_control_parse(const struct http_headers *headers)
{
    struct cache_control c = cache_control_none;
    for (uint32_t i = 0; i < headers->n; i++) {
        const struct http_header *f = &headers->v[i];
        if (f->id == HTTP_HEADER_OTHER && str_eq_nocase(f->name, STR("Cache-Control")))
            cache_control_add(&c, f->value);
    }
    return c;
}

static bool directives_permit_reuse(struct str value)
{
    struct cache_control c = cache_control_none;
    cache_control_add(&c, value);
    if (c.no_store || c.no_cache)
        return false;
    if (c.max_age > 0 || c.s_maxage > 0 || c.stale_while_revalidate > 0)
        return true;
    return c.max_age != 0 && c.s_maxage != 0 && !c.is_private;
}

bool cache_control_is_transient(unsigned status, const struct http_headers *headers)
{
    if (headers == NULL || (status != 302 && status != 303 && status != 307))
        return status >= 400;
    const struct cache_control c = cache_control_parse(headers);
    return c.no_store || c.no_cache || (c.max_age <= 0 && (c.is_private || c.max_age == 0));
}

bool cache_control_permits_reuse(struct str name, struct str value)
{
    int64_t end_s = 0;
    if (str_eq_nocase(name, STR("Expires")))
        return http_date_parse(value, &end_s) && end_s > now_wall_ms() / MS_PER_S;
    /* CDNs have names of their own, such as CDN-Cache-Control (RFC 9213). */
    return (str_ends_nocase(name, STR("Cache-Control")) ||
            str_eq_nocase(name, STR("Surrogate-Control"))) &&
           value.len > 0 && directives_permit_reuse(value);
}
