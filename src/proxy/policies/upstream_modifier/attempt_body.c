#include "proxy/policies/upstream_modifier/attempt_body.h"

#include "core/base/body_budget.h"
#include "core/io/spool.h"
#include "proxy/catalog/catalog_route.h"
#include "proxy/request/forward/proxy_upload.h"
#include "proxy/request/forward/upload_spool.h"
#include "proxy/request/modules/body/module_memory.h"
#include "proxy/request/proxy_error.h"

bool attempt_body_get(const struct proxy_request *r, struct script_body *ret)
{
    const struct proxy_upload *u = &r->upload;
    if (!u->replaced && !u->buffered && !r->down->request->no_body)
        return false;
    *ret = (struct script_body){.buffered = true,
                                .bytes = u->replaced ? u->replacement : buf_str(&u->buffer)};
    return true;
}

static enum proxy_action reject_too_large(struct proxy_request *r,
                                          const struct route_modules *program)
{
    route_modules_count_body_limit(program);
    return proxy_error_fail(
        r, &(struct proxy_failure){.code = PROXY_CODE_MODULE_BODY_TOO_LARGE,
                                   .message = "request body exceeds the size limit for modules",
                                   .limit = script_limit_name(SCRIPT_LIMIT_BODY),
                                   .skip_error_handler = true});
}

/* Only received bytes count for the budget, so a declared length reserves nothing. */
enum proxy_action attempt_body_read(struct attempt_body *b, struct proxy_request *r,
                                    const struct route_modules *program)
{
    const struct proxy_options *o = &r->proxy->options;
    struct proxy_upload *u = &r->upload;
    const size_t max = route_modules_body_max(program);
    const size_t len = u->spool != NULL ? (size_t)spool_size(u->spool) : u->buffer.len;
    if (u->over_limit || len > max || r->down->request->content_length > (int64_t)max)
        return reject_too_large(r, program);
    body_budget_release(&u->claim);
    if (len > BODY_BUDGET_FREE &&
        !body_budget_take(o->bodies, &b->claim, str_of(r->route->model->ns), len))
        return module_memory_reject(r);
    const enum proxy_action action = u->spool != NULL ? upload_spool_load(r) : PROXY_NEXT;
    if (action != PROXY_NEXT)
        return action;
    if (u->ended) {
        u->buffering = false;
        u->buffered = true;
        proxy_request_timer_clear(r);
        return PROXY_NEXT;
    }
    if (u->buffering && r->timer_fired) {
        return proxy_error_reject(r, PROXY_CODE_BODY_TIMEOUT, "timed out reading the request body",
                                  (struct str){0});
    }
    if ((!u->buffering || len > b->seen) && o->request_body_timeout_ms > 0)
        proxy_request_timer_set(r, o->request_body_timeout_ms);
    b->seen = len;
    u->buffering = true;
    u->may_send = true;
    if (u->buffer.max < max + PROXY_WINDOW)
        u->buffer.max = max + PROXY_WINDOW;
    proxy_upload_grant(r, max - len + 1);
    return PROXY_SUSPEND;
}

/* The route's modules may retry the request, and free the buffer themselves. */
void attempt_body_release(struct attempt_body *b, struct proxy_request *r)
{
    struct proxy_upload *u = &r->upload;
    if (b->claim == NULL || r->modules != NULL || !u->end_sent)
        return;
    buf_finish(&u->buffer);
    u->replayable = false;
    u->sent = 0;
    body_budget_release(&b->claim);
}

void attempt_body_finish(struct attempt_body *b)
{
    body_budget_release(&b->claim);
}
