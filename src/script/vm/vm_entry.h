/* VM entry: one call into JavaScript, or the settling of a promise, with the microtasks that
 * follow. The CPU limit applies per entry. Entries do not nest: host functions never call
 * JavaScript. */
#ifndef SCRIPT_VM_VM_ENTRY_H
#define SCRIPT_VM_VM_ENTRY_H

#include "script/vm/realm.h"
#include "script/vm/script_vm.h"

struct script_run;
struct script_module;

struct vm_entry {
    struct script_vm *vm;
    struct realm *realm;
    struct route_modules *program; /* whose code runs; NULL: only the runtime library's */
    struct script_call_site site;
    uint64_t cpu_ms;            /* CPU limit */
    uint64_t began_ns;          /* monotonic clock at the start */
    uint64_t entered_ns;        /* thread CPU clock at the start */
    uint64_t started_ns;        /* the same for the start of what cpu_ms limits */
    uint64_t extra_ns;          /* extension of cpu_ms */
    enum script_status stopped; /* SCRIPT_OK: not terminated */
    bool may_burst;             /* the running code may use the burst allowance */
    bool has_body_allowance;    /* see vm_entry_allow_for_body() */
    bool is_long;               /* a slice of the watchdog has ended */
    JSValueRef exception;       /* of the last vm_entry_call() */
    uint64_t denials;           /* mmap_denials() at the start */
    bool failed;                /* a module function has failed */
    struct leak_guard_watch heap_watch;
    size_t process_bytes; /* the size of the process at the start; only in an old instance */
    /* The request whose code runs now; NULL: none, or it has ended. */
    struct script_run *run;
    /* Like run, but no longer updated once a limit terminates the entry. */
    struct script_run *blamed;
    bool is_for_request;    /* site follows run */
    uint64_t shared_ns;     /* thread CPU clock at the first vm_entry_switch(); 0: no switch yet */
    uint64_t ended_used_ns; /* CPU time used by code of finished requests */
};

/* Begins an entry for the code of p; NULL: only the runtime library's. module sets the CPU limit;
 * NULL: the highest limit in the program. */
void vm_entry_begin(struct vm_entry *e, struct realm *realm, struct route_modules *p,
                    const struct script_module *module, struct str function);

/* Begins an entry for the code of a request, whose meter must be running. The caller charges the
 * realm for it. */
void vm_entry_begin_run(struct vm_entry *e, struct script_run *r);

/* Switches to the code of another request, which a shared promise woke. r is NULL if that request
 * has ended. Logs and CPU time follow the switch. Each request has its own CPU limit within the
 * entry, and all together have limits.cpu_ceiling_ms. */
void vm_entry_switch(struct vm_entry *e, struct script_run *r);

/* Switches to a function of r's module, with its own CPU limit. r's meter has just been read. */
void vm_entry_enter(struct vm_entry *e, const struct script_run *r);

/* Raises the CPU limit in proportion to a body, if the running module bounds its own work. That
 * may exceed limits.cpu_ceiling_ms, so the entry then reports progress while it runs. */
void vm_entry_allow_for_body(struct vm_entry *e, size_t bytes);

/* Raises the CPU limit for the runtime library's own parsing or printing of that much JSON. All raises
 * together cover one body of the module's largest size, and stay within limits.cpu_ceiling_ms. */
void vm_entry_allow_for_json(struct vm_entry *e, size_t bytes);

/* Switches to the top-level code of that module. */
void vm_entry_load(struct vm_entry *e, const struct script_module *module);

/* Calls an entry point of the runtime library. Returns NULL if it threw (e->exception). */
JSValueRef vm_entry_call(struct vm_entry *e, enum realm_function f, size_t argc,
                         const JSValueRef *argv);

/* Lets the entry go on after the CPU limit has terminated a debugger's command within it. */
void vm_entry_resume(struct vm_entry *e);

/* Returns true if the hard limit has denied an allocation in this entry. The engine then throws.
 * If the module's code fails, that counts as the heap limit. */
bool vm_entry_lacked_memory(const struct vm_entry *e);

/* Ends the entry. Returns SCRIPT_OK, or the limit that terminated it. */
enum script_status vm_entry_end(struct vm_entry *e);

/* Returns the VM whose JavaScript runs on this thread. Only for host functions. */
struct script_vm *vm_entry_vm(void);

/* Returns true if the current entry has exhausted its CPU limit. The runtime library calls it as it
 * counts microtasks. */
bool vm_entry_tick(void);

/* Runs pending microtasks within the entry, so that the watchdog times them together. Later, each
 * would be timed separately. */
void vm_entry_drain(void);

/* Arms the watchdog of a new shard. */
void vm_entry_arm(struct js_shard *shard);

#endif
