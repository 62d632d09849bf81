/* Follows the frame boundaries of an HTTP/3 stream (RFC 9114 section 7.1), for the code that works
 * around nghttp3. It validates nothing: nghttp3 reads the same bytes. */
#ifndef HTTP_QUIC_H3_FRAMES_H
#define HTTP_QUIC_H3_FRAMES_H

#include <stdbool.h>
#include <stddef.h>
#include <stdint.h>

enum h3_frames_part { H3_FRAMES_TYPE, H3_FRAMES_LENGTH, H3_FRAMES_PAYLOAD };

/* All zero before the first frame. */
struct h3_frames {
    enum h3_frames_part part; /* of the next byte */
    uint8_t number_left;      /* missing bytes of the type or the length */
    uint64_t type;
    uint64_t left; /* of the payload */
};

/* Returns the size of the variable-length integer that begins with byte (RFC 9000 section 16). */
static inline uint8_t h3_frames_number_size(uint8_t byte)
{
    return (uint8_t)(1U << (byte >> 6));
}

/* Reads one byte of a frame's head, or up to len bytes of its payload. len is not 0. Returns how
 * many bytes it took. */
size_t h3_frames_read(struct h3_frames *f, const uint8_t *data, size_t len);

#endif
