/* Configuration check (--check): applies proxy.init_resources to a copy of the state as a dry
 * run. */
#ifndef PROGRAMS_SERVER_COMMANDS_CONFIG_CHECK_H
#define PROGRAMS_SERVER_COMMANDS_CONFIG_CHECK_H

#include "config/file/config.h"

/* Compiles and validates the resources as the control process would, without changing anything.
 * Logs all problems. Returns false if the server would not start. An unreadable state causes a
 * warning and is treated as empty.
 * Sets *has_broken_module if a stored module cannot load, which does not stop a start. */
bool config_check_run(struct config *c, bool *has_broken_module);

#endif
