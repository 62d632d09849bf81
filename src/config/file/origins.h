/* Origins: where the file has what the short form (config/file/sites/sites.h) expands into. They
 * are a JSON object from a path in the expansion, such as "routes[3].policies.cors", to a place in
 * the file.
 * Paths are compared without case and underscores, because keys have several spellings. */
#ifndef CONFIG_FILE_ORIGINS_H
#define CONFIG_FILE_ORIGINS_H

#include <jansson.h>

#include "core/base/str.h"

void origins_add(json_t *origins, const char *path, const char *place);

/* If path or a beginning of it has an origin, returns path with the longest such part replaced by
 * its place; otherwise NULL. origins may be NULL. The caller frees the result. */
char *origins_translate(const json_t *origins, struct str path) __attribute__((warn_unused_result));

/* The same, with the line of that place. It is 0 unless packed origins have it. */
char *origins_locate(const json_t *origins, struct str path, int *line)
    __attribute__((warn_unused_result));

/* If a route has the field at path from its site or a wider path, writes " (inherited by PLACE)".
 * Otherwise it writes "". */
enum { ORIGINS_HEIR_SIZE = 512 };
const char *origins_heir(const json_t *origins, const char *path, char out[ORIGINS_HEIR_SIZE]);

/* Adds origins and their lines to packed, in a compact form. line_of returns 0 if the line is
 * unknown. */
typedef int (*origins_line_fn)(const void *user, const char *place);
void origins_pack(json_t *packed, json_t *origins, origins_line_fn line_of, const void *user);

/* Adds the origins of one file to all, for resources that are appended to the lists in before. */
void origins_append(json_t *all, json_t *origins, const json_t *before);

/* Records the line of a route, such as "dgate.yaml:9". ns is empty if the file names none. */
void origins_add_route(json_t *origins, struct str ns, struct str name, struct str line);

/* Writes the lines of routes, [{namespace, name}]: "dgate.yaml:9 and dgate.yaml:5: ", or "". */
enum { ORIGINS_LINES_SIZE = 1024 };
const char *origins_lines(const json_t *origins, const json_t *routes,
                          char out[ORIGINS_LINES_SIZE]);

#endif
