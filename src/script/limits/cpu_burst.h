/* CPU burst allowance: CPU time that the runs of a namespace may use above their limit, in one VM.
 * It absorbs first-use compilation and garbage collection. It is kept by the name of the namespace,
 * so neither an upload nor a new realm refills it. See
 * docs/internals/design/module-isolation.md. */
#ifndef SCRIPT_LIMITS_CPU_BURST_H
#define SCRIPT_LIMITS_CPU_BURST_H

#include <stdbool.h>
#include <stdint.h>

#include "core/base/hmap.h"
#include "core/base/str.h"

enum { CPU_BURST_REFILL_MS = 100000 }; /* an empty allowance is full after this time */

struct cpu_burst {
    uint64_t size_ns;       /* of a full allowance */
    struct hmap namespaces; /* only those that have used theirs recently */
};

/* Identifies a run that wants to use the allowance. */
struct cpu_burst_user {
    struct str ns;
    uint64_t program; /* route_modules_fingerprint() */
    uint64_t client;  /* run_state_client(); 0: none */
};

void cpu_burst_init(struct cpu_burst *b, uint64_t size_ms);
void cpu_burst_finish(struct cpu_burst *b);

/* Returns the CPU time that the run may use above its limit. */
uint64_t cpu_burst_available_ns(const struct cpu_burst *b, const struct cpu_burst_user *u,
                                uint64_t now_ms);

/* Debits CPU time that a run used above its limit. Returns true if this takes the allowance below
 * one half. */
bool cpu_burst_debit(struct cpu_burst *b, struct str ns, uint64_t used_ns, uint64_t now_ms);

/* Records that the CPU limit terminated a run. That client then gets no allowance in that program
 * for CPU_BURST_REFILL_MS, and twice as long each time while terminations go on. After the
 * termination of a second client, that applies to all clients. So an endless loop leaves the refill
 * to correct calls. */
void cpu_burst_exclude(struct cpu_burst *b, const struct cpu_burst_user *u, uint64_t now_ms);

#endif
