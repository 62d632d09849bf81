/* Leak meter: charges time and memory to realms and runs. leak_guard.h acts on the result. */
#ifndef SCRIPT_LIMITS_LEAK_METER_H
#define SCRIPT_LIMITS_LEAK_METER_H

#include <stdbool.h>
#include <stddef.h>
#include <stdint.h>

struct leak_guard_watch;
struct realm;
struct script_run;
struct script_vm;

/* Accounts for a run of JavaScript, for the fair queue and the leak guard. */
void leak_meter_charge(struct realm *r, uint64_t began_ns, uint64_t ended_ns);

/* Returns the most that counts for one run in an old instance, so that a single greedy request
 * harms no other one. */
size_t leak_meter_late_max(const struct script_vm *vm);

/* Accounts for a VM entry of r in an old instance. process_bytes is the size of the process when
 * the entry began. */
void leak_meter_charge_late(struct script_run *r, size_t process_bytes);

/* Returns true if the realm's requests keep leaking in an old instance. */
bool leak_meter_still_leaks(const struct realm *r);

/* Returns true if the running code must be terminated, because it keeps adding to a heap that is
 * above its limit. Call it from the watchdog. */
bool leak_meter_stops_run(struct realm *r, struct leak_guard_watch *w);

/* Reports that a released realm has no programs left. */
void leak_meter_drained(struct script_vm *vm);

#endif
