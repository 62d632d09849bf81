#include "proxy/request/modules/base/module_credential.h"

#include "core/codec/http/cookie.h"
#include "core/codec/url.h"
#include "proxy/request/forward/proxy_identity.h"
#include "proxy/request/modules/base/module_state.h"

enum { COOKIES_MAX = 200 }; /* merged one by one; browsers keep about 180 for a host */

static enum policy_credential classify(const struct proxy_request *r, struct str name,
                                       bool is_query)
{
    enum policy_credential found = POLICY_CREDENTIAL_NONE;
    const struct policy *p = r->policy;
    for (policy_mask left = p != NULL ? p->hooks[POLICY_AUTHENTICATE] : 0; left != 0;) {
        const unsigned id = policy_type_next(&left);
        const struct policy_type *t = p->table->types[id];
        if (found == POLICY_CREDENTIAL_NONE && t->credential != NULL)
            found = t->credential(p->configs[id], name, is_query);
    }
    return found;
}

static struct str query_of(const struct http_head *head)
{
    const size_t at = str_index(head->target, '?', 0);
    return str_skip(head->target, at < head->target.len ? at + 1 : at);
}

/* Returns true if the module has put a credential for the target route on the request. */
static bool has_own_credential(const struct proxy_request *r, const struct http_head *head)
{
    struct str query = r->query;
    struct url_param param;
    for (uint32_t i = 0; i < head->headers.n; i++)
        if (classify(r, head->headers.v[i].name, false) == POLICY_CREDENTIAL_WHOLE)
            return true;
    while (url_next_param(&query, &param))
        if (classify(r, param.name, true) == POLICY_CREDENTIAL_WHOLE)
            return true;
    return false;
}

/* Copies a followed by the separator, unless a is empty, and b. */
static bool join(struct arena *arena, struct str *a, struct str separator, struct str b)
{
    struct buf text;
    buf_init(&text, a->len + separator.len + b.len);
    const bool ok = buf_add(&text, *a) && (a->len == 0 || buf_add(&text, separator)) &&
                    buf_add(&text, b) && arena_copy(arena, buf_str(&text), a);
    buf_finish(&text);
    return ok;
}

static bool inherit_query(struct proxy_request *r, struct http_head *head, struct str query)
{
    struct arena *a = &r->down->arena;
    struct url_param param;
    while (url_next_param(&query, &param)) {
        if (classify(r, param.name, true) == POLICY_CREDENTIAL_NONE)
            continue;
        if (!join(a, &head->target, r->has_query ? STR("&") : STR("?"), param.text))
            return false;
        r->query = query_of(head);
        r->has_query = true;
    }
    return true;
}

/* Adds the cookies of sent that the module has not set, such as a session's. */
static bool inherit_cookies(struct arena *a, struct http_headers *headers, struct str sent)
{
    const struct http_header *own = http_head_find(headers, HTTP_HEADER_COOKIE);
    if (own == NULL)
        return http_head_add(headers, a, STR("Cookie"), sent);
    struct buf missing;
    struct str all = own->value;
    struct str name;
    struct str value;
    bool ok = true;
    buf_init(&missing, 3 * sent.len + 3);
    for (size_t i = 0; ok && i < COOKIES_MAX && cookie_next(&sent, &name, &value); i++) {
        struct str set;
        if (!cookie_find(headers, name, &set)) {
            ok = (missing.len == 0 || buf_add(&missing, STR("; "))) && buf_add(&missing, name) &&
                 buf_add(&missing, STR("=")) && buf_add(&missing, value);
        }
    }
    ok = ok && (missing.len == 0 || (join(a, &all, STR("; "), buf_str(&missing)) &&
                                     http_head_set(headers, a, STR("Cookie"), all)));
    buf_finish(&missing);
    return ok;
}

