/* Import trial: runs the server's check on an importer's output. */
#ifndef CONFIG_FILE_IMPORT_TRIAL_H
#define CONFIG_FILE_IMPORT_TRIAL_H

#include "core/base/buf.h"
#include "core/base/err.h"

/* Returns ERR_INVALID if the server rejects the file, and appends its messages to log. Returns
 * another error if the check cannot run. */
enum err_code import_trial_run(struct str file, struct buf *log, struct err *e)
    __attribute__((warn_unused_result));

#endif
