#include "config/file/load/used_variables.h"

#include <stdlib.h>

#include "config/file/env_file.h"
#include "core/codec/json/json_access.h"

static json_t *used;

const char *used_variables_read(const char *name)
{
    const char *value = getenv(name);
    if (value == NULL)
        return NULL;
    if (used == NULL)
        used = json_object();
    json_put_str(used, name, str_of(value));
    return value;
}

void used_variables_add(json_t *variables)
{
    (void)json_object_update(variables, used);
    (void)json_object_update(variables, env_file_used());
}
