#include "script/modules/route_modules.h"

#include <assert.h>
#include <stdlib.h>
#include <string.h>

#include "config/model/modules/guard_modules.h"
#include "config/model/modules/module_file.h"
#include "config/model/modules/module_middleware.h"
#include "config/model/modules/module_options.h"
#include "config/model/modules/module_source.h"
#include "config/model/modules/module_wasm.h"
#include "config/model/modules/options_schema.h"
#include "config/model/policies/policies_rules.h"
#include "config/model/routes/application_modules.h"
#include "config/model/routes/backends.h"
#include "core/base/hash_owner.h"
#include "core/base/mem.h"
#include "core/base/time_units.h"
#include "core/codec/json/json_access.h"
#include "core/codec/json/json_hash.h"
#include "script/compiler/compiler.h"
#include "script/debug/script_inspector.h"
#include "script/jsc/jsc_library.h"
#include "script/jsc/jsvalue.h"
#include "script/modules/script_code.h"
#include "script/modules/script_sharing.h"
#include "script/modules/script_start.h"
#include "script/modules/script_state_fault.h"
#include "script/runs/run_state.h"
#include "script/runs/script_background.h"
#include "script/runs/script_job.h"
#include "script/runs/script_run.h"
#include "script/vm/engine_state.h"
#include "script/vm/realm.h"
#include "script/vm/script_vm.h"
#include "script/vm/vm_entry.h"
#include "script/vm/vm_state.h"

enum { WRAPPED_MAX = 32 * 1024 * 1024, IMPORTS_MAX = 256 * 1024, ROUTE_TEXT_MAX = 4 * 1024 * 1024 };

/* Builds [{"name","line","column"}, ...] from the two import arrays of the compiled form. */
static JSValueRef imports_of(JSContextRef ctx, const json_t *compiled)
{
    const json_t *names = json_object_get(compiled, "imports");
    const json_t *positions = json_object_get(compiled, "importPositions");
    json_t *list = json_array();
    for (size_t i = 0; i < json_array_size(names); i++) {
        const json_t *at = json_array_get(positions, i);
        json_push(list, json_pack("{s:O, s:I, s:I}", "name", json_array_get(names, i), "line",
                                  json_integer_value(json_array_get(at, 0)), "column",
                                  json_integer_value(json_array_get(at, 1))));
    }
    struct buf text;
    buf_init(&text, IMPORTS_MAX);
    const bool fits = json_text_write(&text, list);
    const JSValueRef v = jsvalue_text(ctx, fits ? buf_str(&text) : STR("[]"));
    buf_finish(&text);
    json_decref(list);
    return v;
}

/* Returns a boolean member of the compiled form. */
static bool compiled_flag(const struct model_module *m, const char *what)
{
    return json_get_bool(m->compiled, what);
}

static bool exports(const struct model_module *m, struct str name)
{
    return policies_rules_contains(json_object_get(m->compiled, "exports"), name);
}

static bool is_service_worker(const struct model_module *m)
{
    return m->is_worker && !exports(m, STR("default"));
}

/* A service worker is a classic script, and may assign undeclared variables. Spaces replace the
 * compiler's directive, so that the source map stays valid. */
static bool add_source(struct buf *text, const struct model_module *m)
{
    const struct str js = json_text_member(m->compiled, "js");
    const struct str strict = STR("\"use strict\";");
    const size_t skipped = is_service_worker(m) && str_starts(js, strict) ? strict.len : 0;
    return buf_addf(text, "%*s", (int)skipped, "") && buf_add(text, str_skip(js, skipped));
}

/* Opens the function that gives a Worker its own globals (js/runtime/workers/scope.ts). Only the
 * service worker syntax needs "with", which slows the lookup of each global. */
static const char *scope_of(const struct model_module *m)
{
    if (!m->is_worker)
        return "";
    return !is_service_worker(m) ? "({ addEventListener, navigator, process }) => { return "
                                 : "($scope) => { with ($scope) return ";
}

/* Evaluates the module's code as a function expression under url. The runtime library accounts for
 * the extra first line. A module with background timers gets its own timer functions first. */
