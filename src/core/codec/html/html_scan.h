/* HTML scan: reads one document in chunks, and lists the tokens that handlers need. For each chunk,
 * call html_scan_write(), and html_scan_advance() until it does not pause. */
#ifndef CORE_CODEC_HTML_HTML_SCAN_H
#define CORE_CODEC_HTML_HTML_SCAN_H

#include "core/codec/html/html_events.h"
#include "core/codec/html/html_input.h"

enum { HTML_SCAN_STATE_MAX = 32 * 1024 * 1024 }; /* bytes, without the input */

struct html_scan;

/* wants is enum html_want for the whole document. Returns NULL if code is malformed. */
struct html_scan *html_scan_create(const struct html_selectors_code *code, unsigned wants);

/* Accepts NULL. */
void html_scan_destroy(struct html_scan *s);

/* Returns the memory that s holds, in bytes. */
size_t html_scan_size(const struct html_scan *s);

/* Copies a chunk. Returns false if it exceeds HTML_INPUT_CHUNK_MAX, or if the last list of events
 * has not ended with HTML_EVENT_DONE. */
bool html_scan_write(struct html_scan *s, struct str chunk, bool is_last)
    __attribute__((warn_unused_result));

/* Adds a list of events, and returns its last one. It pauses when selectors have used that much
 * work, which is positive: see html_match_advance(). A failure is final. */
enum html_event html_scan_advance(struct html_scan *s, int64_t work, struct html_events *events);

/* Returns the finished tokens since the last chunk was written. Events have positions in it. */
struct str html_scan_input(const struct html_scan *s);

/* Frees that input before the next chunk would. It has an effect only after HTML_EVENT_DONE. */
void html_scan_release(struct html_scan *s);

#endif
