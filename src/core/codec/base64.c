#include "core/codec/base64.h"

#include <limits.h>
#include <openssl/evp.h>
#include <string.h>

static const char standard_digits[] =
    "ABCDEFGHIJKLMNOPQRSTUVWXYZabcdefghijklmnopqrstuvwxyz0123456789+/";
static const char url_digits[] = "ABCDEFGHIJKLMNOPQRSTUVWXYZabcdefghijklmnopqrstuvwxyz0123456789-_";

enum {
    NO_DIGIT = 64,
    BLOCK_DIGITS = 16,
    BLOCK_BYTES = 12,
};

/* What RFC 2045 skips, and the ASCII whitespace of the Infra standard. */
#define BLANKS     " \t\n\r"
#define WHITESPACE BLANKS "\f"

typedef uint8_t lanes8 __attribute__((vector_size(BLOCK_DIGITS)));
typedef uint16_t lanes16 __attribute__((vector_size(BLOCK_DIGITS)));
typedef uint32_t lanes32 __attribute__((vector_size(BLOCK_DIGITS)));
typedef uint64_t lanes64 __attribute__((vector_size(BLOCK_DIGITS)));

static size_t encoded_length(size_t bytes, bool raw)
{
    const size_t rest = bytes % 3;
    return bytes / 3 * 4 + (rest == 0 ? 0 : raw ? rest + 1 : 4);
}

static size_t decoded_length(size_t digits)
{
    const size_t rest = digits % 4;
    return digits / 4 * 3 + (rest > 1 ? rest - 1 : 0);
}

bool base64_encode_as(struct buf *b, struct str s, unsigned form)
{
    if (s.len > SIZE_MAX / 4)
        return false;
    const char *digits = (form & BASE64_URL) != 0 ? url_digits : standard_digits;
    const bool raw = (form & BASE64_RAW) != 0;
    char *to = buf_reserve(b, encoded_length(s.len, raw));
    if (to == NULL)
        return false;
    const char *start = to;
    const unsigned char *p = (const unsigned char *)s.p;
    size_t i = 0;
    for (; i + 3 <= s.len; i += 3) {
        unsigned bits = (unsigned)p[i] << 16 | (unsigned)p[i + 1] << 8 | p[i + 2];
        *to++ = digits[bits >> 18];
        *to++ = digits[bits >> 12 & 63];
        *to++ = digits[bits >> 6 & 63];
        *to++ = digits[bits & 63];
    }
    if (i < s.len) {
        bool two = i + 1 < s.len;
        unsigned bits = (unsigned)p[i] << 16 | (two ? (unsigned)p[i + 1] << 8 : 0);
        *to++ = digits[bits >> 18];
        *to++ = digits[bits >> 12 & 63];
        if (two)
            *to++ = digits[bits >> 6 & 63];
        for (int padding = two ? 1 : 2; !raw && padding > 0; padding--)
            *to++ = '=';
    }
    buf_added(b, (size_t)(to - start));
    return true;
}

bool base64_encode(struct buf *b, struct str s)
{
    return base64_encode_as(b, s, BASE64_STANDARD);
}

/* Returns the number of digits of the standard alphabet that s starts with. OpenSSL's own check
 * accepts misplaced padding and outer whitespace, and names no offset. */
static size_t count_digits(struct str s)
{
    for (size_t i = 0; i < s.len; i += BLOCK_DIGITS) {
        lanes8 c = {0};
        if (s.len - i >= sizeof(c))
            memcpy(&c, s.p + i, sizeof(c));
        else
            memcpy(&c, s.p + i, s.len - i);
        /* In ASCII, "/" is just before "0". The lanes are little-endian. */
        const lanes64 others = ~(lanes64)(((c | 0x20) - 'a' < 26) | (c - '/' < 11) | (c == '+'));
        if (others[0] != 0)
            return i + (size_t)__builtin_ctzll(others[0]) / 8;
        if (others[1] != 0)
            return i + 8 + (size_t)__builtin_ctzll(others[1]) / 8;
    }
    return s.len;
}

static struct str without_padding(struct str s)
{
    for (int i = 0; i < 2 && s.len > 0 && s.p[s.len - 1] == '='; i++)
        s.len--;
    return s;
}

