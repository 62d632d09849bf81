#include "programs/cli/apply/export_text.h"

#include "config/file/load/resource_file.h"
#include "core/codec/json/json.h"
#include "core/codec/yaml/yaml.h"
#include "core/codec/yaml/yaml_write.h"
#include "programs/cli/client/print.h"
#include "programs/cli/term/diag.h"
#include "programs/cli/term/json_pretty.h"

/* Counts the values of a tree, and stops soon after max. */
/* NOLINTNEXTLINE(misc-no-recursion): the parser limits the depth */
static size_t count_values(json_t *value, size_t max)
{
    size_t n = 1;
    for (size_t i = 0; n <= max && i < json_array_size(value); i++)
        n += count_values(json_array_get(value, i), max - n);
    for (void *at = json_object_iter(value); n <= max && at != NULL;
         at = json_object_iter_next(value, at))
        n += count_values(json_object_iter_value(at), max - n);
    return n;
}

/* Appends nothing if the YAML parser would reject the result. */
static bool add_yaml(struct buf *b, json_t *lists)
{
    if (count_values(lists, YAML_NODES_MAX) > YAML_NODES_MAX)
        return false;
    struct buf text;
    buf_init(&text, buf_available(b));
    json_t *parsed =
        yaml_write(&text, lists) ? yaml_parse(buf_str(&text), NULL, NULL, NULL, NULL) : NULL;
    const bool ok = parsed != NULL && buf_add(b, buf_str(&text));
    json_decref(parsed);
    buf_finish(&text);
    return ok;
}

/* Drops the indentation if the text would otherwise be too large for apply. */
static bool add_json(struct buf *b, json_t *lists)
{
    const size_t before = b->len;
    const bool ok = json_pretty_write(b, lists);
    if (!ok || b->len - before < RESOURCE_FILE_MAX)
        return ok;
    b->len = before;
    return json_text_write(b, lists);
}

bool export_text_write(struct buf *b, json_t *lists, bool prefers_yaml)
{
    json_t *escaped = resource_file_escape(lists);
    const bool ok =
        escaped != NULL && ((prefers_yaml && add_yaml(b, escaped)) || add_json(b, escaped));
    json_decref(escaped);
    return ok;
}

enum exit_status export_text_print(json_t *lists, bool prefers_yaml)
{
    struct buf text;
    buf_init(&text, (size_t)4 << 30);
    const bool ok = export_text_write(&text, lists, prefers_yaml);
    if (ok)
        print_lines(buf_str(&text));
    else
        diag_error("the output is too large; use --split");
    buf_finish(&text);
    return ok ? EXIT_STATUS_OK : EXIT_STATUS_FAILED;
}
