#include "core/codec/inspector/inspector_frame.h"

#include <endian.h>

#include "core/codec/json/json.h"

enum { HEAD_SIZE = 5, FLAG_LITTLE_ENDIAN = 1 };

size_t inspector_frame_parse(struct str bytes, struct inspector_frame *ret)
{
    uint32_t size = 0;
    if (bytes.len < HEAD_SIZE)
        return 0;
    memcpy(&size, bytes.p, sizeof(size));
    const size_t end = HEAD_SIZE + (size_t)be32toh(size);
    if (bytes.len < end)
        return 0;
    const struct str rest = str_slice(bytes, HEAD_SIZE, end);
    const size_t nul = str_index(rest, '\0', 0);
    *ret = (struct inspector_frame){str_slice(rest, 0, nul),
                                    str_skip(rest, nul < rest.len ? nul + 1 : nul)};
    return end;
}

bool inspector_frame_write(struct buf *b, const struct inspector_frame *f)
{
    char head[HEAD_SIZE] = {[HEAD_SIZE - 1] = FLAG_LITTLE_ENDIAN};
    const size_t len = f->name.len + 1 + f->body.len;
    const uint32_t size = htobe32((uint32_t)len);
    memcpy(head, &size, sizeof(size));
    return buf_available(b) >= HEAD_SIZE + len && buf_add(b, (struct str){head, HEAD_SIZE}) &&
           buf_add(b, f->name) && buf_add(b, STR("\0")) && buf_add(b, f->body);
}

bool inspector_frame_write_notice(struct buf *b, const json_t *notice)
{
    struct buf text;
    buf_init(&text, INSPECTOR_FRAME_MAX);
    const bool ok = json_text_write(&text, notice) &&
                    inspector_frame_write(
                        b, &(struct inspector_frame){STR(INSPECTOR_FRAME_NOTICE), buf_str(&text)});
    buf_finish(&text);
    return ok;
}
