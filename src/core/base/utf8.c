#include "core/base/utf8.h"

#include <string.h>

static bool is_continuation(char c)
{
    return ((unsigned char)c & 0xc0) == 0x80;
}

/* RFC 3629 section 4: only the second byte's range depends on the first. */
static bool is_valid_second_byte(unsigned char first, char second)
{
    unsigned char c = (unsigned char)second;
    switch (first) {
    case 0xe0:
        return c >= 0xa0 && c <= 0xbf;
    case 0xed:
        return c >= 0x80 && c <= 0x9f;
    case 0xf0:
        return c >= 0x90 && c <= 0xbf;
    case 0xf4:
        return c >= 0x80 && c <= 0x8f;
    default:
        return is_continuation(second);
    }
}

static size_t expected_length(unsigned char first)
{
    if (first < 0x80)
        return 1;
    if (first >= 0xc2 && first <= 0xdf)
        return 2;
    if (first >= 0xe0 && first <= 0xef)
        return 3;
    if (first >= 0xf0 && first <= 0xf4)
        return 4;
    return 0;
}

size_t utf8_length(struct str s)
{
    if (s.len == 0)
        return 0;
    unsigned char first = (unsigned char)s.p[0];
    size_t n = expected_length(first);
    if (n > s.len)
        return 0;
    if (n > 1 && !is_valid_second_byte(first, s.p[1]))
        return 0;
    for (size_t i = 2; i < n; i++) {
        if (!is_continuation(s.p[i]))
            return 0;
    }
    return n;
}

uint32_t utf8_decode(struct str s, size_t *ret_len)
{
    static const unsigned char first_bits[] = {0, 0x7f, 0x1f, 0x0f, 0x07};
    const size_t len = utf8_length(s);
    *ret_len = len > 0 ? len : 1;
    if (len == 0)
        return UTF8_INVALID;
    uint32_t code = (unsigned char)s.p[0] & first_bits[len];
    for (size_t i = 1; i < len; i++)
        code = code << 6 | ((unsigned char)s.p[i] & 0x3f);
    return code;
}

bool utf8_is_valid(struct str s)
{
    while (s.len > 0) {
        const size_t n = utf8_length(s);
        if (n == 0)
            return false;
        s = str_skip(s, n);
    }
    return true;
}

static uint64_t high_bits(const char *p)
{
    uint64_t word = 0;
    memcpy(&word, p, sizeof(word));
    return word & UINT64_C(0x8080808080808080);
}

bool utf8_is_ascii(struct str s)
{
    size_t i = 0;
    for (; i + 32 <= s.len; i += 32) {
        const char *p = s.p + i;
        if ((high_bits(p) | high_bits(p + 8) | high_bits(p + 16) | high_bits(p + 24)) != 0)
            return false;
    }
    for (; i + 8 <= s.len; i += 8)
        if (high_bits(s.p + i) != 0)
            return false;
    for (; i < s.len; i++)
        if ((unsigned char)s.p[i] >= 0x80)
            return false;
    return true;
}

struct str utf8_cut(struct str s, size_t max)
{
    if (s.len <= max)
        return s;
    size_t end = max;
    while (end > 0 && max - end < 3 && is_continuation(s.p[end]))
        end--;
    /* Invalid UTF-8 has no boundary to respect. */
    if (is_continuation(s.p[end]))
        end = max;
    return str_slice(s, 0, end);
}
