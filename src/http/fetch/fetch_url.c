#include "http/fetch/fetch_url.h"

#include <string.h>

#include "core/codec/char_class.h"
#include "core/codec/ip_address.h"
#include "core/codec/url.h"

enum { HTTP_PORT = 80, HTTPS_PORT = 443, ENCODED_BYTES = 3, PORT_TEXT = 8 };

static bool is_space(char c)
{
    return (unsigned char)c <= ' ';
}

static struct str strip(struct str s)
{
    while (s.len > 0 && is_space(s.p[0]))
        s = str_skip(s, 1);
    while (s.len > 0 && is_space(s.p[s.len - 1]))
        s.len--;
    return s;
}

static bool is_percent_escape(struct str s, size_t at)
{
    return s.len - at >= ENCODED_BYTES && char_class_is(s.p[at + 1], CHAR_CLASS_HEX) &&
           char_class_is(s.p[at + 2], CHAR_CLASS_HEX);
}

/* Returns true if the byte at that index must be percent-encoded. */
static bool needs_encoding(struct str s, size_t at)
{
    const unsigned char c = (unsigned char)s.p[at];
    if (c <= ' ' || c >= 0x7f || c == '"' || c == '<' || c == '>' || c == '`')
        return true;
    return c == '%' && !is_percent_escape(s, at);
}

static char *put(char *to, struct str s)
{
    if (s.len > 0)
        memcpy(to, s.p, s.len);
    return to + s.len;
}

static char *put_encoded(char *to, struct str s)
{
    for (size_t i = 0; i < s.len; i++) {
        if (needs_encoding(s, i))
            to = url_encode_to(to, str_slice(s, i, i + 1), &url_class_unreserved);
        else
            *to++ = s.p[i];
    }
    return to;
}

/* Returns 1 for the segment "." and 2 for "..", percent-encoded or not; otherwise 0. */
static int dots(struct str segment)
{
    int n = 0;
    while (segment.len > 0 && n < 3) {
        size_t used = 1;
        if (str_starts(segment, STR("%2e")) || str_starts(segment, STR("%2E")))
            used = ENCODED_BYTES;
        else if (segment.p[0] != '.')
            return 0;
        segment = str_skip(segment, used);
        n++;
    }
    return n < 3 && segment.len == 0 ? n : 0;
}

/* Removes dot segments in place (RFC 3986 section 5.2.4). Returns the new end; the path never
 * grows. */
static char *remove_dots(char *path, char *end)
{
    char *to = path;
    for (char *p = path; p < end;) {
        char *slash = memchr(p + 1, '/', (size_t)(end - p - 1));
        char *next = slash != NULL ? slash : end;
        const int n = dots((struct str){p + 1, (size_t)(next - p - 1)});
        if (n == 0) {
            memmove(to, p, (size_t)(next - p));
            to += next - p;
        } else {
            while (n == 2 && to > path && *--to != '/') {
            }
            if (next == end)
                *to++ = '/';
        }
        p = next;
    }
    return to;
}

/* Drops the fragment, percent-encodes illegal bytes, and turns "\" into "/" before the query. */
static enum err_code clean(struct arena *a, struct str *text, struct err *e)
{
    struct str s = strip(*text);
    s = str_slice(s, 0, str_index(s, '#', 0));
    const size_t query = str_index(s, '?', 0);
    size_t to_encode = 0;
    bool backslash = false;
    for (size_t i = 0; i < s.len; i++) {
        to_encode += needs_encoding(s, i) ? 1 : 0;
        backslash = backslash || (i < query && s.p[i] == '\\');
    }
    *text = s;
    if (to_encode == 0 && !backslash)
        return ERR_OK;
    char *copy = arena_alloc(a, s.len + to_encode * (ENCODED_BYTES - 1) + 1);
    if (copy == NULL)
        return err_set(e, ERR_TOO_LARGE, "the URL is too long");
    const char *end = put_encoded(copy, s);
    for (char *p = copy; p < end && *p != '?'; p++)
        *p = *p == '\\' ? '/' : *p;
    *text = (struct str){copy, (size_t)(end - copy)};
    return ERR_OK;
}

static char *put_authority(char *to, const struct url *u, bool secure)
{
    *to = '[';
    to += u->host_is_ipv6 ? 1 : 0;
    for (size_t i = 0; i < u->host.len; i++)
        *to++ = str_lower(u->host.p[i]);
    *to = ']';
    to += u->host_is_ipv6 ? 1 : 0;
    if (u->port == (secure ? HTTPS_PORT : HTTP_PORT))
        return to;
    char digits[PORT_TEXT];
    size_t n = 0;
    for (unsigned port = u->port; port > 0; port /= 10)
        digits[n++] = (char)('0' + port % 10);
    *to++ = ':';
    while (n > 0)
        *to++ = digits[--n];
    return to;
}

static enum err_code compose(struct arena *a, const struct url *u, bool secure,
                             struct fetch_url *ret, struct err *e)
{
    const struct str scheme = secure ? STR("https://") : STR("http://");
    char *begin = arena_alloc(a, scheme.len + u->host.len + u->path.len + u->query.len + 16);
    if (begin == NULL)
        return err_set(e, ERR_TOO_LARGE, "the URL is too long");
    char *authority = put(begin, scheme);
    char *path = put_authority(authority, u, secure);
    char *end = put(path, u->path.len > 0 ? u->path : STR("/"));
    end = remove_dots(path, end);
    if (u->has_query) {
        *end++ = '?';
        end = put(end, u->query);
    }
    const size_t bracket = u->host_is_ipv6 ? 1 : 0;
    *ret = (struct fetch_url){
        .text = {begin, (size_t)(end - begin)},
        .authority = {authority, (size_t)(path - authority)},
        .target = {path, (size_t)(end - path)},
        .host = {authority + bracket, u->host.len},
        .port = u->port,
        .secure = secure,
    };
    return ERR_OK;
}

