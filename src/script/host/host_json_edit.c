/* Bindings for editJson(). A plan is the private data of a JavaScript object. A job is one edit, and
 * ends with its run. JavaScript owns the job's text and plan, and passes them to each call. A
 * failure is a negated enum json_index_status. */
#include <inttypes.h>
#include <stdio.h>
#include <stdlib.h>

#include "core/base/body_budget.h"
#include "core/base/container.h"
#include "core/base/mem.h"
#include "core/codec/json/json_draft.h"
#include "core/codec/json/json_events.h"
#include "script/host/host_body.h"
#include "script/host/host_claim.h"
#include "script/host/host_groups.h"
#include "script/host/host_long_numbers.h"
#include "script/jsc/heap_ledger.h"
#include "script/jsc/icu_library.h"
#include "script/jsc/jsbytes.h"
#include "script/jsc/jsvalue.h"
#include "script/modules/route_modules.h"
#include "script/modules/script_module.h"
#include "script/runs/script_pending.h"
#include "script/vm/vm_entry.h"
#include "script/vm/vm_state.h"

enum {
    SLICE_BYTES = 1024 * 1024, /* each slice takes a few milliseconds */
    SLICE_STEPS = 128 * 1024,
    GROWTH_EXPECTED = 256,
    MARK_SIZE = 18,
};

/* --- plans --- */

static struct {
    int32_t (*to_upper)(int32_t c);
    int32_t (*to_lower)(int32_t c);
} icu;

static uint32_t fold(uint32_t c)
{
    return (uint32_t)icu.to_lower(icu.to_upper((int32_t)c));
}

static bool load_icu(void)
{
    return icu.to_lower != NULL || (icu_library_find("u_toupper", (void *)&icu.to_upper) &&
                                    icu_library_find("u_tolower", (void *)&icu.to_lower));
}

static void finalize(JSObjectRef object)
{
    struct json_plan *plan = JSObjectGetPrivate(object);
    if (plan == NULL)
        return;
    heap_ledger_remove(plan);
    json_plan_destroy(plan);
}

static JSClassRef plan_class(void)
{
    static JSClassRef class;
    if (class == NULL) {
        JSClassDefinition definition = kJSClassDefinitionEmpty;
        definition.className = "JsonPlan";
        definition.finalize = finalize;
        class = JSClassCreate(&definition);
    }
    return class;
}

static JSObjectRef plan_object(JSContextRef ctx, JSValueRef v)
{
    return JSValueIsObjectOfClass(ctx, v, plan_class()) ? JSValueToObject(ctx, v, NULL) : NULL;
}

static struct json_plan *plan_of(JSContextRef ctx, JSValueRef v)
{
    JSObjectRef object = plan_object(ctx, v);
    return object != NULL ? JSObjectGetPrivate(object) : NULL;
}

/* jsonPlan(edits, ignoresCase): see json_plan_create() */
static JSValueRef open_plan(HOST_PARAMETERS)
{
    const bool ignores_case = host_flag(ctx, argc, argv, 1);
    struct jsbytes edits;
    if (ignores_case && !load_icu())
        return jsvalue_throw(ctx, exception, "ICU is not available to compare names in any case");
    struct json_plan *plan = jsbytes_open(&edits, ctx, host_argument(ctx, argc, argv, 0))
                                 ? json_plan_create(edits.s, ignores_case ? fold : NULL)
                                 : NULL;
    jsbytes_close(&edits);
    if (plan == NULL)
        return jsvalue_throw(ctx, exception, "a value for editJson() is nested too deeply");
    return JSObjectMake(ctx, plan_class(), heap_ledger_add(plan, json_plan_size(plan)));
}

/* jsonPlanClose(plan): frees its memory before the garbage collector would */
static JSValueRef close_plan(HOST_PARAMETERS)
{
    JSObjectRef object = plan_object(ctx, host_argument(ctx, argc, argv, 0));
    if (object != NULL) {
        finalize(object);
        (void)JSObjectSetPrivate(object, NULL);
    }
    return JSValueMakeUndefined(ctx);
}

/* --- jobs --- */

struct job {
    struct script_pending pending;
    struct script_run *run;
    double id;
    size_t body_max;
    struct body_claim *claim; /* may be NULL */
    struct json_index index;
    bool is_indexed;
    const struct json_plan *plan; /* only compared; NULL: the job has a draft */
    struct json_edit *editor;
    struct buf out;
    struct json_events events;
    struct json_draft draft;
    char mark[MARK_SIZE];
};

static void destroy(struct job *j)
{
    ilist_remove(&j->pending.node);
    body_budget_release(&j->claim);
    json_events_finish(&j->events);
    json_edit_destroy(j->editor);
    json_index_finish(&j->index);
    buf_finish(&j->out);
    free(j);
}

