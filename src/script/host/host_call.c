/* Call bindings: runtime library setup, call completion, the CPU limit and logging. */
#include <stdlib.h>

#include "core/codec/json/json.h"
#include "script/host/host_groups.h"
#include "script/host/host_outbox.h"
#include "script/jsc/jsvalue.h"
#include "script/modules/route_modules.h"
#include "script/modules/script_code.h"
#include "script/runs/script_handover.h"
#include "script/runs/script_wait_until.h"
#include "script/vm/vm_entry.h"
#include "script/vm/vm_state.h"

static JSValueRef install(HOST_PARAMETERS)
{
    JSObjectRef list = JSValueToObject(ctx, host_argument(ctx, argc, argv, 0), exception);
    if (list == NULL)
        return JSValueMakeUndefined(ctx);
    if (!realm_install(vm_entry_vm()->entry->realm, list))
        return jsvalue_throw(ctx, exception, "a function of the runtime library is missing");
    return JSValueMakeUndefined(ctx);
}

/* outbox(): ArrayBuffer */
static JSValueRef outbox(HOST_PARAMETERS)
{
    return host_outbox_buffer(ctx, vm_entry_vm()->outbox, exception);
}

static JSValueRef tick(HOST_PARAMETERS)
{
    return JSValueMakeBoolean(ctx, vm_entry_tick());
}

static JSValueRef alive(HOST_PARAMETERS)
{
    const double handle = host_number(ctx, argc, argv, 0);
    return JSValueMakeBoolean(ctx, vm_state_find(vm_entry_vm(), handle) != NULL);
}

/* Returns the run for (handle, call) if that call is still in progress. Drains the outbox first,
 * because a command may fail and end the call. */
static struct script_run *calling_run(JSContextRef ctx, size_t argc, const JSValueRef argv[])
{
    struct script_vm *vm = vm_entry_vm();
    script_vm_drain_outbox(vm);
    struct script_run *r = vm_state_find(vm, host_number(ctx, argc, argv, 0));
    const uint32_t call = (uint32_t)host_number(ctx, argc, argv, 1);
    return r != NULL && r->calling && !r->ended && r->call == call ? r : NULL;
}

static JSValueRef calling(HOST_PARAMETERS)
{
    return JSValueMakeBoolean(ctx, calling_run(ctx, argc, argv) != NULL);
}

/* done(handle, call, outcome, text, logText) */
static JSValueRef done(HOST_PARAMETERS)
{
    struct script_run *r = calling_run(ctx, argc, argv);
    if (r == NULL)
        return JSValueMakeUndefined(ctx);
    const JSValueRef text = host_argument(ctx, argc, argv, 3);
    size_t len = 0;
    char *copy = JSValueIsString(ctx, text) ? jsvalue_copy(ctx, text, &len) : NULL;
    const bool threw = (int)host_number(ctx, argc, argv, 2) == SCRIPT_RUN_THREW;
    r->vm->entry->failed = r->vm->entry->failed || threw;
    if (threw && argc > 4 && JSValueIsString(ctx, argv[4])) {
        free(r->log_text);
        r->log_text = jsvalue_copy(ctx, argv[4], &(size_t){0});
    }
    script_run_end(r, threw ? SCRIPT_THREW : SCRIPT_OK, copy, len);
    return JSValueMakeUndefined(ctx);
}

/* keep(handle, change): adjusts the count of unsettled ctx.waitUntil() promises */
static JSValueRef keep(HOST_PARAMETERS)
{
    struct script_run *r = vm_state_find(vm_entry_vm(), host_number(ctx, argc, argv, 0));
    if (r != NULL)
        script_wait_until_adjust(r, (int)host_number(ctx, argc, argv, 1));
    return JSValueMakeUndefined(ctx);
}

/* resume(handle): switches to the code of that request; false if the request has ended */
static JSValueRef resume(HOST_PARAMETERS)
{
    struct script_vm *vm = vm_entry_vm();
    script_vm_drain_outbox(vm); /* the outbox holds the commands of only one request */
    struct script_run *r = vm_state_find(vm, host_number(ctx, argc, argv, 0));
    vm_entry_switch(vm->entry, r);
    return JSValueMakeBoolean(ctx, r != NULL);
}

/* watchClient(handle): a module listens to request.signal */
static JSValueRef watch_client(HOST_PARAMETERS)
{
    const struct script_run *r = vm_state_find(vm_entry_vm(), host_number(ctx, argc, argv, 0));
    if (r != NULL && r->x != NULL)
        r->x->watches_client = true;
    return JSValueMakeUndefined(ctx);
}

