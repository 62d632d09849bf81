/* JSON events: applies a plan to the data of each Server-Sent Event in a stream. Other fields,
 * comments and data that is not JSON, such as [DONE], keep their bytes. */
#ifndef CORE_CODEC_JSON_JSON_EVENTS_H
#define CORE_CODEC_JSON_JSON_EVENTS_H

#include "core/codec/json/json_edit.h"
#include "core/codec/sse_frame.h"

struct json_events {
    struct json_edit *editor; /* borrowed */
    struct json_index index;
    struct sse_frame frame;
    struct buf held; /* the incomplete event */
    struct buf joined;
    struct buf edited;
};

/* max is the size of the largest event, before and after the edit. */
void json_events_init(struct json_events *s, struct json_edit *editor, size_t max);
void json_events_finish(struct json_events *s);

/* Appends the events that chunk completes; with is_last, also the rest. Any result other than
 * JSON_INDEX_DONE ends the stream, and out then has the events before the failure. Data that begins
 * like an object, or a list of objects, must be valid: a lenient client would read it unedited. */
enum json_index_status json_events_feed(struct json_events *s, struct str chunk, bool is_last,
                                        struct buf *out) __attribute__((warn_unused_result));

/* Returns the memory that it holds between calls. */
size_t json_events_size(const struct json_events *s);

#endif