static void drop(struct script_pending *p)
{
    destroy(container_of(p, struct job, pending));
}

static const struct script_pending_kind kind = {.drop = drop};

/* Returns the job for (handle, id); NULL: it has ended. */
static struct job *find(JSContextRef ctx, size_t argc, const JSValueRef argv[])
{
    const struct script_run *r = vm_state_find(vm_entry_vm(), host_number(ctx, argc, argv, 0));
    const double id = host_number(ctx, argc, argv, 1);
    if (r == NULL)
        return NULL;
    ilist_for_each (n, &r->pending) {
        struct job *j = container_of(n, struct job, pending.node);
        if (j->pending.kind == &kind && !(j->id < id) && !(j->id > id))
            return j;
    }
    return NULL;
}

/* Like find(), but the third argument must be the job's text. */
static struct job *find_with_text(JSContextRef ctx, size_t argc, const JSValueRef argv[])
{
    struct job *j = find(ctx, argc, argv);
    struct str text = {0};
    const bool matches = j != NULL &&
                         jsvalue_bytes(ctx, host_argument(ctx, argc, argv, 2), &text) &&
                         text.p == j->index.text.p && text.len == j->index.text.len;
    return matches ? j : NULL;
}

/* Creates a job for (handle). plan may be NULL. Returns NULL and sets *exception on failure. */
static struct job *create(JSContextRef ctx, size_t argc, const JSValueRef argv[],
                          struct json_plan *plan, JSValueRef *exception)
{
    struct script_run *r = host_run_or_detached(ctx, argc, argv, exception);
    if (r == NULL)
        return NULL;
    struct job *j = mem_alloc(sizeof(*j));
    j->pending.kind = &kind;
    j->pending.is_unawaited = true;
    j->run = r;
    j->id = ++r->stream_count;
    j->body_max = r->module != NULL ? r->module->limits.body_max : r->vm->limits.body_max;
    j->plan = plan;
    j->editor = plan != NULL ? json_edit_create(plan) : NULL;
    buf_init(&j->out, j->body_max);
    ilist_push_front(&r->pending, &j->pending.node);
    return j;
}

static JSValueRef throw_ended(JSContextRef ctx, JSValueRef *exception)
{
    return jsvalue_throw(ctx, exception, "the request has ended");
}

/* Returns the job for (handle, id, text), or a new one if id is 0. Returns NULL and sets *exception
 * on failure. */
static struct job *resume(JSContextRef ctx, size_t argc, const JSValueRef argv[],
                          struct json_plan *plan, JSValueRef *exception)
{
    struct str text = {0};
    struct job *j = NULL;
    if (host_number(ctx, argc, argv, 1) > 0) {
        j = find_with_text(ctx, argc, argv);
    } else if (jsvalue_bytes(ctx, host_argument(ctx, argc, argv, 2), &text)) {
        j = create(ctx, argc, argv, plan, exception);
        if (j != NULL)
            json_index_begin(&j->index, text);
    }
    if (j != NULL && j->plan == plan)
        return j;
    if (*exception == NULL)
        (void)throw_ended(ctx, exception);
    return NULL;
}

/* Counts what the job holds between calls. */
static bool hold(struct job *j)
{
    const size_t size =
        j->index.capacity * sizeof(j->index.nodes[0]) + j->out.cap + json_events_size(&j->events);
    return host_claim_take(j->run, &j->claim, size);
}

static JSValueRef throw_no_memory(JSContextRef ctx, struct job *j, JSValueRef *exception)
{
    if (j->run->x != NULL)
        j->run->x->shortage = SCRIPT_SHORTAGE_BODY_MEMORY;
    destroy(j);
    return jsvalue_throw(ctx, exception, HOST_BODY_NO_MEMORY);
}

static JSValueRef take_output(JSContextRef ctx, struct buf *out, JSValueRef *exception)
{
    size_t len = 0;
    char *bytes = buf_take(out, &len);
    return heap_ledger_array_buffer(ctx, bytes, len, exception);
}

/* Ends the job, and returns its output or its failure. */
static JSValueRef end(JSContextRef ctx, struct job *j, enum json_index_status status,
                      JSValueRef *exception)
{
    const JSValueRef v = status == JSON_INDEX_DONE ? take_output(ctx, &j->out, exception)
                                                   : JSValueMakeNumber(ctx, -(double)status);
    destroy(j);
    return v;
}

static void reserve_output(struct job *j)
{
    const size_t size = j->index.text.len + GROWTH_EXPECTED;
    (void)!buf_reserve(&j->out, size < j->out.max ? size : j->out.max);
}

/* jsonClose(handle, id) */
static JSValueRef close_job(HOST_PARAMETERS)
{
    struct job *j = find(ctx, argc, argv);
    if (j != NULL)
        destroy(j);
    return JSValueMakeUndefined(ctx);
}