/* namespaceName() */
static JSValueRef namespace_name(HOST_PARAMETERS)
{
    return jsvalue_text(ctx, str_of(vm_entry_vm()->entry->realm->ns));
}

/* recall(handle): abandons the upstream response */
static JSValueRef recall(HOST_PARAMETERS)
{
    const struct script_run *r = host_run(ctx, argc, argv, exception);
    if (r == NULL || r->x->stream_ops == NULL)
        return JSValueMakeUndefined(ctx);
    if (!r->calling || (r->x->segment != NULL && r->x->segment->layers > 0))
        r->x->stream_ops->abandon_upstream(r->x->stream_user);
    return JSValueMakeUndefined(ctx);
}

/* drain(): runs pending microtasks */
static JSValueRef drain(HOST_PARAMETERS)
{
    vm_entry_drain();
    return JSValueMakeUndefined(ctx);
}

static void enter_module(struct script_run *r, struct script_module *module)
{
    script_timing_next(r);
    script_handover_request(r->x);
    if (r->calling && r->function == SCRIPT_RESPONSE_MODIFIER)
        script_handover_response(r->x);
    if (r->calling && !r->ended && r->function < SCRIPT_FUNCTION_COUNT &&
        r->x->module_done != NULL && r->module != module) {
        r->x->module_done(r->x->stream_user, script_module_name(r->module));
    }
    r->module = module;
    vm_entry_enter(r->vm->entry, r);
}

/* enter(handle, module): the next function belongs to that module, an index in the route's order */
static JSValueRef enter(HOST_PARAMETERS)
{
    struct script_run *r = host_run(ctx, argc, argv, exception);
    const double index = host_number(ctx, argc, argv, 1);
    if (r != NULL && index >= 0 && index < (double)r->program->module_count)
        enter_module(r, &r->program->modules[(size_t)index]);
    return JSValueMakeUndefined(ctx);
}

static struct script_module *module_of_layer(const struct script_run *r, uint32_t layer)
{
    return &r->program->modules[r->x->segment[layer].first[SCRIPT_RESPONSE_MODIFIER]];
}

/* The outermost layer sends the body that an inner one has made, so its limit must be no lower. */
static bool may_descend(const struct script_run *r)
{
    const struct script_exchange *x = r->x;
    return r->function == SCRIPT_REQUEST_MODIFIER && x->layer + 1 < x->segment->layers &&
           module_of_layer(r, x->layer + 1)->limits.body_max == r->module->limits.body_max &&
           (x->stream_ops == NULL || x->stream_ops->may_enter_layer(x->stream_user));
}

/* enterLayer(handle, layer): like enter(), for the layer before or after the running one. Returns
 * false if that is not possible. */
static JSValueRef enter_layer(HOST_PARAMETERS)
{
    struct script_vm *vm = vm_entry_vm();
    script_vm_drain_outbox(vm);
    struct script_run *r = vm_state_find(vm, host_number(ctx, argc, argv, 0));
    const uint32_t layer = (uint32_t)host_number(ctx, argc, argv, 1);
    if (r == NULL || r->x == NULL || r->x->segment == NULL || !r->calling || r->ended ||
        !(layer == r->x->layer + 1 ? may_descend(r) : r->x->layer > 0 && layer == r->x->layer - 1))
        return JSValueMakeBoolean(ctx, false);
    r->layer = r->x->layer = layer;
    enter_module(r, module_of_layer(r, layer));
    if (timeout_is_set(&r->wall))
        timeout_set_from_now(&r->wall, r->module->limits.wall_ms);
    return JSValueMakeBoolean(ctx, true);
}

/* noteAuthor(handle, status): the running layer has chosen that error status */
static JSValueRef note_author(HOST_PARAMETERS)
{
    struct script_run *r = vm_state_find(vm_entry_vm(), host_number(ctx, argc, argv, 0));
    const double status = host_number(ctx, argc, argv, 1);
    if (r != NULL && status >= 0 && status <= UINT16_MAX) {
        r->author = r->module;
        r->author_status = (uint16_t)status;
    }
    return JSValueMakeUndefined(ctx);
}

/* load(module): that module's top-level code starts or continues; an index in the route's order */
static JSValueRef load(HOST_PARAMETERS)
{
    struct vm_entry *e = vm_entry_vm()->entry;
    const double index = host_number(ctx, argc, argv, 0);
    if (e->program != NULL && index >= 0 && index < (double)e->program->module_count)
        vm_entry_load(e, &e->program->modules[(size_t)index]);
    return JSValueMakeUndefined(ctx);
}

