/* Host claim: the share of the body budget for memory that a host object holds while it waits. Only
 * for host functions. */
#ifndef SCRIPT_HOST_HOST_CLAIM_H
#define SCRIPT_HOST_HOST_CLAIM_H

#include "core/base/body_budget.h"
#include "script/runs/script_run.h"

/* Names a claim that a run owns and ends with, so its holder may be freed at any time, and on any
 * thread. A zeroed one names none. */
struct host_claim {
    double handle;
    uint32_t id;
};

/* Sets a claim of r to size. One holder alone always fits. Returns false if there is no room. */
bool host_claim_take(const struct script_run *r, struct body_claim **claim, size_t size)
    __attribute__((warn_unused_result));

/* The same for the running request, which notes a shortage. Other code claims nothing, since a
 * background would never release what its garbage has claimed. */
bool host_claim_set(struct host_claim *c, size_t size) __attribute__((warn_unused_result));

void host_claim_release(struct host_claim *c);

#endif
