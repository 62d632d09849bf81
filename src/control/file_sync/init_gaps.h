/* File gaps: logs the guard gaps (state/change/gaps/guard_gaps.h) of the resources in the
 * configuration file, with their lines. It reads them from the store, so that each start and check
 * warns, also if it writes nothing. */
#ifndef CONTROL_FILE_SYNC_INIT_GAPS_H
#define CONTROL_FILE_SYNC_INIT_GAPS_H

struct config;
struct store;

/* Call it after the resources were applied. */
void init_gaps_log(struct store *store, const struct config *config);

#endif
