/* Continuation: a subrequest that runs the rest of its parent's route, after one layer
 * (docs/internals/design/module-api.md). It is not routed, limited or authenticated
 * again. It has the route, modules, caller and quotas that its parent had at the program, and
 * begins at step BUFFER_REQUEST. The parent applies the response policies. */
#ifndef PROXY_REQUEST_MODULES_NEXT_MODULE_CONTINUATION_H
#define PROXY_REQUEST_MODULES_NEXT_MODULE_CONTINUATION_H

#include "proxy/request/proxy_request.h"

struct module_continuation;

/* Copies the state of r into a, and takes references. Returns NULL at the arena's limit. */
struct module_continuation *module_continuation_save(const struct proxy_request *r, struct arena *a,
                                                     const struct script_continuation *at,
                                                     const struct script_target *target);

/* Returns a copy without the client's identity and the values of earlier modules, for a fetch that
 * may serve another request. from must outlive it. Returns NULL at the arena's limit. */
struct module_continuation *module_continuation_anonymous(const struct module_continuation *from,
                                                          struct arena *a);

/* Returns true for that of a program's fetch(), which may outlive its parent. */
bool module_continuation_is_detached(const struct module_continuation *c);

/* Releases the references. */
void module_continuation_release(struct module_continuation *c);

/* Gives that state to a subrequest, in place of routing. r->headers are those of the program's
 * fetch(). c must outlive the request. */
enum proxy_action module_continuation_begin(struct proxy_request *r,
                                            const struct module_continuation *c);

/* Shows the modules the program's path, and what the modules before it have set. Returns false at
 * the arena's limit. */
bool module_continuation_show(struct proxy_request *r) __attribute__((warn_unused_result));

/* Returns the path of the program's fetch(), or r->path if r is no continuation. */
struct str module_continuation_path(const struct proxy_request *r);

/* Returns true if the request's failure rejects the program's fetch(), as that of a proxied request
 * does. Otherwise the program gets the error response. */
bool module_continuation_rejects(const struct proxy_request *r);

#endif
