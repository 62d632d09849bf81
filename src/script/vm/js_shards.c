#include "script/vm/js_shards.h"

#include "core/base/log.h"
#include "script/jsc/heap_census.h"
#include "script/jsc/heap_memory.h"
#include "script/jsc/jsc_private.h"
#include "script/jsc/process_memory.h"
#include "script/vm/engine_state.h"
#include "script/vm/script_vm.h"

/* Each busy context adds 0.2 to 0.4 ms to the pause. */
enum { SHARD_REALMS = 100 };

static void warn_of_fallbacks(const struct js_shard *shard)
{
    static bool has_warned;
    if (has_warned)
        return;
    has_warned = true;
    if (PROCESS_MEMORY_LIMITABLE && !heap_memory_is_exact())
        log_warn("script", "cannot measure the heap of this JavaScriptCore library: "
                           "limits.module_heap_mb also counts the worker's buffers");
    if (!shard->heap.has_census)
        log_warn("script", "cannot measure namespaces with this JavaScriptCore library: at "
                           "limits.module_heap_mb, the wrong namespace may be reloaded");
}

static struct js_shard *add(struct js_shards *s, struct script_vm *vm)
{
    struct js_shard *shard = &s->v[s->count++];
    *shard = (struct js_shard){.vm = vm, .group = JSContextGroupCreate()};
    heap_handle_init(&shard->heap, shard->group);
    heap_census_init(&shard->heap);
    warn_of_fallbacks(shard);
    vm->arm_shard(shard);
    return shard;
}

void js_shards_init(struct js_shards *s, struct script_vm *vm)
{
    *s = (struct js_shards){0};
    (void)add(s, vm);
}

void js_shards_finish(struct js_shards *s)
{
    for (size_t i = 0; i < s->count; i++) {
        for (size_t part = 0; part < JS_SHARDS_LIBRARY_PARTS; part++)
            if (s->v[i].library[part] != NULL)
                JSScriptRelease(s->v[i].library[part]);
        heap_handle_finish(&s->v[i].heap);
    }
}

struct js_shard *js_shards_choose(struct js_shards *s)
{
    struct js_shard *least = &s->v[0];
    for (size_t i = 1; i < s->count; i++) {
        if (s->v[i].realms < least->realms)
            least = &s->v[i];
    }
    return least->realms < SHARD_REALMS || s->count == JS_SHARDS_MAX ? least : add(s, least->vm);
}

bool js_shards_are_concurrent(const struct js_shards *s)
{
    for (size_t i = 0; i < s->count; i++) {
        if (s->v[i].heap.heap == NULL)
            return false;
    }
    return true;
}

bool js_shards_have_census(const struct js_shards *s)
{
    for (size_t i = 0; i < s->count; i++) {
        if (!s->v[i].heap.has_census)
            return false;
    }
    return true;
}

/* The synchronous collections of all shards together can take longer than limits.hang_cpu_ms. */
static void report_progress(const struct js_shard *shard)
{
    const struct script_host *host = &shard->vm->host;
    if (host->progressed != NULL && shard->vm->entry == NULL)
        host->progressed(host->user);
}

void js_shards_collect(struct js_shards *s)
{
    s->is_collecting = false;
    for (size_t i = 0; i < s->count; i++) {
        heap_handle_collect(&s->v[i].heap);
        report_progress(&s->v[i]);
    }
}

void js_shards_start_collection(struct js_shards *s, bool is_full)
{
    s->is_collecting = true;
    s->is_full = is_full;
    s->turn = 0;
    heap_handle_start_collection(&s->v[0].heap, is_full);
}

/* Collections that end together would add up their pauses. */
bool js_shards_poll(struct js_shards *s)
{
    for (size_t i = 0; i < s->count; i++)
        heap_handle_poll(&s->v[i].heap);
    if (!s->is_collecting || s->v[s->turn].heap.is_collecting)
        return s->is_collecting;
    heap_handle_measure(&s->v[s->turn++].heap);
    s->is_collecting = s->turn < s->count && js_shards_are_concurrent(s);
    if (s->is_collecting)
        heap_handle_start_collection(&s->v[s->turn].heap, s->is_full);
    return s->is_collecting;
}

/* Moves the shard's owners to the front, and returns their number. */
static size_t select_owners(const struct js_shard *shard, struct heap_owner **owners, size_t count)
{
    size_t n = 0;
    for (size_t i = 0; i < count; i++) {
        struct heap_owner *o = owners[i];
        if (JSContextGetGroup(o->ctx) != shard->group)
            continue;
        owners[i] = owners[n];
        owners[n++] = o;
    }
    return n;
}

static double weight_of(struct heap_owner *const *owners, size_t count)
{
    double sum = 0;
    for (size_t i = 0; i < count; i++)
        sum += (double)owners[i]->weight + 1;
    return sum;
}

void js_shards_run_census(struct js_shards *s, struct heap_owner **owners, size_t count,
                          size_t total)
{
    const double weights = weight_of(owners, count);
    size_t done = 0;
    s->is_collecting = false;
    for (size_t i = 0; i < s->count; i++) {
        const size_t n = select_owners(&s->v[i], owners + done, count - done);
        const double share = n > 0 ? weight_of(owners + done, n) / weights : 0;
        engine_state_lock(&s->v[i]);
        if (n > 0)
            heap_census_run(&s->v[i].heap, owners + done, n, (size_t)((double)total * share));
        else
            heap_handle_collect(&s->v[i].heap);
        report_progress(&s->v[i]);
        done += n;
    }
    heap_census_sort(owners, count);
}

size_t js_shards_free_bytes(const struct js_shards *s)
{
    size_t sum = 0;
    for (size_t i = 0; i < s->count; i++)
        sum += s->v[i].heap.free_bytes;
    return sum;
}

size_t js_shards_capacity(const struct js_shards *s)
{
    size_t sum = 0;
    for (size_t i = 0; i < s->count; i++)
        sum += heap_handle_capacity(&s->v[i].heap);
    return sum;
}
