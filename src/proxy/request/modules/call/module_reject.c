#include "proxy/request/modules/call/module_reject.h"

#include "core/codec/json/json.h"
#include "proxy/request/forward/proxy_headers.h"
#include "proxy/request/modules/call/module_canary.h"
#include "proxy/request/proxy_error.h"

enum { BODY_MAX = 16 * 1024, UNAUTHORIZED = 401 };

/* The gateway writes the body, so it also describes it. */
static bool copy_headers(struct arena *a, const struct http_headers *given,
                         struct http_headers *ret)
{
    struct http_head copy;
    if (!http_head_copy(a, &(struct http_head){.headers = *given}, &copy))
        return false;
    *ret = copy.headers;
    (void)http_head_remove_id(ret, HTTP_HEADER_CONTENT_TYPE);
    (void)http_head_remove_id(ret, HTTP_HEADER_CONTENT_ENCODING);
    return proxy_headers_sanitize(ret);
}

enum proxy_action module_reject_fail(struct proxy_request *r, const struct script_exchange *x,
                                     const struct script_outcome *outcome, struct str challenge)
{
    const struct script_rejection *given = x->rejection;
    struct arena *a = &r->down->arena;
    struct proxy_rejection *rejection = arena_alloc(a, sizeof(*rejection));
    struct proxy_failure f = {.status = x->response_status,
                              .rejection = rejection,
                              .function = outcome->function,
                              .skip_error_handler = true};
    struct str code = {0};
    struct str message = {0};
    /* arena_printf() terminates the strings. */
    if (rejection == NULL || !arena_printf(a, &code, "%.*s", STR_ARG(given->code)) ||
        !arena_printf(a, &message, "%.*s", (int)given->message.len, given->message.p) ||
        !arena_printf(a, &f.detail, "%s: %s", code.p, message.p) ||
        !arena_copy(a, outcome->module, &f.module) ||
        !copy_headers(a, &x->response_headers, &rejection->headers))
        return proxy_error_out_of_memory(r);
    rejection->code = code.p;
    f.message = message.p;
    if (f.status == UNAUTHORIZED &&
        http_head_find_name(&rejection->headers, STR("WWW-Authenticate")) == NULL)
        f.challenge = challenge.len > 0 ? challenge : STR("Bearer realm=\"dgate\"");
    return proxy_error_fail(r, &f);
}

enum proxy_action module_reject_by_chain(struct proxy_request *r)
{
    const struct proxy_modules *m = r->modules;
    if (r->canary != NULL) {
        r->response.status = m->x.response_status;
        module_canary_on_response(r);
    }
    return module_reject_fail(r, &m->x, &m->outcome, (struct str){0});
}

static bool render(struct proxy_request *r, struct str *ret)
{
    const struct proxy_failure *f = &r->failure;
    json_t *body = json_pack("{s:o, s:i, s:o, s:s}", "error", json_text_string(str_of(f->message)),
                             "status", (int)f->status, "request_id", json_text_string(r->id),
                             "code", f->rejection->code);
    struct buf text;
    buf_init(&text, BODY_MAX);
    const bool ok = body != NULL && json_text_write(&text, body) &&
                    arena_copy(&r->down->arena, buf_str(&text), ret);
    buf_finish(&text);
    json_decref(body);
    return ok;
}

bool module_reject_complete(struct proxy_request *r, struct http_headers *headers, struct str *body)
{
    const struct http_headers *own = &r->failure.rejection->headers;
    bool ok = body == NULL || render(r, body);
    for (uint32_t i = 0; i < own->n; i++)
        (void)http_head_remove(headers, own->v[i].name);
    for (uint32_t i = 0; ok && i < own->n; i++)
        ok = http_head_add(headers, &r->down->arena, own->v[i].name, own->v[i].value);
    return ok;
}