static JSValueRef wrap(JSContextRef ctx, const struct model_module *m, struct str url,
                       JSValueRef *exception)
{
    const char *timers = m->background ? "(setTimeout, setInterval, setImmediate) => " : "";
    struct buf text;
    buf_init(&text, WRAPPED_MAX);
    if (!buf_addf(&text, "%s%s(%sfunction (exports, require, module, console) {\n", scope_of(m),
                  timers, compiled_flag(m, "waits") ? "async " : "") ||
        !add_source(&text, m) || !buf_addf(&text, "\n})%s", m->is_worker ? "}" : "")) {
        buf_finish(&text);
        return jsvalue_throw(ctx, exception, "the compiled code is larger than %d bytes",
                             WRAPPED_MAX);
    }
    JSStringRef source = jsvalue_string(buf_str(&text));
    JSStringRef name = jsvalue_string(url);
    /* NOLINTNEXTLINE(readability-suspicious-call-argument): the names only happen to be alike */
    const JSValueRef v = JSEvaluateScript(ctx, source, NULL, name, 1, exception);
    JSStringRelease(name);
    JSStringRelease(source);
    buf_finish(&text);
    return v;
}

/* Returns the JSON of the bindings in Workers mode, else "". */
static JSValueRef bindings_of(JSContextRef ctx, const struct model_module *m)
{
    char *text = json_dumps(m->bindings, JSON_COMPACT);
    const char *none = m->is_worker ? "{}" : "";
    const JSValueRef v = jsvalue_text(ctx, str_of(text != NULL ? text : none));
    free(text);
    return v;
}

static bool add_module(struct route_modules *p, struct vm_entry *e, const struct model_module *m,
                       const struct script_module *u)
{
    JSContextRef ctx = p->realm->ctx;
    const JSValueRef argv[] = {
        p->object,
        jsvalue_text(ctx, str_of(m->name)),
        JSValueMakeNumber(ctx, (double)u->code->version),
        imports_of(ctx, m->compiled),
        jsvalue_text(ctx, json_text_member(m->compiled, "flavour")),
        JSValueMakeBoolean(ctx, u->reads_response),
        JSValueMakeBoolean(ctx, compiled_flag(m, "waits")),
        jsvalue_text(ctx, str_of(m->version_of)),
        JSValueMakeBoolean(ctx, u->is_shared),
        jsvalue_text(ctx, str_of(u->options)),
        JSValueMakeBoolean(ctx, u->has_background),
        JSValueMakeBoolean(ctx, u->code->wasm != NULL),
        JSValueMakeNumber(ctx, u->role),
        bindings_of(ctx, m),
        JSValueMakeBoolean(ctx, module_middleware_is_used(m)),
        jsvalue_text(ctx, str_of(u->label)),
        jsvalue_text(ctx, str_of(u->id)),
        jsvalue_text(ctx, str_of(u->site_key)),
    };
    return vm_entry_call(e, REALM_ADD_MODULE, ARRAY_LEN(argv), argv) != NULL;
}

static bool add_code(struct route_modules *p, struct vm_entry *e, const struct model_module *m,
                     unsigned index)
{
    JSContextRef ctx = p->realm->ctx;
    char url[SCRIPT_CODE_URL_SIZE];
    script_code_format_url(p->modules[index].code, p->number, m->name, url);
    e->exception = NULL;
    const JSValueRef wrapper = wrap(ctx, m, str_of(url), &e->exception);
    if (e->exception != NULL)
        return false;
    script_inspector_add(p->realm, m, url);
    const JSValueRef argv[] = {
        p->object,
        JSValueMakeNumber(ctx, index),
        jsvalue_text(ctx, str_of(url)),
        wrapper,
        jsvalue_text(ctx, json_text_member(m->compiled, "map")),
    };
    return vm_entry_call(e, REALM_ADD_CODE, ARRAY_LEN(argv), argv) != NULL;
}

static uint32_t number_at(JSContextRef ctx, JSObjectRef list, unsigned at)
{
    const double n = JSValueToNumber(ctx, JSObjectGetPropertyAtIndex(ctx, list, at, NULL), NULL);
    return n > 0 && n < UINT32_MAX ? (uint32_t)n : 0;
}

/* Evaluates the code of each module that has no shared instance yet. */
static bool add_codes(struct route_modules *p, struct vm_entry *e,
                      const struct model_module *const *modules, size_t count)
{
    JSContextRef ctx = p->realm->ctx;
    const JSValueRef object = p->object;
    const JSValueRef needs = vm_entry_call(e, REALM_BIND_PROGRAM, 1, &object);
    bool ok = needs != NULL && JSValueIsObject(ctx, needs);
    for (unsigned i = 0; ok && i < count; i++)
        if (number_at(ctx, JSValueToObject(ctx, needs, NULL), i) != 0)
            ok = add_code(p, e, modules[i], i);
    return ok;
}

