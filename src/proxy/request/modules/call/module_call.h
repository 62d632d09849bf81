/* Module calls: run one function of the route's modules. Each call takes two steps: the first
 * starts it, and the second waits for its outcome. */
#ifndef PROXY_REQUEST_MODULES_CALL_MODULE_CALL_H
#define PROXY_REQUEST_MODULES_CALL_MODULE_CALL_H

#include "proxy/request/modules/base/module_state.h"

#define MODULE_CALL_CPU_MESSAGE    "module exceeded its CPU time limit"
#define MODULE_CALL_MEMORY_MESSAGE "module exceeded its memory limit"

/* Returns the protocol name that modules see, such as "HTTP/1.1". */
struct str module_call_proto(uint8_t version);

/* Starts a call. The next step must wait until pending is false, and then read outcome. */
enum proxy_action module_call_begin(struct proxy_request *r, enum script_function f);

/* The same for SCRIPT_EVENT, without a span. text must outlive the call. */
void module_call_event(struct proxy_request *r, struct str text);

/* Fails the request after a failed call. An exceeded limit overrides code and text. errorHandler is
 * skipped after a CPU or memory limit. */
enum proxy_action module_call_failed(struct proxy_request *r, enum proxy_code code,
                                     const char *text);

/* Fails the request because a successful call produced an invalid result. */
enum proxy_action module_call_reject_result(struct proxy_request *r, enum proxy_code code,
                                            const char *text, struct str detail);

/* Rejects the request because its namespace is overloaded. This is not an error of a module. */
enum proxy_action module_call_shed(struct proxy_request *r, uint32_t retry_after_s);

/* Copies the start of an outcome's text into the request's arena. Empty if that is full. */
struct str module_call_keep_text(struct proxy_request *r, struct str text);

#endif
