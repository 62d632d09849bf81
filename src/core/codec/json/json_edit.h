/* JSON editor: writes an indexed text with the changes of a plan, and copies what stays in runs.
 * Objects and arrays that a path passes through lose their whitespace. Everything else keeps its
 * bytes. It can pause between members, and several editors may share a plan. */
#ifndef CORE_CODEC_JSON_JSON_EDIT_H
#define CORE_CODEC_JSON_JSON_EDIT_H

#include "core/base/buf.h"
#include "core/codec/json/json_plan.h"

enum {
    JSON_EDIT_DEPTH_MAX = 32,   /* containers below the root that a path passes through */
    JSON_EDIT_NAMED_MAX = 1000, /* members of one object that paths name */
};

struct json_edit;

/* The plan must be valid during each call except json_edit_destroy(), which accepts NULL. */
struct json_edit *json_edit_create(struct json_plan *plan);
void json_edit_destroy(struct json_edit *e);

/* Begins to append the edited text of a complete index to out. */
void json_edit_begin(struct json_edit *e, const struct json_index *x, struct buf *out);

/* Handles about that many more members and elements. Call it again only after JSON_INDEX_PAUSED.
 * JSON_INDEX_TOO_LARGE means that out is full. */
enum json_index_status json_edit_advance(struct json_edit *e, size_t steps)
    __attribute__((warn_unused_result));

#endif
