/* Module service: changes the service of a request whose modules run, as request().service does. */
#ifndef PROXY_REQUEST_MODULES_NEXT_MODULE_SERVICE_H
#define PROXY_REQUEST_MODULES_NEXT_MODULE_SERVICE_H

#include "proxy/request/proxy_request.h"

/* choose_service and pin_endpoint of script_stream_ops */
bool module_service_choose(void *request, struct str name);
bool module_service_pin_endpoint(void *request, struct str id);

/* name is NUL-terminated, and lives as long as the request. Returns false if there is no such service. */
bool module_service_use(struct proxy_request *r, struct str name)
    __attribute__((warn_unused_result));

/* Leaves the request without a service. */
void module_service_clear(struct proxy_request *r);

/* Returns true if the route's totalTimeout or a grpc-timeout covers all services and attempts. */
bool module_service_keeps_deadline(const struct proxy_request *r);

/* Runs the checks that precede the modules again, for the service that they chose. */
enum proxy_action module_service_check(struct proxy_request *r);

/* Starts to use r->service, which the request got after its requestModifiers, and checks it. */
enum proxy_action module_service_adopt(struct proxy_request *r);

#endif
