/* Passed headers: the gaps in which an upstream gets a client's header that it may trust. Each is a
 * check of state/change/gaps/gap_check.h. */
#ifndef STATE_CHANGE_GAPS_PASSED_HEADERS_H
#define STATE_CHANGE_GAPS_PASSED_HEADERS_H

#include "state/change/gaps/gap_check.h"

/* The route passes an identity header that its namespace or another route sets. */
bool passed_headers_identity(struct gap_check *c);

#endif
