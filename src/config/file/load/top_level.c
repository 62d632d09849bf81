#include "config/file/load/top_level.h"

#include <stdlib.h>

#include "config/file/keys/key_names.h"
#include "config/file/resources.h"
#include "config/model/fields/checks.h"
#include "config/model/fields/scalar.h"
#include "config/model/suggestion.h"
#include "core/codec/json/json_access.h"

static bool is_named(const char *key, const char *name)
{
    return str_eq_nocase(str_of(key), str_of(name));
}

static bool is_list(const char *key)
{
    const char *similar = resources_similar_list(str_of(key));
    return similar != NULL && is_named(key, similar);
}

void top_level_check_values(json_t *tree, struct report *r)
{
    json_each_member (key, value, tree) {
        if (!json_is_null(value) || (!is_list(key) && !is_named(key, "sites")))
            continue;
        report_problem(r, key, "has no value, as in a half-saved file; to have none, write %s: %s",
                       key, is_list(key) ? "[]" : "{}");
    }
}

void top_level_take(struct top_level *t, json_t *tree)
{
    const char *key = NULL;
    json_t *value = NULL;
    void *next = NULL;
    *t = (struct top_level){.taken = json_object()};
    json_object_foreach_safe(tree, next, key, value)
    {
        if (is_list(key) || is_named(key, "set") || is_named(key, "exact")) {
            json_put_shared(t->taken, key, value);
            (void)json_object_del(tree, key);
        }
    }
}

static void read_options(struct top_level *t, struct report *r)
{
    struct err e = {0};
    key_names_normalize_one(t->taken, "set", r);
    key_names_normalize_one(t->taken, "exact", r);
    json_t *set = json_object_get(t->taken, "set");
    const json_t *exact = json_object_get(t->taken, "exact");
    if (json_string_length(set) > 0 && checks_name(json_text_str(set), &e) != ERR_OK)
        report_problem(r, "set", "%s", e.msg);
    else if (json_is_string(set))
        t->set = json_incref(set);
    else if (set != NULL && !json_is_null(set))
        report_problem(r, "set", "expected a name, got %s", scalar_type_name(set));
    if (exact != NULL && !json_is_null(exact) && !scalar_bool(exact, true, &t->exact))
        report_problem(r, "exact", "expected true or false, got %s", scalar_type_name(exact));
}

static const char *similar_key(const char *key)
{
    struct suggestion s;
    suggestion_init(&s, str_of(key));
    suggestion_offer(&s, "sites");
    return s.best != NULL ? s.best : resources_similar_list(str_of(key));
}

bool top_level_claims(const char *key)
{
    return is_named(key, "set") || is_named(key, "exact") || similar_key(key) != NULL;
}

void top_level_read(struct top_level *t, json_t *tree, struct report *r)
{
    const char *key = NULL;
    json_t *value = NULL;
    void *next = NULL;
    read_options(t, r);
    json_object_foreach(t->taken, key, value)
    {
        if (is_list(key) && t->lists == NULL)
            t->lists = json_object();
        if (is_list(key))
            json_put_shared(t->lists, key, value);
    }
    resources_normalize_names(t->lists, r);
    json_object_foreach_safe(tree, next, key, value)
    {
        const char *similar = similar_key(key);
        if (similar != NULL && !key_names_is_setting(key) && !key_names_is_extension(str_of(key))) {
            report_unknown_key(r, key, similar, "");
            (void)json_object_del(tree, key);
        }
    }
}

void top_level_finish(struct top_level *t)
{
    json_decref(t->lists);
    json_decref(t->set);
    json_decref(t->taken);
}

json_t *top_level_locate(json_t *tree, const struct report *r)
{
    json_t *locations = json_object();
    json_each_member (key, value, tree) {
        if (is_list(key))
            json_put_int(locations, key, report_line(r, key));
    }
    return locations;
}
