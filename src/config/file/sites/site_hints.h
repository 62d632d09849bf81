/* Site hints: add the line to write to errors about unknown keys and wrong values. The line has the
 * user's values (config/file/sites/site_values.h), or the hint says that it does not. */
#ifndef CONFIG_FILE_SITES_SITE_HINTS_H
#define CONFIG_FILE_SITES_SITE_HINTS_H

#include "config/file/report.h"

/* Reports a key that a site or path cannot have. instead says what replaces a field that the
 * expansion sets, or is NULL. */
void site_hints_report_unknown(const char *key, const char *instead, const char *place,
                               struct report *r);

/* Adds the hints to a complete report. file has the top-level keys as written, or is NULL. */
void site_hints_add(json_t *file, struct report *r);

#endif
