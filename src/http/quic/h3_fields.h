/* Counts the field lines in the HEADERS frames of a request stream.
 *
 * nghttp3 silently drops a field with an invalid name or value. A request must not go on without
 * it, so the stream compares this count with the fields that it got. */
#ifndef HTTP_QUIC_H3_FIELDS_H
#define HTTP_QUIC_H3_FIELDS_H

#include "http/quic/h3_frames.h"

/* All zero at the start of a stream. */
struct h3_fields {
    uint32_t lines[2]; /* of the head and of the trailers */
    struct h3_frames frames;
    bool is_past_head;

    /* Field sections (RFC 9204 section 4.5) */
    uint64_t string_left;
    uint8_t line_part;
    uint8_t shift;     /* of an integer's next byte */
    bool is_continued; /* the integer has more bytes */
    bool is_length;    /* the integer is the length of a string */
};

/* Reads the next bytes of the stream. */
void h3_fields_count(struct h3_fields *f, const uint8_t *data, size_t len);

#endif
