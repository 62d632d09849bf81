/* Resource schemas: generates JSON Schema (draft 2020-12) from the field tables. */
#ifndef MODEL_OPERATIONS_MODEL_SCHEMA_H
#define MODEL_OPERATIONS_MODEL_SCHEMA_H

#include "model/model.h"

enum model_schema_use {
    MODEL_SCHEMA_INPUT,  /* API requests */
    MODEL_SCHEMA_OUTPUT, /* API responses */
    /* an entry of init_resources: allows other spellings, and "${...}" for any value */
    MODEL_SCHEMA_CONFIG,
};

/* Returns a new object schema. */
json_t *model_schema(enum model_kind kind, enum model_schema_use use)
    __attribute__((warn_unused_result));

/* Returns a new schema that matches schema or a string with a variable. Takes ownership of
 * schema. */
json_t *model_schema_or_variable(json_t *schema) __attribute__((warn_unused_result));

#endif
