/* Initial resources (proxy.init_resources): the resource lists in a configuration file. */
#ifndef CONFIG_RESOURCES_H
#define CONFIG_RESOURCES_H

#include "config/config.h"
#include "config/report.h"

enum { RESOURCES_LIST_MAX = 10000 }; /* entries per list */

/* Reads the files that entries refer to (relative to dir), validates each entry and rejects
 * duplicates. Returns the lists for struct config, or JSON null. Problems go to r. default_ns is as
 * in model_decode(). */
json_t *resources_load(json_t *lists, const char *dir, const char *default_ns, struct report *r);

/* Returns the certificate files that lists refer to, as struct config holds them. */
json_t *resources_certificate_files(const json_t *lists, const char *dir);

#endif
