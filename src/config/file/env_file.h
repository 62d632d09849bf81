/* Environment file: the .env beside a configuration file. Local commands take from it the variables
 * whose absence would be an error. The file of a named environment replaces it in all commands, and
 * overrides defaults too. */
#ifndef CONFIG_FILE_ENV_FILE_H
#define CONFIG_FILE_ENV_FILE_H

#include "config/file/report.h"
#include "core/base/file.h"

/* Lets this process and its children read such files. */
void env_file_enable(void);

/* Likewise, and also takes the values of declared secrets from them. */
void env_file_enable_secrets(void);

/* Makes this process and its children read the file of a named environment. path is absolute. */
void env_file_select(const char *path);
bool env_file_is_named(void);

/* Returns the name of that environment, or an empty string. */
struct str env_file_name(void);

/* Returns a new object with the variables of a file, or NULL. */
json_t *env_file_read(const char *path, struct err *e) __attribute__((warn_unused_result));

/* Returns the value of a declared secret like env_file_lookup(), or NULL. */
const char *env_file_secret(struct report *r, const char *name);

/* Writes the path for a configuration file. Returns false if it is too long. */
bool env_file_path(const char *config, char out[PATH_MAX]) __attribute__((warn_unused_result));

/* Makes the next lookup read the file again. */
void env_file_reset(void);

/* Returns a variable for r->file, borrowed until the reset, or NULL. */
const char *env_file_lookup(struct report *r, const char *name);

/* Returns {name: value} for the variables found since the reset; borrowed, or NULL. */
json_t *env_file_used(void);

#endif
