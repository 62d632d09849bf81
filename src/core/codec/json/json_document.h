/* JSON document parser for hand-written files. Like yaml_parse(), it records the line of each value
 * and lets a callback replace strings. */
#ifndef CORE_CODEC_JSON_JSON_DOCUMENT_H
#define CORE_CODEC_JSON_JSON_DOCUMENT_H

#include <jansson.h>

#include "core/codec/json/value_lines.h"

/* Parses one value like json_text_parse(). Calls on_scalar, which may be NULL, for every string
 * value; a replacement stays a string. For lines, see yaml_parse(). */
json_t *json_document_parse(struct str text, value_scalar_fn on_scalar, void *user,
                            struct value_lines **lines, struct err *e)
    __attribute__((warn_unused_result));

#endif
