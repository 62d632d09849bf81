#include "proxy/request/forward/proxy_location.h"

#include <string.h>

#include "config/model/model.h"
#include "core/base/container.h"
#include "core/codec/url.h"
#include "proxy/catalog/catalog_route.h"
#include "proxy/request/client_ip.h"

/* Replaces the range [from, to) of a header value with two strings. */
struct edit {
    size_t from;
    size_t to;
    struct str parts[2];
};

/* Returns true if path equals folder or is below it. path may end with a query or fragment. */
static bool is_below(struct str path, struct str folder)
{
    if (!str_starts(path, folder))
        return false;
    const char next = path.len > folder.len ? path.p[folder.len] : '/';
    return next == '/' || next == '?' || next == '#';
}

/* Removes the base path of the service's URL from an upstream path. */
static struct str without_base(const struct proxy_request *r, struct str path)
{
    struct str base = r->attempt.url->path;
    while (base.len > 0 && base.p[base.len - 1] == '/')
        base.len--;
    return base.len > 0 && is_below(path, base) ? str_skip(path, base.len) : path;
}

/* The starts in which the client's path and the upstream's differ. */
struct prefixes {
    struct str stripped;
    struct str added;
};

/* A module has changed a prefix if both paths end in the same segments. Otherwise its path says
 * nothing about other paths, and *ret stays. */
static void find_module_prefixes(struct str client, struct str sent, struct prefixes *ret)
{
    size_t same = 0;
    for (size_t n = 1; n <= client.len && n <= sent.len; n++) {
        if (client.p[client.len - n] != sent.p[sent.len - n])
            break;
        if (client.p[client.len - n] == '/')
            same = n;
    }
    if (same > 1 || same == client.len || same == sent.len) {
        *ret = (struct prefixes){str_slice(client, 0, client.len - same),
                                 str_slice(sent, 0, sent.len - same)};
    }
}

static struct prefixes prefixes_of(const struct proxy_request *r)
{
    struct prefixes p = {r->stripped_prefix, str_slice(r->upstream_path, 0, r->added_prefix_len)};
    if (r->script != NULL && r->script->path_written && r->added_prefix_len == 0)
        find_module_prefixes(r->path, r->upstream_path, &p);
    return p;
}

/* Returns the stripped prefix, or empty if the upstream already added it. If the upstream request
 * itself began with the prefix, then a matching path is the upstream's own and still needs it. */
static struct str prefix_for(const struct proxy_request *r, struct str stripped, struct str path)
{
    const bool has_prefix = stripped.len > 0 && is_below(path, stripped) &&
                            !is_below(without_base(r, r->attempt.target), stripped);
    return has_prefix ? (struct str){0} : stripped;
}

/* Undoes stripPath or a replaced prefix: removes from *path what the gateway added, and returns
 * what it stripped. A path outside the added prefix has no counterpart, and stays. */
static struct str restore_prefix(const struct proxy_request *r, struct str *path)
{
    const struct prefixes p = prefixes_of(r);
    if (p.added.len == 0)
        return prefix_for(r, p.stripped, *path);
    if (!is_below(*path, p.added))
        return (struct str){0};
    *path = str_skip(*path, p.added.len);
    return p.stripped;
}

/* Returns the explicit or default port of an authority, or 0 if it is invalid. *host has no
 * brackets. */
static uint16_t split(struct str authority, bool secure, struct str *host)
{
    uint16_t port = 0;
    if (!url_split_authority(authority, host, &port))
        return 0;
    if (port > 0)
        return port;
    return secure ? 443 : 80;
}

/* Splits the authority of a URL. The scheme's default port gives 0, also if it is written out. */
static bool split_normalized(struct str authority, bool secure, struct str *host, uint16_t *port)
{
    const uint16_t number = split(authority, secure, host);
    *port = number == (secure ? 443 : 80) ? 0 : number;
    return number != 0;
}

/* Returns true if an authority is the upstream's host with the default port of another scheme. An
 * application at http://app that honors X-Forwarded-Proto redirects to https://app. */
