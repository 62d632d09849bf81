#include "core/codec/html/html_input.h"

#include "core/codec/html/html_tokenizer.h"

/* The attempts at a token may cost a constant, and a multiple of its length. */
enum { RESCAN_BYTES = 65536, RESCAN_FACTOR = 8 };

void html_input_init(struct html_input *in)
{
    *in = (struct html_input){0};
    buf_init(&in->bytes, HTML_INPUT_TOKEN_MAX + HTML_INPUT_CHUNK_MAX);
}

static void append(struct html_input *in, struct str bytes)
{
    const bool fits = bytes.len == 0 || buf_add(&in->bytes, bytes);
    assert(fits);
}

void html_input_drop(struct html_input *in, size_t n)
{
    if (n == 0)
        return;
    struct buf old = in->bytes;
    buf_init(&in->bytes, old.max);
    append(in, str_skip(buf_str(&old), n));
    buf_finish(&old);
    in->rescanned = 0;
}

bool html_input_add(struct html_input *in, struct str chunk, bool is_last)
{
    const size_t pending = in->bytes.len;
    append(in, chunk);
    if (pending <= HTML_TOKENIZER_PARTIAL_MAX || str_index(chunk, '>', 0) < chunk.len)
        in->may_have_ended = true;
    const bool is_affordable = in->rescanned <= RESCAN_BYTES + RESCAN_FACTOR * in->bytes.len;
    if (!(in->may_have_ended && is_affordable) && !is_last && in->bytes.len <= HTML_INPUT_TOKEN_MAX)
        return false;
    in->rescanned += pending;
    in->may_have_ended = false;
    return true;
}
