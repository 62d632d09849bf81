/* String validators for resource fields. Each returns ERR_OK, or ERR_INVALID with a message that
 * reads well after the field's path ("must begin with '/'"). */
#ifndef CONFIG_MODEL_FIELDS_CHECKS_H
#define CONFIG_MODEL_FIELDS_CHECKS_H

#include "core/base/err.h"
#include "core/base/str.h"

/* A name or tag has 1 to 100 bytes without control characters; a document ID has 1 to 255. */
enum err_code checks_name(struct str text, struct err *e);
enum err_code checks_document_id(struct str text, struct err *e);

/* An absolute URL with a scheme that upstreams support. */
enum err_code checks_upstream_url(struct str text, struct err *e);

/* A host name or IP address, without a port. */
enum err_code checks_host(struct str text, struct err *e);

/* A route path must begin with "/" or "~". The route compiler checks the rest. */
enum err_code checks_route_path(struct str text, struct err *e);

/* An HTTP method in upper case, or "*". */
enum err_code checks_method(struct str text, struct err *e);

/* Returns true for a method of the IANA registry, PURGE or "*". */
bool checks_method_is_known(struct str text);

/* A domain pattern: not empty, without control characters or spaces. The route compiler checks the
 * rest. */
enum err_code checks_domain_pattern(struct str text, struct err *e);

/* An origin-form request target: begins with "/" and may have a query, but no fragment or
 * whitespace. */
enum err_code checks_health_path(struct str text, struct err *e);

/* "FROM TO": a header value whose first space separates the two. */
enum err_code checks_rewrite_rule(struct str text, struct err *e);

/* A secret: anything but the MODEL_REDACTED placeholder. */
enum err_code checks_secret(struct str text, struct err *e);

/* A subject alternative name: a DNS name, "*.suffix", or a URI. */
enum err_code checks_subject_name(struct str text, struct err *e);

#endif
