/* Internal to json/. */
#ifndef CORE_CODEC_JSON_JSON_INTERNAL_H
#define CORE_CODEC_JSON_JSON_INTERNAL_H

#include <jansson.h>

#include "core/base/str.h"
#include "core/codec/text_fault.h"

/* Like json_text_parse(), with the position of an error as data. */
json_t *json_text_parse_located(struct str text, struct text_fault *f)
    __attribute__((warn_unused_result));

#endif
