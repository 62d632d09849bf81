/* YAML scalar type resolution (YAML 1.2 core schema, section 10.3.2). Private to yaml.c. */
#ifndef CORE_CODEC_YAML_YAML_SCALAR_H
#define CORE_CODEC_YAML_YAML_SCALAR_H

#include <jansson.h>

#include "core/base/str.h"

/* Resolves a plain scalar. Returns a new reference, or NULL with *problem set. */
json_t *yaml_scalar_plain(struct str text, const char **problem)
    __attribute__((warn_unused_result));

/* Creates a string value. Returns NULL with *problem set if text contains a NUL. */
json_t *yaml_scalar_string(struct str text, const char **problem)
    __attribute__((warn_unused_result));

#endif
