/* Format floor: the store format below which a store never falls once this program has changed it.
 *
 * Resources do not state formats up to the floor. So a release that reads less must reject the whole
 * store: it would drop the resources that it cannot decode, and with them their guards.
 *
 * The floor is stored as the need of a resource that does not exist, so that every release which
 * reads it keeps it. That record is in META: it takes no revision, and no digest covers it. */
#ifndef STATE_COMMIT_FORMAT_FLOOR_H
#define STATE_COMMIT_FORMAT_FLOOR_H

#include "state/store/store.h"

enum { FORMAT_FLOOR = 16 };

bool format_floor_is_recorded(struct store_write *w);
bool format_floor_is_in(struct store_read *r);

/* Records the floor if it is missing, and raises the store's format to it. */
enum err_code format_floor_record(struct store_write *w, struct err *e)
    __attribute__((warn_unused_result));

#endif
