#include "core/codec/text_encoding.h"

#include "core/base/utf8.h"

struct str text_encoding_strip_bom(struct str bytes)
{
    const struct str bom = STR("\xef\xbb\xbf");
    return str_starts(bytes, bom) ? str_skip(bytes, bom.len) : bytes;
}

bool text_encoding_find_fault(struct str bytes, struct text_fault *ret)
{
    size_t line = 1;
    size_t column = 1;
    for (struct str rest = text_encoding_strip_bom(bytes); rest.len > 0;) {
        const size_t n = utf8_length(rest);
        if (n == 0 || rest.p[0] == '\0') {
            text_fault_set(ret, line, column, "not UTF-8; save it as UTF-8");
            return true;
        }
        line += rest.p[0] == '\n' ? 1 : 0;
        column = rest.p[0] == '\n' ? 1 : column + 1;
        rest = str_skip(rest, n);
    }
    return false;
}

enum err_code text_encoding_check(struct str bytes, struct err *e)
{
    struct text_fault f;
    return text_encoding_find_fault(bytes, &f) ? text_fault_describe(&f, e) : ERR_OK;
}
