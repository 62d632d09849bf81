#include "core/codec/text_encoding.h"

#include "core/base/utf8.h"

struct str text_encoding_strip_bom(struct str bytes)
{
    const struct str bom = STR("\xef\xbb\xbf");
    return str_starts(bytes, bom) ? str_skip(bytes, bom.len) : bytes;
}

/* Without a byte-order mark, the first two characters decide: nearly all text starts with ASCII. */
const char *text_encoding_detect_wide(struct str bytes)
{
    const struct str head = str_slice(bytes, 0, bytes.len < 4 ? bytes.len : 4);
    if (str_eq(head, STR("\xff\xfe\0\0")) || str_eq(head, STR("\0\0\xfe\xff")))
        return "UTF-32";
    if (str_starts(head, STR("\xff\xfe")) || str_starts(head, STR("\xfe\xff")))
        return "UTF-16";
    if (head.len < 4)
        return NULL;
    const unsigned zeros = (head.p[0] == '\0' ? 1U : 0) | (head.p[1] == '\0' ? 2U : 0) |
                           (head.p[2] == '\0' ? 4U : 0) | (head.p[3] == '\0' ? 8U : 0);
    if (zeros == 5 || zeros == 10)
        return "UTF-16";
    return zeros == 7 || zeros == 14 ? "UTF-32" : NULL;
}

static enum err_code invalid_byte_error(struct str bytes, size_t at, struct err *e)
{
    const unsigned char byte = (unsigned char)bytes.p[at];
    unsigned line = 1;
    unsigned column = 1; /* in characters */
    for (size_t i = 0; i < at; i += utf8_length(str_skip(bytes, i))) {
        column++;
        if (bytes.p[i] == '\n') {
            line++;
            column = 1;
        }
    }
    if (byte < 0xa0) {
        return err_set(e, ERR_INVALID,
                       "line %u column %u: the byte 0x%02X is not UTF-8: save it as UTF-8", line,
                       column, byte);
    }
    /* From 0xA0 on, Windows-1252 equals Latin-1 and the Unicode code points. */
    const char character[3] = {(char)(0xc0 | byte >> 6), (char)(0x80 | (byte & 0x3f)), '\0'};
    return err_set(
        e, ERR_INVALID,
        "line %u column %u: the byte 0x%02X is not UTF-8 (in Windows-1252 it is \"%s\"): "
        "save it as UTF-8",
        line, column, byte, character);
}

enum err_code text_encoding_check(struct str bytes, struct err *e)
{
    const char *wide = text_encoding_detect_wide(bytes);
    if (wide != NULL)
        return err_set(e, ERR_INVALID, "is %s: save it as UTF-8", wide);
    for (size_t i = 0; i < bytes.len;) {
        const size_t n = utf8_length(str_skip(bytes, i));
        if (n == 0)
            return invalid_byte_error(bytes, i, e);
        i += n;
    }
    return ERR_OK;
}