/* Decodes checked digits. OpenSSL gets only whole groups, because it writes three bytes for each. */
static bool decode_digits(struct buf *b, struct str digits)
{
    const size_t len = decoded_length(digits.len);
    const size_t rest = digits.len % 4;
    const size_t whole = digits.len - rest;
    unsigned char *to = digits.len <= INT_MAX ? (unsigned char *)buf_reserve(b, len) : NULL;
    if (to == NULL)
        return false;
    if (whole > 0)
        (void)EVP_DecodeBlock(to, (const unsigned char *)digits.p, (int)whole);
    if (rest > 0) {
        const char *last = digits.p + whole;
        const char group[] = {last[0], last[1], (char)(rest == 3 ? last[2] : 'A'), 'A'};
        unsigned char bytes[3];
        (void)EVP_DecodeBlock(bytes, (const unsigned char *)group, sizeof(group));
        to[decoded_length(whole)] = bytes[0];
        to[len - 1] = bytes[rest - 2];
    }
    buf_added(b, len);
    return true;
}

/* Returns the offset of the first error (s.len if s is truncated), or SIZE_MAX. */
static size_t find_error(struct str s)
{
    const struct str digits = without_padding(s);
    const size_t count = count_digits(digits);
    if (count < digits.len)
        return count;
    if (s.len % 4 != 0)
        return s.len;
    /* The unused bits before the padding must be zero (RFC 4648 section 3.5). */
    const char *last_digits = count % 4 == 2 ? "AQgw" : "AEIMQUYcgkosw048";
    return count < s.len && strchr(last_digits, s.p[count - 1]) == NULL ? count - 1 : SIZE_MAX;
}

bool base64_decode(struct buf *b, struct str s, size_t *bad_at)
{
    const size_t bad = find_error(s);
    if (bad != SIZE_MAX && bad_at != NULL)
        *bad_at = bad;
    return bad == SIZE_MAX && decode_digits(b, without_padding(s));
}

static bool is_one_of(char c, const char *set)
{
    return c != '\0' && strchr(set, c) != NULL;
}

/* Initializes ret to s without the skipped characters. With url, it converts that alphabet. */
static void normalize(struct buf *ret, struct str s, const char *skipped, bool url)
{
    buf_init(ret, s.len);
    char *const start = buf_reserve(ret, s.len);
    char *to = start;
    while (s.len > 0) {
        const size_t n = count_digits(s);
        to = mempcpy(to, s.p, n);
        if (n == s.len)
            break;
        if (url && (s.p[n] == '-' || s.p[n] == '_'))
            *to++ = s.p[n] == '-' ? '+' : '/';
        else if (!is_one_of(s.p[n], skipped))
            *to++ = s.p[n];
        s = str_skip(s, n + 1);
    }
    buf_added(ret, (size_t)(to - start));
}

/* Returns the offset of the n-th non-blank byte of s, or s.len if there are fewer. */
static size_t nonblank_offset(struct str s, size_t n)
{
    size_t i = 0;
    while (i < s.len && (is_one_of(s.p[i], BLANKS) || n-- > 0))
        i++;
    return i;
}

bool base64_decode_wrapped(struct buf *b, struct str s, size_t *bad_at)
{
    struct buf text;
    size_t bad = SIZE_MAX;
    normalize(&text, s, BLANKS, false);
    const bool ok = base64_decode(b, buf_str(&text), &bad);
    buf_finish(&text);
    if (bad != SIZE_MAX && bad_at != NULL)
        *bad_at = nonblank_offset(s, bad);
    return ok;
}

static bool decode_with_optional_padding(struct buf *b, struct str s)
{
    const struct str digits = s.len % 4 == 0 ? without_padding(s) : s;
    return digits.len % 4 != 1 && count_digits(digits) == digits.len && decode_digits(b, digits);
}

bool base64_decode_forgiving(struct buf *b, struct str s, bool url)
{
    if (decode_with_optional_padding(b, s))
        return true;
    struct buf text;
    normalize(&text, s, WHITESPACE, url);
    const bool ok = decode_with_optional_padding(b, buf_str(&text));
    buf_finish(&text);
    return ok;
}