static bool differs_in_scheme(const struct proxy_request *r, struct str authority, bool secure)
{
    const struct upstream_url *url = r->attempt.url;
    struct str host;
    uint16_t port = 0;
    /* Under the client's own host name, a redirect to HTTPS is meant for the client. */
    return url->port == (url->secure ? 443 : 80) &&
           split_normalized(authority, secure, &host, &port) && port == 0 &&
           str_eq_nocase(host, url->host) && !str_eq_nocase(host, r->down->request->host);
}

/* Returns true if an authority is the Host that a policy sent: as it was, or with the port that the
 * upstream listens on. A URL with the client's own host and port is meant for the client. */
static bool is_rewritten_host(const struct proxy_request *r, struct str authority, bool secure)
{
    struct str sent;
    struct str host;
    struct str client_host;
    uint16_t sent_port = 0;
    uint16_t port = 0;
    uint16_t client_port = 0;
    if (r->upstream_host.len == 0 || !url_split_authority(r->upstream_host, &sent, &sent_port) ||
        !split_normalized(authority, secure, &host, &port) || !str_eq_nocase(host, sent))
        return false;
    if (url_split_authority(client_ip_host(r), &client_host, &client_port) &&
        str_eq_nocase(host, client_host) && (port == 0 || port == client_port))
        return false;
    return port == sent_port || split(authority, secure, &host) == r->attempt.url->port ||
           (port == 0 && (sent_port == 80 || sent_port == 443));
}

/* Returns true if an authority names the upstream: its port with either its host or, under
 * preserveHost, the client's host. */
static bool is_upstream(const struct proxy_request *r, struct str authority, bool secure)
{
    const struct upstream_url *url = r->attempt.url;
    struct str host;
    if (split(authority, secure, &host) != url->port)
        return differs_in_scheme(r, authority, secure);
    if (str_eq_nocase(host, url->host))
        return true;
    struct str client_host;
    const uint16_t port = split(r->down->request->authority, r->down->secure, &client_host);
    return proxy_request_target(r)->model->preserve_host && port != url->port &&
           str_eq_nocase(host, client_host);
}

static bool is_gateway(const struct proxy_request *r, struct str authority, bool secure)
{
    struct str host;
    struct str client_host;
    const uint16_t port = split(authority, secure, &host);
    return port != 0 && port == split(client_ip_host(r), secure, &client_host) && host.len > 0 &&
           str_eq_nocase(host, client_host);
}

/* Returns the offset of the path in a URL that must be rewritten, or url.len + 1 for any other
 * URL. */
static size_t path_offset(const struct proxy_request *r, struct str url, bool paths)
{
    const size_t none = url.len + 1;
    const bool secure = str_starts_nocase(url, STR("https://"));
    size_t from = 0;
    if (secure)
        from = 8;
    else if (str_starts_nocase(url, STR("http://")))
        from = 7;
    else if (str_starts(url, STR("//")))
        from = 2;
    else
        return paths && str_starts(url, STR("/")) ? 0 : none;
    size_t end = from;
    while (end < url.len && memchr("/?#", url.p[end], 3) == NULL)
        end++;
    const struct str authority = str_slice(url, from, end);
    if (is_upstream(r, authority, secure) || is_rewritten_host(r, authority, secure) ||
        (paths && is_gateway(r, authority, secure)))
        return end;
    return none;
}

/* Turns the URL into an absolute path, which works for any host and scheme of the gateway. */
static bool edit_location(const struct proxy_request *r, struct str url, bool paths, struct edit *c)
{
    const size_t from = path_offset(r, url, paths);
    if (from > url.len)
        return false;
    struct str path = without_base(r, str_skip(url, from));
    const size_t whole = path.len;
    struct str prefix = restore_prefix(r, &path);
    while (str_starts(prefix, STR("//"))) /* the client chose it, and it must not name a host */
        prefix = str_skip(prefix, 1);
    if (str_eq(prefix, STR("/")))
        prefix.len = 0;
    /* The added prefix itself gets no slash, or an upstream that removes slashes would loop. */
    const bool is_bare = prefix.len > 0 && path.len < whole && !str_starts(path, STR("/"));
    /* Collapse leading slashes: "//" would name another host, and browsers treat a backslash as a
     * slash. */
    const size_t slashes_max = prefix.len > 0 ? 1 : path.len;
    size_t slashes = 0;
    while (slashes < slashes_max && slashes < path.len && memchr("/\\", path.p[slashes], 2) != NULL)
        slashes++;
    *c = (struct edit){0, url.len - path.len + slashes, {prefix, is_bare ? STR("") : STR("/")}};
    return true;
}

