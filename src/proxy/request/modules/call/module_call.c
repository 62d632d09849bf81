#include "proxy/request/modules/call/module_call.h"

#include <assert.h>

#include "proxy/request/modules/base/module_bodies.h"
#include "proxy/request/modules/base/module_error.h"
#include "proxy/request/modules/body/module_memory.h"
#include "proxy/request/modules/call/proxy_program.h"
#include "proxy/request/observe/proxy_trace.h"
#include "proxy/request/proxy_error.h"
#include "proxy/request/proxy_state.h"

enum { ERROR_TEXT_MAX = 4096, REPEATS_MAX = 8 };

struct str module_call_proto(uint8_t version)
{
    if (version == HTTP_1_0)
        return STR("HTTP/1.0");
    if (version < HTTP_2)
        return STR("HTTP/1.1");
    return version == HTTP_2 ? STR("HTTP/2.0") : STR("HTTP/3.0");
}

struct str module_call_keep_text(struct proxy_request *r, struct str text)
{
    struct str copy = {0};
    if (text.len > ERROR_TEXT_MAX)
        text.len = ERROR_TEXT_MAX;
    return text.len > 0 && arena_copy(&r->down->arena, text, &copy) ? copy : (struct str){0};
}

/* Makes the body that a module has read a buffered one, so that the request can start over. */
static void adopt_request_body(struct proxy_request *r, struct buf *body)
{
    module_bodies_move(&r->upload.buffer, body);
    r->upload.buffered = true;
    r->flow.feeds_request = false;
}

/* A call may complete synchronously, and may complete the calls of other requests too. Their next
 * steps run from the event loop; otherwise the stack would grow with the number of requests. */
static void on_call_done(void *user, const struct script_outcome *outcome)
{
    struct proxy_request *r = user;
    struct proxy_modules *m = r->modules;
    assert(m->pending);
    m->pending = false;
    r->times.module_ns += proxy_request_now(r) - r->times.call_ns;
    proxy_trace_call_end(r, outcome->status != SCRIPT_OK);
    m->shortage = m->x.shortage;
    m->x.shortage = SCRIPT_SHORTAGE_NONE;
    m->outcome = *outcome;
    m->outcome.request_body = NULL;
    if (r->run != NULL)
        m->author = script_author_of(r->run);
    if (outcome->request_body != NULL)
        adopt_request_body(r, outcome->request_body);
    module_memory_settle(r);
    m->outcome.text = module_call_keep_text(r, outcome->text);
    m->outcome.log_text = module_call_keep_text(r, outcome->log_text);
    if (!r->running)
        loop_schedule(r->proxy->loop, &r->wake);
}

static void call(struct proxy_request *r, enum script_function f, struct str text)
{
    struct proxy_modules *m = r->modules;
    assert(!m->pending);
    m->pending = true;
    m->is_retrying = false;
    m->outcome = (struct script_outcome){.limit = SCRIPT_LIMIT_COUNT};
    r->times.call_ns = proxy_request_now(r);
    script_run_call(r->run, f, text, on_call_done, r);
}

enum proxy_action module_call_begin(struct proxy_request *r, enum script_function f)
{
    proxy_trace_call_begin(r, f);
    call(r, f, f == SCRIPT_ERROR_HANDLER ? r->failure.detail : (struct str){0});
    return PROXY_NEXT;
}

void module_call_event(struct proxy_request *r, struct str text)
{
    call(r, SCRIPT_EVENT, text);
}

enum proxy_action module_call_shed(struct proxy_request *r, uint32_t retry_after_s)
{
    const struct proxy_failure f = {
        .code = PROXY_CODE_MODULE_OVERLOADED,
        .message = "the modules of this namespace are overloaded",
        .limit = script_limit_name(SCRIPT_LIMIT_QUEUE),
        .retry_after_s = retry_after_s,
        .skip_error_handler = true,
    };
    return proxy_error_fail(r, &f);
}

