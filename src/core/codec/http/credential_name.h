/* Credential names: recognizes the headers and query parameters in which APIs usually take a
 * credential. Every vendor has its own, so the end of the name decides. */
#ifndef CORE_CODEC_HTTP_CREDENTIAL_NAME_H
#define CORE_CODEC_HTTP_CREDENTIAL_NAME_H

#include "core/base/str.h"

/* Ignores case and punctuation: X-Api-Key, X_API_KEY and apiKey all match. */
bool credential_name_matches(struct str name);

/* The display rule of resources, logs, traces and imports. It is wider, because a false match
 * changes no request. js/tool/hidden_values.ts is its twin; both run tests/vectors/hidden_values.json. */
bool credential_name_is_hidden(struct str name);

/* Also hides a value such as "Bearer x" under another name. */
bool credential_name_hides(struct str name, struct str value);

/* Returns true if the text has a password hash, or is a URL with a user, a password or a query
 * parameter of a hidden name. */
bool credential_name_in_text(struct str text);

#endif
