/* WebAssembly bindings (js/runtime/wasm/). A file is instrumented here, each time that it is loaded,
 * so nothing in the store or in a backup has to be trusted. */
#include <stdlib.h>

#include "config/model/modules/module_source.h"
#include "config/model/modules/module_wasm.h"
#include "core/base/mem.h"
#include "core/codec/json/json.h"
#include "core/codec/wasm/wasm_meter.h"
#include "script/host/host_groups.h"
#include "script/jsc/heap_ledger.h"
#include "script/jsc/jsvalue.h"
#include "script/limits/wasm_budget.h"
#include "script/modules/route_modules.h"
#include "script/modules/script_code.h"
#include "script/vm/js_shards.h"
#include "script/vm/vm_entry.h"

/* --- files --- */

static const struct script_code *find_code(const struct realm *realm, uint64_t version)
{
    hmap_for_each (n, &realm->codes) {
        const struct script_code *code = container_of(n, struct script_code, node);
        if (code->version == version)
            return code;
    }
    return NULL;
}

static JSValueRef instrument(JSContextRef ctx, struct str encoded, JSValueRef *exception)
{
    struct buf binary;
    struct buf metered = {0};
    struct wasm_meter_sizes sizes = {0};
    struct err e = {0};
    buf_init(&binary, MODULE_SOURCE_WASM_MAX);
    const bool ok = module_wasm_decode(encoded, &binary, &e) == ERR_OK &&
                    wasm_meter(buf_str(&binary), &metered, &sizes, &e) == ERR_OK;
    buf_finish(&binary);
    const JSValueRef parts[] = {
        ok ? jsvalue_array_buffer(ctx, buf_str(&metered), exception)
           : jsvalue_throw(ctx, exception, "a WebAssembly file cannot be loaded: %s", e.msg),
        JSValueMakeNumber(ctx, sizes.pages),
        JSValueMakeNumber(ctx, (double)sizes.table_elements),
    };
    buf_finish(&metered);
    return ok ? JSObjectMakeArray(ctx, ARRAY_LEN(parts), parts, exception) : parts[0];
}

/* wasmFile(version, name): [instrumented binary, pages, table elements], or undefined */
static JSValueRef file(HOST_PARAMETERS)
{
    size_t len = 0;
    const struct script_code *code =
        find_code(vm_entry_vm()->entry->realm, (uint64_t)host_number(ctx, argc, argv, 0));
    char *name = jsvalue_copy(ctx, host_argument(ctx, argc, argv, 1), &len);
    const json_t *encoded =
        code != NULL && name != NULL ? json_object_getn(code->wasm, name, len) : NULL;
    free(name);
    return encoded != NULL ? instrument(ctx, json_text_str(encoded), exception)
                           : JSValueMakeUndefined(ctx);
}

/* wasmSupports(bytes): whether it could be instrumented */
static JSValueRef supports(HOST_PARAMETERS)
{
    enum { PROBE_MAX = 64 * 1024 };
    struct str binary = {0};
    struct buf metered;
    struct wasm_meter_sizes sizes;
    if (!jsvalue_bytes(ctx, host_argument(ctx, argc, argv, 0), &binary) || binary.len > PROBE_MAX)
        return jsvalue_throw(ctx, exception, "WebAssembly.validate() takes at most %d bytes",
                             PROBE_MAX);
    const bool ok = wasm_meter(binary, &metered, &sizes, NULL) == ERR_OK;
    buf_finish(&metered);
    return JSValueMakeBoolean(ctx, ok);
}

/* wasmIsUsed(): whether a module of the running program has files */
static JSValueRef is_used(HOST_PARAMETERS)
{
    const struct route_modules *p = vm_entry_vm()->entry->program;
    return JSValueMakeBoolean(ctx, p != NULL && p->has_wasm);
}

/* --- leases: parts of a budget, which return to it when they are collected --- */

struct lease {
    struct wasm_budget *budget;
    size_t bytes;
};

static void finalize(JSObjectRef object)
{
    struct lease *l = JSObjectGetPrivate(object);
    heap_ledger_remove(l);
    wasm_budget_return(l->budget, l->bytes);
    wasm_budget_unref(l->budget);
    free(l);
}

static JSClassRef lease_class(void)
{
    static JSClassRef class;
    if (class == NULL) {
        JSClassDefinition definition = kJSClassDefinitionEmpty;
        definition.className = "Lease";
        definition.finalize = finalize;
        class = JSClassCreate(&definition);
    }
    return class;
}

/* Returns the running module if it has files; otherwise a library that has. */
static struct script_module *paying_module(const struct vm_entry *e)
{
    struct script_module *found = NULL;
    for (size_t i = 0; e->program != NULL && i < e->program->module_count; i++) {
        struct script_module *m = &e->program->modules[i];
        if (m->code != NULL && m->code->wasm != NULL &&
            (found == NULL || str_eq(script_module_name(m), e->site.module)))
            found = m;
    }
    return found;
}

/* wasmLease(): an empty lease */
static JSValueRef lease(HOST_PARAMETERS)
{
    struct script_module *m = paying_module(vm_entry_vm()->entry);
    if (m == NULL)
        return jsvalue_throw(ctx, exception, "no module of this route imports a .wasm file");
    if (m->wasm_budget == NULL)
        m->wasm_budget = wasm_budget_create();
    struct lease *l = mem_alloc(sizeof(*l));
    *l = (struct lease){.budget = wasm_budget_ref(m->wasm_budget)};
    return JSObjectMake(ctx, lease_class(), l);
}

static bool take(const struct script_vm *vm, struct wasm_budget *budget, size_t bytes)
{
    const size_t max = vm->limits.wasm_bytes;
    if (wasm_budget_take(budget, bytes, max))
        return true;
    heap_handle_collect(&vm->entry->realm->shard->heap); /* ends the leases of dead instances */
    return wasm_budget_take(budget, bytes, max);
}

/* wasmResize(lease, bytes): false if the budget has no room for that size */
static JSValueRef resize(HOST_PARAMETERS)
{
    const struct script_vm *vm = vm_entry_vm();
    const JSValueRef v = host_argument(ctx, argc, argv, 0);
    const double wanted = host_number(ctx, argc, argv, 1);
    if (!JSValueIsObjectOfClass(ctx, v, lease_class()) ||
        !(wanted >= 0 && wanted <= (double)vm->limits.wasm_bytes))
        return JSValueMakeBoolean(ctx, false);
    struct lease *l = JSObjectGetPrivate(JSValueToObject(ctx, v, NULL));
    const size_t bytes = (size_t)wanted;
    if (bytes <= l->bytes)
        wasm_budget_return(l->budget, l->bytes - bytes);
    else if (!take(vm, l->budget, bytes - l->bytes))
        return JSValueMakeBoolean(ctx, false);
    l->bytes = bytes;
    (void)heap_ledger_add(l, bytes);
    return JSValueMakeBoolean(ctx, true);
}

const struct host_function host_wasm_functions[] = {
    {"wasmFile", file},   {"wasmSupports", supports}, {"wasmIsUsed", is_used},
    {"wasmLease", lease}, {"wasmResize", resize},     {NULL, NULL},
};
