/* Configuration JSON Schema, for editors. Generated from the key and field tables. */
#ifndef CONFIG_FILE_SCHEMA_CONFIG_SCHEMA_H
#define CONFIG_FILE_SCHEMA_CONFIG_SCHEMA_H

#include <jansson.h>

/* Draft 2020-12, for dgate-server --schema and the admin API. Returns a new reference. */
json_t *config_schema_for_server(void) __attribute__((warn_unused_result));

/* The same schema declared as draft-07, for dgate schema. */
json_t *config_schema_for_cli(void) __attribute__((warn_unused_result));

#endif
