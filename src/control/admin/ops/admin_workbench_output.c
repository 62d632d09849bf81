#include "control/admin/ops/admin_workbench_output.h"

#include "core/base/buf.h"
#include "core/base/utf8.h"
#include "core/codec/base64.h"
#include "core/codec/json/json_access.h"

enum { LINES_MAX = 1000, LINE_MAX_BYTES = 64 * 1024, STATUS_MAX = 999 };

static bool next_line(struct str *rest, struct str *line)
{
    if (rest->len == 0)
        return false;
    const size_t end = str_index(*rest, '\n', 0);
    *line = str_slice(*rest, 0, end);
    *rest = str_skip(*rest, end < rest->len ? end + 1 : end);
    return true;
}

/* Returns line without the directory prefix, which may be printed as an absolute or a relative
 * path. */
static json_t *without_folder(struct str line, const char *folder)
{
    const struct str path = str_of(folder);
    struct buf text;
    const size_t last = str_after_last(path, '/');
    const struct str name = str_skip(path, last);
    buf_init(&text, LINE_MAX_BYTES);
    for (size_t i = 0; i < line.len;) {
        const struct str rest = str_skip(line, i);
        if (str_starts(rest, name) && name.len < rest.len && rest.p[name.len] == '/') {
            while (text.len > 0 && strchr(" =\"", text.base[text.len - 1]) == NULL)
                text.len--; /* drop the parent directories */
            i += name.len + 1;
        } else if (!buf_add(&text, str_slice(rest, 0, 1))) {
            break;
        } else {
            i++;
        }
    }
    json_t *shown = json_text_string(buf_str(&text));
    buf_finish(&text);
    return shown;
}

static bool take_number(struct str *rest, uint64_t *ret)
{
    const size_t end = str_index(*rest, ':', 0);
    if (end == rest->len || !str_to_u64(str_slice(*rest, 0, end), UINT32_MAX, ret))
        return false;
    *rest = str_skip(*rest, end + 1);
    return true;
}

/* Parses "FILE:LINE:COLUMN: error TS2322: TEXT", or a message without a source location. */
static json_t *read_problem(struct str line)
{
    uint64_t row = 0;
    uint64_t column = 0;
    const size_t colon = str_index(line, ':', 0);
    struct str rest = str_skip(line, colon < line.len ? colon + 1 : colon);
    if (!take_number(&rest, &row) || !take_number(&rest, &column))
        return json_pack("{s:o}", "text", json_text_string(line));
    rest = str_trim(rest);
    if (str_starts(rest, STR("error: ")))
        rest = str_skip(rest, STR("error: ").len);
    else if (str_starts(rest, STR("error ")))
        rest = str_skip(rest, STR("error ").len);
    return json_pack("{s:o, s:I, s:I, s:o}", "file", json_text_string(str_slice(line, 0, colon)),
                     "line", (json_int_t)row, "column", (json_int_t)column, "text",
                     json_text_string(rest));
}

json_t *admin_workbench_output_problems(struct str out, const char *folder)
{
    json_t *list = json_array();
    struct str line = {0};
    while (json_array_size(list) < LINES_MAX && next_line(&out, &line)) {
        json_t *text = without_folder(line, folder);
        if (json_string_length(text) > 0)
            json_push(list, read_problem(json_text_str(text)));
        json_decref(text);
    }
    return json_pack("{s:o}", "problems", list);
}

static json_t *read_log(struct str log, const char *folder)
{
    json_t *list = json_array();
    struct str line = {0};
    while (json_array_size(list) < LINES_MAX && next_line(&log, &line))
        json_push(list, without_folder(line, folder));
    return list;
}

static void set_body(json_t *result, struct str body)
{
    struct buf text;
    if (utf8_is_valid(body)) {
        json_put_str(result, "body", body);
        return;
    }
    buf_init(&text, 2 * body.len + 4);
    if (base64_encode(&text, body))
        json_put_str(result, "bodyBase64", buf_str(&text));
    buf_finish(&text);
}

json_t *admin_workbench_output_response(struct str out, struct str log, const char *folder)
{
    const struct str version = STR("HTTP/1.1 ");
    json_t *result = json_pack("{s:o}", "log", read_log(log, folder));
    struct str line = {0};
    uint64_t status = 0;
    if (!next_line(&out, &line) || !str_starts(line, version))
        return result;
    line = str_skip(line, version.len);
    if (!str_to_u64(str_slice(line, 0, str_index(line, ' ', 0)), STATUS_MAX, &status))
        return result;
    json_t *headers = json_array();
    while (next_line(&out, &line) && line.len > 0) {
        const size_t colon = str_index(line, ':', 0);
        const struct str value = str_trim(str_skip(line, colon < line.len ? colon + 1 : colon));
        json_push(headers, json_pack("[o, o]", json_text_string(str_slice(line, 0, colon)),
                                     json_text_string(value)));
    }
    json_put_int(result, "status", (json_int_t)status);
    json_put(result, "headers", headers);
    set_body(result, out);
    return result;
}