static struct str split_rule(const char *rule, struct str *to)
{
    const struct str text = str_of(rule);
    const size_t space = str_index(text, ' ', 0);
    *to = str_skip(text, space + 1);
    return str_slice(text, 0, space);
}

/* Applies the first rule whose FROM begins text. */
static bool edit_prefix(const struct model_strings *rules, struct str text, struct edit *c)
{
    for (size_t i = 0; i < rules->n; i++) {
        struct str to;
        const struct str from = split_rule(rules->v[i], &to);
        size_t end = from.len;
        if (!str_starts(text, from))
            continue;
        /* "//" would name another host. */
        while (str_eq(to, STR("/")) && end < text.len && memchr("/\\", text.p[end], 2) != NULL)
            end++;
        *c = (struct edit){0, end, {to}};
        return true;
    }
    return false;
}

/* Moves an edit of part into value, which contains it. */
static bool move_edit(struct edit *c, struct str part, struct str value)
{
    const size_t before = (size_t)(part.p - value.p);
    c->from += before;
    c->to += before;
    return true;
}

static bool edit_url(const struct proxy_request *r, struct str url, bool is_redirect,
                     struct edit *c)
{
    const struct model_service *s = r->service_model;
    return edit_prefix(&s->location_rewrites, url, c) ||
           (is_redirect && s->rewrite_redirects != MODEL_REDIRECTS_OFF &&
            edit_location(r, url, s->rewrite_redirects == MODEL_REDIRECTS_PATHS, c));
}

/* Rewrites the URL in a Refresh header, such as "5; url=http://upstream/". */
static bool edit_refresh(const struct proxy_request *r, struct str value, struct edit *c)
{
    const size_t begin = str_index(value, ';', 0);
    const size_t equals = str_index(value, '=', begin);
    if (equals >= value.len ||
        !str_eq_nocase(str_trim(str_slice(value, begin + 1, equals)), STR("url")))
        return false;
    struct str url = str_trim(str_skip(value, equals + 1));
    if (str_starts(url, STR("\"")) || str_starts(url, STR("'")))
        url = str_slice(url, 1, str_index(url, url.p[0], 1));
    return edit_url(r, url, true, c) && move_edit(c, url, value);
}

/* Returns the value of the cookie's last attribute of that name, which takes effect (RFC 6265
 * section 5.2). */
static struct str attribute_of(struct str cookie, struct str name)
{
    struct str found = {0};
    for (size_t at = str_index(cookie, ';', 0); at < cookie.len;) {
        const size_t end = str_index(cookie, ';', at + 1);
        const struct str attribute = str_slice(cookie, at + 1, end);
        const size_t equals = str_index(attribute, '=', 0);
        if (equals < attribute.len &&
            str_eq_nocase(str_trim(str_slice(attribute, 0, equals)), name))
            found = str_trim(str_skip(attribute, equals + 1));
        at = end;
    }
    return found;
}

static struct str without_dot(struct str domain)
{
    return str_starts(domain, STR(".")) ? str_skip(domain, 1) : domain;
}

static bool edit_cookie_domain(const struct model_strings *rules, struct str cookie, struct edit *c)
{
    for (size_t i = 0; i < rules->n; i++) {
        struct str to;
        const struct str given = attribute_of(cookie, STR("domain"));
        const struct str from = split_rule(rules->v[i], &to);
        if (given.len > 0 && str_eq_nocase(without_dot(given), without_dot(from))) {
            *c = (struct edit){0, given.len, {to}};
            return move_edit(c, given, cookie);
        }
    }
    return false;
}

