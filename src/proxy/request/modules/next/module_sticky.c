#include "proxy/request/modules/next/module_sticky.h"

#include "proxy/request/forward/proxy_sticky.h"
#include "proxy/request/modules/base/module_state.h"
#include "proxy/request/modules/next/module_subrequest.h"

static bool has_cookie(const struct http_headers *list, struct str cookie)
{
    const struct str name = str_slice(cookie, 0, str_index(cookie, '=', 0) + 1);
    for (uint32_t i = 0; i < list->n; i++) {
        if (str_eq_nocase(list->v[i].name, STR("Set-Cookie")) && str_starts(list->v[i].value, name))
            return true;
    }
    return false;
}

/* Borrows the values. from may be NULL. */
static bool add_missing(struct http_headers *to, struct arena *a, const struct http_headers *from)
{
    bool ok = true;
    for (uint32_t i = 0; ok && from != NULL && i < from->n; i++) {
        ok = has_cookie(to, from->v[i].value) ||
             http_head_add(to, a, STR("Set-Cookie"), from->v[i].value);
    }
    return ok;
}

/* Makes the cookies for the request's own attempt, without adding them to the response. */
static bool make_own(struct proxy_request *r, struct http_headers *ret)
{
    const struct http_headers headers = r->response.head.headers;
    r->response.head.headers = (struct http_headers){0};
    const bool ok = proxy_sticky_add_cookie(r);
    *ret = r->response.head.headers;
    r->response.head.headers = headers;
    return ok;
}

/* A call without the client's cookies would move its session. */
static bool knows_session(const struct proxy_request *r)
{
    return http_head_find(&r->down->request->headers, HTTP_HEADER_COOKIE) != NULL ||
           http_head_find(&module_subrequest_client_head(r)->headers, HTTP_HEADER_COOKIE) == NULL;
}

bool module_sticky_add_cookies(struct proxy_request *r)
{
    if (!r->is_continuation && (r->modules->next == NULL || r->modules->next->routes == NULL))
        return proxy_sticky_add_cookie(r);
    struct arena *a = &r->down->arena;
    struct http_headers cookies = {0};
    struct http_headers own = {0};
    const bool has_first = r->has_inner || r->attempt.head != NULL;
    /* The call whose body is used decides, then the first one. */
    const bool ok = add_missing(&cookies, a, module_subrequest_further_cookies(r, !has_first)) &&
                    add_missing(&cookies, a, module_subrequest_inner_cookies(r)) &&
                    make_own(r, &own) && add_missing(&cookies, a, &own);
    return ok && add_missing(&r->response.head.headers, a, &cookies) &&
           (cookies.n == 0 || !knows_session(r) || module_subrequest_report_cookies(r, &cookies));
}
