#define ZLIB_CONST /* makes zlib's input pointer const */

#include "core/codec/content_coding.h"

#include <brotli/decode.h>
#include <limits.h>
#include <stdlib.h>
#include <zlib.h>
#include <zstd.h>

#include "core/base/mem.h"

enum {
    BITS_GZIP = 15 + 16,
    BITS_ZLIB = 15,
    BITS_RAW = -15,
    GZIP_MAGIC = 0x1f,     /* first byte of a gzip member, RFC 1952 section 2.3.1 */
    ZSTD_MAGIC = 0x28,     /* first byte of a zstd frame, RFC 8878 section 3.1.1 */
    ZSTD_SKIPPABLE = 0x50, /* to 0x5f: that of a skippable frame, section 3.1.2 */
    ZSTD_SKIPPABLE_MASK = 0xf0,
    ZSTD_WINDOW = 23, /* 8 MiB, the maximum for HTTP (RFC 9659) */
    ZLIB_METHOD = 8,  /* in the low nibble of the first byte, RFC 1950 section 2.2 */
    ZLIB_METHOD_MASK = 15,
};

enum { CODINGS_MAX = 4, OUTPUT_CHUNK = 8192 }; /* codings per body; output bytes per step */

enum coding { CODING_GZIP, CODING_DEFLATE, CODING_BR, CODING_ZSTD };

/* The decoder of one coding. Its output is the input of the next layer, if any. */
struct layer {
    enum coding coding;
    bool started;
    bool done;
    bool full;  /* more output may be available without new input */
    z_stream z; /* gzip, deflate; like br and zstd, initialized once started */
    BrotliDecoderState *br;
    ZSTD_DCtx *zstd;
    /* OUTPUT_CHUNK bytes; NULL in the last layer, which writes to the caller's buffer */
    char *produced;
    struct str pending;
};

struct content_coding {
    struct layer layers[CODINGS_MAX]; /* layers[0] reads the input */
    size_t count;
};

const char content_coding_accepted[] = "gzip, deflate, br";

static bool find_coding(struct str name, enum coding *ret)
{
    static const struct {
        struct str name;
        enum coding coding;
    } all[] = {
        {{"gzip", 4}, CODING_GZIP}, {{"x-gzip", 6}, CODING_GZIP}, {{"deflate", 7}, CODING_DEFLATE},
        {{"br", 2}, CODING_BR},     {{"zstd", 4}, CODING_ZSTD},
    };
    for (size_t i = 0; i < sizeof(all) / sizeof(all[0]); i++) {
        *ret = all[i].coding;
        if (str_eq_nocase(name, all[i].name))
            return true;
    }
    return false;
}

bool content_coding_is_supported(struct str name)
{
    enum coding coding;
    return find_coding(name, &coding);
}

/* Splits a Content-Encoding value into names, in the order applied. Returns false if there are too
 * many. */
static bool split_names(struct str names, struct str all[CODINGS_MAX], size_t *n)
{
    struct str name;
    *n = 0;
    while (str_next_item(&names, &name)) {
        if (*n == CODINGS_MAX)
            return false;
        all[(*n)++] = name;
    }
    return true;
}

struct content_coding *content_coding_create(struct str names)
{
    struct str all[CODINGS_MAX];
    size_t n = 0;
    bool supported = split_names(names, all, &n);
    struct content_coding *c = mem_alloc(sizeof(*c));
    while (supported && n > 0) {
        const struct str name = all[--n];
        if (str_eq_nocase(name, STR("identity")))
            continue;
        if (c->count > 0)
            c->layers[c->count - 1].produced = mem_alloc(OUTPUT_CHUNK);
        supported = find_coding(name, &c->layers[c->count].coding);
        c->count++;
    }
    if (supported && c->count > 0)
        return c;
    content_coding_destroy(c);
    return NULL;
}

static void layer_finish(struct layer *l)
{
    free(l->produced);
    if (l->started && l->coding == CODING_BR)
        BrotliDecoderDestroyInstance(l->br);
    else if (l->started && l->coding == CODING_ZSTD)
        (void)ZSTD_freeDCtx(l->zstd);
    else if (l->started)
        (void)inflateEnd(&l->z);
}

