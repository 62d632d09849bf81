/* HTML splice: assembles a document's output from ranges of its input, and inserted bytes. */
#ifndef CORE_CODEC_HTML_HTML_SPLICE_H
#define CORE_CODEC_HTML_HTML_SPLICE_H

#include "core/base/str.h"

/* Copies are in ascending order of all three, and do not overlap. */
struct html_splice_copy {
    uint32_t inserted; /* how many inserted bytes precede it */
    uint32_t start;
    uint32_t end;
};

/* copies has the bytes of an array of that struct. Returns the output, which the caller frees, or NULL
 * if a copy is malformed. */
char *html_splice(struct str input, struct str copies, struct str inserted, size_t *ret_len);

#endif
