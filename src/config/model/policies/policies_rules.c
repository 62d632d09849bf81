#include "config/model/policies/policies_rules.h"

#include <stdio.h>

#include "core/codec/json/json_access.h"

void policies_rules_reject(struct policies_rules *r, const char *path, const char *text)
{
    char at[POLICIES_PATH_SIZE];
    (void)snprintf(at, sizeof(at), "%s.%s", r->in->base, path);
    model_problems_add(r->in->problems, at, "%s", text);
    r->broken = true;
}

void policies_rules_require(struct policies_rules *r, const char *path, const char *text)
{
    policies_rules_reject(r, path, text);
    model_problems_set_code(r->in->problems, MODEL_PROBLEM_REQUIRED);
}

void policies_rules_conflict(struct policies_rules *r, const char *path, const char *text)
{
    policies_rules_reject(r, path, text);
    model_problems_set_cause(r->in->problems, MODEL_CAUSE_OTHER);
}

bool policies_rules_contains(const json_t *list, struct str text)
{
    json_each (item, list) {
        if (str_eq(json_text_str(item), text))
            return true;
    }
    return false;
}

bool policies_rules_check(const json_t *policies, const struct policies_input *in)
{
    struct policies_rules r = {.policies = policies, .in = in};
    for (size_t i = 0; policy_schemas[i] != NULL; i++) {
        const struct policy_schema *s = policy_schemas[i];
        const json_t *section = policies_value_at(policies, s->fields[0].path);
        if (s->check != NULL && (json_is_object(section) || json_is_array(section)))
            s->check(&r, section);
    }
    return !r.broken;
}
