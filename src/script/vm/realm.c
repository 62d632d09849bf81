#include "script/vm/realm.h"

#include <assert.h>
#include <stdlib.h>
#include <string.h>

#include "core/base/container.h"
#include "core/base/mem.h"
#include "script/jsc/jsc_private.h"
#include "script/jsc/jsvalue.h"
#include "script/jsc/mmap.h"
#include "script/limits/leak_meter.h"
#include "script/vm/engine_state.h"
#include "script/vm/script_vm.h"
#include "script/vm/vm_entry.h"
#include "script/vm/vm_state.h"

/* The scripts of tools/lazy-bundle.mjs, then an empty one. cmake/javascript.cmake embeds them. */
extern const char js_runtime[];

static JSStringRef constant(const char *text)
{
    return JSStringCreateWithUTF8CString(text);
}

static void set_property(JSContextRef ctx, JSObjectRef object, const char *name, JSValueRef value)
{
    JSStringRef key = constant(name);
    JSObjectSetProperty(ctx, object, key, value, kJSPropertyAttributeNone, NULL);
    JSStringRelease(key);
}

void realm_disable_eval(const struct realm *r)
{
    JSStringRef message = constant("eval and code generation are not available in modules");
    JSGlobalContextSetEvalEnabled(r->ctx, false, message);
    JSStringRelease(message);
}

bool realm_install(struct realm *r, JSObjectRef functions)
{
    for (unsigned i = 0; i < REALM_FUNCTION_COUNT; i++) {
        const JSValueRef v = JSObjectGetPropertyAtIndex(r->ctx, functions, i, NULL);
        JSObjectRef function = JSValueToObject(r->ctx, v, NULL);
        if (function == NULL || !JSObjectIsFunction(r->ctx, function))
            return false;
        heap_owner_hold(&r->memory, &r->function_roots[i], function);
        r->functions[i] = function;
    }
    return true;
}

/* Returns a script of the runtime library, or NULL if there is none or it cannot be parsed now.
 * JSEvaluateScript() would copy its source for each context. */
static JSScriptRef library_of(struct js_shard *shard, size_t part)
{
    assert(part < ARRAY_LEN(shard->library));
    if (shard->library[part] != NULL)
        return shard->library[part];
    const char *text = js_runtime;
    for (size_t i = 0; i < part && text[0] != '\0'; i++)
        text += strlen(text) + 1;
    if (text[0] == '\0')
        return NULL;
    JSStringRef url = constant("dgate:runtime");
    shard->library[part] = JSScriptCreateReferencingImmortalASCIIText(shard->group, url, 1, text,
                                                                      strlen(text), NULL, NULL);
    JSStringRelease(url);
    return shard->library[part];
}

JSValueRef realm_evaluate_library(const struct realm *r, size_t part, JSValueRef *exception)
{
    JSScriptRef script = library_of(r->shard, part);
    if (script == NULL) /* the parser needs room on the stack */
        return jsvalue_throw(r->ctx, exception, "cannot load a part of the runtime library here");
    return JSScriptEvaluate(r->ctx, script, NULL, exception);
}

static bool load_runtime(struct realm *r)
{
    struct vm_entry e;
    vm_entry_begin(&e, r, NULL, NULL, STR("(start)"));
    set_property(r->ctx, JSContextGetGlobalObject(r->ctx), "dgateHost",
                 r->vm->bindings->create_host_object(r->ctx));
    JSValueRef exception = NULL;
    (void)realm_evaluate_library(r, 0, &exception);
    engine_state_drain_microtasks(r->shard);
    if (exception != NULL) {
        size_t len = 0;
        char *text = jsvalue_copy(r->ctx, exception, &len);
        log_error("script", "the runtime library failed: %s", text != NULL ? text : "?");
        free(text);
    }
    return vm_entry_end(&e) == SCRIPT_OK && exception == NULL &&
           r->functions[REALM_REJECTED] != NULL;
}

