/* Change compilation: the checks that need no stored state. Compiles modules, starts trial loads,
 * and checks the schemas of policies and the sizes of documents and schemas. Internal to change/. */
#ifndef STATE_CHANGE_VALIDATE_MODULES_CHANGE_COMPILE_H
#define STATE_CHANGE_VALIDATE_MODULES_CHANGE_COMPILE_H

#include "core/base/buf.h"
#include "state/change/validate/change_parts.h"
#include "state/change/validate/modules/change_twins.h"
#include "state/change/validate/modules/planned_modules.h"

/* Compiles one part at a time. The caller sets all members except the last four. */
struct change_compile {
    const struct change_host *host;
    const struct change_options *options;
    const struct change_parts *parts;
    bool is_restore;
    bool is_dry_run;
    struct planned_modules *planned;
    struct change_result *result; /* gets problems, or an error if no compiler is available */
    void (*done)(void *user);     /* may be called from within change_compile_run() */
    void *user;
    size_t at;        /* index of the current part */
    bool has_planned; /* it has added to planned */
    struct buf source;
    struct change_twins twins;
};

void change_compile_run(struct change_compile *c);

/* Call when the compiler makes no more callbacks. */
void change_compile_finish(struct change_compile *c);

#endif
