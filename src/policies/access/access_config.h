/* Access policy configuration: the allowed and denied IP ranges, and conditions on the client
 * certificate. */
#ifndef POLICIES_ACCESS_ACCESS_CONFIG_H
#define POLICIES_ACCESS_ACCESS_CONFIG_H

#include <jansson.h>

#include "base/str.h"

struct access_config;
struct tls_identity;

struct access_config *access_config_create(const json_t *section);
void access_config_destroy(struct access_config *c);

/* Returns true if the client address is allowed. An unparsable address is rejected. */
bool access_config_allows(const struct access_config *c, struct str client);

/* Returns true if the client certificate is allowed. peer is NULL without one. */
bool access_config_allows_certificate(const struct access_config *c,
                                      const struct tls_identity *peer);

#endif