/* Reads the function bits, which it returns, and the first module of each function. */
static uint32_t read_chains(const struct route_modules *p, JSObjectRef list, unsigned at,
                            uint32_t first[SCRIPT_FUNCTION_COUNT])
{
    for (unsigned i = 0; i < SCRIPT_FUNCTION_COUNT; i++) {
        const uint32_t index = number_at(p->realm->ctx, list, at + i + 1);
        first[i] = index < p->module_count ? index : 0;
    }
    return number_at(p->realm->ctx, list, at);
}

/* Middleware streams bodies, whatever its source names. */
static void read_segments(struct route_modules *p, JSObjectRef list, unsigned at)
{
    const uint32_t count = number_at(p->realm->ctx, list, at++);
    bool reads_request = false;
    bool reads_response = false;
    if (count == 0 || count > 4 * p->module_count)
        return;
    p->segments = mem_calloc(count, sizeof(*p->segments));
    p->has_fetch_handler = true;
    for (uint32_t i = 0; i < count; i++) {
        struct script_segment *s = &p->segments[i];
        *s = (struct script_segment){.index = i, .is_last = i + 1 == count};
        s->functions = read_chains(p, list, at, s->first);
        at += SCRIPT_FUNCTION_COUNT + 1;
        const uint32_t module = s->first[SCRIPT_RESPONSE_MODIFIER];
        const uint32_t layers = number_at(p->realm->ctx, list, at++);
        s->layers = layers <= SCRIPT_LAYERS_MAX && layers < count - i ? layers : 0;
        s->has_program = number_at(p->realm->ctx, list, at++) != 0;
        s->has_ctx_functions = number_at(p->realm->ctx, list, at++) != 0;
        if (s->layers > 0 && !s->has_program)
            p->modules[module].reads_request = p->modules[module].reads_response = false;
    }
    for (size_t i = 0; i < p->module_count; i++) {
        reads_request |= p->modules[i].reads_request;
        reads_response |= p->modules[i].reads_response;
    }
    p->reads_request &= reads_request;
    p->reads_response &= reads_response;
    p->needs_whole_response &= reads_response;
}

/* Reads [function bits, first module of each function..., has fetch handlers, has functions that
 * take a ctx, number of requestFinished functions, segments...]. */
static void read_functions(struct route_modules *p, JSObjectRef list)
{
    const unsigned more = SCRIPT_FUNCTION_COUNT + 1;
    p->has_fetch_handler = number_at(p->realm->ctx, list, more) != 0;
    if (p->has_fetch_handler && number_at(p->realm->ctx, list, more + 1) == 0) {
        /* A fetch() handler streams bodies. */
        p->reads_request = false;
        p->reads_response = false;
        p->needs_whole_response = false;
    }
    p->functions = read_chains(p, list, 0, p->first);
    p->finisher_count = number_at(p->realm->ctx, list, more + 2);
    read_segments(p, list, more + 3);
}

static bool link_modules(struct route_modules *p, struct vm_entry *e, struct err *error)
{
    const JSValueRef argv[] = {p->object, JSValueMakeBoolean(p->realm->ctx, p->has_service),
                               jsvalue_text(p->realm->ctx, str_of(p->handler)),
                               JSValueMakeNumber(p->realm->ctx, (double)p->namespace_end),
                               JSValueMakeNumber(p->realm->ctx, (double)p->upstream_end)};
    const JSValueRef v = vm_entry_call(e, REALM_LINK_PROGRAM, ARRAY_LEN(argv), argv);
    if (v == NULL)
        return false;
    if (JSValueIsObject(p->realm->ctx, v)) {
        read_functions(p, JSValueToObject(p->realm->ctx, v, NULL));
        return true;
    }
    size_t len = 0;
    char *text = jsvalue_copy(p->realm->ctx, v, &len);
    (void)err_set(error, script_state_fault_start_code(p), "%s",
                  text != NULL ? text : "linking failed");
    free(text);
    return false;
}

