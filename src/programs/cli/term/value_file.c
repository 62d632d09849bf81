#include "programs/cli/term/value_file.h"

#include "config/file/file_text.h"
#include "core/codec/json/json.h"
#include "core/codec/json/json_exact.h"
#include "core/codec/text_encoding.h"
#include "core/codec/yaml/yaml.h"

enum { FILE_MAX = 64 * 1024 * 1024 };

json_t *value_file_parse(struct str text, struct err *e)
{
    return yaml_is_json(text) ? json_text_parse(text, e) : yaml_parse_large(text, e);
}

json_t *value_file_parse_exact(struct str text, struct err *e)
{
    return yaml_is_json(text) ? json_exact_parse(text, e) : yaml_parse_large_exact(text, e);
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
    const bool is_json = str_ends(str_of(path), STR(".json"));
    buf_init(&text, FILE_MAX);
    const enum err_code rc = file_text_read_argument(path, &text, e);
    if (rc == ERR_OK && text_encoding_check(buf_str(&text), e) == ERR_OK)
        value = (is_json ? json_text_parse : parse)(buf_str(&text), e);
    if (value == NULL)
        err_context(e, "%s", path);
    buf_finish(&text);
    return value;
}