bool module_credential_inherit(struct proxy_request *r, struct http_head *head,
                               const struct http_head *parent)
{
    struct arena *a = &r->down->arena;
    const bool has_own = has_own_credential(r, head);
    struct http_headers added = {0};
    bool ok = has_own || inherit_query(r, head, query_of(parent));
    for (uint32_t i = 0; ok && i < parent->headers.n; i++) {
        const struct http_header *f = &parent->headers.v[i];
        const enum policy_credential kind = classify(r, f->name, false);
        const bool is_wanted =
            kind == POLICY_CREDENTIAL_WHOLE
                ? !has_own
                : kind == POLICY_CREDENTIAL_PART || f->id == HTTP_HEADER_AUTHORIZATION;
        if (f->id == HTTP_HEADER_COOKIE)
            ok = inherit_cookies(a, &head->headers, f->value);
        else if (is_wanted && http_head_find_name(&head->headers, f->name) == NULL)
            ok = http_head_add(&added, a, f->name, f->value);
    }
    /* Added last, so that a repeated header stays repeated, and is as ambiguous as it was. */
    for (uint32_t i = 0; ok && i < added.n; i++)
        ok = http_head_add(&head->headers, a, added.v[i].name, added.v[i].value);
    return ok;
}

/* Authentication decodes the names of parameters. */
static bool is_credential_parameter(const struct proxy_request *r, struct str name)
{
    struct buf decoded;
    buf_init(&decoded, name.len);
    const bool found = classify(r, name, true) != POLICY_CREDENTIAL_NONE ||
                       (url_decode(&decoded, name, true) &&
                        classify(r, buf_str(&decoded), true) != POLICY_CREDENTIAL_NONE);
    buf_finish(&decoded);
    return found;
}

static bool remove_parameters(const struct proxy_request *r, struct script_exchange *x)
{
    struct str query = x->query;
    struct url_param param;
    struct buf kept;
    bool has_credential = false;
    bool ok = true;
    buf_init(&kept, query.len);
    while (ok && url_next_param(&query, &param)) {
        if (is_credential_parameter(r, param.name))
            has_credential = true;
        else
            ok = (kept.len == 0 || buf_add(&kept, STR("&"))) && buf_add(&kept, param.text);
    }
    ok = ok && (!has_credential || arena_copy(x->arena, buf_str(&kept), &x->query));
    x->query_written = x->query_written || has_credential;
    buf_finish(&kept);
    return ok;
}

static bool remove_from(struct proxy_request *r, struct script_exchange *x)
{
    struct http_headers *headers = &x->request_headers;
    const struct http_header *authorization = http_head_find(headers, HTTP_HEADER_AUTHORIZATION);
    if (authorization != NULL)
        r->removed_authorization = authorization->value;
    uint32_t kept = 0;
    for (uint32_t i = 0; i < headers->n; i++) {
        const struct http_header *f = &headers->v[i];
        /* The headers that forward authentication gets may include the body's type. */
        const bool is_read = f->id != HTTP_HEADER_CONTENT_TYPE &&
                             classify(r, f->name, false) != POLICY_CREDENTIAL_NONE;
        if (!is_read && f->id != HTTP_HEADER_AUTHORIZATION && f->id != HTTP_HEADER_COOKIE)
            headers->v[kept++] = *f;
    }
    headers->n = kept;
    return remove_parameters(r, x);
}

bool module_credential_remove(void *request)
{
    struct proxy_request *r = request;
    return remove_from(r, &r->modules->x);
}

bool module_credential_hide(struct proxy_request *r)
{
    struct script_exchange x = {
        .arena = &r->down->arena, .query = r->query, .request_headers = r->headers};
    const bool ok = remove_from(r, &x);
    r->headers = x.request_headers;
    r->query = x.query;
    r->has_query = x.query_written ? x.query.len > 0 : r->has_query;
    return ok;
}

void module_credential_hide_client(void *request)
{
    struct proxy_request *r = request;
    struct script_exchange *x = &r->modules->x;
    x->hides_client = true;
    x->removes_trailers = true;
    proxy_identity_drop_all(r, &x->request_headers);
}
