/* The text is a JWKS URL or "issuer ISSUER". With an internal URL or a CA, those follow on a line
 * each. */
#include "proxy/policies/auth/jwks_source.h"

#include <assert.h>

#include "core/base/buf.h"
#include "core/codec/json/json.h"
#include "core/codec/url_path.h"

#define ISSUER_PREFIX "issuer "

char *jwks_source_create(const json_t *section, struct str issuer)
{
    const struct str url = json_text_member(section, "jwks");
    const struct str internal = json_text_member(section, "internalUrl");
    const struct str ca = json_text_member(section, "tlsCa");
    struct buf b;
    buf_init(&b, JWKS_SOURCE_MAX);
    bool fits =
        url.len > 0 ? buf_add(&b, url) : buf_add(&b, STR(ISSUER_PREFIX)) && buf_add(&b, issuer);
    if (internal.len + ca.len > 0)
        fits = fits && buf_add(&b, STR("\n")) && buf_add(&b, internal) && buf_add(&b, STR("\n")) &&
               buf_add(&b, ca);
    assert(fits);
    return buf_take(&b, NULL);
}

static struct str next_line(struct str *rest)
{
    const struct str line = str_slice(*rest, 0, str_index(*rest, '\n', 0));
    *rest = str_skip(*rest, line.len < rest->len ? line.len + 1 : line.len);
    return line;
}

static struct str origin_of(struct str url)
{
    const size_t authority = str_index(url, '/', 0) + 2;
    if (authority >= url.len)
        return url;
    url = str_slice(url, 0, str_index(url, '?', authority));
    return str_slice(url, 0, str_index(url, '/', authority));
}

struct str jwks_source_shown_url(struct str url)
{
    const struct str origin = origin_of(url);
    const char *at = origin.len > 0 ? memrchr(origin.p, '@', origin.len) : NULL;
    return at != NULL ? str_skip(origin, (size_t)(at - origin.p) + 1) : origin;
}

struct str jwks_source_shown_issuer(struct str issuer)
{
    return str_slice(issuer, 0, str_index(issuer, '?', 0));
}

struct str jwks_source_name(struct str text)
{
    const struct str name = next_line(&text);
    return str_starts(name, STR(ISSUER_PREFIX)) ? jwks_source_shown_issuer(name)
                                                : jwks_source_shown_url(name);
}

struct jwks_source jwks_source_parse(struct str text)
{
    const struct str name = next_line(&text);
    struct jwks_source s = {.internal_url = next_line(&text)};
    s.ca_pem = text;
    if (str_starts(name, STR(ISSUER_PREFIX)))
        s.issuer = str_skip(name, sizeof(ISSUER_PREFIX) - 1);
    else
        s.jwks_uri = name;
    return s;
}

static bool is_below(struct str url, struct str base)
{
    return base.len > 0 && str_starts(url, base) && (url.len == base.len || url.p[base.len] == '/');
}

bool jwks_source_is_internal(const struct jwks_source *s, struct str url)
{
    return is_below(url, origin_of(s->internal_url));
}

/* An internal URL with a path replaces the whole issuer. Otherwise, and for endpoints beside the
 * issuer's path, only the origin changes. */
json_t *jwks_source_internal_url(const struct jwks_source *s, struct str url)
{
    struct str from = url_path_trim_slash(s->issuer);
    struct str to = url_path_trim_slash(s->internal_url);
    if (to.len == origin_of(to).len || !is_below(url, from)) {
        from = origin_of(from);
        to = origin_of(to);
    }
    if (to.len == 0 || !is_below(url, from))
        return json_text_string(url);
    json_t *internal = json_sprintf("%.*s%.*s", STR_ARG(to), STR_ARG(str_skip(url, from.len)));
    return internal != NULL ? internal : json_text_string(url);
}
