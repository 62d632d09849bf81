#include <zlib.h>

#include "core/codec/compressor.h"
#include "core/codec/content_coding.h"
#include "testing.h"

enum { PLAIN = 100000, CODED_MAX = 200000 };

static char plain[PLAIN];
static char coded[CODED_MAX];

static size_t encode_with_zlib(int bits)
{
    z_stream z = {0};
    assert_int_equal(deflateInit2(&z, Z_BEST_SPEED, Z_DEFLATED, bits, 8, Z_DEFAULT_STRATEGY), Z_OK);
    z.next_in = (Bytef *)plain;
    z.avail_in = PLAIN;
    z.next_out = (Bytef *)coded;
    z.avail_out = CODED_MAX;
    assert_int_equal(deflate(&z, Z_FINISH), Z_STREAM_END);
    const size_t len = CODED_MAX - z.avail_out;
    (void)deflateEnd(&z);
    return len;
}

/* Applies the listed codings in order, with the gateway's compressor. */
static size_t encode_with_codings(struct str names)
{
    struct buf b;
    struct str name;
    buf_init(&b, CODED_MAX);
    assert_true(buf_add(&b, (struct str){plain, PLAIN}));
    while (str_next_item(&names, &name)) {
        struct buf next;
        buf_init(&next, CODED_MAX);
        struct compressor *c = compressor_create(name, (int64_t)b.len);
        assert_true(compressor_run(c, buf_str(&b), COMPRESSOR_END, &next));
        compressor_destroy(c);
        buf_finish(&b);
        b = next;
    }
    const size_t len = b.len;
    memcpy(coded, buf_str(&b).p, len);
    buf_finish(&b);
    return len;
}

/* Decodes coded[0..len) in chunks of step bytes, out_size bytes at a time. Returns the output
 * length. */
static size_t decode_in_chunks(struct content_coding *c, size_t len, size_t step, size_t out_size)
{
    static char out[PLAIN + 1];
    size_t total = 0;
    enum content_coding_result result = CONTENT_CODING_MORE;
    for (size_t at = 0; at < len; at += step) {
        struct str in = {coded + at, step < len - at ? step : len - at};
        do {
            size_t produced = 0;
            const size_t left = PLAIN + 1 - total;
            result = content_coding_run(c, &in, out + total, out_size < left ? out_size : left,
                                        &produced);
            assert_true(produced <= out_size);
            assert_int_not_equal(result, CONTENT_CODING_BAD);
            total += produced;
        } while (result == CONTENT_CODING_FULL || in.len > 0);
    }
    assert_int_equal(result, CONTENT_CODING_DONE);
    assert_true(content_coding_is_complete(c));
    assert_memory_equal(out, plain, PLAIN);
    return total;
}

static const struct {
    const char *names;
    size_t max;
    enum content_coding_result result;
} whole[] = {
    {"gzip", PLAIN, CONTENT_CODING_DONE},
    {"X-GZIP , identity", PLAIN, CONTENT_CODING_DONE},
    {"identity, gzip, ", PLAIN, CONTENT_CODING_DONE},
    {"gzip", PLAIN - 1, CONTENT_CODING_FULL},
    {"gzip, gzip", PLAIN, CONTENT_CODING_BAD},
    {"br", PLAIN, CONTENT_CODING_BAD},
    {"zstd", PLAIN, CONTENT_CODING_BAD},
    {"gzip, identity, identity, identity, identity", PLAIN, CONTENT_CODING_BAD},
};

static void decodes_whole_bodies(void **state)
{
    (void)state;
    const size_t len = encode_with_zlib(15 + 16);
    struct buf b;
    for (size_t i = 0; i < sizeof(whole) / sizeof(whole[0]); i++) {
        buf_init(&b, whole[i].max);
        const struct str in = {coded, len};
        if (content_coding_decode(str_of(whole[i].names), in, &b) != whole[i].result)
            fail_msg("%s", whole[i].names);
        if (whole[i].result == CONTENT_CODING_DONE)
            assert_memory_equal(buf_str(&b).p, plain, PLAIN);
        buf_finish(&b);
    }
    buf_init(&b, PLAIN);
    assert_int_equal(content_coding_decode(STR("gzip"), (struct str){coded, len - 1}, &b),
                     CONTENT_CODING_BAD);
    buf_clear(&b);
    assert_int_equal(content_coding_decode(STR(""), STR("as it is"), &b), CONTENT_CODING_DONE);
    assert_str(buf_str(&b), "as it is");
    buf_finish(&b);
}

