/* Environment types: writes the names that a configuration declares into the project's types. */
#ifndef PROGRAMS_CLI_LOCAL_ENV_TYPES_H
#define PROGRAMS_CLI_LOCAL_ENV_TYPES_H

#include <jansson.h>

/* Returns a new set with the names of the file's secrets and of its proxy.module_env; or NULL if each
 * secret has a value, because the server may then have others. */
json_t *env_types_names(const json_t *secrets, json_t *module_env)
    __attribute__((warn_unused_result));

/* Writes them for the project of that configuration file, if it has a tsconfig.json. With names NULL,
 * removes them. A failure is a warning. */
void env_types_write(const char *config, json_t *names);

#endif
