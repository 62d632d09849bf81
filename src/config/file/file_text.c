#include "config/file/file_text.h"

#include <string.h>
#include <unistd.h>

#include "core/base/file.h"
#include "core/codec/text_encoding.h"

static void drop_bom(struct buf *b)
{
    buf_consume(b, b->len - text_encoding_strip_bom(buf_str(b)).len);
}

enum err_code file_text_read_utf8(const char *path, struct buf *b, struct err *e)
{
    const enum err_code rc = file_read(path, b, e);
    drop_bom(b);
    return rc == ERR_OK ? text_encoding_check(buf_str(b), e) : rc;
}

enum err_code file_text_read_argument(const char *path, struct buf *b, struct err *e)
{
    const enum err_code rc =
        strcmp(path, "-") == 0 ? file_read_fd(STDIN_FILENO, b, e) : file_read(path, b, e);
    drop_bom(b);
    return rc;
}

struct str file_text_without_newline(struct str text)
{
    if (str_ends(text, STR("\r\n")))
        return str_slice(text, 0, text.len - 2);
    return str_ends(text, STR("\n")) ? str_slice(text, 0, text.len - 1) : text;
}