/* By byte. A table, because each request may have a token. */
static const unsigned char url_values[256] = {
    64, 64, 64, 64, 64, 64, 64, 64, 64, 64, 64, 64, 64, 64, 64, 64, 64, 64, 64, 64, 64, 64, 64, 64,
    64, 64, 64, 64, 64, 64, 64, 64, 64, 64, 64, 64, 64, 64, 64, 64, 64, 64, 64, 64, 64, 62, 64, 64,
    52, 53, 54, 55, 56, 57, 58, 59, 60, 61, 64, 64, 64, 64, 64, 64, 64, 0,  1,  2,  3,  4,  5,  6,
    7,  8,  9,  10, 11, 12, 13, 14, 15, 16, 17, 18, 19, 20, 21, 22, 23, 24, 25, 64, 64, 64, 64, 63,
    64, 26, 27, 28, 29, 30, 31, 32, 33, 34, 35, 36, 37, 38, 39, 40, 41, 42, 43, 44, 45, 46, 47, 48,
    49, 50, 51, 64, 64, 64, 64, 64, 64, 64, 64, 64, 64, 64, 64, 64, 64, 64, 64, 64, 64, 64, 64, 64,
    64, 64, 64, 64, 64, 64, 64, 64, 64, 64, 64, 64, 64, 64, 64, 64, 64, 64, 64, 64, 64, 64, 64, 64,
    64, 64, 64, 64, 64, 64, 64, 64, 64, 64, 64, 64, 64, 64, 64, 64, 64, 64, 64, 64, 64, 64, 64, 64,
    64, 64, 64, 64, 64, 64, 64, 64, 64, 64, 64, 64, 64, 64, 64, 64, 64, 64, 64, 64, 64, 64, 64, 64,
    64, 64, 64, 64, 64, 64, 64, 64, 64, 64, 64, 64, 64, 64, 64, 64, 64, 64, 64, 64, 64, 64, 64, 64,
    64, 64, 64, 64, 64, 64, 64, 64, 64, 64, 64, 64, 64, 64, 64, 64,
};

static unsigned url_digit_value(char c)
{
    return url_values[(unsigned char)c];
}

/* Decodes 16 base64url digits at once, and writes two bytes beyond the result. Returns false if one
 * is no digit. The lanes are little-endian. */
static inline bool decode_url_block(const char *from, char *to)
{
    lanes8 c;
    memcpy(&c, from, sizeof(c));
    const lanes8 is_upper = (lanes8)(c - 'A' <= 'Z' - 'A');
    const lanes8 is_lower = (lanes8)(c - 'a' <= 'z' - 'a');
    const lanes8 is_decimal = (lanes8)(c - '0' <= 9);
    const lanes8 is_dash = (lanes8)(c == '-');
    const lanes8 is_underscore = (lanes8)(c == '_');
    const lanes64 is_digit = (lanes64)(is_upper | is_lower | is_decimal | is_dash | is_underscore);
    const lanes16 pairs =
        (lanes16)((is_upper & (c - 'A')) | (is_lower & (c - 'a' + 26)) |
                  (is_decimal & (c - '0' + 52)) | (is_dash & 62) | (is_underscore & 63));
    const lanes32 quads = (lanes32)((pairs & 0xff) << 6 | pairs >> 8);
    const lanes64 groups = (lanes64)((quads & 0xffff) << 12 | quads >> 16);
    const lanes64 halves = groups << 40 | groups >> 32 << 16;
    const uint64_t first = __builtin_bswap64(halves[0]);
    const uint64_t second = __builtin_bswap64(halves[1]);
    memcpy(to, &first, sizeof(first));
    memcpy(to + BLOCK_BYTES / 2, &second, sizeof(second));
    return (is_digit[0] & is_digit[1]) == UINT64_MAX;
}

bool base64_decode_url(struct buf *b, struct str s)
{
    char *const start = s.len % 4 != 1 ? buf_reserve(b, decoded_length(s.len)) : NULL;
    if (start == NULL)
        return false;
    char *to = start;
    unsigned seen = 0; /* has the bit NO_DIGIT after any other byte */
    size_t i = 0;
    /* The group after a block overwrites its two extra bytes. */
    for (; i + BLOCK_DIGITS + 4 <= s.len; i += BLOCK_DIGITS, to += BLOCK_BYTES) {
        if (!decode_url_block(s.p + i, to))
            return false;
    }
    for (; i + 4 <= s.len; i += 4) {
        const unsigned v[] = {url_digit_value(s.p[i]), url_digit_value(s.p[i + 1]),
                              url_digit_value(s.p[i + 2]), url_digit_value(s.p[i + 3])};
        const unsigned group = v[0] << 18 | v[1] << 12 | v[2] << 6 | v[3];
        seen |= v[0] | v[1] | v[2] | v[3];
        *to++ = (char)(unsigned char)(group >> 16);
        *to++ = (char)(unsigned char)(group >> 8);
        *to++ = (char)(unsigned char)group;
    }
    unsigned bits = 0;
    unsigned count = 0;
    for (; i < s.len; i++) {
        seen |= url_digit_value(s.p[i]);
        bits = bits << 6 | url_digit_value(s.p[i]);
        count += 6;
        if (count >= 8) {
            count -= 8;
            *to++ = (char)(unsigned char)(bits >> count);
        }
    }
    if ((seen & NO_DIGIT) != 0 || (bits & ((1U << count) - 1)) != 0)
        return false;
    buf_added(b, (size_t)(to - start));
    return true;
}
