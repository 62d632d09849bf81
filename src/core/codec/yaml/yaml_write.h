/* YAML serializer for jansson values. The output round-trips through yaml_parse() and other YAML
 * 1.1 and 1.2 parsers. */
#ifndef CORE_CODEC_YAML_YAML_WRITE_H
#define CORE_CODEC_YAML_YAML_WRITE_H

#include <jansson.h>

#include "core/base/buf.h"

/* Appends value as a block-style document, with keys in insertion order and multi-line strings as
 * literal blocks. Escapes control characters. Returns false if b is full, and may leave partial
 * output. */
bool yaml_write(struct buf *b, const json_t *value) __attribute__((warn_unused_result));

#endif
