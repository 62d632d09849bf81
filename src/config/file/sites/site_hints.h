/* Site hints: add the line to write to errors about unknown keys and wrong values. A hint keeps
 * a duration or a size. It quotes no other value of the file, which may be a password. */
#ifndef CONFIG_FILE_SITES_SITE_HINTS_H
#define CONFIG_FILE_SITES_SITE_HINTS_H

#include "config/file/report.h"

/* Reports a key that a site or path cannot have. instead says what replaces a field that the
 * expansion sets, or is NULL. */
void site_hints_report_unknown(const char *key, const char *instead, const char *place,
                               struct report *r);

/* Adds the hints to a complete report. sites is that key of the file, or NULL. */
void site_hints_add(json_t *sites, struct report *r);

#endif