static struct realm *create(struct js_engine *engine, struct str ns)
{
    struct realm *r = mem_alloc(sizeof(*r));
    r->vm = engine->vm;
    r->engine = engine;
    r->shard = js_shards_choose(&engine->shards);
    r->shard->realms++;
    ilist_init(&r->detached);
    r->ns = mem_dup(ns.p, ns.len);
    r->ctx = JSGlobalContextCreateInGroup(r->shard->group, NULL);
    heap_owner_init(&r->memory, r->ctx);
    engine->realms_created++;
    realm_disable_eval(r);
    script_queue_share_init(&r->share);
    r->last_use = ++r->vm->uses;
    hmap_add(&engine->realms, &r->node, str_of(r->ns));
    heap_collector_add_realm(r->vm);
    mmap_set_allowance(vm_state_budget(r->vm) - r->vm->limits.heap_bytes);
    loop_schedule(r->vm->loop, &r->vm->eviction);
    return r;
}

struct realm *realm_get(struct js_engine *engine, struct str ns, struct err *e)
{
    struct hmap_node *n = hmap_get(&engine->realms, ns);
    if (n != NULL)
        return container_of(n, struct realm, node);
    struct realm *r = create(engine, ns);
    if (!load_runtime(r)) {
        realm_destroy(r);
        (void)err_set(e, ERR_INTERNAL, "cannot create the JavaScript context of namespace %.*s",
                      STR_ARG(ns));
        return NULL;
    }
    heap_owner_on_rejection(&r->memory, r->functions[REALM_REJECTED]);
    return r;
}

static void schedule_destroy_if_unused(struct realm *r)
{
    if (r->programs > 0 || !ilist_linked(&r->retired_node))
        return;
    if (r->is_released)
        leak_meter_drained(r->vm);
    else
        loop_schedule(r->vm->loop, &r->vm->eviction);
}

void realm_retire(struct realm *r)
{
    const struct script_host *host = &r->vm->host;
    hmap_remove(&r->engine->realms, &r->node);
    ilist_push(&r->engine->retired, &r->retired_node);
    if (host->retired != NULL)
        host->retired(host->user, str_of(r->ns));
    schedule_destroy_if_unused(r);
}

void realm_program_removed(struct realm *r)
{
    r->programs--;
    schedule_destroy_if_unused(r);
}

void realm_destroy(struct realm *r)
{
    assert(r->programs == 0);
    if (ilist_linked(&r->retired_node))
        ilist_remove(&r->retired_node);
    else
        hmap_remove(&r->engine->realms, &r->node);
    script_queue_share_finish(&r->share);
    for (size_t i = 0; i < REALM_FUNCTION_COUNT; i++)
        heap_owner_drop(&r->function_roots[i]);
    heap_owner_finish(&r->memory, &r->shard->heap);
    r->shard->realms--;
    r->vm->collector.has_dropped = true;
    JSGlobalContextRelease(r->ctx);
    free(r->ns);
    free(r);
}

static void sweep(struct realm *r)
{
    struct vm_entry e;
    r->needs_sweep = false;
    vm_entry_begin(&e, r, NULL, NULL, STR("(housekeeping)"));
    (void)vm_entry_call(&e, REALM_SWEEP, 0, NULL);
    (void)vm_entry_end(&e);
}

void realm_housekeep(struct js_engine *engine)
{
    struct realm *unused = NULL;
    hmap_for_each (n, &engine->realms) {
        struct realm *r = container_of(n, struct realm, node);
        if (r->programs > 0 && r->needs_sweep)
            sweep(r);
        else if (r->programs == 0 && r->idle)
            unused = r; /* one per housekeeping is enough */
        r->idle = r->programs == 0;
    }
    if (unused != NULL)
        realm_destroy(unused);
}

char *realm_format_error(struct realm *r, JSValueRef thrown, size_t *ret_len)
{
    static const char unknown[] = "an error that cannot be shown";
    JSValueRef text =
        JSObjectCallAsFunction(r->ctx, r->functions[REALM_DESCRIBE], NULL, 1, &thrown, NULL);
    engine_state_drain_microtasks(r->shard);
    char *copy = text != NULL ? jsvalue_copy(r->ctx, text, ret_len) : NULL;
    if (copy != NULL)
        return copy;
    *ret_len = sizeof(unknown) - 1;
    return mem_strdup(unknown);
}
