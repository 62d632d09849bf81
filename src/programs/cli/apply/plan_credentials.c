#include "programs/cli/apply/plan_credentials.h"

#include <string.h>

#include "config/model/operations/hidden_fields.h"
#include "core/codec/json/json_access.h"

static struct hidden_fields_side side_of(enum model_kind kind, const json_t *field,
                                         const char *name, const struct hidden_values *values,
                                         json_t **marks)
{
    json_t *resource =
        json_pack("{s:O*}", json_get_text(field, "path"), json_object_get(field, name));
    *marks = hidden_fields_find(kind, resource, values);
    return (struct hidden_fields_side){resource, *marks};
}

/* The server sends lines instead of large values. They have lost their structure. */
static bool has_secret_line(const json_t *field, const struct hidden_values *values)
{
    json_each (line, json_object_get(field, "lines")) {
        if (hidden_values_find(values, json_text_str(line)).len > 0)
            return true;
    }
    return false;
}

static void hide_field(enum model_kind kind, json_t *field, const struct hidden_values *values)
{
    static const char *const names[] = {"before", "after"};
    json_t *marks[2];
    bool is_changed = false;
    struct hidden_fields_side sides[] = {side_of(kind, field, names[0], values, &marks[0]),
                                         side_of(kind, field, names[1], values, &marks[1])};
    hidden_fields_hide_change(kind, &sides[0], &sides[1]);
    for (size_t i = 0; i < 2; i++) {
        const json_t *shown = json_object_get(sides[i].resource, json_get_text(field, "path"));
        is_changed |= shown != NULL && !json_equal(shown, json_object_get(field, names[i]));
        json_put_shared(field, names[i], shown);
        json_decref(sides[i].resource);
        json_decref(marks[i]);
    }
    if (is_changed || has_secret_line(field, values))
        (void)json_object_del(field, "lines");
}

static void hide_changes(const json_t *changes, const struct hidden_values *values)
{
    json_each (change, changes) {
        enum model_kind kind = MODEL_ROUTE;
        (void)!model_kind_parse_all(json_text_member(change, "resource"), &kind);
        json_each (field, json_object_get(change, "fields")) {
            /* Sources have no variables. */
            if (!str_starts(json_text_member(field, "path"), STR("payload")))
                hide_field(kind, field, values);
        }
    }
}

void plan_credentials_hide(json_t *plan, json_t *variables)
{
    struct hidden_values values;
    json_t *secrets = hidden_values_of(variables);
    hidden_values_init(&values, secrets);
    hide_changes(json_object_get(plan, "changes"), &values);
    hide_changes(json_object_get(plan, "kept"), &values);
    hidden_values_finish(&values);
    json_decref(secrets);
}

void plan_credentials_mask(char *message, json_t *variables)
{
    json_t *secrets = hidden_values_of(variables);
    json_each (value, secrets) {
        const struct str text = json_text_str(value);
        for (char *at = strstr(message, text.p); at != NULL; at = strstr(at + text.len, text.p))
            memset(at, '*', text.len);
    }
    json_decref(secrets);
}