/* Fills error from the exceeded limit or the exception, if there is one. */
static void fill_link_error(struct route_modules *p, struct vm_entry *e, enum script_status stopped,
                            struct err *error)
{
    if (stopped != SCRIPT_OK) {
        struct script_limits limits = p->vm->limits;
        limits.cpu_ms = e->cpu_ms;
        const struct script_module *module = route_modules_find_module(p, e->site.module);
        const char *name = module != NULL ? module->label : "the modules";
        char *text = script_run_limit_text(name, e->site.function, stopped, &limits);
        (void)err_set(error, stopped == SCRIPT_CPU ? ERR_TIMEOUT : ERR_TOO_LARGE, "%s", text);
        free(text);
    } else if (e->exception != NULL) {
        size_t len = 0;
        char *text = realm_format_error(p->realm, e->exception, &len);
        (void)err_set(error, script_state_fault_start_code(p), "%s", text);
        free(text);
    }
}

static struct script_module *first_awaiting_module(const struct route_modules *p,
                                                   const struct model_module *const *modules,
                                                   size_t count)
{
    for (size_t i = 0; i < count; i++)
        if (compiled_flag(modules[i], "waits"))
            return &p->modules[i];
    return NULL;
}

/* Ends a VM entry that created or linked the program. */
static bool end_entry(struct route_modules *p, struct vm_entry *e, bool ok, struct err *error)
{
    const bool lacked_memory = !ok && vm_entry_lacked_memory(e);
    const enum script_status stopped = vm_entry_end(e);
    if (stopped != SCRIPT_OK || lacked_memory)
        p->vm->limit_hits[stopped == SCRIPT_CPU ? SCRIPT_LIMIT_CPU : SCRIPT_LIMIT_HEAP]++;
    if (!ok || stopped != SCRIPT_OK)
        fill_link_error(p, e, stopped, error);
    if (stopped == SCRIPT_OK && lacked_memory)
        script_start_blame_heap(error);
    return ok && stopped == SCRIPT_OK;
}

enum err_code route_modules_link(struct route_modules *p, struct err *error)
{
    struct vm_entry e;
    struct err why = {.code = ERR_INTERNAL, .msg = "the modules cannot be linked"};
    vm_entry_begin(&e, p->realm, p, NULL, script_function_name(SCRIPT_TOP_LEVEL));
    const bool ok = end_entry(p, &e, link_modules(p, &e, &why), &why);
    p->startup_ms = 0;
    if (ok)
        return ERR_OK;
    *error = why;
    return why.code;
}

static bool load_modules(struct route_modules *p, const struct model_module *const *modules,
                         size_t count, struct err *error)
{
    struct vm_entry e;
    vm_entry_begin(&e, p->realm, p, NULL, script_function_name(SCRIPT_TOP_LEVEL));
    const JSValueRef argv[] = {JSValueMakeBoolean(p->realm->ctx, p->is_tracked),
                               JSValueMakeNumber(p->realm->ctx, (double)p->number),
                               jsvalue_text(p->realm->ctx, str_of(p->vm->trial))};
    const JSValueRef object = vm_entry_call(&e, REALM_CREATE_PROGRAM, ARRAY_LEN(argv), argv);
    bool ok = object != NULL;
    if (ok) {
        heap_owner_hold(&p->realm->memory, &p->root, object);
        p->object = JSValueToObject(p->realm->ctx, object, NULL);
    }
    for (size_t i = 0; ok && i < count; i++)
        ok = add_module(p, &e, modules[i], &p->modules[i]);
    ok = ok && add_codes(p, &e, modules, count);
    ok = ok && (first_awaiting_module(p, modules, count) != NULL || link_modules(p, &e, error));
    return end_entry(p, &e, ok, error);
}

/* A module that a policy runs brings its own. */
static const json_t *options_of(const struct model_route *route, const struct model_module *m)
{
    const json_t *options = module_options_of(route, m);
    return options != NULL ? options : json_object_get(m->compiled, "options");
}

static enum err_code check_compiled(const struct script_vm *vm, const struct model_route *route,
                                    const struct model_module *const *modules, size_t count,
                                    struct err *e)
{
    for (size_t i = 0; i < count; i++) {
        const struct model_module *m = modules[i];
        const char *label = module_file_label(m);
        if (!json_is_string(json_object_get(m->compiled, "js")))
            return err_set(e, ERR_INVALID, "%s: the module has no compiled form", label);
        if (module_wasm_files(m->compiled) != NULL &&
            !module_wasm_is_allowed(vm->host.wasm_namespaces, str_of(route->ns)))
            return err_set(e, ERR_INVALID, "%s: " MODULE_WASM_NOT_ALLOWED, label,
                           STR_ARG(str_of(route->ns)));
        /* A later release may give a built-in module an option that is a guard. */
        const char *unknown =
            options_schema_find_unknown(options_schema_of(m->compiled), options_of(route, m));
        if (unknown != NULL)
            return err_set(e, ERR_INVALID, "%s: the module has no option %s", label, unknown);
    }
    return ERR_OK;
}

