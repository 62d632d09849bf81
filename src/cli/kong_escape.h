/* Escaping of imported values, so that "apply" does not expand environment variables in them. */
#ifndef CLI_KONG_ESCAPE_H
#define CLI_KONG_ESCAPE_H

#include <jansson.h>

/* Writes each "${" in the strings of lists as "$${". No value may occur twice in lists. */
void kong_escape_variables(json_t *lists);

#endif