/* The module is not at fault, so its log and its error count stay as they are. */
static enum proxy_action fail_by_shortage(struct proxy_request *r, struct proxy_failure *f)
{
    const enum script_shortage shortage = r->modules->shortage;
    if (shortage == SCRIPT_SHORTAGE_BODY_MEMORY)
        return module_memory_reject(r);
    if (shortage == SCRIPT_SHORTAGE_HEAP)
        return module_memory_reject_values(r);
    if (shortage == SCRIPT_SHORTAGE_WEBSOCKETS) {
        f->code = PROXY_CODE_MODULE_OVERLOADED;
        f->message = "the modules of this namespace have too many WebSockets";
        f->retry_after_s = 1;
        return proxy_error_fail(r, f);
    }
    const bool is_pool = shortage == SCRIPT_SHORTAGE_FETCH_POOL;
    f->code = is_pool ? PROXY_CODE_FETCH_OVERLOADED : PROXY_CODE_DESCRIPTORS_EXHAUSTED;
    f->message = is_pool ? "the connection pool of a module's fetch() is full; try again"
                         : "a module's fetch() got no file descriptor; try again";
    f->retry_after_s = 1;
    return proxy_error_fail(r, f);
}

/* The position of a continuation is valid only in its own program. */
static bool can_repeat(const struct proxy_request *r)
{
    const struct proxy_modules *m = r->modules;
    return m->saved != NULL && m->retries == 0 && m->repeats < REPEATS_MAX && !r->is_continuation &&
           proxy_program_is_available(r);
}

enum proxy_action module_call_failed(struct proxy_request *r, enum proxy_code code,
                                     const char *text)
{
    const struct script_outcome *o = &r->modules->outcome;
    struct proxy_failure f = {
        .code = code,
        .message = text,
        .detail = o->text,
        .log_text = o->log_text,
        .limit = o->limit < SCRIPT_LIMIT_COUNT ? script_limit_name(o->limit) : NULL,
        .module = o->module,
        .function = o->function,
        .skip_error_handler =
            r->step == PROXY_ERROR_HANDLED, /* errorHandler does not handle its own errors */
    };
    switch (o->status) {
    case SCRIPT_CPU:
        f.code = PROXY_CODE_MODULE_CPU_LIMIT;
        f.message = MODULE_CALL_CPU_MESSAGE;
        f.skip_error_handler = true;
        break;
    case SCRIPT_HEAP:
        f.code = PROXY_CODE_MODULE_MEMORY_LIMIT;
        f.message = MODULE_CALL_MEMORY_MESSAGE;
        f.skip_error_handler = true;
        break;
    case SCRIPT_WALL:
        f.code = PROXY_CODE_MODULE_TIMEOUT;
        f.message = "module timed out";
        break;
    case SCRIPT_SHED:
        return module_call_shed(r, 1);
    case SCRIPT_STRANDED:
        if (o->is_repeatable && can_repeat(r))
            return proxy_request_jump(r, PROXY_REPEAT);
        f.code = PROXY_CODE_MODULE_RELOADED;
        f.message = "module was reloaded during the request";
        f.retry_after_s = 1;
        f.skip_error_handler = true;
        break;
    case SCRIPT_OK:
    case SCRIPT_THREW:
        if (r->modules->shortage != SCRIPT_SHORTAGE_NONE)
            return fail_by_shortage(r, &f);
        proxy_state_adjust_failure(r, proxy_state_cause(r, r->program), &f);
        break;
    }
    return module_error_fail(r, &f);
}

enum proxy_action module_call_reject_result(struct proxy_request *r, enum proxy_code code,
                                            const char *text, struct str detail)
{
    const struct proxy_failure f = {.code = code,
                                    .message = text,
                                    .detail = detail,
                                    .module = r->modules->outcome.module,
                                    .function = r->modules->outcome.function};
    return module_error_fail(r, &f);
}
