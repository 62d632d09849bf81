/* Start check: what a configuration needs of the machine, for check and reload. It changes nothing.
 * A server may be running with the same file, and as another user, so
 * ports that are in use and missing permissions are not errors. */
#ifndef PROGRAMS_SERVER_START_CHECK_H
#define PROGRAMS_SERVER_START_CHECK_H

#include "config/file/config.h"

/* Covers what new workers need: JavaScriptCore, the sandbox and the buffer directory. */
enum err_code start_check_processes(const struct config *c, struct err *e)
    __attribute__((warn_unused_result));

/* Also covers the listeners, the storage directory and the cluster. */
enum err_code start_check_run(const struct config *c, struct err *e)
    __attribute__((warn_unused_result));

#endif