void content_coding_destroy(struct content_coding *c)
{
    for (size_t i = 0; c != NULL && i < c->count; i++)
        layer_finish(&c->layers[i]);
    free(c);
}

static void layer_start(struct layer *l, unsigned char first)
{
    int bits = BITS_GZIP;
    l->started = true;
    if (l->coding == CODING_BR) {
        l->br = BrotliDecoderCreateInstance(NULL, NULL, NULL);
        if (l->br == NULL)
            abort();
        return;
    }
    if (l->coding == CODING_ZSTD) {
        l->zstd = ZSTD_createDCtx();
        if (l->zstd == NULL)
            abort();
        (void)ZSTD_DCtx_setParameter(l->zstd, ZSTD_d_windowLogMax, ZSTD_WINDOW);
        return;
    }
    /* Some servers send raw deflate without the zlib wrapper, so detect the format. */
    if (l->coding == CODING_DEFLATE)
        bits = (first & ZLIB_METHOD_MASK) == ZLIB_METHOD ? BITS_ZLIB : BITS_RAW;
    if (inflateInit2(&l->z, bits) != Z_OK)
        abort();
}

static enum content_coding_result run_br(struct layer *l, struct str *in, char *out,
                                         size_t out_size, size_t *produced)
{
    const uint8_t *from = (const uint8_t *)in->p;
    uint8_t *to = (uint8_t *)out;
    size_t left = out_size;
    const BrotliDecoderResult result =
        BrotliDecoderDecompressStream(l->br, &in->len, &from, &left, &to, NULL);
    in->p = (const char *)from;
    *produced = out_size - left;
    switch (result) {
    case BROTLI_DECODER_RESULT_SUCCESS:
        return CONTENT_CODING_DONE;
    case BROTLI_DECODER_RESULT_NEEDS_MORE_INPUT:
        return CONTENT_CODING_MORE;
    case BROTLI_DECODER_RESULT_NEEDS_MORE_OUTPUT:
        return CONTENT_CODING_FULL;
    case BROTLI_DECODER_RESULT_ERROR:
    default:
        return CONTENT_CODING_BAD;
    }
}

/* NOLINTNEXTLINE(readability-non-const-parameter): out is written through "to" */
static enum content_coding_result run_zstd(struct layer *l, struct str *in, char *out,
                                           size_t out_size, size_t *produced)
{
    ZSTD_inBuffer from = {in->p, in->len, 0};
    ZSTD_outBuffer to = {out, out_size, 0};
    const size_t left = ZSTD_decompressStream(l->zstd, &to, &from);
    *in = str_skip(*in, from.pos);
    *produced = to.pos;
    if (ZSTD_isError(left) != 0)
        return CONTENT_CODING_BAD;
    if (left == 0)
        return CONTENT_CODING_DONE;
    return to.pos == out_size ? CONTENT_CODING_FULL : CONTENT_CODING_MORE;
}

static unsigned clamp_to_uint(size_t n)
{
    return n < UINT_MAX ? (unsigned)n : UINT_MAX;
}

static enum content_coding_result run_zlib(struct layer *l, struct str *in, char *out,
                                           size_t out_size, size_t *produced)
{
    l->z.next_in = (const Bytef *)in->p;
    l->z.avail_in = clamp_to_uint(in->len);
    l->z.next_out = (Bytef *)out;
    l->z.avail_out = clamp_to_uint(out_size);
    const int result = inflate(&l->z, Z_NO_FLUSH);
    const size_t used = clamp_to_uint(in->len) - l->z.avail_in;
    *in = str_skip(*in, used);
    *produced = clamp_to_uint(out_size) - l->z.avail_out;
    if (result == Z_STREAM_END)
        return CONTENT_CODING_DONE;
    if (result != Z_OK && result != Z_BUF_ERROR)
        return CONTENT_CODING_BAD;
    return l->z.avail_out == 0 ? CONTENT_CODING_FULL : CONTENT_CODING_MORE;
}

static bool begins_zstd_frame(unsigned char first)
{
    return first == ZSTD_MAGIC || (first & ZSTD_SKIPPABLE_MASK) == ZSTD_SKIPPABLE;
}

