#include "programs/cli/term/value_file.h"

#include <string.h>

#include "config/file/file_text.h"
#include "core/codec/json/json.h"
#include "core/codec/text_encoding.h"
#include "core/codec/yaml/yaml.h"

enum { FILE_MAX = 64 * 1024 * 1024 };

/* JSON is valid YAML except for tabs, but the JSON parser gives better errors for it. */
json_t *value_file_parse(struct str text, struct err *e)
{
    size_t begin = 0;
    while (begin < text.len && strchr(" \t\r\n", text.p[begin]) != NULL)
        begin++;
    return str_starts(str_skip(text, begin), STR("{")) ? json_text_parse(text, e)
                                                       : yaml_parse_large(text, e);
}

json_t *value_file_read(const char *path, struct err *e)
{
    return value_file_read_with(path, value_file_parse, e);
}

json_t *value_file_read_with(const char *path, json_t *(*parse)(struct str text, struct err *e),
                             struct err *e)
{
    struct buf text;
    json_t *value = NULL;
    buf_init(&text, FILE_MAX);
    const enum err_code rc = file_text_read_argument(path, &text, e);
    if (rc == ERR_OK && text_encoding_check(buf_str(&text), e) == ERR_OK)
        value = parse(buf_str(&text), e);
    if (value == NULL)
        err_context(e, "%s", path);
    buf_finish(&text);
    return value;
}
