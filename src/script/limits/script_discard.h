/* Instance discarding. A limit terminates JavaScript without "catch" or "finally", and drops queued
 * microtasks. Top-level variables may then be half updated, and promises may never settle. So the
 * program is discarded, with all programs that share its instances, and script_reload.h replaces it.
 *
 * Each discard doubles the pause before the next one of the same code. A damaged program serves
 * until its pause ends. Requests in flight finish in the discarded program, unless they only wait
 * for a promise: their call ends with SCRIPT_STRANDED. */
#ifndef SCRIPT_LIMITS_SCRIPT_DISCARD_H
#define SCRIPT_LIMITS_SCRIPT_DISCARD_H

#include "core/base/ilist.h"
#include "core/io/loop.h"
#include "core/io/timeout.h"

struct route_modules;
struct script_vm;

/* In the VM. */
struct script_discard {
    struct ilist damaged;   /* programs whose pause has not ended; each is a reference */
    struct ilist discarded; /* programs that still have their instances */
    struct loop_task task;
    struct timeout timer;
};

/* In a program. */
struct script_discard_state {
    struct ilist_node node; /* in one of the VM's lists */
    uint64_t group;         /* equal in programs that were discarded together; 0: not discarded */
    uint64_t since_ms;
    bool is_held; /* in the list of damaged programs */
};

void script_discard_init(struct script_vm *vm);
void script_discard_finish(struct script_vm *vm);

#endif
