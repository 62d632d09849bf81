/* Recoveries: when an upstream last responded after it had failed. Services have their own health
 * records, so this tells one without traffic that its connection errors are over. */
#ifndef CORE_SHM_NODE_RECOVERIES_H
#define CORE_SHM_NODE_RECOVERIES_H

#include "core/base/str.h"

struct node_segment;

/* Returns the part of an upstream URL that names the server. */
struct str node_recoveries_origin(struct str url);

void node_recoveries_add(struct node_segment *s, struct str url);

/* Returns true if the URL's server recovered at or after that Unix time. */
bool node_recoveries_since(struct node_segment *s, struct str url, int64_t time_ms);

#endif
