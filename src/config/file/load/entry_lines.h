/* Entry lines: where the server's file has each entry and its fields, and which site
 * expands into it. They are kept in the configuration's origins. */
#ifndef CONFIG_FILE_LOAD_ENTRY_LINES_H
#define CONFIG_FILE_LOAD_ENTRY_LINES_H

#include "config/file/report.h"

#define ENTRY_LINES_INITIAL "proxy.init_resources."

/* Adds the lines of lists to *origins, which may be NULL. root is "" or ENTRY_LINES_INITIAL. The
 * top-level lists include the expansion of sites, the file's value of that key or NULL. */
void entry_lines_add(json_t **origins, const char *root, json_t *lists, const json_t *sites,
                     const struct report *r);

/* Makes that do nothing in this process. An offline gateway has no use for the lines. */
void entry_lines_disable(void);

/* Returns a new {"line": N, "site": KEY, "fields": ...} for an entry, or NULL. list includes
 * its root. */
json_t *entry_lines_get(const json_t *origins, const char *list, size_t index)
    __attribute__((warn_unused_result));

/* Returns the line of a field such as "urls" or "policies.cors", or else that of the entry. Returns
 * 0 if lines is NULL. */
int entry_lines_of(const json_t *lines, struct str field);

#endif
