/* Redirects of stored sites. A site's routes are stored, but its redirect to HTTPS is a setting. So
 * a file without top-level entries, which deletes nothing, would serve the site in plain text. */
#ifndef CONTROL_FILE_SYNC_INIT_REDIRECTS_H
#define CONTROL_FILE_SYNC_INIT_REDIRECTS_H

#include "config/file/config.h"
#include "state/change/apply/change_writer.h"

#define INIT_REDIRECTS_PREFIX STR("init\0redirects\0")

/* Appends the META key under which a writer's redirected hosts are recorded, and their value. */
bool init_redirects_record(const struct config *c, struct str slot, struct buf *key,
                           struct buf *value) __attribute__((warn_unused_result));

/* Adds a problem if c lacks a redirect of the recorded value while w still owns a route. */
void init_redirects_check(const struct config *c, const struct change_writer *w,
                          struct str recorded, struct model_problems *problems);

#endif
