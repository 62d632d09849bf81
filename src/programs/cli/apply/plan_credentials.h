/* Plan credentials: keeps secret variables out of what the CLI prints, because that ends up in CI
 * logs. The server hides the hidden fields of a plan (config/model/operations/hidden_fields.h). */
#ifndef PROGRAMS_CLI_APPLY_PLAN_CREDENTIALS_H
#define PROGRAMS_CLI_APPLY_PLAN_CREDENTIALS_H

#include <jansson.h>

/* Hides what the server cannot: variables in documents, and all of them while a node is too old for
 * marks. variables is {name: value} of what the files substituted, or NULL. */
void plan_credentials_hide(json_t *plan, json_t *variables);

/* Overwrites the secret variables in a message about a file. */
void plan_credentials_mask(char *message, json_t *variables);

#endif
