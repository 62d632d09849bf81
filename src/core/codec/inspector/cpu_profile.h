/* CPU profile: merges sampled stacks into a call tree, and writes it as the Profiler.Profile of the
 * Chrome DevTools Protocol, which is the content of a .cpuprofile file. */
#ifndef CORE_CODEC_INSPECTOR_CPU_PROFILE_H
#define CORE_CODEC_INSPECTOR_CPU_PROFILE_H

#include <jansson.h>
#include <stdbool.h>

#include "core/base/str.h"

struct cpu_profile;

struct cpu_profile *cpu_profile_create(void);
void cpu_profile_destroy(struct cpu_profile *p);

/* Adds the stacks of a report for whose namespace, possibly "", includes returns true.
 *   {"frames":[{"name","url","hash","line"}], "stacks":[{"namespace","frames":[INDEX]}]}
 * The outermost frame comes first. Frames that differ only in their line are one function. Once
 * the tree is full, the samples of a new call path count for its nearest known caller. */
void cpu_profile_add(struct cpu_profile *p, const json_t *report,
                     bool (*includes)(void *user, struct str ns), void *user);

/* Returns a new reference. The samples are in the order of the tree, and each counts as 1 ms. A
 * function's line is the first one that was sampled. */
json_t *cpu_profile_write(const struct cpu_profile *p);

#endif