/* Returns false for a module that an earlier release compiled and that may suspend in "await" or
 * "yield". */
static bool is_tracked(const struct model_module *m)
{
    if (json_get_int(m->compiled, "generation") >= COMPILER_ASYNC_CONTEXT)
        return true;
    const char *js = json_get_string(m->compiled, "js");
    return strstr(js, "async") == NULL && !compiled_flag(m, "waits");
}

static bool mentions(const struct script_module *u, struct str name)
{
    return script_code_mentions(u->code, name);
}

static bool names_editor(const struct script_module *u)
{
    static const char *const names[] = {
        "HTMLRewriter", "editJson",  ".text()",     ".json()",     ".arrayBuffer()",
        ".bytes()",     ".blob()",   ".formData()", ".getReader(", ".pipeThrough(",
        ".pipeTo(",     "for await", "fromWeb(",
    };
    for (size_t i = 0; i < ARRAY_LEN(names); i++) {
        if (mentions(u, str_of(names[i])))
            return true;
    }
    return false;
}

static bool imports_library(const struct model_module *m)
{
    const json_t *names = json_object_get(m->compiled, "imports");
    json_each (name, names)
        if (!module_source_is_reserved(json_text_str(name)))
            return true;
    return false;
}

/* A reader counts for both bodies if the compiler cannot tell its object. Buffering would stall a
 * watched stream, so there such a reader does not count for a module that only sees requests,
 * or for a program, which streams. */
static bool reads_response(const struct route_modules *p, const struct model_module *const *modules,
                           size_t count)
{
    bool is_watched = false;
    for (size_t i = 0; i < count; i++)
        is_watched = is_watched || compiled_flag(modules[i], "watchesEvents");
    for (size_t i = 0; i < count; i++) {
        const struct model_module *m = modules[i];
        const bool is_for_requests =
            exports(m, STR("requestModifier")) && !exports(m, STR("responseModifier"));
        const bool is_program = exports(m, STR("default")) && !imports_library(m) &&
                                !mentions(&p->modules[i], STR("responseModifier"));
        if (p->modules[i].reads_response && !(is_watched && (is_for_requests || is_program)))
            return true;
    }
    return false;
}

static bool needs_whole_response(const struct script_module *u, const struct model_module *m)
{
    const bool is_script = str_eq(json_text_member(m->compiled, "flavour"), STR("dgate2"));
    const bool can_wait = compiled_flag(m, "awaitsResponseBody");
    if (!u->reads_response) { /* trailers, and the body of a DGate 2 script, cannot wait */
        return !can_wait && !u->bounds_work &&
               (mentions(u, STR("trailer")) || (is_script && mentions(u, STR("body"))));
    }
    const bool is_declared = options_schema_of(m->compiled) != NULL; /* by x-buffers */
    return is_declared || !can_wait;
}

static void init_body_need(struct route_modules *p, const struct model_module *const *modules,
                           size_t count)
{
    bool only_reports = false;
    for (size_t i = 0; i < count; i++) {
        if (p->modules[i].reads_request && !p->modules[i].streams_large)
            return;
        only_reports |= compiled_flag(modules[i], "onlyReports");
    }
    if (p->reads_request)
        p->body_need = SCRIPT_BODY_UNLESS_LARGE;
    else if (only_reports)
        p->body_need = count == 1 ? SCRIPT_BODY_OPTIONAL : SCRIPT_BODY_OPTIONAL_IF_UNREAD;
    if (p->reads_request && only_reports) { /* the policy takes what is buffered */
        json_decref(p->unread_types);
        p->unread_types = NULL;
    }
}

/* A scheduled run has no route, and shares no instance. */
static void init_sharing(struct route_modules *p, const struct model_module *const *modules)
{
    bool shares_libraries = false;
    for (size_t i = 0; i < p->module_count; i++) {
        struct script_module *u = &p->modules[i];
        u->is_shared = modules[i]->scope == MODEL_MODULE_SCOPE_NAMESPACE && p->route[0] != '\0';
        shares_libraries |= (u->is_shared || u->site_key != NULL) && imports_library(modules[i]);
    }
    for (size_t i = 0; i < p->module_count; i++) {
        struct script_module *u = &p->modules[i];
        u->starts_once = compiled_flag(modules[i], "waits") &&
                         (u->is_shared || u->site_key != NULL || shares_libraries);
    }
}

