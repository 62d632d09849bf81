#include "core/codec/yaml/yaml_write.h"

#include <string.h>
#include <yaml.h>

#include "core/base/container.h"
#include "core/base/control_char.h"
#include "core/codec/json/json_access.h"

enum { NUMBER_MAX = 64, INDENT = 2 };

/* libyaml takes non-const pointers, but only copies the data. */
static yaml_char_t *bytes_of(const char *text)
{
    union {
        const char *input;
        yaml_char_t *same;
    } u = {.input = text};
    return u.same;
}

static int on_output(void *user, unsigned char *bytes, size_t size)
{
    return buf_add(user, (struct str){(const char *)bytes, size}) ? 1 : 0;
}

static bool emit(yaml_emitter_t *emitter, yaml_event_t *event, int initialized)
{
    return initialized != 0 && yaml_emitter_emit(emitter, event) != 0;
}

static bool emit_scalar(yaml_emitter_t *emitter, struct str text, yaml_scalar_style_t style)
{
    yaml_event_t event;
    return emit(emitter, &event,
                yaml_scalar_event_initialize(&event, NULL, NULL, bytes_of(text.p), (int)text.len, 1,
                                             1, style));
}

/* Returns true if some parser would read the unquoted string as another type: a number, a date or a
 * keyword such as "no". */
static bool needs_quotes(struct str text)
{
    static const char *const words[] = {"y",    "n",     "yes",   "no",    "on", "off",
                                        "~",    "null",  "true",  "false", "=",  "<<",
                                        ".inf", "+.inf", "-.inf", ".nan"};
    static const char in_numbers[] = "0123456789+-.:_eExXoabcdfABCDFTtZz ";
    size_t numeric = 0;
    if (text.len == 0)
        return true;
    while (numeric < text.len && strchr(in_numbers, text.p[numeric]) != NULL)
        numeric++;
    if (numeric == text.len && strchr("0123456789+-.", text.p[0]) != NULL)
        return true;
    for (size_t i = 0; i < ARRAY_LEN(words); i++)
        if (str_eq_nocase(text, str_of(words[i])))
            return true;
    return false;
}

/* Returns true if a literal block preserves all whitespace of text. */
static bool fits_literal_block(struct str text)
{
    return text.p[text.len - 1] == '\n' && text.len > 1 && text.p[0] != ' ' && text.p[0] != '\n' &&
           !str_contains(text, STR(" \n")) && !str_contains(text, STR("\r"));
}

static bool emit_string(yaml_emitter_t *emitter, struct str text, bool is_key)
{
    yaml_scalar_style_t style = YAML_ANY_SCALAR_STYLE;
    /* Outside double quotes, U+0085 and its like are read back as line feeds. */
    if (needs_quotes(text) || control_char_contains(text, "\n\t"))
        style = YAML_DOUBLE_QUOTED_SCALAR_STYLE;
    else if (str_index(text, '\n', 0) < text.len)
        style = !is_key && fits_literal_block(text) ? YAML_LITERAL_SCALAR_STYLE
                                                    : YAML_DOUBLE_QUOTED_SCALAR_STYLE;
    return emit_scalar(emitter, text, style);
}

/* Numbers, true, false and null are written as in JSON. */
static bool emit_json_scalar(yaml_emitter_t *emitter, const json_t *value)
{
    struct buf text;
    buf_init(&text, NUMBER_MAX);
    const bool ok = json_text_write(&text, value) &&
                    emit_scalar(emitter, buf_str(&text), YAML_PLAIN_SCALAR_STYLE);
    buf_finish(&text);
    return ok;
}

static bool emit_value(yaml_emitter_t *emitter, json_t *value);

/* NOLINTNEXTLINE(misc-no-recursion): the parser limits the depth to 2048 */
static bool emit_list(yaml_emitter_t *emitter, json_t *list)
{
    yaml_event_t event;
    bool ok = emit(
        emitter, &event,
        yaml_sequence_start_event_initialize(&event, NULL, NULL, 1, YAML_BLOCK_SEQUENCE_STYLE));
    json_each (element, list)
        ok = ok && emit_value(emitter, element);
    return ok && emit(emitter, &event, yaml_sequence_end_event_initialize(&event));
}

/* NOLINTNEXTLINE(misc-no-recursion): see emit_list() */
static bool emit_map(yaml_emitter_t *emitter, json_t *map)
{
    yaml_event_t event;
    bool ok =
        emit(emitter, &event,
             yaml_mapping_start_event_initialize(&event, NULL, NULL, 1, YAML_BLOCK_MAPPING_STYLE));
    for (void *it = json_object_iter(map); it != NULL; it = json_object_iter_next(map, it)) {
        const struct str key = {json_object_iter_key(it), json_object_iter_key_len(it)};
        ok = ok && emit_string(emitter, key, true) &&
             emit_value(emitter, json_object_iter_value(it));
    }
    return ok && emit(emitter, &event, yaml_mapping_end_event_initialize(&event));
}

/* NOLINTNEXTLINE(misc-no-recursion): see emit_list() */
static bool emit_value(yaml_emitter_t *emitter, json_t *value)
{
    if (json_is_array(value))
        return emit_list(emitter, value);
    if (json_is_object(value))
        return emit_map(emitter, value);
    return json_is_string(value) ? emit_string(emitter, json_text_str(value), false)
                                 : emit_json_scalar(emitter, value);
}

bool yaml_write(struct buf *b, const json_t *value)
{
    yaml_emitter_t emitter;
    yaml_event_t event;
    if (yaml_emitter_initialize(&emitter) == 0)
        abort(); /* out of memory */
    yaml_emitter_set_output(&emitter, on_output, b);
    yaml_emitter_set_unicode(&emitter, 1);
    yaml_emitter_set_indent(&emitter, INDENT);
    yaml_emitter_set_width(&emitter, -1);
    const bool ok =
        emit(&emitter, &event, yaml_stream_start_event_initialize(&event, YAML_UTF8_ENCODING)) &&
        emit(&emitter, &event, yaml_document_start_event_initialize(&event, NULL, NULL, NULL, 1)) &&
        emit_value(&emitter, json_text_unconst(value)) &&
        emit(&emitter, &event, yaml_document_end_event_initialize(&event, 1)) &&
        emit(&emitter, &event, yaml_stream_end_event_initialize(&event));
    yaml_emitter_delete(&emitter);
    return ok;
}
