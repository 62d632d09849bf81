/* Guard new path: checks the path that stripPath or a rewrite makes of a request's against the
 * guards of its host (config/routing/guard_rewrite.h). Workers and explanations both ask here. */
#ifndef CONFIG_ROUTING_GUARD_NEW_PATH_H
#define CONFIG_ROUTING_GUARD_NEW_PATH_H

#include "config/routing/guard_cover.h"

struct guard_new_path_services {
    /* Returns the service that a route of that namespace names, or NULL. It is borrowed. */
    const struct model_service *(*find)(void *user, const char *ns, const char *name);
    void *user;
};

/* For a request with that match. Its results are those of guard_cover_check(). */
enum router_result guard_new_path_check(struct guard_cover *cover,
                                        const struct router_request *request,
                                        const struct router_match *m,
                                        struct guard_new_path_services services);

#endif