static bool is_of_namespace(const struct model_route *route, const struct model_module *m)
{
    for (size_t i = 0; i < route->namespace_module_count; i++) {
        const struct str name = str_of(route->modules.v[i]);
        if (str_eq(name, str_of(m->name)) || str_eq(name, str_of(m->version_of)))
            return true;
    }
    return false;
}

static enum script_module_role role_of(const struct model_route *route,
                                       const struct model_module *m)
{
    if (guard_modules_has(route, m->name) ||
        (m->version_of != NULL && guard_modules_has(route, m->version_of)))
        return SCRIPT_MODULE_GUARD;
    return SCRIPT_MODULE_LISTED;
}

static void init_modules(struct route_modules *p, const struct model_route *route,
                         const struct model_module *const *modules, size_t count)
{
    const uint64_t now = loop_now_ms(p->vm->loop);
    p->modules = mem_calloc(count, sizeof(*p->modules));
    p->is_tracked = true;
    p->upstream_end = application_modules_start(route);
    for (size_t i = 0; i < count; i++) {
        struct script_module *u = &p->modules[p->module_count++];
        script_module_init(u, modules[i], &p->vm->limits, now);
        script_module_set_options(u, modules[i], options_of(route, modules[i]));
        script_sharing_identify(p->modules, i, modules[i], route);
        u->code = script_code_acquire(p->realm, modules[i], strcmp(u->id, u->name) != 0);
        u->role = role_of(route, modules[i]);
        if (is_of_namespace(route, modules[i]))
            p->namespace_end = i + 1;
        p->may_fetch_route |= mentions(u, STR("fetchRoute")) || mentions(u, STR("fetchService"));
        p->may_read_json |= mentions(u, STR("readJson"));
        p->may_edit_response = p->may_edit_response || names_editor(u);
        p->may_retry |= mentions(u, STR("retry"));
        p->may_read_messages = p->may_read_messages || mentions(u, STR("WebSocketPair")) ||
                               mentions(u, STR("watchMessages"));
        p->may_await = p->may_await || mentions(u, STR("async")) || mentions(u, STR("Promise")) ||
                       mentions(u, STR("then"));
        p->has_wasm |= module_wasm_files(modules[i]->compiled) != NULL;
        p->start_awaits |= compiled_flag(modules[i], "waits");
        p->is_kept |= compiled_flag(modules[i], "runsTests");
        if (u->limits.cpu_ms > p->cpu_ms)
            p->cpu_ms = u->limits.cpu_ms;
        p->is_tracked &= is_tracked(modules[i]);
        p->reads_request |= u->reads_request;
        if (p->unread_types == NULL)
            p->unread_types = json_incref(json_object_get(modules[i]->compiled, "readsBodyExcept"));
    }
    init_body_need(p, modules, count);
    init_sharing(p, modules);
    if (count == 1 && json_text_member(modules[0]->compiled, "handler").len > 0)
        p->handler = mem_strdup(json_text_member(modules[0]->compiled, "handler").p);
    p->reads_response = reads_response(p, modules, count);
    for (size_t i = 0; i < count && p->reads_response; i++)
        p->needs_whole_response |= needs_whole_response(&p->modules[i], modules[i]);
    const struct script_limits *l = &p->vm->limits;
    const bool is_capped = l->cpu_ceiling_ms > 0 && l->startup_ms > l->cpu_ceiling_ms;
    p->startup_ms = is_capped ? l->cpu_ceiling_ms : l->startup_ms;
    if (p->startup_ms < p->cpu_ms)
        p->startup_ms = p->cpu_ms;
}

enum err_code route_modules_load(struct route_modules *p, const struct model_module *const *modules,
                                 size_t count, struct err *e)
{
    struct err error = {.code = ERR_INTERNAL, .msg = "the modules cannot be linked"};
    if (!load_modules(p, modules, count, &error)) {
        *e = error;
        return error.code;
    }
    struct script_module *waits = first_awaiting_module(p, modules, count);
    if (waits != NULL)
        script_start_begin(p, waits);
    else
        p->startup_ms = 0;
    return ERR_OK;
}

