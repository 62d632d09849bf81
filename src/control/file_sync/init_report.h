/* File report: logs the problems and notes of an attempt, with the lines that the user wrote, and adds
 * them to the result of a reload. Private to this folder. */
#ifndef CONTROL_FILE_SYNC_INIT_REPORT_H
#define CONTROL_FILE_SYNC_INIT_REPORT_H

#include "control/file_sync/init_attempt.h"

/* The paths of the problems are those of the attempt's items. */
void init_report_problems(const struct config *config, const struct model_problems *problems);

/* Makes e, the error of a change with those problems, name the line of the first one. */
void init_report_summarize(const struct config *config, const struct model_problems *problems,
                           struct err *e);

/* Reports what the attempt has deleted, removed or restored, and what still differs from the file. */
void init_report_notes(const struct init_attempt *a);

#endif