static bool is_decimal(struct str s)
{
    for (size_t i = 0; i < s.len; i++)
        if (s.p[i] < '0' || s.p[i] > '9')
            return false;
    return s.len > 0;
}

/* Matches "0x" and any number of hex digits. */
static bool is_hexadecimal(struct str s)
{
    for (size_t i = 2; i < s.len; i++)
        if (!char_class_is(s.p[i], CHAR_CLASS_HEX))
            return false;
    return s.len > 1 && s.p[0] == '0' && (s.p[1] | 0x20) == 'x';
}

/* The URL standard's "ends in a number" check: such a host is some form of IPv4 address. */
static bool ends_in_number(struct str host)
{
    if (host.len > 0 && host.p[host.len - 1] == '.')
        host.len--;
    const size_t begin = str_after_last(host, '.');
    const struct str last = str_skip(host, begin);
    return is_decimal(last) || is_hexadecimal(last);
}

/* Returns false for a host that browsers would normalize: used as written, it could name a
 * different host. fetch() never passes one (js/runtime/fetch_url.ts), but a redirect may. */
static bool is_plain_host(struct str host)
{
    struct ip_address address;
    if (str_index(host, '%', 0) < host.len)
        return false;
    return !ends_in_number(host) || ip_address_parse(host, &address);
}

enum err_code fetch_url_parse(struct arena *a, struct str text, struct fetch_url *ret,
                              struct err *e)
{
    struct url u;
    enum err_code rc = clean(a, &text, e);
    if (rc == ERR_OK)
        rc = url_parse(text, &u, e);
    if (rc != ERR_OK)
        return rc;
    const bool secure = str_eq_nocase(u.scheme, STR("https"));
    if (!secure && !str_eq_nocase(u.scheme, STR("http")))
        return err_set(e, ERR_INVALID, "the scheme %.*s is not http or https", STR_ARG(u.scheme));
    if (!u.host_is_ipv6 && !is_plain_host(u.host))
        return err_set(e, ERR_INVALID, "the host %.*s is not in its plain ASCII form",
                       STR_ARG(u.host));
    return compose(a, &u, secure, ret, e);
}

enum err_code fetch_url_set_target(struct arena *a, struct fetch_url *url, struct str target,
                                   struct err *e)
{
    bool is_valid = str_starts(target, STR("/"));
    for (size_t i = 0; is_valid && i < target.len; i++) {
        const unsigned char c = (unsigned char)target.p[i];
        is_valid = c > ' ' && c < 0x7f && c != '#';
    }
    if (!is_valid)
        return err_set(e, ERR_INVALID, "the target is not an encoded path and query");
    const struct str origin = str_slice(url->text, 0, url->text.len - url->target.len);
    char *text = arena_alloc(a, origin.len + target.len);
    if (text == NULL)
        return err_set(e, ERR_TOO_LARGE, "the URL is too long");
    (void)put(put(text, origin), target);
    url->text = (struct str){text, origin.len + target.len};
    url->target = str_skip(url->text, origin.len);
    return ERR_OK;
}

/* Returns true if s starts with scheme ":". */
static bool has_scheme(struct str s)
{
    for (size_t i = 0; i < s.len; i++) {
        const char c = (char)(s.p[i] | 0x20);
        const bool letter = c >= 'a' && c <= 'z';
        if (s.p[i] == ':')
            return i > 0;
        if (!letter && (i == 0 || strchr("0123456789+-.", s.p[i]) == NULL))
            return false;
    }
    return false;
}

/* Returns the prefix of base that precedes the reference. */
static struct str base_prefix(const struct fetch_url *base, struct str reference)
{
    const size_t origin = base->text.len - base->target.len;
    const size_t query = str_index(base->target, '?', 0);
    size_t slash = query;
    if (reference.len == 0)
        return base->text;
    if (str_starts(reference, STR("//")))
        return str_slice(base->text, 0, base->secure ? sizeof("https:") - 1 : sizeof("http:") - 1);
    if (reference.p[0] == '/')
        return str_slice(base->text, 0, origin);
    if (reference.p[0] == '?')
        return str_slice(base->text, 0, origin + query);
    while (base->target.p[slash - 1] != '/')
        slash--;
    return str_slice(base->text, 0, origin + slash);
}

enum err_code fetch_url_resolve(struct arena *a, const struct fetch_url *base, struct str reference,
                                struct fetch_url *ret, struct err *e)
{
    const enum err_code rc = clean(a, &reference, e);
    if (rc != ERR_OK)
        return rc;
    if (has_scheme(reference))
        return fetch_url_parse(a, reference, ret, e);
    const struct str first = base_prefix(base, reference);
    char *text = arena_alloc(a, first.len + reference.len);
    if (text == NULL)
        return err_set(e, ERR_TOO_LARGE, "the URL is too long");
    (void)put(put(text, first), reference);
    return fetch_url_parse(a, (struct str){text, first.len + reference.len}, ret, e);
}

bool fetch_url_same_origin(const struct fetch_url *a, const struct fetch_url *b)
{
    return a->secure == b->secure && a->port == b->port && str_eq(a->host, b->host);
}
