/* Git checkout: a temporary copy of the repository at a revision, for "dgate plan --from". The
 * repository, its index and its working tree do not change. */
#ifndef PROGRAMS_CLI_APPLY_GIT_CHECKOUT_H
#define PROGRAMS_CLI_APPLY_GIT_CHECKOUT_H

#include <stdbool.h>

/* Zeroed, it has no copy. */
struct git_checkout {
    char *folder;
    char *file; /* the path of the file in the copy */
};

/* Copies the repository that has file. Returns false after it has reported an error. Finish *c in
 * either case. */
bool git_checkout_init(struct git_checkout *c, const char *revision, const char *file)
    __attribute__((warn_unused_result));

/* Removes the copy. */
void git_checkout_finish(struct git_checkout *c);

#endif
