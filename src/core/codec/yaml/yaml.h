/* YAML parser. Produces jansson values, so that JSON and YAML share all later processing, and
 * records the line of each key. */
#ifndef CORE_CODEC_YAML_YAML_H
#define CORE_CODEC_YAML_YAML_H

#include <jansson.h>

#include "core/base/err.h"
#include "core/codec/json/value_lines.h"
#include "core/codec/text_fault.h"

enum { YAML_NODES_MAX = 100000 };

/* Parses one YAML 1.1 document, after an optional byte-order mark. on_scalar may be NULL.
 *
 * Plain scalars follow the YAML 1.2 core schema: null, bool, int, float, otherwise string. A number
 * that neither int64 nor a finite double can hold is an error, and so is one that would lose digits. A replaced plain scalar is resolved
 * in the same way, but never becomes a map or list. Quoted and block scalars are always strings.
 *
 * Supports anchors, aliases and merge keys (a map or a list of maps), within YAML_NODES_MAX and 64
 * levels. Keys are strings. Rejects non-scalar keys, duplicate keys, multiple documents, NUL
 * characters, unknown tags and more than 32 %TAG directives.
 *
 * Returns a new reference (JSON null for an empty document), or NULL with e set ("line 3: ..."). On
 * success, sets *lines unless lines is NULL; free it with value_lines_destroy(). */
json_t *yaml_parse(struct str text, value_scalar_fn on_scalar, void *user,
                   struct value_lines **lines, struct err *e) __attribute__((warn_unused_result));

/* The same, with the error as data. */
json_t *yaml_parse_located(struct str text, value_scalar_fn on_scalar, void *user,
                           struct value_lines **lines, struct text_fault *fault)
    __attribute__((warn_unused_result));

/* Like yaml_parse() for a local file, with one more node for every 4 bytes of text. */
json_t *yaml_parse_large_exact(struct str text, struct err *e) __attribute__((warn_unused_result));

/* The same for the file of another program: a long fraction is rounded. */
json_t *yaml_parse_large(struct str text, struct err *e) __attribute__((warn_unused_result));

/* The same for a file of several documents, such as Kubernetes manifests. Returns an array. */
json_t *yaml_parse_documents(struct str text, struct err *e) __attribute__((warn_unused_result));

/* Returns true if text has the structure of a JSON object. The JSON parser reads it faster, and accepts tabs
 * and deeper documents. Use it where no extension or Content-Type names JSON: all else is YAML. */
bool yaml_is_json(struct str text);

/* Returns an upper estimate of the memory for the result of yaml_parse() without on_scalar. */
size_t yaml_memory_bound(struct str text);

#endif
