/* nginx variables in annotations: replaces those whose value is known, or that a policy template
 * has too. */
#ifndef KUBE_INGRESS_NGINX_TEMPLATE_H
#define KUBE_INGRESS_NGINX_TEMPLATE_H

#include "kube/kube_run.h"

/* The known values of the requests of one path. */
struct nginx_template_scope {
    const char *host; /* "" or a wildcard: unknown */
    bool has_tls;
    const json_t *backend; /* of the Ingress; may be NULL */
};

struct nginx_template {
    const char *text;    /* NULL: see unknown */
    const char *unknown; /* the first variable without a translation */
    bool has_query;      /* it ends with the request's query, which text lacks */
};

/* Returns plain text. */
struct nginx_template nginx_template_constant(struct kube_run *t, const char *source,
                                              const struct nginx_template_scope *scope);

/* Returns a policy template, which may have the request's path and the groups $1 to $9. */
struct nginx_template nginx_template_target(struct kube_run *t, const char *source,
                                            const struct nginx_template_scope *scope);

#endif
