/* Module samples: the stacks that the sampling profiler has recorded, with their namespaces and
 * source lines. */
#ifndef SCRIPT_DEBUG_SCRIPT_SAMPLES_H
#define SCRIPT_DEBUG_SCRIPT_SAMPLES_H

#include <stdbool.h>

struct json_t;
struct script_vm;

/* Starts, continues or ends sampling. Returns the samples since the last call as a report of
 * core/codec/inspector/cpu_profile.h, or NULL if there are none. No JavaScript may be running. */
struct json_t *script_samples_take(struct script_vm *vm, bool continues);

#endif
