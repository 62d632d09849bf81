#include "config/model/operations/field_lines.h"

#include <stdlib.h>

#include "config/model/operations/aliases.h"
#include "config/model/operations/bundle_lines.h"
#include "core/codec/base64.h"
#include "core/codec/json/json.h"
#include "core/codec/text/line_diff.h"
#include "core/codec/yaml/yaml_write.h"

enum { NESTED_MAX = 1024 * 1024 };

static bool is_nested(const json_t *value)
{
    return json_is_object(value) || json_is_object(json_array_get(value, 0));
}

static bool has_lines(const json_t *value)
{
    return str_contains(json_text_str(value), STR("\n"));
}

/* Sorts the keys, because their order is no difference. */
static bool write_nested(struct buf *out, const struct fields_field *f, const json_t *value)
{
    const size_t flags = JSON_COMPACT | JSON_ENCODE_ANY;
    if (value == NULL)
        return true;
    if (json_dumpb(value, NULL, 0, flags) > NESTED_MAX)
        return false;
    char *text = json_dumps(value, flags | JSON_SORT_KEYS);
    json_t *sorted = text != NULL ? json_loads(text, JSON_DECODE_ANY, NULL) : NULL;
    json_t *shown = aliases_show_value(f, sorted);
    const bool ok = shown != NULL && yaml_write(out, shown);
    json_decref(shown);
    json_decref(sorted);
    free(text);
    return ok;
}

static bool write_text(struct buf *out, const struct fields_field *f, const json_t *value,
                       enum line_diff_style style)
{
    if (style == LINE_DIFF_OUTLINE)
        return write_nested(out, f, value);
    if (f->type == FIELDS_SOURCE)
        return base64_decode(out, json_text_str(value), NULL);
    return buf_add(out, json_text_str(value));
}

json_t *field_lines_diff(const struct fields_field *f, const json_t *before, const json_t *after,
                         size_t max_lines)
{
    const bool is_text = f->type == FIELDS_SOURCE ||
                         (f->type == FIELDS_STRING && (has_lines(before) || has_lines(after)));
    if (f->output == FIELDS_REDACTED || (!is_text && !is_nested(before) && !is_nested(after)))
        return NULL;
    const enum line_diff_style style = is_text ? LINE_DIFF_UNIFIED : LINE_DIFF_OUTLINE;
    struct buf a;
    struct buf b;
    json_t *lines = NULL;
    buf_init(&a, MODEL_SOURCE_MAX);
    buf_init(&b, MODEL_SOURCE_MAX);
    if (write_text(&a, f, before, style) && write_text(&b, f, after, style)) {
        if (f->type == FIELDS_SOURCE)
            lines = bundle_lines_diff(buf_str(&a), buf_str(&b), max_lines);
        if (lines == NULL)
            lines = line_diff_create(buf_str(&a), buf_str(&b), style, max_lines);
    }
    buf_finish(&a);
    buf_finish(&b);
    return lines;
}
