/* Named environment: the option --env, which applies to the whole process. It selects the file
 * .env.NAME, or the environment of a wrangler file. */
#ifndef PROGRAMS_CLI_CLIENT_ENVIRONMENT_H
#define PROGRAMS_CLI_CLIENT_ENVIRONMENT_H

#include <stdbool.h>

#define ENVIRONMENT_OPTION                                                                         \
    {                                                                                              \
        "--env", NULL, "NAME",                                                                     \
            "read variables and DGATE_ADMIN_API from .env.NAME; for a wrangler file, its "         \
            "environment (default: $CLOUDFLARE_ENV)"                                               \
    }

/* Borrows name. An empty one is the top level of a wrangler file, and otherwise an error. */
void environment_set(const char *name);

/* Returns the name, or NULL. */
const char *environment_name(void);

/* Selects the file beside path, or in that folder. NULL is the working directory. Only the first
 * call has an effect. */
void environment_select(const char *path);

/* Notes that a wrangler file has got the name, so that no file is needed. */
void environment_note_wrangler(void);

/* Reports an error and returns false if the selected file is needed, but cannot be read. */
bool environment_check(void) __attribute__((warn_unused_result));

/* Returns the DGATE_ADMIN_API of the selected file, or NULL. */
const char *environment_admin_api(void);

/* For plan --from: another checkout has its own file, if it has one at all. */
void environment_prefer(const char *path);

#endif
