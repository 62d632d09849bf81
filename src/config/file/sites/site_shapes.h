/* Site shapes: recognizes what users write in place of a site or a path, and gives the line to
 * write. Each report function returns true if it has reported a problem. */
#ifndef CONFIG_FILE_SITES_SITE_SHAPES_H
#define CONFIG_FILE_SITES_SITE_SHAPES_H

#include "config/file/report.h"
#include "core/codec/text_fault.h"

/* Appends an example to the YAML error of a file, if its text has sites. */
void site_shapes_explain_yaml(struct str text, struct text_fault *f);

/* A setting that stands beside the hosts. */
bool site_shapes_report_setting(const char *key, const json_t *value, const char *place,
                                struct report *r);

/* A status or a list of settings as the value of a site or path. */
bool site_shapes_report_value(const json_t *value, const char *place, struct report *r);

/* A glob by extension. key must not be a valid pattern. */
bool site_shapes_report_glob(const char *key, const char *place, struct report *r);

#endif
