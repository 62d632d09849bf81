#include "core/codec/hex.h"

#include <string.h>

#include "core/codec/char_class.h"

typedef uint8_t block __attribute__((vector_size(16)));
typedef int8_t signed_block __attribute__((vector_size(16)));
typedef uint64_t word_pair __attribute__((vector_size(16)));

/* Encodes them in parallel. 39 is the distance from '9' + 1 to 'a'. */
static void encode_eight_bytes(char *out, const char *bytes)
{
    const block b = (block)(word_pair){char_class_load64(bytes), 0};
    block x = __builtin_shufflevector(b >> 4, b & 15, 0, 16, 1, 17, 2, 18, 3, 19, 4, 20, 5, 21, 6,
                                      22, 7, 23);
    x += '0' + ((block)((signed_block)x > 9) & 39);
    memcpy(out, &x, sizeof(x));
}

char *hex_encode(char *out, struct str bytes)
{
    static const char digits[] = "0123456789abcdef";
    size_t i = 0;
    for (; bytes.len - i >= 8; i += 8) {
        encode_eight_bytes(out, bytes.p + i);
        out += 16;
    }
    for (; i < bytes.len; i++) {
        *out++ = digits[(unsigned char)bytes.p[i] >> 4];
        *out++ = digits[(unsigned char)bytes.p[i] & 15];
    }
    return out;
}

bool hex_decode(char *out, struct str text)
{
    for (size_t i = 0; i + 1 < text.len; i += 2) {
        const unsigned high = char_class_hex[(unsigned char)text.p[i]];
        const unsigned low = char_class_hex[(unsigned char)text.p[i + 1]];
        if (high > 15 || low > 15)
            return false;
        *out++ = (char)(unsigned char)(high << 4 | low);
    }
    return text.len % 2 == 0;
}
