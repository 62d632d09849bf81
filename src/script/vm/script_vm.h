/* VM internals, shared by the files of script/. */
#ifndef SCRIPT_VM_SCRIPT_VM_H
#define SCRIPT_VM_SCRIPT_VM_H

#include <pthread.h>

#include "core/base/hmap.h"
#include "core/base/ilist.h"
#include "core/io/loop.h"
#include "core/io/timeout.h"
#include "http/websocket_stats.h"
#include "script/limits/cpu_burst.h"
#include "script/limits/heap_collector.h"
#include "script/limits/leak_guard.h"
#include "script/limits/script_discard.h"
#include "script/limits/script_queue.h"
#include "script/limits/stop_counts.h"
#include "script/script.h"
#include "script/vm/js_engine.h"
#include "script/vm/outbox.h"
#include "script/vm/script_bindings.h"
#include "script/vm/script_clock.h"

struct vm_entry;
struct fetch_pool;
struct host_fetch;
struct script_backgrounds;

/* Entry of the handle table, which maps handles to runs. */
struct script_slot {
    struct script_run *run; /* NULL: free */
    uint64_t generation;
    uint32_t next_free;
};

struct script_vm {
    struct loop *loop;
    struct script_limits limits;
    struct script_host host;
    const struct script_bindings *bindings;
    struct js_engine *current; /* NULL until the first program */
    struct js_engine *old;     /* draining after a recycle; NULL: none */
    uint64_t programs_created; /* source of program numbers */
    uint64_t codes_created;    /* source of script_code.version */
    struct fetch_pool *fetches;
    uint64_t limit_hits[SCRIPT_LIMIT_COUNT];
    uint64_t resets[SCRIPT_RESET_COUNT];
    struct websocket_stats websockets;
    struct script_clock clock;
    struct script_queue queue;
    struct cpu_burst burst;
    struct stop_counts stops;
    struct script_discard discard;
    const char *trial; /* the settings of js/runtime/trial.ts; NULL: the VM serves requests */
    bool is_trial_inconclusive;
    char *trial_unusable; /* see struct script_trial_export; may be NULL */
    bool is_trial_certain;
    bool is_trial_undefined;
    struct body_budget *values; /* for script_values.h; NULL: no limit */
    struct ilist parsed_values; /* struct script_values of the runs that have parsed theirs */
    size_t values_held;         /* the sum of script_values.held */
    size_t values_expected;     /* and of script_values.expected */
    uint64_t values_added_ms;
    struct leak_guard leaks;
    struct heap_collector collector;
    uint64_t uses;                     /* source of realm.last_use */
    struct loop_task eviction;         /* calls realm_eviction_run() */
    uint64_t next_eviction_warning_ms; /* limits the log rate */

    struct script_slot *slots;
    uint32_t slot_count;
    uint32_t free_slot; /* first free slot, or slot_count */
    struct ilist spare; /* free list of destroyed runs, linked by their node */
    uint32_t spare_count;
    struct ilist finished; /* runs whose call has ended but is not yet reported */
    /* of script_pending: state results that arrived while JavaScript ran */
    struct ilist state_ready;
    struct ilist detached; /* runs that outlive their request (script_wait_until.h) */
    uint32_t detached_count;
    void (*on_idle)(void *user); /* called once when no detached run is left; may be NULL */
    void *idle_user;
    struct script_backgrounds *backgrounds; /* NULL until the first one */
    /* of script_pending: reads whose data arrived while JavaScript ran */
    struct ilist streams_ready;
    struct loop_task deferred; /* processes the lists above */

    struct vm_entry *entry; /* the current VM entry; NULL: no JavaScript is running */
    uint64_t last_exit_ns;  /* when a run last left JavaScript or hit the wall limit */
    void (*arm_shard)(struct js_shard *shard); /* vm_entry_arm(), which is a layer above */
    bool is_inspected; /* then only the inspector may run the GLib context */
    struct outbox *outbox;
    bool has_started;
    size_t base_bytes;    /* heap_memory_bytes() at the start */
    size_t heap_bytes;    /* vm_state_growth() at the last housekeeping */
    size_t process_bytes; /* the size of the process then */
    bool wants_restart;
    bool used; /* JavaScript ran since the last housekeeping */
    struct timeout housekeeping;

    /* Owned by engine_state.c and js_recycle.c. */
    struct loop_task unlock_task;  /* releases the lock that engine_state_lock() took */
    bool recycle_requested;        /* a recycle is scheduled */
    bool end_old;                  /* destroy the old instance even if it has programs */
    struct loop_task recycle_task; /* does both, and destroys an empty old instance */
    struct timeout retry;
    struct timeout memory_check;
    uint64_t next_census_ms;  /* earliest census while an older instance is being released */
    struct timeout retire;    /* drain timeout of the old instance */
    struct timeout reclaim;   /* polls memory until the old instance's should have returned */
    uint32_t reclaim_checks;  /* remaining polls */
    uint32_t failed_recycles; /* consecutive recycles that left the process too large */
    size_t checked_bytes;     /* the process's size at the last memory check */
    uint64_t unsampled_ns;    /* JavaScript time since that size was last compared */
    size_t retired_bytes;     /* allowance for the old instance's memory, until reclaim ends */
    pthread_t releaser;
    uint64_t release_began_ms;
    _Atomic bool has_released;
    bool releasing; /* releaser must be joined */
};

/* Executes the commands in the outbox. Costs no call when it is empty. */
static inline void script_vm_drain_outbox(struct script_vm *vm)
{
    if (vm->outbox->used > 0)
        vm->bindings->drain_outbox(vm);
}

/* Up to this growth of the process, a full collection takes only milliseconds. */
enum { SCRIPT_VM_LARGE_HEAP = 128 * 1024 * 1024 };

#endif
