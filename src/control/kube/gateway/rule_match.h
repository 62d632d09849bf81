/* Rule matches: turns a match of an HTTPRoute or GRPCRoute into paths, methods and conditions. */
#ifndef CONTROL_KUBE_GATEWAY_RULE_MATCH_H
#define CONTROL_KUBE_GATEWAY_RULE_MATCH_H

#include "control/kube/kube_run.h"

/* Sets the fields of a route resource. match may be NULL, for all requests. Returns NULL, or why it
 * is not supported. */
const char *rule_match_apply(struct kube_run *t, const json_t *match, json_t *route)
    __attribute__((warn_unused_result));

/* Each step also has the effect of those before it. */
enum rule_match_width {
    RULE_MATCH_ANY_VALUES,    /* of its headers and query parameters */
    RULE_MATCH_PATH_PREFIX,   /* the literal text with which its path begins */
    RULE_MATCH_NO_CONDITIONS, /* only that prefix */
    RULE_MATCH_WIDTHS,
};

/* Returns a match, which t holds, with all requests that an invalid one may have meant. */
const json_t *rule_match_widen(struct kube_run *t, const json_t *match,
                               enum rule_match_width width);

#endif
