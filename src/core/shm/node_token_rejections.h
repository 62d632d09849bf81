/* Token rejections: routes whose service rejects fresh OAuth tokens. js/modules/lib/oauth.ts logs
 * that once a minute, in a line that begins with "token_rejected: ". `dgate doctor` reads the
 * last one. They live in node_failures.h. */
#ifndef CORE_SHM_NODE_TOKEN_REJECTIONS_H
#define CORE_SHM_NODE_TOKEN_REJECTIONS_H

#include "core/shm/node_failures.h"

struct node_segment;

/* Records a module's log line if it is such a report. */
void node_token_rejections_note(struct node_segment *s, struct str ns, struct str route,
                                struct str line);

/* Returns the route's recent report, which points into text, or an empty string. */
struct str node_token_rejections_get(struct node_segment *s, struct str ns, struct str route,
                                     char text[NODE_FAILURES_TEXT_MAX]);

#endif
