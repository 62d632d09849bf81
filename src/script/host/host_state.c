#include <stdlib.h>

#include "core/base/mem.h"
#include "script/host/host_groups.h"
#include "script/jsc/jsvalue.h"
#include "script/modules/script_state_fault.h"
#include "script/runs/script_pending.h"
#include "script/vm/vm_entry.h"

/* A state request. It lives until its result arrives, which may be after its run has ended. */
struct host_state {
    struct script_pending pending;
    struct script_run *run; /* NULL: the run has ended */
    double ticket;
    char *text; /* a deferred result */
    size_t len;
    bool ok;
    bool missing_ok; /* ERR_NOT_FOUND resolves to null */
};

static void settle(struct host_state *s, struct str text, bool ok)
{
    struct script_run *r = s->run;
    const double ticket = s->ticket;
    if (r == NULL)
        return;
    ilist_remove(&s->pending.node);
    s->run = NULL;
    script_run_settle(r, ticket, ok ? SCRIPT_RUN_RESOLVE : SCRIPT_RUN_REJECT,
                      jsvalue_text(script_run_context(r), text));
}

static void destroy(struct host_state *s)
{
    ilist_remove(&s->pending.node);
    ilist_remove(&s->pending.ready);
    free(s->text);
    free(s);
}

static void on_result(void *user, struct str result, const struct err *error)
{
    struct host_state *s = user;
    if (error != NULL && error->code == ERR_NOT_FOUND && s->missing_ok) {
        error = NULL;
        result = STR("null");
    }
    const struct str text = error != NULL ? str_of(error->msg) : result;
    if (s->run == NULL) {
        destroy(s);
        return;
    }
    if (error != NULL)
        script_state_fault_note(s->run->program, error);
    struct script_vm *vm = s->run->vm;
    if (vm->entry == NULL) {
        settle(s, text, error == NULL);
        destroy(s);
        return;
    }
    s->text = mem_dup(text.p, text.len);
    s->len = text.len;
    s->ok = error == NULL;
    ilist_push(&vm->state_ready, &s->pending.ready);
    loop_schedule(vm->loop, &vm->deferred);
}

static void settle_later(struct script_pending *p)
{
    struct host_state *s = container_of(p, struct host_state, pending);
    settle(s, (struct str){s->text, s->len}, s->ok);
    destroy(s);
}

/* Detaches the request from its run. The result may still arrive. */
static void drop(struct script_pending *p)
{
    struct host_state *s = container_of(p, struct host_state, pending);
    ilist_remove(&p->node);
    s->run = NULL;
    if (ilist_linked(&p->ready))
        destroy(s);
}

static const struct script_pending_kind kind = {.drop = drop, .settle = settle_later};

/* Passes the request to the host's tool or state callback. */
static void dispatch(struct host_state *s, const struct script_vm *vm,
                     const struct script_state_request *request)
{
    if (request->op == SCRIPT_TOOL)
        vm->host.tool(vm->host.user, request->args, on_result, s);
    else
        vm->host.state(vm->host.user, request, on_result, s);
}

/* state(handle, ticket, op, module, args, missingOk) */
static JSValueRef state_async(HOST_PARAMETERS)
{
    struct script_run *r = host_run_or_detached(ctx, argc, argv, exception);
    if (r == NULL || argc < 5)
        return JSValueMakeUndefined(ctx);
    const struct script_vm *vm = r->vm;
    const int op = (int)JSValueToNumber(ctx, argv[2], NULL);
    if (op == SCRIPT_TOOL ? vm->host.tool == NULL : vm->host.state == NULL)
        return jsvalue_throw(ctx, exception, "state is not available here");
    if ((op < SCRIPT_GET_COLLECTION || op > SCRIPT_STORAGE_USAGE) && op != SCRIPT_TOOL)
        return JSValueMakeUndefined(ctx);
    struct script_state_request request = {.op = (enum script_state_op)op,
                                           .ns = str_of(vm->entry->realm->ns)};
    char *module = jsvalue_copy(ctx, argv[3], &request.module.len);
    char *args = jsvalue_copy(ctx, argv[4], &request.args.len);
    request.module.p = module;
    request.args.p = args;
    struct host_state *s = mem_alloc(sizeof(*s));
    s->pending.kind = &kind;
    s->run = r;
    s->ticket = JSValueToNumber(ctx, argv[1], NULL);
    r->has_effects |= !script_state_is_read(request.op) && request.op != SCRIPT_STORAGE_READ &&
                      request.op != SCRIPT_STORAGE_USAGE;
    s->missing_ok = argc > 5 && JSValueToBoolean(ctx, argv[5]);
    ilist_push_front(&r->pending, &s->pending.node);
    dispatch(s, vm, &request);
    free(args);
    free(module);
    return JSValueMakeUndefined(ctx);
}

/* Builds the request of stateNow(op, module, args). It points into *ret_module and *ret_args, which
 * the caller frees. */
static struct script_state_request sync_request(JSContextRef ctx, const struct script_vm *vm,
                                                const JSValueRef argv[], char **ret_module,
                                                char **ret_args)
{
    struct script_state_request request = {
        .op = (enum script_state_op)(int)JSValueToNumber(ctx, argv[0], NULL),
        .ns = str_of(vm->entry->realm->ns),
    };
    *ret_module = jsvalue_copy(ctx, argv[1], &request.module.len);
    *ret_args = jsvalue_copy(ctx, argv[2], &request.args.len);
    request.module.p = *ret_module;
    request.args.p = *ret_args;
    return request;
}

/* stateNow(op, module, args): the result as JSON */
static JSValueRef state_sync(HOST_PARAMETERS)
{
    const struct script_vm *vm = vm_entry_vm();
    if (argc < 3 || vm->host.state_sync == NULL)
        return jsvalue_throw(ctx, exception, "state is not available here");
    char *module = NULL;
    char *args = NULL;
    struct script_state_request request = sync_request(ctx, vm, argv, &module, &args);
    struct buf out;
    struct err e = {0};
    JSValueRef result = NULL;
    buf_init(&out, SCRIPT_STATE_RESULT_MAX);
    if (!script_state_is_read(request.op))
        result = jsvalue_throw(ctx, exception, "only read operations can be synchronous");
    else if (vm->host.state_sync(vm->host.user, &request, &out, &e))
        result = jsvalue_text(ctx, buf_str(&out));
    else if (request.op == SCRIPT_GET_DOCUMENT && e.code == ERR_NOT_FOUND)
        result = jsvalue_text(ctx, STR("null")); /* a missing collection has no documents */
    else
        result = jsvalue_throw(ctx, exception, "%s", e.msg);
    script_state_fault_note(vm->entry->program, &e);
    buf_finish(&out);
    free(args);
    free(module);
    return result;
}

const struct host_function host_state_functions[] = {
    {"state", state_async}, {"stateNow", state_sync}, {NULL, NULL}};
