/* Trial load of modules: rejects a new source whose top-level code cannot run. The trial follows
 * compilation; whether its failure rejects the change depends on the stored state. Internal to
 * change/. */
#ifndef STATE_CHANGE_VALIDATE_MODULES_CHANGE_TRIAL_H
#define STATE_CHANGE_VALIDATE_MODULES_CHANGE_TRIAL_H

#include "state/change/validate/change_view.h"

/* Stores the result of change_host.try_load in the module's part. An unusable export goes into the
 * compiled form, where change_chain.h finds it. */
void change_trial_record(struct change_part *part, const json_t *problems, const struct err *error);

/* Adds a problem for each module that failed its trial. It is a warning if the source is unchanged or
 * was stored. Both have the code MODEL_PROBLEM_COMPILE_ERROR. */
void change_trial_check(struct change_view *v, const struct change_part *parts, size_t n,
                        struct change_result *result);

#endif