static void decodes_chunks_of_any_size(void **state)
{
    (void)state;
    static const struct {
        const char *name;
        int bits; /* 0: use encode_with_codings() */
    } cases[] = {{"gzip", 31}, {"X-GZIP", 31}, {"deflate", 15}, {"deflate", -15},
                 {"br", 0},    {"zstd", 0},    {"gzip, br", 0}, {"br, gzip, zstd", 0}};
    static const size_t sizes[][2] = {{CODED_MAX, PLAIN}, {1, PLAIN}, {CODED_MAX, 7}, {13, 100}};
    for (size_t i = 0; i < sizeof(cases) / sizeof(cases[0]); i++) {
        const size_t len = cases[i].bits == 0 ? encode_with_codings(str_of(cases[i].name))
                                              : encode_with_zlib(cases[i].bits);
        for (size_t k = 0; k < sizeof(sizes) / sizeof(sizes[0]); k++) {
            struct content_coding *c = content_coding_create(str_of(cases[i].name));
            assert_true(content_coding_is_complete(c)); /* an empty body is complete */
            assert_int_equal(decode_in_chunks(c, len, sizes[k][0], sizes[k][1]), PLAIN);
            content_coding_destroy(c);
        }
    }
}

static void detects_corrupt_and_truncated_input(void **state)
{
    (void)state;
    static char out[PLAIN];
    static const char *const names[] = {"gzip", "br", "zstd", "br, gzip"};
    for (size_t i = 0; i < sizeof(names) / sizeof(names[0]); i++) {
        size_t produced = 0;
        struct str in = STR("\xff\xff this was never compressed");
        struct content_coding *c = content_coding_create(str_of(names[i]));
        assert_int_equal(content_coding_run(c, &in, out, sizeof(out), &produced),
                         CONTENT_CODING_BAD);
        content_coding_destroy(c);

        const size_t len = encode_with_codings(str_of(names[i]));
        in = (struct str){coded, len / 2};
        c = content_coding_create(str_of(names[i]));
        assert_int_equal(content_coding_run(c, &in, out, sizeof(out), &produced),
                         CONTENT_CODING_MORE);
        assert_false(content_coding_is_complete(c));
        content_coding_destroy(c);
    }
    content_coding_destroy(NULL);
}

static void rejects_unsupported_coding_lists(void **state)
{
    (void)state;
    assert_null(content_coding_create(STR("identity")));
    assert_null(content_coding_create(STR("gzip, compress")));
    assert_null(content_coding_create(STR("gzip, gzip, gzip, gzip, gzip")));
    assert_null(content_coding_create(STR("")));
}

static void drops_trailing_input(void **state)
{
    (void)state;
    static char out[PLAIN + 1];
    const size_t len = encode_with_zlib(31);
    size_t produced = 0;
    memcpy(coded + len, "junk", 4);
    struct str in = {coded, len + 4};
    struct content_coding *c = content_coding_create(STR("gzip"));
    assert_int_equal(content_coding_run(c, &in, out, sizeof(out), &produced), CONTENT_CODING_DONE);
    assert_int_equal(produced, PLAIN);
    assert_int_equal(content_coding_run(c, &in, out, sizeof(out), &produced), CONTENT_CODING_DONE);
    assert_int_equal(produced + in.len, 0);
    content_coding_destroy(c);
}

/* pzstd writes one before each frame. */
static void skips_skippable_zstd_frames(void **state)
{
    (void)state;
#define SKIPPABLE(magic) magic "\x2a\x4d\x18\x02\0\0\0xy"
#define FRAME(text)      "\x28\xb5\x2f\xfd\x20\x03\x19\0\0" text
    const struct str in =
        STR(SKIPPABLE("\x50") FRAME("one") SKIPPABLE("\x50") FRAME("two") SKIPPABLE("\x5f"));
    struct buf b;
    buf_init(&b, PLAIN);
    assert_int_equal(content_coding_decode(STR("zstd"), in, &b), CONTENT_CODING_DONE);
    assert_string_equal(buf_cstr(&b), "onetwo");
    assert_int_equal(content_coding_decode(STR("zstd"), str_slice(in, 0, in.len - 1), &b),
                     CONTENT_CODING_BAD);
    buf_finish(&b);
}

static const struct CMUnitTest tests[] = {
    cmocka_unit_test(decodes_whole_bodies),
    cmocka_unit_test(decodes_chunks_of_any_size),
    cmocka_unit_test(detects_corrupt_and_truncated_input),
    cmocka_unit_test(rejects_unsupported_coding_lists),
    cmocka_unit_test(drops_trailing_input),
    cmocka_unit_test(skips_skippable_zstd_frames),
};

int main(void)
{
    static const char text[] = "All that is gold does not glitter. ";
    for (size_t i = 0; i < PLAIN; i++)
        plain[i] = text[i % (sizeof(text) - 1)];
    return cmocka_run_group_tests(tests, NULL, NULL);
}
