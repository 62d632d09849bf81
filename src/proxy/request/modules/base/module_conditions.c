#include "proxy/request/modules/base/module_conditions.h"

#include "core/codec/http/validators.h"
#include "proxy/request/forward/proxy_attempt.h"

static struct str passed_range(const struct proxy_request *r)
{
    return http_head_value(&r->modules->x.request_headers, STR("Range"));
}

bool module_conditions_has_own_range(const struct proxy_request *r)
{
    const struct str passed = passed_range(r);
    return passed.len > 0 && !str_eq(passed, r->modules->client_range);
}

bool module_conditions_needs_whole(const struct proxy_request *r)
{
    const struct proxy_modules *m = r->modules;
    const struct script_exchange *x = &m->x;
    const struct http_head *head = r->down->request;
    if (m->client_range.len == 0 || m->is_retrying || !head->no_body ||
        !str_eq(head->method, STR("GET")) ||
        (m->outcome.status != SCRIPT_OK && m->outcome.status != SCRIPT_THREW))
        return false;
    const bool is_used = m->outcome.status == SCRIPT_THREW || x->rejection != NULL ||
                         x->upstream_body.was_read ||
                         (!m->outcome.responded && (x->upstream_body.replaced || x->streams_body));
    return x->used_partial ||
           (m->is_partial && is_used && str_eq(passed_range(r), m->client_range));
}

void module_conditions_evaluate(struct proxy_request *r)
{
    const struct script_exchange *x = &r->modules->x;
    struct proxy_response *response = &r->response;
    struct http_head *head = &response->head;
    if (x->if_none_match.len + x->if_modified_since.len == 0 ||
        (head->status != 200 && head->status != 206))
        return;
    /* An edited body has lost Last-Modified, and Date must not stand in for it. */
    const bool has_date = http_head_find_name(&head->headers, STR("Last-Modified")) != NULL;
    if (!validators_is_not_modified(x->if_none_match, has_date ? x->if_modified_since : STR(""),
                                    &head->headers))
        return;
    proxy_attempt_cancel(r);
    (void)http_head_remove(&head->headers, STR("Content-Range"));
    validators_make_304(head);
    response->source = PROXY_SOURCE_MEMORY;
    response->file_source = NULL;
    r->attempt.trailers = NULL;
}
