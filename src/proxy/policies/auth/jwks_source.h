/* JWKS source: where an issuer's keys and metadata come from, and how they are fetched.
 *
 * Its text is the key of the caches and of the stored copy. It includes the internal URL and the
 * CA, so a policy never gets keys that another one fetched with other trust. */
#ifndef PROXY_POLICIES_AUTH_JWKS_SOURCE_H
#define PROXY_POLICIES_AUTH_JWKS_SOURCE_H

#include <jansson.h>

#include "core/base/str.h"

struct jwks_source {
    struct str issuer;       /* for OpenID Connect Discovery; unused if there is a jwks_uri */
    struct str jwks_uri;     /* may be empty, like the following */
    struct str internal_url; /* the gateway reaches the issuer there */
    struct str ca_pem;
};

enum { JWKS_SOURCE_MAX = 32 * 1024 };

/* Returns the text of the issuer's source under a jwt or login section. The caller frees it. */
char *jwks_source_create(const json_t *section, struct str issuer);

/* The result points into text. */
struct jwks_source jwks_source_parse(struct str text);

/* Return what the log may show. Of a provider's URL, the user, path or query may be a secret. An
 * issuer keeps its path, which every token names. */
struct str jwks_source_shown_url(struct str url);
struct str jwks_source_shown_issuer(struct str issuer);

/* Returns the part of text that names the source in the log. */
struct str jwks_source_name(struct str text);

/* Returns, as a new string, the URL at which the gateway reaches url of the issuer. */
json_t *jwks_source_internal_url(const struct jwks_source *s, struct str url);

/* Returns true if url has the origin of the internal URL. */
bool jwks_source_is_internal(const struct jwks_source *s, struct str url);

#endif
