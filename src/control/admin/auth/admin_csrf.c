#include "control/admin/auth/admin_csrf.h"

#include "control/admin/admin_response.h"
#include "core/base/utf8.h"
#include "core/codec/ip_address.h"

enum { SHOWN_MAX = 200 };

static bool is_configured_name(const struct admin_request *rq, struct str host)
{
    const struct model_strings *names = rq->admin->options.host_names;
    for (size_t i = 0; names != NULL && i < names->n; i++) {
        if (str_eq_nocase(host, str_of(names->v[i])))
            return true;
    }
    return false;
}

/* An HTTP/1.0 request may lack Host; browsers always send it. */
bool admin_csrf_knows_host(const struct admin_request *rq)
{
    struct ip_address address;
    const struct str host = rq->x->request->host;
    return host.len == 0 || ip_address_parse(host, &address) ||
           str_eq_nocase(host, STR("localhost")) || is_configured_name(rq, host);
}

bool admin_csrf_check_host(struct admin_request *rq)
{
    const struct str host = rq->x->request->host;
    if (admin_csrf_knows_host(rq))
        return true;
    admin_response_error(rq, ADMIN_CODE_HOST_NOT_ALLOWED,
                         "host \"%.*s\" is not a name of this API: use its IP address or "
                         "localhost, or add the name to admin.hosts",
                         STR_ARG(utf8_cut(host, SHOWN_MAX)));
    return false;
}

/* Returns "example.org:81" for "https://example.org:81"; empty if origin has no authority. */
static struct str authority_of(struct str origin)
{
    const struct str mark = STR("://");
    for (size_t i = 0; i + mark.len <= origin.len; i++) {
        if (str_eq(str_slice(origin, i, i + mark.len), mark))
            return str_skip(origin, i + mark.len);
    }
    return (struct str){0};
}

bool admin_csrf_check_change(struct admin_request *rq)
{
    const struct http_head *head = rq->x->request;
    const struct http_header *f = http_head_find_name(&head->headers, STR("Origin"));
    const struct str authority = f != NULL ? authority_of(f->value) : (struct str){0};
    const struct str host = str_slice(authority, 0, str_index(authority, ':', 0));
    if (f == NULL || (authority.len > 0 &&
                      (str_eq_nocase(authority, head->authority) || is_configured_name(rq, host))))
        return true;
    admin_response_error(rq, ADMIN_CODE_ORIGIN_NOT_ALLOWED,
                         "a web page of another origin (%.*s) may not make changes: add its host "
                         "name to admin.hosts to allow it",
                         STR_ARG(utf8_cut(f->value, SHOWN_MAX)));
    return false;
}