enum err_code route_modules_create(struct script_vm *vm, const struct model_route *route,
                                   const struct model_module *const *modules, size_t count,
                                   struct route_modules **ret, struct err *e)
{
    const enum err_code rc = check_compiled(vm, route, modules, count, e);
    if (rc != ERR_OK)
        return rc;
    if (!jsc_library_runs_modules(e))
        return ERR_INTERNAL;
    vm_state_start(vm);
    struct js_engine *engine = js_engine_current(vm);
    struct realm *realm = realm_get(engine, str_of(route->ns), e);
    if (realm == NULL)
        return ERR_INTERNAL;
    struct route_modules *p = mem_alloc(sizeof(*p));
    *p = (struct route_modules){
        .refs = 1,
        .vm = vm,
        .realm = realm,
        .number = ++vm->programs_created,
        .route = mem_strdup(route->name),
        .has_service = backends_has_service(route),
    };
    p->site =
        (struct script_call_site){.ns = str_of(realm->ns),
                                  .route = str_of(p->route),
                                  .program = route_modules_fingerprint(route, modules, count)};
    const bool is_queued = script_job_must_wait(realm);
    ilist_init(&p->runs);
    ilist_push(&engine->programs, &p->node);
    realm->programs++;
    init_modules(p, route, modules, count);
    struct err error;
    if (is_queued || script_start_must_follow(p)) {
        script_start_queue(p, modules, count);
    } else if (route_modules_load(p, modules, count, &error) != ERR_OK) {
        route_modules_unref(p);
        return err_set(e, error.code, "%s", error.msg);
    }
    *ret = p;
    return ERR_OK;
}

struct route_modules *route_modules_ref(struct route_modules *p)
{
    p->refs++;
    return p;
}

/* Removes the program from its realm and JavaScript engine instance. */
static void leave_realm(struct route_modules *p)
{
    struct js_engine *engine = p->realm->engine;
    script_background_end_all(p);
    heap_owner_drop(&p->root);
    p->object = NULL;
    script_start_give_way(p);
    run_state_forget_damage(p);
    for (size_t i = 0; i < p->module_count; i++) {
        script_code_release(p->realm, p->modules[i].code);
        p->modules[i].code = NULL;
    }
    realm_program_removed(p->realm);
    p->realm = NULL;
    p->site.ns = (struct str){0};
    ilist_remove(&p->node);
    engine_state_program_removed(engine);
}

static void drop(struct route_modules *p)
{
    struct vm_entry e;
    const JSValueRef object = p->object;
    vm_entry_begin(&e, p->realm, NULL, NULL, STR("(drop)"));
    (void)vm_entry_call(&e, REALM_DROP_PROGRAM, 1, &object);
    (void)vm_entry_end(&e);
}

void route_modules_abandon(struct route_modules *p)
{
    ilist_for_each_safe (n, next, &p->runs) {
        script_run_abandon(container_of(n, struct script_run, node));
    }
    leave_realm(p);
}

void route_modules_unload(struct route_modules *p)
{
    if (p->object != NULL)
        drop(p);
    leave_realm(p);
}

/* NOLINTNEXTLINE(misc-no-recursion): a replacement has none of its own */
void route_modules_unref(struct route_modules *p)
{
    if (p == NULL)
        return;
    assert(p->refs > 0);
    if (--p->refs == 1 && p->start != NULL) { /* only the pending start holds a reference */
        struct script_start *start = p->start;
        p->start = NULL;
        script_start_destroy(start);
        return;
    }
    if (p->refs > 0)
        return;
    if (p->realm != NULL)
        route_modules_unload(p);
    route_modules_unref(p->reload.next);
    for (size_t i = 0; i < p->module_count; i++)
        script_module_finish(&p->modules[i]);
    free(p->modules);
    free(p->segments);
    json_decref(p->unread_types);
    free(p->start_error);
    free(p->route);
    free(p->handler);
    free(p);
}

uint64_t route_modules_fingerprint(const struct model_route *route,
                                   const struct model_module *const *modules, size_t count)
{
    const struct model_resource whole = {.kind = MODEL_ROUTE, .route = *route};
    struct buf text;
    buf_init(&text, ROUTE_TEXT_MAX);
    json_t *object = model_encode(&whole, MODEL_TO_STORE);
    const bool whole_text = json_text_write(&text, object);
    json_decref(object);
    uint64_t h = hash_bytes(count + (whole_text ? 1 : 2), buf_str(&text));
    buf_finish(&text);
    for (size_t i = 0; i < count; i++) {
        const struct model_module *m = modules[i];
        const struct str limits = {(const char *)&m->limits, sizeof(m->limits)};
        h = hash_bytes(h, str_of(m->name));
        h = hash_bytes(h, m->payload != NULL ? str_of(m->payload)
                                             : json_text_member(m->compiled, "js"));
        h = hash_bytes(h, limits);
        if (m->is_worker) {
            char bindings[JSON_HASH_SIZE];
            json_hash_value(m->bindings != NULL ? m->bindings : json_null(), bindings);
            h = hash_bytes(h, str_of(bindings));
        }
        h = hash_bytes(h + (uint64_t)m->api + ((uint64_t)m->scope << 8) +
                           ((uint64_t)m->background << 16),
                       STR(""));
    }
    return hash_owner_set(h, str_of(route->ns));
}

