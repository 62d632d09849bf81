/* The binding of ctx.reject(). js/runtime/reject.ts validates the arguments. */
#include "script/host/host_groups.h"
#include "script/jsc/jsvalue.h"
#include "script/modules/route_modules.h"
#include "script/script_metrics.h"
#include "script/vm/realm.h"
#include "script/vm/script_vm.h"

enum { CODE_MAX = 64, MESSAGE_MAX = 2048, SERIES_TEXT_MAX = 1024 };

/* The table of custom metrics bounds the number of series. */
static void count(const struct script_run *r, struct str code)
{
    struct script_metrics *m = r->vm->host.metrics;
    struct buf text;
    if (m == NULL)
        return;
    buf_init(&text, SERIES_TEXT_MAX);
    const bool fits = buf_add(&text, script_module_name(r->module)) &&
                      buf_add(&text, STR("\0module.rejections_total\0code\0")) &&
                      buf_add(&text, code) && buf_add(&text, STR("\0"));
    const double no_bounds = 0;
    m->flush(m);
    const double id = fits ? m->find(m, r->program->site.ns, buf_str(&text), &no_bounds, 0) : 0;
    buf_finish(&text);
    const double series = id < 0 ? -id : id;
    if (series < 1)
        return;
    m->log[SCRIPT_METRICS_FIRST] = series;
    m->log[SCRIPT_METRICS_FIRST + 1] = 1;
    m->log[SCRIPT_METRICS_USED] = 2;
    m->flush(m);
}

/* reject(handle, status, code, message) */
static JSValueRef reject(HOST_PARAMETERS)
{
    const struct script_run *r = host_run(ctx, argc, argv, exception);
    if (r == NULL)
        return JSValueMakeUndefined(ctx);
    struct script_exchange *x = r->x;
    /* The call of an upstreamModifier pauses while the proxy reads the body. */
    const bool is_running = (r->calling && !r->ended) || r->function == SCRIPT_UPSTREAM_MODIFIER;
    if (x->response_sent)
        return jsvalue_throw(ctx, exception, "a response was already sent");
    if (!is_running || !script_function_decides(r->function))
        return jsvalue_throw(ctx, exception, "only a running handler can reject the request");
    const double status = host_number(ctx, argc, argv, 1);
    struct script_rejection *given = arena_alloc(x->arena, sizeof(*given));
    if (given == NULL || argc < 4 || !(status >= 400 && status < 600) ||
        !jsvalue_take(ctx, argv[2], x->arena, CODE_MAX, &given->code) ||
        !jsvalue_take(ctx, argv[3], x->arena, MESSAGE_MAX, &given->message))
        return jsvalue_throw(ctx, exception, "the rejection exceeds limits.module_request_memory");
    x->rejection = given;
    x->response_status = (uint16_t)status;
    x->response_sent = true;
    count(r, given->code);
    return JSValueMakeUndefined(ctx);
}

const struct host_function host_reject_functions[] = {
    {"reject", reject},
    {NULL, NULL},
};
