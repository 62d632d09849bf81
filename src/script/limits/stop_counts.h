/* Stop counts: how often limits terminated the calls of one client in one program, in one VM. They
 * trip the circuit breaker for that client. They outlive the program's instance. */
#ifndef SCRIPT_LIMITS_STOP_COUNTS_H
#define SCRIPT_LIMITS_STOP_COUNTS_H

#include <stdbool.h>
#include <stdint.h>

struct script_run;

enum { STOP_COUNTS_SLOTS = 256 };

struct stop_counts_slot {
    uint64_t key;
    uint64_t until_ms; /* end of the window, which begins with the first stop */
    uint32_t stops;
    uint32_t others; /* calls that no limit terminated */
};

/* Zeroed, it is empty. A new client replaces another in its slot. */
struct stop_counts {
    uint64_t until_ms; /* end of the last window */
    struct stop_counts_slot slots[STOP_COUNTS_SLOTS];
};

/* Counts a call whose own code was running when the CPU or heap limit terminated it. Calls that end
 * because a realm is released are not their client's fault, and must not be counted. */
void stop_counts_add_stop(const struct script_run *r);

/* Trips the breaker at once, for a call that held its worker longer than any limit allows. */
void stop_counts_trip(const struct script_run *r);

/* Returns true if limits have lately terminated a tenth of the calls of the run's client in its
 * program. */
bool stop_counts_is_offender(const struct script_run *r);

/* Counts a finished call, unless a limit terminated it. */
void stop_counts_add_call(const struct script_run *r);

#endif
