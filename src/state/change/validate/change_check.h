/* Referential checks: validates a request's references, duplicates and deletions against the rest
 * of the state. Internal to change/. */
#ifndef STATE_CHANGE_VALIDATE_CHANGE_CHECK_H
#define STATE_CHANGE_VALIDATE_CHANGE_CHECK_H

#include "state/change/change_request.h"
#include "state/change/validate/change_view.h"

struct validation_cache;

/* Adds all errors of the n parts to result's problems, and legal but ineffective settings to its
 * warnings. If the only part is a DELETE, sets result's error instead (NOT_FOUND or CONFLICT). */
void change_check_run(struct change_view *v, struct validation_cache *facts,
                      struct change_part *parts, size_t n, struct change_result *result);

/* Adds a problem at "path.field", or at whichever of the two is not empty. */
void change_check_problem(struct model_problems *problems, const char *path, const char *field,
                          const char *fmt, ...) __attribute__((format(printf, 4, 5)));

/* Like change_check_problem(), with a code other than MODEL_PROBLEM_INVALID_VALUE. */
#define CHANGE_CHECK_PROBLEM_AS(problems, code, ...)                                               \
    (change_check_problem((problems), __VA_ARGS__), model_problems_set_code((problems), (code)))

#endif
