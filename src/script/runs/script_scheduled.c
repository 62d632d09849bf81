#include "script/runs/script_scheduled.h"

#include <inttypes.h>
#include <stdlib.h>

#include "config/model/modules/options_schema.h"
#include "core/base/mem.h"
#include "core/codec/json/json.h"
#include "script/vm/script_vm.h"

enum { MEMORY_MAX = 1024 * 1024, TEXT_MAX = 256 * 1024 };

struct script_scheduled {
    struct script_vm *vm;
    struct route_modules *program;
    struct script_waiter waiter;
    struct script_run *run;
    struct script_exchange x; /* an empty request */
    struct arena arena;
    char *id;
    enum script_function function;
    struct buf event; /* for js/runtime/scheduled.ts */
    char *error;
    char *result;
    struct loop_task task; /* calls done */
    script_scheduled_done_fn done;
    void *user;
};

static void on_task(struct loop_task *t)
{
    const struct script_scheduled *s = container_of(t, struct script_scheduled, task);
    s->done(s->user, s->error);
}

static void fail(struct script_scheduled *s, struct str text)
{
    s->error = text.len > 0 ? mem_dup(text.p, text.len) : mem_strdup("the function failed");
    loop_schedule(s->vm->loop, &s->task);
}

static void on_outcome(void *user, const struct script_outcome *outcome)
{
    struct script_scheduled *s = user;
    if (outcome->status != SCRIPT_OK) {
        fail(s, outcome->text);
        return;
    }
    if (outcome->text.len > 0)
        s->result = mem_dup(outcome->text.p, outcome->text.len);
    loop_schedule(s->vm->loop, &s->task);
}

const char *script_scheduled_result(const struct script_scheduled *s)
{
    return s != NULL ? s->result : NULL;
}

static void on_started(struct script_waiter *w)
{
    struct script_scheduled *s = container_of(w, struct script_scheduled, waiter);
    const struct err *e = script_start_error(s->program);
    if (e != NULL) {
        fail(s, str_of(e->msg));
        return;
    }
    s->run = script_run_create(s->program, &s->x);
    script_run_call(s->run, s->function, buf_str(&s->event), on_outcome, s);
}

struct model_resource *script_scheduled_make_route(const char *ns, struct err *e)
{
    struct buf text;
    buf_init(&text, TEXT_MAX);
    json_t *fields = json_pack("{s:s, s:s, s:[s], s:[s]}", "name", "scheduled", "namespace", ns,
                               "paths", "/", "methods", "GET");
    (void)!json_text_write(&text, fields);
    struct model_resource *r = model_decode_stored(MODEL_ROUTE, buf_str(&text), e);
    if (r != NULL)
        r->route.name[0] = '\0';
    json_decref(fields);
    buf_finish(&text);
    return r;
}

uint64_t script_scheduled_fingerprint(const struct script_scheduled_call *call)
{
    struct err e = {0};
    struct model_resource *route = script_scheduled_make_route(call->modules[0]->ns, &e);
    const uint64_t fingerprint =
        route != NULL ? route_modules_fingerprint(&route->route, call->modules, call->count) : 0;
    model_destroy(route);
    return fingerprint;
}

/* Logs and statistics count propagated() as a part of present(). */
static enum script_function function_of(struct str name)
{
    if (name.len == 0)
        return SCRIPT_SCHEDULED;
    return str_eq(name, script_function_name(SCRIPT_CLEANUP)) ? SCRIPT_CLEANUP : SCRIPT_PRESENT;
}

/* "TIME CRON", or for a DNS provider the JSON [function, options, record]. */
static void write_event(struct buf *out, const struct script_scheduled_call *call)
{
    if (call->function.len == 0) {
        (void)!buf_addf(out, "%" PRId64 " ", call->time_ms);
        (void)!buf_add(out, call->cron);
        return;
    }
    const json_t *schema = options_schema_of(call->modules[0]->compiled);
    json_t *options = schema != NULL ? options_schema_complete(schema, call->options)
                                     : json_deep_copy(call->options);
    json_t *event = json_pack("[o, o, O?]", json_text_string(call->function),
                              options != NULL ? options : json_object(), call->record);
    (void)!json_text_write(out, event);
    json_decref(event);
}

struct script_scheduled *script_scheduled_start(struct script_vm *vm,
                                                const struct script_scheduled_call *call,
                                                script_scheduled_done_fn done, void *user)
{
    struct script_scheduled *s = mem_alloc(sizeof(*s));
    *s = (struct script_scheduled){.vm = vm,
                                   .function = function_of(call->function),
                                   .waiter.started = on_started,
                                   .id = mem_dup(call->id.p, call->id.len),
                                   .task.run = on_task,
                                   .done = done,
                                   .user = user};
    arena_init(&s->arena, MEMORY_MAX);
    s->x = (struct script_exchange){.arena = &s->arena, .id = str_of(s->id), .content_length = -1};
    buf_init(&s->event, TEXT_MAX);
    write_event(&s->event, call);
    struct err e = {0};
    struct model_resource *route = script_scheduled_make_route(call->modules[0]->ns, &e);
    if (route == NULL || route_modules_create(vm, &route->route, call->modules, call->count,
                                              &s->program, &e) != ERR_OK)
        fail(s, str_of(e.msg));
    else if (script_start_is_pending(s->program))
        script_start_wait(s->program, &s->waiter);
    else
        on_started(&s->waiter);
    model_destroy(route);
    return s;
}

void script_scheduled_log_error(const struct script_vm *vm, struct str ns, struct str module,
                                struct str function, struct str id, struct str text)
{
    const struct script_call_site site = {.ns = ns,
                                          .route = STR(""),
                                          .module = module,
                                          .function = script_function_name(function_of(function)),
                                          .request = id,
                                          .trace = STR("")};
    if (vm->host.log != NULL)
        vm->host.log(vm->host.user, &site, &(struct script_line){.level = LOG_ERROR, .text = text});
}

void script_scheduled_destroy(struct script_scheduled *s)
{
    if (s == NULL)
        return;
    ilist_remove(&s->waiter.node);
    loop_unschedule(&s->task);
    if (s->run != NULL) {
        script_run_destroy(s->run);
        buf_finish(&s->x.response_body);
    }
    route_modules_unref(s->program);
    arena_finish(&s->arena);
    buf_finish(&s->event);
    free(s->id);
    free(s->error);
    free(s->result);
    free(s);
}
