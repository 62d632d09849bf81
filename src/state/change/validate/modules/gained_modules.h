/* Gained modules: those that run around a route's own response. UNTIL 0.4: 0.3.0 skips most of them,
 * so they must not pass a live upgrade unseen. */
#ifndef STATE_CHANGE_VALIDATE_MODULES_GAINED_MODULES_H
#define STATE_CHANGE_VALIDATE_MODULES_GAINED_MODULES_H

#include <stdbool.h>

struct store;

/* Logs an error for each stored route whose response gains a module, or whose guard an import
 * turns off. Returns false if there is one. */
bool gained_modules_check_upgrade(struct store *store) __attribute__((warn_unused_result));

#endif
