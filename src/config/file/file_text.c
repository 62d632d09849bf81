#include "config/file/file_text.h"

#include "core/base/file.h"
#include "core/codec/text_encoding.h"

enum err_code file_text_read_utf8(const char *path, struct buf *b, struct err *e)
{
    enum err_code rc = file_read(path, b, e);
    if (rc == ERR_OK)
        rc = text_encoding_check(buf_str(b), e);
    if (rc == ERR_OK)
        buf_consume(b, b->len - text_encoding_strip_bom(buf_str(b)).len);
    return rc;
}

struct str file_text_without_newline(struct str text)
{
    if (str_ends(text, STR("\r\n")))
        return str_slice(text, 0, text.len - 2);
    return str_ends(text, STR("\n")) ? str_slice(text, 0, text.len - 1) : text;
}
