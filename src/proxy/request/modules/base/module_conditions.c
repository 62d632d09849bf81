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

/* A response with several ranges hides its type, by which a module selects what it edits. */
static bool may_be_document(struct str content_type)
{
    const struct str type = str_trim(str_slice(content_type, 0, str_index(content_type, ';', 0)));
    return str_starts_nocase(type, STR("text/")) || str_ends_nocase(type, STR("json")) ||
           str_ends_nocase(type, STR("/xml")) || str_ends_nocase(type, STR("+xml")) ||
           str_ends_nocase(type, STR("javascript")) || str_ends_nocase(type, STR("mpegurl")) ||
           str_ends_nocase(type, STR("byteranges"));
}

bool module_conditions_ignores_range(const struct proxy_request *r, struct str range,
                                     struct str type)
{
    if (range.len == 0 || r->modules == NULL || r->program == NULL ||
        !route_modules_may_edit_response(r->program) || !may_be_document(type) ||
        !(r->is_continuation || proxy_request_has_function(r, SCRIPT_RESPONSE_MODIFIER)))
        return false;
    while (r != NULL && r->is_continuation)
        r = *r->outer;
    return r != NULL && r->modules != NULL && str_eq(range, r->modules->client_range);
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
