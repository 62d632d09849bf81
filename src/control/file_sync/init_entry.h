/* File entry: decides whether one entry of the server's file is written, restored or left alone
 * (docs/internals/design/configuration.md). */
#ifndef CONTROL_FILE_SYNC_INIT_ENTRY_H
#define CONTROL_FILE_SYNC_INIT_ENTRY_H

#include "config/model/model.h"

struct init_attempt;

/* Adds the entry's writes, records and problems to a. path names the entry in messages. late_tag
 * is from init_sites_late_tag(). */
void init_entry_add(struct init_attempt *a, enum model_kind kind, json_t *entry, const char *path,
                    bool is_top_level, const char *late_tag);

#endif
