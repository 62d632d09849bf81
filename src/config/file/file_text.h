/* Text files, as editors and shells write them. */
#ifndef CONFIG_FILE_FILE_TEXT_H
#define CONFIG_FILE_FILE_TEXT_H

#include "core/base/buf.h"
#include "core/base/err.h"

/* Like file_read() into an empty b, for hand-edited text. Strips a byte-order mark; invalid
 * UTF-8 is ERR_INVALID with its location. */
enum err_code file_text_read_utf8(const char *path, struct buf *b, struct err *e)
    __attribute__((warn_unused_result));

/* Like file_read() into an empty b, for a text file of the command line: "-" is standard input.
 * Strips a byte-order mark. The caller checks the encoding. */
enum err_code file_text_read_argument(const char *path, struct buf *b, struct err *e)
    __attribute__((warn_unused_result));

/* Returns text without one final LF or CRLF, which echo and editors append. */
struct str file_text_without_newline(struct str text);

#endif
