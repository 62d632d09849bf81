/* Body memory of modules: a request's claim on the worker's body budget (core/base/body_budget.h).
 * It covers the bodies that are buffered for modules, and those that they write. Requires
 * r->modules. */
#ifndef PROXY_REQUEST_MODULES_BODY_MODULE_MEMORY_H
#define PROXY_REQUEST_MODULES_BODY_MODULE_MEMORY_H

#include "core/base/body_budget.h"
#include "core/base/body_growth.h"
#include "proxy/request/proxy_request.h"

/* Returns max, or less if the whole budget could not hold such a body beside the request's other
 * bodies. len of its bytes are buffered already. */
size_t module_memory_limit(const struct proxy_request *r, size_t len, size_t max);

/* Reserves memory for the body; call it before each read. While it returns WAITING, it uses the
 * step timer, and the step runs again when the wait is over. */
enum body_budget_state module_memory_reserve(struct proxy_request *r,
                                             const struct body_growth *body);

/* Returns how many more bytes to read after GRANTED. It is one more than is reserved, so that the
 * reader learns whether the body is larger. */
size_t module_memory_window(const struct proxy_request *r, const struct body_growth *body);

/* Ends a reservation or a wait, and counts the bodies that the request holds now. */
void module_memory_settle(struct proxy_request *r);

/* script_stream_ops.is_body_admitted: returns true if an outer or inner request holds memory. */
bool module_memory_is_admitted(void *request);

/* script_stream_ops.hold_body */
bool module_memory_hold(void *request, size_t extra);

/* Fails the request with 503, because the budget has no memory for it. */
enum proxy_action module_memory_reject(struct proxy_request *r);

/* The same if the heap has no room for a parsed body (script/limits/script_values.h). */
enum proxy_action module_memory_reject_values(struct proxy_request *r);

/* Fails the request with 408, because the budget has evicted its upload. */
enum proxy_action module_memory_reject_slow(struct proxy_request *r);

#endif
