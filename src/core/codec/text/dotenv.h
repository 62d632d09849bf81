/* Dotenv parser: the lines NAME=VALUE of a .env file. */
#ifndef CORE_CODEC_TEXT_DOTENV_H
#define CORE_CODEC_TEXT_DOTENV_H

#include <jansson.h>

#include "core/base/str.h"

/* Returns a new object of strings. As the npm package dotenv does, it skips other lines, and
 * expands no variables. */
json_t *dotenv_parse(struct str text) __attribute__((warn_unused_result));

#endif