/* exportFault(module, why): module is an index in the route's order */
static JSValueRef export_fault(HOST_PARAMETERS)
{
    const struct script_vm *vm = vm_entry_vm();
    const struct route_modules *p = vm->entry->program;
    const double index = host_number(ctx, argc, argv, 0);
    if (vm->host.export_fault == NULL || p == NULL ||
        !(index >= 0 && index < (double)p->module_count))
        return JSValueMakeUndefined(ctx);
    const struct script_module *module = &p->modules[(size_t)index];
    struct script_call_site site = p->site;
    site.module = script_module_name(module);
    size_t len = 0;
    char *why = jsvalue_copy(ctx, host_argument(ctx, argc, argv, 1), &len);
    vm->host.export_fault(vm->host.user, &site, json_text_str(module->code->js),
                          (struct str){why, len});
    free(why);
    return JSValueMakeUndefined(ctx);
}

/* Returns the module that a log line belongs to: the named one, else the running one. */
static struct script_module *logging_module(const struct vm_entry *e, struct str name)
{
    if (e->program == NULL)
        return NULL;
    return route_modules_find_module(e->program, name.len > 0 ? name : e->site.module);
}

/* logs(level, module): true if log() should be called. Takes one line from the module's log
 * budget. */
static JSValueRef should_log(HOST_PARAMETERS)
{
    const struct script_vm *vm = vm_entry_vm();
    const struct vm_entry *e = vm->entry;
    if (vm->host.log == NULL || host_number(ctx, argc, argv, 0) < (double)vm->host.log_level)
        return JSValueMakeBoolean(ctx, false);
    size_t len = 0;
    char *name = jsvalue_copy(ctx, host_argument(ctx, argc, argv, 1), &len);
    struct script_module *module = logging_module(e, (struct str){name, len});
    free(name);
    return JSValueMakeBoolean(ctx, module == NULL ||
                                       script_module_may_log(module, loop_now_ms(vm->loop)));
}

enum log_text { LOG_MODULE, LOG_TEXT, LOG_LOCATION, LOG_VALUES, LOG_TEXTS };

/* Arguments of log(). The strings are malloc'ed. */
struct log_args {
    enum log_level level;
    char *texts[LOG_TEXTS];
    size_t lengths[LOG_TEXTS];
};

static struct str text_of(const struct log_args *w, enum log_text which)
{
    return (struct str){w->texts[which], w->lengths[which]};
}

static void write_line(const struct script_vm *vm, const struct log_args *w)
{
    const struct vm_entry *e = vm->entry;
    struct script_call_site from = e->site;
    struct str location = text_of(w, LOG_LOCATION);
    struct script_line line = {
        .level = w->level, .text = text_of(w, LOG_TEXT), .values = text_of(w, LOG_VALUES)};
    if (w->lengths[LOG_MODULE] > 0)
        from.module = text_of(w, LOG_MODULE);
    const struct script_module *module = logging_module(e, from.module);
    if (module != NULL) {
        from.module = script_module_name(module);
        from.label = str_of(module->label);
    }
    (void)source_location_parse(&location, module != NULL ? str_of(module->label) : from.module,
                                &line.at);
    vm->host.log(vm->host.user, &from, &line);
}

/* log(level, module, text, place, values) */
static JSValueRef log_line(HOST_PARAMETERS)
{
    const struct script_vm *vm = vm_entry_vm();
    const int level = (int)host_number(ctx, argc, argv, 0);
    if (vm->host.log == NULL || argc <= LOG_TEXTS || level < LOG_DEBUG || level > LOG_ERROR)
        return JSValueMakeUndefined(ctx);
    struct log_args w = {.level = (enum log_level)level};
    for (size_t i = 0; i < LOG_TEXTS; i++)
        w.texts[i] = jsvalue_copy(ctx, argv[i + 1], &w.lengths[i]);
    write_line(vm, &w);
    for (size_t i = 0; i < LOG_TEXTS; i++)
        free(w.texts[i]);
    return JSValueMakeUndefined(ctx);
}

const struct host_function host_call_functions[] = {
    {"install", install},
    {"outbox", outbox},
    {"tick", tick},
    {"drain", drain},
    {"alive", alive},
    {"calling", calling},
    {"enter", enter},
    {"enterLayer", enter_layer},
    {"noteAuthor", note_author},
    {"load", load},
    {"exportFault", export_fault},
    {"done", done},
    {"log", log_line},
    {"logs", should_log},
    {"keep", keep},
    {"recall", recall},
    {"resume", resume},
    {"watchClient", watch_client},
    {"namespaceName", namespace_name},
    {NULL, NULL},
};
