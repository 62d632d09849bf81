#include "proxy/request/modules/base/module_headers.h"

#include "proxy/policy_api/header_names.h"
#include "proxy/request/modules/base/module_state.h"

/* The forwarded list borrows the names of the received one. */
static bool is_received(const struct http_headers *received, const struct http_header *f)
{
    for (uint32_t i = 0; i < received->n; i++)
        if (received->v[i].name.p == f->name.p)
            return true;
    return false;
}

static void remove_other_spellings(struct http_headers *list, const struct http_headers *received,
                                   struct str name)
{
    uint32_t kept = 0;
    for (uint32_t i = 0; i < list->n; i++) {
        const struct http_header *f = &list->v[i];
        if (!header_names_equivalent(f->name, name) || str_eq_nocase(f->name, name) ||
            !is_received(received, f))
            list->v[kept++] = *f;
    }
    list->n = kept;
}

static bool may_have_trailers(const struct proxy_request *r)
{
    const struct http_head *head = r->down->request;
    if (r->upload.ended)
        return r->upload.trailers != NULL;
    return !head->no_body &&
           (head->content_length == HTTP_LENGTH_UNKNOWN || head->version >= HTTP_2);
}

bool module_headers_claim(void *request, struct str name)
{
    const struct proxy_request *r = request;
    struct script_exchange *x = &r->modules->x;
    remove_other_spellings(&x->request_headers, &r->down->request->headers, name);
    if (!may_have_trailers(r) || http_head_find_name(&x->claimed_headers, name) != NULL)
        return true;
    return arena_copy(x->arena, name, &name) &&
           http_head_add(&x->claimed_headers, x->arena, name, STR(""));
}