/* --- edits by path --- */

static enum json_index_status edit_slice(struct job *j)
{
    if (!j->is_indexed) {
        const enum json_index_status status = json_index_advance(&j->index, SLICE_BYTES);
        if (status != JSON_INDEX_DONE)
            return status;
        j->is_indexed = true;
        reserve_output(j);
        json_edit_begin(j->editor, &j->index, &j->out);
    }
    return json_edit_advance(j->editor, SLICE_STEPS);
}

/* A plan grows as texts reach its nodes. */
static void count_growth(struct json_plan *plan, size_t size_before)
{
    if (json_plan_size(plan) != size_before)
        (void)heap_ledger_add(plan, json_plan_size(plan));
}

/* jsonEdit(handle, id, text, plan): the edited text, a failure, or the ID with which to call again
 * after a pause. The first ID is 0. A job for which the body budget has no room does not pause. */
static JSValueRef edit(HOST_PARAMETERS)
{
    struct json_plan *plan = plan_of(ctx, host_argument(ctx, argc, argv, 3));
    if (plan == NULL)
        return throw_ended(ctx, exception);
    struct job *j = resume(ctx, argc, argv, plan, exception);
    if (j == NULL)
        return JSValueMakeUndefined(ctx);
    const size_t plan_size = json_plan_size(plan);
    enum json_index_status status = edit_slice(j);
    if (status == JSON_INDEX_PAUSED && !hold(j)) {
        vm_entry_allow_for_json(vm_entry_vm()->entry, j->index.text.len);
        while (status == JSON_INDEX_PAUSED)
            status = edit_slice(j);
    }
    count_growth(plan, plan_size);
    return status == JSON_INDEX_PAUSED ? JSValueMakeNumber(ctx, j->id)
                                       : end(ctx, j, status, exception);
}

/* jsonEventsOpen(handle, plan): the ID of a job for an event stream */
static JSValueRef open_events(HOST_PARAMETERS)
{
    struct json_plan *plan = plan_of(ctx, host_argument(ctx, argc, argv, 1));
    if (plan == NULL)
        return throw_ended(ctx, exception);
    struct job *j = create(ctx, argc, argv, plan, exception);
    if (j == NULL)
        return JSValueMakeUndefined(ctx);
    json_events_init(&j->events, j->editor, j->body_max);
    j->out.max = 2 * j->body_max; /* the end of one event, and those that follow it */
    return JSValueMakeNumber(ctx, j->id);
}

/* jsonEvents(handle, id, chunk, plan): the edited events that the chunk completes, or a failure.
 * Without a chunk, the stream ends. */
static JSValueRef edit_events(HOST_PARAMETERS)
{
    struct job *j = find(ctx, argc, argv);
    struct json_plan *plan = plan_of(ctx, host_argument(ctx, argc, argv, 3));
    struct str chunk = {0};
    if (j == NULL || plan == NULL || j->plan != plan || j->events.editor == NULL)
        return throw_ended(ctx, exception);
    const size_t plan_size = json_plan_size(plan);
    const bool is_last = !jsvalue_bytes(ctx, host_argument(ctx, argc, argv, 2), &chunk);
    vm_entry_allow_for_json(vm_entry_vm()->entry, j->events.held.len + chunk.len);
    const enum json_index_status status = json_events_feed(&j->events, chunk, is_last, &j->out);
    count_growth(plan, plan_size);
    if (is_last || status != JSON_INDEX_DONE)
        return end(ctx, j, status, exception);
    const JSValueRef v = take_output(ctx, &j->out, exception);
    return hold(j) ? v : throw_no_memory(ctx, j, exception);
}

/* --- drafts --- */

static void begin_draft(struct job *j)
{
    static struct hash_key key;
    static uint64_t count;
    if (key.k0 == 0)
        key = hash_make_key();
    count++;
    (void)snprintf(j->mark, sizeof(j->mark), "@%016" PRIx64,
                   hash_keyed(&key, (struct str){(const char *)&count, sizeof(count)}));
    j->is_indexed = true;
    j->draft = (struct json_draft){.index = &j->index, .mark = str_of(j->mark), .key = key};
}

/* jsonDraft(handle, id, text): as jsonEdit(), but the result is [ID, mark] of a draft */
static JSValueRef index_draft(HOST_PARAMETERS)
{
    struct job *j = resume(ctx, argc, argv, NULL, exception);
    if (j == NULL || j->is_indexed)
        return JSValueMakeUndefined(ctx);
    const enum json_index_status status = json_index_advance(&j->index, SLICE_BYTES);
    if (status != JSON_INDEX_DONE && status != JSON_INDEX_PAUSED)
        return end(ctx, j, status, exception);
    if (!hold(j))
        return throw_no_memory(ctx, j, exception);
    if (status == JSON_INDEX_PAUSED)
        return JSValueMakeNumber(ctx, j->id);
    begin_draft(j);
    const JSValueRef pair[] = {JSValueMakeNumber(ctx, j->id), jsvalue_text(ctx, j->draft.mark)};
    return JSObjectMakeArray(ctx, ARRAY_LEN(pair), pair, exception);
}

