/* Drift: the differences between the top-level entries of the server's file and the store that the
 * file does not undo. They are logged, and reported as a job failure until the next reload. */
#ifndef CONTROL_FILE_SYNC_INIT_DRIFT_H
#define CONTROL_FILE_SYNC_INIT_DRIFT_H

#include "control/file_sync/init_missing.h"
#include "state/change/change_request.h"

/* One attempt to apply a file. */
struct init_drift {
    json_t *rejected; /* entry's path -> why it cannot be restored; outlives the attempt */
    json_t *restored; /* the paths of the entries that this attempt restores */
    struct model_problems found;
};

void init_drift_finish(struct init_drift *d);

/* Returns why the entry at path cannot be restored, or NULL. */
const char *init_drift_rejection(const struct init_drift *d, const char *path);

void init_drift_add_restored(struct init_drift *d, const char *path);

/* Rejects the restored entries that problems name. If there is none and why is not NULL, rejects
 * all of them. Returns true if it rejected one, so that another attempt may succeed. */
bool init_drift_reject(struct init_drift *d, const struct model_problems *problems,
                       const char *why);

/* Adds the resources that the file of another node owns and this one lacks. */
void init_drift_find_unlisted(struct init_drift *d, const struct init_missing *file,
                              struct store_read *read);

void init_drift_report(const struct init_drift *d);

/* Reports the differences that a restore has left. init_drift_report() replaces that report. */
void init_drift_report_restored(const struct init_drift *d);
bool init_drift_has_restored(void);

/* Reports the leftovers of state/change/apply/change_writer.h. They do not fail a reload. */
void init_drift_report_leftovers(const struct model_problems *leftovers);

#endif
