/* Key names in a configuration file: alternative spellings and unknown keys. */
#ifndef CONFIG_FILE_KEYS_KEY_NAMES_H
#define CONFIG_FILE_KEYS_KEY_NAMES_H

#include <jansson.h>

#include "config/file/report.h"

/* Renames camelCase keys and aliases in tree to their canonical names, and reports unknown keys: as
 * problems if a guard would be lost, else as warnings. Only for files that people write: a
 * serialized configuration may come from a version with more keys. A tree that is not a map is left
 * unchanged. */
void key_names_normalize(json_t *tree, struct report *r);

/* Renames a camelCase spelling of path's last segment in map to that segment. */
void key_names_normalize_one(json_t *map, const char *path, struct report *r);

/* Joins "proxy" and "port" to "proxy.port". Truncates and returns false if the result is too
 * long. */
enum { KEY_NAMES_PATH_SIZE = 1024 };
bool key_names_join(char out[KEY_NAMES_PATH_SIZE], const char *map, struct str name);

/* Returns true if name is a top-level key of the server's settings. */
bool key_names_is_setting(const char *name);

/* Returns true for a key that DGate ignores, such as one for YAML anchors. */
bool key_names_is_extension(struct str name);

/* Rejects an unknown top-level key. Beside sites, it may be a guard that has lost its indentation. */
void key_names_report_stray(const char *name, struct report *r);

#endif