/* Restarts the decoder and returns true if another gzip member (RFC 1952 section 2.2) or zstd frame
 * (RFC 8878 section 3.1) follows. */
static bool start_next_member(struct layer *l, struct str in)
{
    if (l->coding == CODING_ZSTD && in.len > 0 && begins_zstd_frame((unsigned char)in.p[0])) {
        l->done = false;
        return true;
    }
    if (l->coding != CODING_GZIP || in.len == 0 || (unsigned char)in.p[0] != GZIP_MAGIC)
        return false;
    if (inflateReset(&l->z) != Z_OK)
        abort();
    l->done = false;
    return true;
}

static enum content_coding_result run_layer(struct layer *l, struct str *in, char *out,
                                            size_t out_size, size_t *produced)
{
    static enum content_coding_result (*const runs[])(struct layer * l, struct str * in, char *out,
                                                      size_t out_size, size_t *produced) = {
        [CODING_GZIP] = run_zlib,
        [CODING_DEFLATE] = run_zlib,
        [CODING_BR] = run_br,
        [CODING_ZSTD] = run_zstd,
    };
    if (!l->started && in->len == 0)
        return CONTENT_CODING_MORE;
    if (!l->started)
        layer_start(l, (unsigned char)in->p[0]);
    if (l->done && !start_next_member(l, *in)) {
        *in = str_skip(*in, in->len);
        return CONTENT_CODING_DONE;
    }
    const enum content_coding_result result = runs[l->coding](l, in, out, out_size, produced);
    l->done = result == CONTENT_CODING_DONE;
    l->full = result == CONTENT_CODING_FULL;
    return result;
}

enum content_coding_result content_coding_run(struct content_coding *c, struct str *in, char *out,
                                              size_t out_size, size_t *produced)
{
    const size_t last = c->count - 1;
    size_t i = last;
    *produced = 0;
    for (;;) {
        struct layer *l = &c->layers[i];
        struct str *from = i == 0 ? in : &c->layers[i - 1].pending;
        if (i > 0 && from->len == 0 && !l->full) {
            i--;
            continue;
        }
        size_t n = 0;
        const enum content_coding_result result =
            i == last ? run_layer(l, from, out + *produced, out_size - *produced, &n)
                      : run_layer(l, from, l->produced, OUTPUT_CHUNK, &n);
        if (result == CONTENT_CODING_BAD)
            return result;
        if (i == last) {
            *produced += n;
            if (last == 0 || result == CONTENT_CODING_FULL)
                return result;
        } else if (n > 0) {
            l->pending = (struct str){l->produced, n};
            i++;
        } else if (i > 0) {
            i--;
        } else {
            return c->layers[last].done ? CONTENT_CODING_DONE : CONTENT_CODING_MORE;
        }
    }
}

bool content_coding_is_complete(const struct content_coding *c)
{
    return c->layers[c->count - 1].done || !c->layers[0].started;
}

static enum content_coding_result run_all(struct content_coding *c, struct str in, struct buf *out)
{
    char chunk[OUTPUT_CHUNK];
    for (;;) {
        size_t produced = 0;
        const enum content_coding_result result =
            content_coding_run(c, &in, chunk, sizeof(chunk), &produced);
        if (result == CONTENT_CODING_BAD)
            return result;
        if (!buf_add(out, (struct str){chunk, produced}))
            return CONTENT_CODING_FULL;
        if (result != CONTENT_CODING_FULL && in.len == 0)
            return content_coding_is_complete(c) ? CONTENT_CODING_DONE : CONTENT_CODING_BAD;
    }
}

enum content_coding_result content_coding_decode(struct str names, struct str in, struct buf *out)
{
    struct str all[CODINGS_MAX];
    size_t n = 0;
    if (!split_names(names, all, &n))
        return CONTENT_CODING_BAD;
    while (n > 0 && str_eq_nocase(all[n - 1], STR("identity")))
        n--;
    if (n == 0)
        return buf_add(out, in) ? CONTENT_CODING_DONE : CONTENT_CODING_FULL;
    struct content_coding *c = content_coding_create(names);
    if (c == NULL)
        return CONTENT_CODING_BAD;
    const enum content_coding_result result = run_all(c, in, out);
    content_coding_destroy(c);
    return result;
}
