/* Development mode: the server of "dgate dev". Whatever its file says, it is a single node
 * with its own data, orders no certificates, exports nothing, and ends with its owner. */
#ifndef PROGRAMS_SERVER_SUPERVISOR_DEV_MODE_H
#define PROGRAMS_SERVER_SUPERVISOR_DEV_MODE_H

#include <limits.h>
#include <sys/types.h>

#include "process/launch.h"

/* Turns the mode on. text is "PID,PORT,TLS_PORT,ADMIN_PORT,HOST", where a port may be "auto", and
 * then perhaps ",fresh". Returns false if it is malformed, if PID is not the parent process,
 * or if HOST is not loopback and the environment has no admin key. */
bool dev_mode_enter(const char *text) __attribute__((warn_unused_result));

/* Returns the process ID of "dgate dev", or 0 if the mode is off. */
pid_t dev_mode_owner(void);

/* Overrides the settings of a loaded file, if the mode is on. */
void dev_mode_apply(struct config *c);

/* Writes the user's state directory, which it creates. Returns a descriptor that locks it until it is
 * closed, or -1 if the mode is off or there can be no such directory. */
int dev_mode_lock_state(char dir[PATH_MAX]) __attribute__((warn_unused_result));

/* Completes the result of the start (config/file/reload/reload_result.h), if the mode is on. */
void dev_mode_announce(const struct launch *l);

#endif
