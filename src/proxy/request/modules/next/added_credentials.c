#include "proxy/request/modules/next/added_credentials.h"

#include "core/codec/http/cookie.h"
#include "core/codec/http/credential_name.h"
#include "core/codec/url.h"
#include "proxy/request/modules/next/module_subrequest.h"

/* Searches of the client's whole query, or of all its cookies. They would take quadratic time, so
 * what follows the last one counts as added. */
enum { SEARCHES_MAX = 32 };

static bool is_credential(const struct proxy_request *r, struct str name, bool is_query)
{
    const struct policy *p = r->policy;
    for (unsigned id = 0; p != NULL && id < p->table->count; id++) {
        const struct policy_type *type = p->table->types[id];
        if (p->configs[id] != NULL && type->credential != NULL &&
            type->credential(p->configs[id], name, is_query) == POLICY_CREDENTIAL_WHOLE)
            return true;
    }
    return credential_name_matches(name);
}

/* --- headers --- */

bool added_credentials_has_header(const struct proxy_request *r, struct str name, struct str value)
{
    const struct http_headers *sent = &module_subrequest_client_head(r)->headers;
    if (!is_credential(r, name, false))
        return false;
    for (uint32_t i = 0; i < sent->n; i++) {
        if (str_eq(sent->v[i].value, value) && str_eq_nocase(sent->v[i].name, name))
            return false;
    }
    return true;
}

/* A position in the client's cookies. */
struct cursor {
    const struct http_headers *sent;
    uint32_t next; /* the header after rest */
    struct str rest;
};

/* Moves c past that cookie. Returns false, with c unchanged, if it does not follow. */
static bool skip_cookie(struct cursor *c, struct str name, struct str value)
{
    for (struct cursor at = *c;; at.next++) {
        struct str sent_name;
        struct str sent_value;
        while (cookie_next(&at.rest, &sent_name, &sent_value)) {
            if (str_eq(sent_name, name) && str_eq(sent_value, value)) {
                *c = at;
                return true;
            }
        }
        if (at.next == at.sent->n)
            return false;
        if (at.sent->v[at.next].id == HTTP_HEADER_COOKIE)
            at.rest = at.sent->v[at.next].value;
    }
}

static bool append(struct buf *list, struct str separator, struct str item)
{
    return (list->len == 0 || buf_add(list, separator)) && buf_add(list, item);
}

/* Policies remove cookies and keep the order of the others, so one pass finds those. */
static bool keep_client_cookies(const struct proxy_request *r, struct arena *a, struct str *cookies)
{
    const struct cursor first = {.sent = &module_subrequest_client_head(r)->headers};
    struct cursor at = first;
    struct str rest = *cookies;
    struct str name;
    struct str value;
    struct buf kept;
    bool ok = true;
    buf_init(&kept, 2 * rest.len + 2); /* "a;b" becomes "a; b" */
    for (unsigned searches = 0;
         ok && searches < SEARCHES_MAX && cookie_next(&rest, &name, &value);) {
        if (!skip_cookie(&at, name, value)) {
            searches++;
            at = first;
            if (!skip_cookie(&at, name, value))
                continue;
        }
        ok = append(&kept, STR("; "), (struct str){name.p, (size_t)(value.p + value.len - name.p)});
    }
    ok = ok && arena_copy(a, buf_str(&kept), cookies);
    buf_finish(&kept);
    return ok;
}

static bool remove_headers(const struct proxy_request *r, struct arena *a,
                           struct http_headers *headers)
{
    uint32_t kept = 0;
    for (uint32_t i = 0; i < headers->n; i++) {
        struct http_header f = headers->v[i];
        const bool is_added = added_credentials_has_header(r, f.name, f.value);
        const bool is_filtered = is_added && f.id == HTTP_HEADER_COOKIE;
        if (is_filtered && !keep_client_cookies(r, a, &f.value))
            return false;
        if (!is_added || (is_filtered && f.value.len > 0))
            headers->v[kept++] = f;
    }
    headers->n = kept;
    return true;
}

/* --- the query --- */

static struct str client_query(const struct proxy_request *r)
{
    struct str path;
    struct str query;
    bool has_query = false;
    url_split_target(module_subrequest_client_head(r)->target, &path, &query, &has_query);
    return query;
}

static bool is_credential_parameter(const struct proxy_request *r, struct str name)
{
    struct buf decoded;
    buf_init(&decoded, name.len);
    const bool found =
        !url_decode(&decoded, name, true) || is_credential(r, buf_str(&decoded), true);
    buf_finish(&decoded);
    return found;
}

/* A module that changes one parameter may encode the others differently. */
static bool is_from_client(const struct proxy_request *r, const struct url_param *param)
{
    struct str rest = client_query(r);
    struct url_param sent;
    struct buf wanted;
    struct buf decoded;
    bool found = false;
    buf_init(&wanted, param->text.len);
    buf_init(&decoded, param->text.len);
    const bool ok = url_decode(&wanted, param->text, true);
    while (ok && !found && url_next_param(&rest, &sent)) {
        buf_clear(&decoded);
        found =
            url_decode(&decoded, sent.text, true) && str_eq(buf_str(&decoded), buf_str(&wanted));
    }
    buf_finish(&wanted);
    buf_finish(&decoded);
    return found;
}

bool added_credentials_has_parameter(const struct proxy_request *r, const struct url_param *param)
{
    return is_credential_parameter(r, param->name) && !is_from_client(r, param);
}

static bool remove_parameters(const struct proxy_request *r, struct arena *a, struct str *query)
{
    struct str rest = *query;
    struct url_param param;
    struct buf kept;
    unsigned searches = 0;
    bool has_added = false;
    bool ok = true;
    if (str_eq(*query, client_query(r)))
        return true;
    buf_init(&kept, rest.len);
    while (ok && url_next_param(&rest, &param)) {
        if (is_credential_parameter(r, param.name) &&
            (++searches > SEARCHES_MAX || !is_from_client(r, &param)))
            has_added = true;
        else
            ok = append(&kept, STR("&"), param.text);
    }
    ok = ok && (!has_added || arena_copy(a, buf_str(&kept), query));
    buf_finish(&kept);
    return ok;
}

bool added_credentials_remove(const struct proxy_request *r, struct arena *a,
                              struct http_headers *headers, struct str *query)
{
    return remove_headers(r, a, headers) && remove_parameters(r, a, query);
}
