/* Resource JSON: routes, services and namespaces as modules see them, with durations in
 * nanoseconds. */
#ifndef SCRIPT_HOST_RESOURCE_JSON_H
#define SCRIPT_HOST_RESOURCE_JSON_H

#include "config/model/model.h"
#include "core/base/buf.h"

enum { RESOURCE_JSON_MAX = 1024 * 1024 };

/* Append one object, or null for a NULL service. Return false if b is full. ns is the
 * module's namespace: other namespaces do not see a service's sharedWith and tags. */
bool resource_json_route(struct buf *b, const struct model_route *r)
    __attribute__((warn_unused_result));
bool resource_json_service(struct buf *b, const struct model_service *s, const char *ns)
    __attribute__((warn_unused_result));
bool resource_json_namespace(struct buf *b, const char *name) __attribute__((warn_unused_result));

#endif
