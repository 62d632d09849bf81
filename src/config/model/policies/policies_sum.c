#include "config/model/policies/policies_sum.h"

#include "core/base/container.h"
#include "core/codec/json/json_access.h"

static const char *const RULES[] = {"add", "set", "remove", "secrets"};

static struct str name_of(const json_t *element)
{
    return json_is_object(element) ? json_text_member(element, "name") : json_text_str(element);
}

/* Deletes a header from the first n kinds of rules. */
static void forget(json_t *side, size_t n, struct str name)
{
    for (size_t i = 0; i < n; i++) {
        json_t *rules = json_object_get(side, RULES[i]);
        const char *key = NULL;
        json_t *value = NULL;
        void *next = NULL;
        json_object_foreach_safe(rules, next, key, value)
        {
            if (str_eq_nocase(str_of(key), name))
                (void)json_object_del(rules, key);
        }
        for (size_t k = json_array_size(rules); k > 0; k--) {
            if (str_eq_nocase(name_of(json_array_get(rules, k - 1)), name))
                (void)json_array_remove(rules, k - 1);
        }
        if (json_array_size(rules) + json_object_size(rules) == 0)
            (void)json_object_del(side, RULES[i]);
    }
}

/* "add" replaces only another "add". */
static void add_side(json_t *all, json_t *side)
{
    json_each_member (key, rules, side) {
        const size_t n = strcmp(key, "add") == 0 ? 1 : ARRAY_LEN(RULES);
        json_each_member (name, value, rules)
            forget(all, n, str_of(name));
        for (size_t i = 0; i < json_array_size(rules); i++)
            forget(all, n, name_of(json_array_get(rules, i)));
    }
    json_each_member (key, rules, side) {
        json_t *before = json_object_get(all, key);
        if (json_object_update(before, rules) != 0 && json_array_extend(before, rules) != 0)
            json_put_shared(all, key, rules);
    }
}

void policies_sum_headers(json_t *all, const json_t *headers, bool with_secrets)
{
    json_t *copy = json_deep_copy(headers);
    if (!with_secrets)
        (void)json_object_del(json_object_get(copy, "request"), "secrets");
    json_each_member (key, side, copy) {
        if (json_is_object(side) && json_is_object(json_object_get(all, key)))
            add_side(json_object_get(all, key), side);
        else
            json_put_shared(all, key, side);
    }
    json_decref(copy);
}

static json_t *joined(const json_t *wider, json_t *own)
{
    json_t *all = json_deep_copy(wider);
    json_each (item, own) {
        if (!json_text_has_name(all, json_text_str(item)))
            json_push_shared(all, item);
    }
    return all;
}

json_t *policies_sum_access(const json_t *wider, const json_t *own)
{
    json_t *all = json_deep_copy(own);
    const bool allows =
        json_object_get(own, "allow") != NULL || json_object_get(own, "allowCountries") != NULL;
    json_each_member (key, value, wider) {
        json_t *given = json_object_get(all, key);
        if (given == NULL && !(allows && str_starts(str_of(key), STR("allow"))))
            json_put_shared(all, key, value);
        else if (str_starts(str_of(key), STR("deny")) && json_is_array(given) &&
                 json_is_array(value))
            json_put(all, key, joined(value, given));
    }
    return all;
}
