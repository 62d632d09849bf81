/* HTML input: the bytes of a document that arrives in chunks, from its first unfinished token on.
 * Each attempt scans that token from its start, so this decides when another one is worthwhile. */
#ifndef CORE_CODEC_HTML_HTML_INPUT_H
#define CORE_CODEC_HTML_HTML_INPUT_H

#include "core/base/buf.h"

enum { HTML_INPUT_TOKEN_MAX = 3 * 1024 * 1024, HTML_INPUT_CHUNK_MAX = 65536 };

struct html_input {
    struct buf bytes;
    size_t rescanned;    /* bytes, for the unfinished token */
    bool may_have_ended; /* a ">" has arrived since the last attempt */
};

void html_input_init(struct html_input *in);

/* Drops the first n bytes, which are finished tokens, and frees their memory. */
void html_input_drop(struct html_input *in, size_t n);

/* Appends a chunk to an unfinished token. Both are within their limits. Returns false if the
 * tokenizer must wait for more input, which keeps the total cost linear. */
bool html_input_add(struct html_input *in, struct str chunk, bool is_last);

#endif
