/* MIME types of static files, by extension. */
#ifndef PROXY_POLICIES_STATIC_STATIC_TYPES_H
#define PROXY_POLICIES_STATIC_STATIC_TYPES_H

#include <jansson.h>

#include "core/base/str.h"

/* Returns the type of a path, or empty if its extension is unknown. custom is the policy's types
 * field and may be NULL. The result is static or borrowed from it. */
struct str static_types_find(json_t *custom, struct str path);

bool static_types_is_html(struct str type);

/* Returns one bit for the extension of a PHP script, or 0 for another path. */
unsigned static_types_script(struct str path);

/* Returns the bits of the extensions that custom lists. */
unsigned static_types_published_scripts(json_t *custom);

#endif