struct script_module *route_modules_find_module(struct route_modules *p, struct str name)
{
    for (size_t i = 0; i < p->module_count; i++)
        if (str_eq(name, script_module_name(&p->modules[i])))
            return &p->modules[i];
    for (size_t i = 0; i < p->module_count; i++)
        if (str_eq(name, str_of(p->modules[i].id)))
            return &p->modules[i];
    return NULL;
}

static struct script_call_site site_of(const struct route_modules *p,
                                       const struct script_module *module)
{
    struct script_call_site site = p->site;
    if (module != NULL) {
        site.module = script_module_name(module);
        site.label = str_of(module->label);
    }
    return site;
}

static void report_dropped_lines(const struct route_modules *p, struct script_module *module)
{
    const uint64_t n = script_module_take_dropped(module);
    if (n == 0)
        return;
    char text[160];
    (void)snprintf(text, sizeof(text), "%llu lines were dropped (limit log: %u lines per second)",
                   (unsigned long long)n, (unsigned)module->limits.log_rate);
    const struct script_call_site from = site_of(p, module);
    p->vm->limit_hits[SCRIPT_LIMIT_LOG] += n;
    const struct script_line line = {.level = LOG_WARN, .text = str_of(text)};
    if (p->vm->host.log != NULL)
        p->vm->host.log(p->vm->host.user, &from, &line);
}

void route_modules_housekeep(struct js_engine *engine)
{
    ilist_for_each (n, &engine->programs) {
        const struct route_modules *p = container_of(n, struct route_modules, node);
        for (size_t i = 0; i < p->module_count; i++)
            report_dropped_lines(p, &p->modules[i]);
    }
}

uint32_t route_modules_admit(const struct route_modules *p)
{
    if (p->realm == NULL || p->realm->share.count == 0 || p->vm->limits.queue_ms == 0)
        return 0;
    const uint64_t backlog_ns =
        script_queue_excess_ns(&p->vm->queue, &p->realm->share, p->vm->limits.queue_ms * NS_PER_MS);
    if (backlog_ns == 0)
        return 0;
    p->vm->limit_hits[SCRIPT_LIMIT_QUEUE]++;
    return (uint32_t)((backlog_ns + NS_PER_S - 1) / NS_PER_S);
}

size_t route_modules_body_max(const struct route_modules *p)
{
    size_t max = 0;
    for (size_t i = 0; i < p->module_count; i++)
        if (p->modules[i].limits.body_max > max)
            max = p->modules[i].limits.body_max;
    return max;
}

void route_modules_count_body_limit(const struct route_modules *p)
{
    p->vm->limit_hits[SCRIPT_LIMIT_BODY]++;
}

uint32_t route_modules_functions(const struct route_modules *p)
{
    return p->functions;
}

const struct script_segment *route_modules_segments(const struct route_modules *p)
{
    return p->segments;
}

bool route_modules_may_await(const struct route_modules *p)
{
    return p->may_await;
}

bool route_modules_may_read_messages(const struct route_modules *p)
{
    return p->may_read_messages;
}

bool route_modules_may_edit_response(const struct route_modules *p)
{
    return p->may_edit_response;
}

bool route_modules_may_retry(const struct route_modules *p)
{
    return p->may_retry;
}

bool route_modules_reads_request_body(const struct route_modules *p)
{
    return p->reads_request;
}

enum script_body_need route_modules_body_need(const struct route_modules *p)
{
    return p->body_need;
}

const json_t *route_modules_unread_types(const struct route_modules *p)
{
    return p->unread_types;
}

bool route_modules_needs_whole_response(const struct route_modules *p)
{
    return p->needs_whole_response;
}

bool route_modules_reads_response_body(const struct route_modules *p)
{
    return p->reads_response;
}
