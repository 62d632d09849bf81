/* Header changes for one direction: first drops the headers named in remove and set, then appends
 * those in set and add. */
#ifndef PROXY_POLICIES_HEADERS_HEADERS_CONFIG_H
#define PROXY_POLICIES_HEADERS_HEADERS_CONFIG_H

#include <jansson.h>

#include "core/codec/http/http_head.h"
#include "proxy/policy_api/policy_template.h"

struct headers_config;

/* section must be valid and outlive the config. Returns NULL if section is NULL or empty. */
struct headers_config *headers_config_create(const json_t *section);
void headers_config_destroy(struct headers_config *h);

/* Returns true if the header, in any equivalent spelling, is set or removed. */
bool headers_config_owns(const struct headers_config *h, struct str name);

/* Applies the changes. Skips values that are empty or invalid after variable expansion. Returns
 * false at the arena's limit. */
bool headers_config_apply(const struct headers_config *h, policy_template_fn find, const void *user,
                          struct arena *a, struct http_headers *fields)
    __attribute__((warn_unused_result));

/* The same, without the changes that would let a cache reuse the response. */
bool headers_config_apply_to_error(const struct headers_config *h, policy_template_fn find,
                                   const void *user, struct arena *a, struct http_headers *fields)
    __attribute__((warn_unused_result));

/* Only removes: the headers of "remove" and "set". */
void headers_config_remove(const struct headers_config *h, struct http_headers *fields);

#endif