static bool edit_cookie_path(const struct proxy_request *r, struct str cookie, struct edit *c)
{
    const struct model_service *s = r->service_model;
    if (s->rewrite_redirects != MODEL_REDIRECTS_PATHS && s->cookie_path_rewrites.n == 0)
        return false;
    const struct str given = attribute_of(cookie, STR("path"));
    if (edit_prefix(&s->cookie_path_rewrites, given, c))
        return move_edit(c, given, cookie);
    /* With a ";" in its path, a client could add attributes. */
    if (s->rewrite_redirects != MODEL_REDIRECTS_PATHS || !str_starts(given, STR("/")) ||
        str_contains(prefixes_of(r).stripped, STR(";")))
        return false;
    struct str path = without_base(r, given);
    const struct str prefix = restore_prefix(r, &path);
    if (str_eq(path, STR("/")))
        path.len = 0; /* "/a/" would not match "/a" */
    const size_t from = (size_t)(given.p - cookie.p);
    *c = (struct edit){
        from, from + given.len, {prefix, prefix.len + path.len > 0 ? path : STR("/")}};
    return true;
}

static bool apply(const struct edit *c, struct arena *a, struct str value, struct str *ret)
{
    const struct str all[] = {str_slice(value, 0, c->from), c->parts[0], c->parts[1],
                              str_skip(value, c->to)};
    size_t len = 0;
    for (size_t i = 0; i < ARRAY_LEN(all); i++)
        len += all[i].len;
    char *text = arena_alloc_uninit(a, len + 1);
    if (text == NULL)
        return false;
    *ret = (struct str){text, len};
    for (size_t i = 0; i < ARRAY_LEN(all); i++) {
        if (all[i].len > 0)
            memcpy(text, all[i].p, all[i].len);
        text += all[i].len;
    }
    return true;
}

static bool copy_headers(struct arena *a, struct http_headers *list)
{
    struct http_header *v = arena_alloc_uninit(a, list->n * sizeof(*v));
    if (v == NULL)
        return false;
    memcpy(v, list->v, list->n * sizeof(*v));
    *list = (struct http_headers){.v = v, .n = list->n, .cap = list->n};
    return true;
}

static bool is_refresh(const struct http_header *f)
{
    return f->id == HTTP_HEADER_OTHER && str_eq_nocase(f->name, STR("refresh"));
}

/* The list is shared until *is_copy is set. */
static bool change(struct arena *a, struct http_headers *list, uint32_t i, const struct edit *c,
                   bool *is_copy)
{
    if (!*is_copy && !copy_headers(a, list))
        return false;
    *is_copy = true;
    return apply(c, a, list->v[i].value, &list->v[i].value);
}

bool proxy_location_rewrite(const struct proxy_request *r, struct http_head *head)
{
    const struct model_service *s = r->service_model;
    struct arena *a = &r->down->arena;
    struct http_headers *list = &head->headers;
    bool is_copy = false;
    if (s->rewrite_redirects == MODEL_REDIRECTS_OFF &&
        (s->location_rewrites.n | s->cookie_path_rewrites.n | s->cookie_domain_rewrites.n) == 0)
        return true;
    for (uint32_t i = 0; i < list->n; i++) {
        const struct http_header *f = &list->v[i];
        struct edit c;
        bool changes = false;
        if (f->id == HTTP_HEADER_LOCATION) {
            changes = edit_url(r, f->value, head->status / 100 == 3 || head->status == 201, &c);
        } else if (f->id == HTTP_HEADER_SET_COOKIE) {
            if (edit_cookie_domain(&s->cookie_domain_rewrites, f->value, &c) &&
                !change(a, list, i, &c, &is_copy))
                return false;
            changes = edit_cookie_path(r, list->v[i].value, &c);
        } else if (is_refresh(f)) {
            changes = edit_refresh(r, f->value, &c);
        }
        if (changes && !change(a, list, i, &c, &is_copy))
            return false;
    }
    return true;
}
