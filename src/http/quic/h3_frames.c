#include "http/quic/h3_frames.h"

static void read_head(struct h3_frames *f, uint8_t byte)
{
    const bool is_type = f->part == H3_FRAMES_TYPE;
    uint64_t *number = is_type ? &f->type : &f->left;
    *number = f->number_left == 0 ? byte & 0x3fU : *number << 8 | byte;
    if (f->number_left == 0)
        f->number_left = h3_frames_number_size(byte);
    if (--f->number_left == 0)
        f->part = is_type ? H3_FRAMES_LENGTH : H3_FRAMES_PAYLOAD;
}

size_t h3_frames_read(struct h3_frames *f, const uint8_t *data, size_t len)
{
    size_t n = 1;
    if (f->part == H3_FRAMES_PAYLOAD) {
        n = len < f->left ? len : (size_t)f->left;
        f->left -= n;
    } else {
        read_head(f, *data);
    }
    if (f->part == H3_FRAMES_PAYLOAD && f->left == 0)
        f->part = H3_FRAMES_TYPE;
    return n;
}
