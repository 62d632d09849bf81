/* HTML events: the tokens that handlers need, as an array of numbers and a text with their bytes.
 * js/runtime/html/scan.ts reads them. */
#ifndef CORE_CODEC_HTML_HTML_EVENTS_H
#define CORE_CODEC_HTML_HTML_EVENTS_H

#include "core/base/buf.h"
#include "core/codec/html/html_match.h"
#include "core/codec/html/html_tokenizer.h"

/* A list ends with one of the first three. */
enum html_event {
    HTML_EVENT_DONE,    /* the input from its start on needs the next chunk */
    HTML_EVENT_PAUSE,   /* more events follow */
    HTML_EVENT_FAILURE, /* the message is its inner text */
    HTML_EVENT_START_TAG,
    HTML_EVENT_END_TAG,
    HTML_EVENT_TEXT,
    HTML_EVENT_TEXT_END,
    HTML_EVENT_COMMENT,
    HTML_EVENT_DOCTYPE,
};

/* The numbers of an event. */
enum html_cell {
    HTML_CELL_EVENT,
    HTML_CELL_SIZE,  /* in cells */
    HTML_CELL_START, /* in the input */
    HTML_CELL_LENGTH,
    HTML_CELL_SOURCE, /* its start in the text */
    HTML_CELL_INNER,  /* a tag's name or a declaration's text, from the token's start */
    HTML_CELL_INNER_END,
    HTML_CELL_COUNT, /* of a start tag's rules, or of the matched elements that an end tag closes */
    /* Only a start tag has the rest. */
    HTML_CELL_NAMESPACE,
    HTML_CELL_IS_SELF_CLOSING,
    HTML_CELL_HAS_END,
    HTML_CELL_RULES, /* each struct html_attribute follows them */
};

struct html_events {
    struct html_indexes cells;
    struct buf text;
};

void html_events_init(struct html_events *e);
void html_events_finish(struct html_events *e);

/* Adds an event without a token, at that position of the input. */
void html_events_add_mark(struct html_events *e, enum html_event event, size_t at);

void html_events_add_failure(struct html_events *e, struct str message);

/* These add the tokenizer's current token. */
void html_events_add(struct html_events *e, enum html_event event, const struct html_tokenizer *t,
                     uint32_t count);
void html_events_add_start_tag(struct html_events *e, const struct html_tokenizer *t,
                               const struct html_tag *tag, const struct html_indexes *rules);

#endif
