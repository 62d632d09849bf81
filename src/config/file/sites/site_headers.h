/* Site headers: the short form of the headers of sites and paths. */
#ifndef CONFIG_FILE_SITES_SITE_HEADERS_H
#define CONFIG_FILE_SITES_SITE_HEADERS_H

#include "config/file/sites/site_output.h"

/* Completes a section that site_short_expand() has made of given: false removes a header, and {secret.NAME}
 * makes a secret one. */
void site_headers_read(json_t *headers, json_t *given, const char *place, struct report *r);

/* Records the place of each header that the section sets. */
void site_headers_origins(const struct site_output_entry *route,
                          const struct site_block_setting *s);

#endif
