#include "config/model/operations/model_diff.h"

#include <string.h>

#include "config/model/fields/fields.h"
#include "config/model/operations/field_lines.h"
#include "config/model/operations/hidden_fields.h"
#include "core/codec/json/json_access.h"

/* Values with a larger JSON encoding are omitted, and up to LINES_MAX differing lines stand in. */
enum { VALUE_MAX = 64 * 1024, LINES_MAX = 200 };

static json_t *value_in(const json_t *all, const struct fields_field *f)
{
    const char *dot = strchr(f->name, '.');
    if (dot == NULL)
        return json_object_get(all, f->name);
    return json_object_get(json_object_getn(all, f->name, (size_t)(dot - f->name)), dot + 1);
}

static bool is_small(const json_t *value)
{
    struct buf b;
    buf_init(&b, VALUE_MAX);
    const bool fits = value == NULL || json_text_write(&b, value);
    buf_finish(&b);
    return fits;
}

static void set_value(json_t *object, const char *key, const struct fields_field *f, json_t *value)
{
    if (value == NULL)
        return;
    if (f->output == FIELDS_REDACTED)
        json_put(object, key, json_string(MODEL_REDACTED));
    else
        json_put_shared(object, key, value);
}

static json_t *describe(const struct fields_field *f, json_t *before, json_t *after)
{
    json_t *difference = json_pack("{s:s}", "path", f->name);
    if (is_small(before) && is_small(after)) {
        set_value(difference, "before", f, before);
        set_value(difference, "after", f, after);
    } else {
        json_put_bool(difference, "omitted", true);
        json_t *lines = field_lines_diff(f, before, after, LINES_MAX);
        if (lines != NULL)
            json_put(difference, "lines", lines);
    }
    return difference;
}

/* Explains an update that only hides values. */
static json_t *describe_marks(const json_t *marks)
{
    json_t *paths = json_array();
    json_each_member (path, mark, marks)
        json_push(paths, json_string(path));
    return json_pack("{s:s, s:o}", "path", HIDDEN_FIELDS_NAME, "after", paths);
}

json_t *model_diff(const struct model_resource *before, const struct model_resource *after)
{
    const struct fields_table table = fields_of(after->kind);
    json_t *old = model_encode(before, MODEL_TO_STORE);
    json_t *new = model_encode(after, MODEL_TO_STORE);
    json_t *differences = json_array();
    struct hidden_fields_side shown[] = {{json_incref(old), hidden_fields_marks(before)},
                                         {json_incref(new), hidden_fields_marks(after)}};
    if (hidden_fields_exist_in(after->kind))
        hidden_fields_hide_change(after->kind, &shown[0], &shown[1]);
    for (size_t i = 0; i < table.n; i++) {
        const struct fields_field *f = &table.v[i];
        json_t *a = value_in(old, f);
        json_t *b = value_in(new, f);
        if (a == b || json_equal(a, b) || f->output == FIELDS_INTERNAL ||
            (f->flags & FIELDS_SERVER_SET) != 0)
            continue;
        json_push(differences,
                  describe(f, value_in(shown[0].resource, f), value_in(shown[1].resource, f)));
    }
    if (json_array_size(differences) == 0 && json_object_size(shown[1].marks) > 0 &&
        !json_equal(shown[0].marks, shown[1].marks))
        json_push(differences, describe_marks(shown[1].marks));
    json_decref(shown[0].resource);
    json_decref(shown[1].resource);
    json_decref(old);
    json_decref(new);
    return differences;
}

json_t *model_diff_whole(const struct model_resource *r, bool is_created)
{
    const struct fields_table table = fields_of(r->kind);
    json_t *all = model_encode(r, MODEL_TO_STORE);
    json_t *differences = json_array();
    struct hidden_fields_side shown[] = {{json_incref(all), hidden_fields_marks(r)},
                                         {all, hidden_fields_marks(r)}};
    if (hidden_fields_exist_in(r->kind))
        hidden_fields_hide_change(r->kind, &shown[0], &shown[1]);
    for (size_t i = 0; i < table.n; i++) {
        const struct fields_field *f = &table.v[i];
        json_t *value = value_in(shown[0].resource, f);
        if (value != NULL && f->output != FIELDS_INTERNAL && (f->flags & FIELDS_SERVER_SET) == 0 &&
            !fields_is_empty(f, r))
            json_push(differences,
                      describe(f, is_created ? NULL : value, is_created ? value : NULL));
    }
    json_decref(shown[0].resource);
    json_decref(shown[1].resource);
    return differences;
}