/* Returns the job for (handle, id, text, node) if it has a draft with that node. */
static struct job *find_draft(JSContextRef ctx, size_t argc, const JSValueRef argv[],
                              uint32_t *ret_node)
{
    struct job *j = find_with_text(ctx, argc, argv);
    const double node = host_number(ctx, argc, argv, 3);
    if (j == NULL || j->draft.index == NULL || !(node >= 0 && node < j->index.count))
        return NULL;
    *ret_node = (uint32_t)node;
    return j;
}

/* jsonOpen(handle, id, text, node): [source, hasHoles, hasTags]; undefined if the job has ended */
static JSValueRef open_part(HOST_PARAMETERS)
{
    uint32_t node = 0;
    struct job *j = find_draft(ctx, argc, argv, &node);
    struct json_draft_part part;
    struct buf scratch;
    JSValueRef v = JSValueMakeUndefined(ctx);
    buf_init(&scratch, JSON_INDEX_TEXT_MAX);
    if (j != NULL && json_draft_open(&j->draft, node, &scratch, &part)) {
        vm_entry_allow_for_json(vm_entry_vm()->entry, part.text.len);
        const JSValueRef result[] = {host_long_numbers_decode(ctx, part.text, false),
                                     JSValueMakeBoolean(ctx, part.has_holes),
                                     JSValueMakeBoolean(ctx, part.has_tags)};
        v = JSObjectMakeArray(ctx, ARRAY_LEN(result), result, exception);
    }
    buf_finish(&scratch);
    return v;
}

/* jsonWrite(handle, id, text, node, printed): the new text, or a failure. It ends the job. */
static JSValueRef write_draft(HOST_PARAMETERS)
{
    uint32_t node = 0;
    struct job *j = find_draft(ctx, argc, argv, &node);
    const JSValueRef text = host_argument(ctx, argc, argv, 4);
    if (j == NULL || !JSValueIsString(ctx, text))
        return throw_ended(ctx, exception);
    if (!j->draft.has_holes && !j->draft.needs_repair) {
        const bool fits = jsvalue_add_text(ctx, text, &j->out, exception);
        return end(ctx, j, fits ? JSON_INDEX_DONE : JSON_INDEX_TOO_LARGE, exception);
    }
    struct buf printed;
    buf_init(&printed, JSON_INDEX_TEXT_MAX);
    reserve_output(j);
    const enum json_index_status status =
        jsvalue_add_text(ctx, text, &printed, exception)
            ? json_draft_write(&j->draft, node, buf_str(&printed), &j->out)
            : JSON_INDEX_TOO_LARGE;
    buf_finish(&printed);
    return end(ctx, j, status, exception);
}

/* jsonAllow(bytes): see vm_entry_allow_for_json() */
static JSValueRef allow(HOST_PARAMETERS)
{
    const double bytes = host_number(ctx, argc, argv, 0);
    if (bytes > 0 && bytes < JSON_INDEX_TEXT_MAX)
        vm_entry_allow_for_json(vm_entry_vm()->entry, (size_t)bytes);
    return JSValueMakeUndefined(ctx);
}

/* isOwnError(handle, position): true if the response that middleware got is a failure of the
 * gateway. position is that of a further call, or 0. */
static JSValueRef is_own_error(HOST_PARAMETERS)
{
    const struct script_run *r = host_run_or_detached(ctx, argc, argv, exception);
    const uint32_t position = (uint32_t)host_number(ctx, argc, argv, 1);
    if (position != 0) {
        return JSValueMakeBoolean(ctx, r != NULL && r->routes != NULL &&
                                           r->routes->is_own_error(r->routes, position));
    }
    const struct script_exchange *x = r != NULL ? r->x : NULL;
    return JSValueMakeBoolean(ctx, x != NULL && x->is_own_error && !x->upstream_body.replaced &&
                                       !x->upstream_body.has_stream);
}

const struct host_function host_json_edit_functions[] = {
    {"jsonPlan", open_plan},      {"jsonPlanClose", close_plan},
    {"jsonEdit", edit},           {"jsonEventsOpen", open_events},
    {"jsonEvents", edit_events},  {"jsonDraft", index_draft},
    {"jsonOpen", open_part},      {"jsonWrite", write_draft},
    {"jsonClose", close_job},     {"jsonAllow", allow},
    {"isOwnError", is_own_error}, {NULL, NULL},
};
