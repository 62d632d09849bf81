/* Policy sums: headers and access add to those of the namespace, the site and the wider paths.
 * The sections have canonical names. */
#ifndef CONFIG_MODEL_POLICIES_POLICIES_SUM_H
#define CONFIG_MODEL_POLICIES_POLICIES_SUM_H

#include <jansson.h>
#include <stdbool.h>

/* With these tags, a section replaces the ones above it. */
#define POLICIES_SUM_OWN_HEADERS "accept:headers_replaced"
#define POLICIES_SUM_OWN_ACCESS  "accept:access_replaced"

/* Adds a section to all, in place of the rules for the same names. Copies what it adds. */
void policies_sum_headers(json_t *all, const json_t *headers, bool with_secrets);

/* Returns a new section: the deny lists of both, and the other rules of own, or else of wider. */
json_t *policies_sum_access(const json_t *wider, const json_t *own)
    __attribute__((warn_unused_result));

#endif
