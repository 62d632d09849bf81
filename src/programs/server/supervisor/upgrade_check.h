/* Upgrade check: runs the new binary to verify that it can take over, before it replaces this
 * one. */
#ifndef PROGRAMS_SERVER_SUPERVISOR_UPGRADE_CHECK_H
#define PROGRAMS_SERVER_SUPERVISOR_UPGRADE_CHECK_H

#include <stddef.h>

#include "core/base/err.h"

struct launch;
struct loop;
struct upgrade_check;

enum { UPGRADE_CHECK_VERSION_MAX = 64 };

/* Returns the absolute path by which this binary was started, or NULL if it is not found. Symlinks
 * are not resolved, so a replacement at that path is picked up. The caller frees the result. */
char *upgrade_check_find_program(const char *argv0);

/* version (of the new binary) is valid only during the call. e is NULL if it can take over. */
typedef void (*upgrade_check_fn)(void *user, const char *version, const struct err *e);

/* Runs program with --upgrade-version (10 s limit, see core/io/work_limit.h), then with --check (60
 * s limit) and -c config unless that is NULL. Logs its output on failure. done is called
 * asynchronously. */
struct upgrade_check *upgrade_check_start(struct loop *l, const char *program, const char *config,
                                          upgrade_check_fn done, void *user);

/* Also checks that the program can read the store (programs/server/supervisor/store_compat.h). Call
 * right after upgrade_check_start(). l is borrowed. */
void upgrade_check_store(struct upgrade_check *c, const struct launch *l);

/* Cancels the check without calling done. c may be NULL. */
void upgrade_check_cancel(struct upgrade_check *c);

/* Prints the output of --upgrade-version: the readable handover formats
 * (programs/server/supervisor/handover.h) and the version, then a line with the newest readable
 * store format. The last line is for the operator: a server that is rejected logs the output. */
void upgrade_check_print_version(void);

#endif
