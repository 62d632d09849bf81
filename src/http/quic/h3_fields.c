#include "http/quic/h3_fields.h"

enum { FRAME_HEADERS = 1, SHIFT_MAX = 56 };
enum line_part { INSERT_COUNT, BASE, LINE_START, LINE_VALUE };

/* Prefixed integers (RFC 7541 section 5.1) */

static void begin_integer(struct h3_fields *f, uint8_t byte, uint8_t mask, bool is_length,
                          enum line_part next)
{
    f->is_continued = (byte & mask) == mask;
    f->is_length = is_length;
    f->string_left = is_length ? byte & mask : 0;
    f->shift = 0;
    f->line_part = (uint8_t)next;
}

static void continue_integer(struct h3_fields *f, uint8_t byte)
{
    f->is_continued = (byte & 0x80) != 0;
    if (!f->is_length || f->shift > SHIFT_MAX) /* nghttp3 rejects a longer one */
        return;
    f->string_left += (uint64_t)(byte & 0x7f) << f->shift;
    f->shift = (uint8_t)(f->shift + 7);
}

/* Field sections */

static void begin_line(struct h3_fields *f, uint8_t byte)
{
    f->lines[f->is_past_head]++;
    if ((byte & 0x80) != 0) /* indexed */
        begin_integer(f, byte, 0x3f, false, LINE_START);
    else if ((byte & 0x40) != 0) /* indexed name */
        begin_integer(f, byte, 0x0f, false, LINE_VALUE);
    else /* literal name; nghttp3 rejects the other forms, which need a dynamic table */
        begin_integer(f, byte, 0x07, true, LINE_VALUE);
}

/* Returns how many bytes it took. */
static size_t read_section(struct h3_fields *f, const uint8_t *data, size_t len)
{
    if (f->is_continued) {
        continue_integer(f, *data);
    } else if (f->string_left > 0) {
        const size_t n = len < f->string_left ? len : (size_t)f->string_left;
        f->string_left -= n;
        return n;
    } else if (f->line_part == LINE_START) {
        begin_line(f, *data);
    } else if (f->line_part == INSERT_COUNT) {
        begin_integer(f, *data, 0xff, false, BASE);
    } else {
        begin_integer(f, *data, 0x7f, f->line_part == LINE_VALUE, LINE_START);
    }
    return 1;
}

void h3_fields_count(struct h3_fields *f, const uint8_t *data, size_t len)
{
    for (size_t at = 0; at < len;) {
        const bool is_section =
            f->frames.part == H3_FRAMES_PAYLOAD && f->frames.type == FRAME_HEADERS;
        const size_t end = at + h3_frames_read(&f->frames, data + at, len - at);
        while (is_section && at < end)
            at += read_section(f, data + at, end - at);
        at = end;
        if (is_section && f->frames.part == H3_FRAMES_TYPE)
            *f = (struct h3_fields){.lines = {f->lines[0], f->lines[1]}, .is_past_head = true};
    }
}
