#include "script/limits/stop_counts.h"

#include "script/modules/route_modules.h"
#include "script/runs/run_state.h"
#include "script/runs/script_run.h"
#include "script/vm/script_vm.h"

enum { OFFENDER_STOPS = 2, OTHERS_PER_STOP = 9 };

static uint64_t key_of(const struct script_run *r)
{
    return r->program->site.program ^ run_state_client(r);
}

static struct stop_counts_slot *slot_of(struct script_vm *vm, uint64_t key)
{
    return &vm->stops.slots[key % STOP_COUNTS_SLOTS];
}

static void trip(const struct script_run *r, uint32_t stops)
{
    const struct script_host *host = &r->vm->host;
    struct script_call_site site = r->program->site;
    site.module = script_module_name(r->module);
    site.function = script_function_name(r->function);
    site.request = run_state_request_id(r);
    if (host->trip_breaker != NULL)
        host->trip_breaker(host->user, &site, r->x->client, stops);
}

static bool is_counted(const struct script_run *r)
{
    return r->vm->limits.stops_max > 0 && (r->calling || r->has_websocket) && r->x != NULL &&
           r->x->client.len > 0;
}

void stop_counts_trip(const struct script_run *r)
{
    if (is_counted(r))
        trip(r, 1);
}

void stop_counts_add_stop(const struct script_run *r)
{
    struct script_vm *vm = r->vm;
    if (!is_counted(r))
        return;
    const uint64_t now = loop_now_ms(vm->loop);
    const uint64_t key = key_of(r);
    struct stop_counts_slot *s = slot_of(vm, key);
    if (s->key != key || now >= s->until_ms) {
        *s = (struct stop_counts_slot){.key = key, .until_ms = now + vm->limits.stops_window_ms};
        vm->stops.until_ms = s->until_ms;
    }
    if (++s->stops < vm->limits.stops_max || s->stops < s->others)
        return;
    s->until_ms = 0;
    trip(r, s->stops);
}

bool stop_counts_is_offender(const struct script_run *r)
{
    if (r->vm->stops.until_ms == 0)
        return false;
    const uint64_t key = key_of(r);
    const struct stop_counts_slot *s = slot_of(r->vm, key);
    return s->key == key && loop_now_ms(r->vm->loop) < s->until_ms && s->stops >= OFFENDER_STOPS &&
           s->stops >= s->others / OTHERS_PER_STOP;
}

void stop_counts_add_call(const struct script_run *r)
{
    struct script_vm *vm = r->vm;
    if (vm->stops.until_ms == 0)
        return;
    if (loop_now_ms(vm->loop) >= vm->stops.until_ms)
        vm->stops.until_ms = 0;
    /* A successful requestFinished would dilute the terminations of the other functions. */
    if (r->status == SCRIPT_CPU || r->status == SCRIPT_HEAP || r->status == SCRIPT_SHED ||
        r->function == SCRIPT_REQUEST_FINISHED)
        return;
    const uint64_t key = key_of(r);
    struct stop_counts_slot *s = slot_of(vm, key);
    if (s->key == key)
        s->others++;
}
