/* Tries system calls that an inherited filter may forbid. Such a filter, as of a systemd unit, may
 * kill the caller. */
#ifndef CORE_BASE_SYSCALL_PROBE_H
#define CORE_BASE_SYSCALL_PROBE_H

#include <stdbool.h>

/* Returns the result of probe, or false if it is killed. Under a filter it runs in a child process,
 * so it must be async-signal-safe. */
bool syscall_probe_passes(bool (*probe)(void));

/* Only the first call probes. It must precede the sandbox, which forbids child processes. */
bool syscall_probe_has_mincore(void);

#endif
