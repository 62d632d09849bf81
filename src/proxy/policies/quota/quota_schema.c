/* Schema of the quota policy: its fields and the rules between them. */
#include <stdio.h>

#include "config/model/fields/checks.h"
#include "config/model/policies/policies_rules.h"
#include "core/base/container.h"
#include "core/codec/json/json_access.h"
#include "proxy/policies/policy_schemas.h"

enum { QUOTAS_MAX = 8, NAME_LEN_MAX = 64, COST_MAX = 1000 * 1000 * 1000 };

#define LIMIT_MAX INT64_C(1000000000000000)

static enum err_code check_name(struct str text, struct err *e)
{
    for (size_t i = 0; i < text.len; i++) {
        if (strchr("abcdefghijklmnopqrstuvwxyz0123456789_-", str_lower(text.p[i])) == NULL)
            return err_set(e, ERR_INVALID, "may have only letters, digits, \"_\" and \"-\"");
    }
    return ERR_OK;
}

static enum err_code check_period(struct str text, struct err *e)
{
    if (str_eq(text, STR("minute")) || str_eq(text, STR("hour")) || str_eq(text, STR("day")) ||
        str_eq(text, STR("month")))
        return ERR_OK;
    return err_set(e, ERR_INVALID, "must be minute, hour, day or month");
}

static enum err_code check_unit(struct str text, struct err *e)
{
    if (str_eq(text, STR("requests")) || str_eq(text, STR("tokens")) || str_eq(text, STR("cost")) ||
        str_eq(text, STR("units")))
        return ERR_OK;
    return err_set(e, ERR_INVALID, "must be requests, tokens, cost or units");
}

static enum err_code check_limit_by(struct str text, struct err *e)
{
    if (str_eq(text, STR("caller")) || str_eq(text, STR("group")))
        return ERR_OK;
    return err_set(e, ERR_INVALID, "must be caller or group");
}

static const struct policies_field fields[] = {
    {.path = "quota",
     .guard = POLICIES_SHIELDS,
     .type = POLICIES_SECTION,
     .max = QUOTAS_MAX,
     .is_http_guard = true,
     .doc = "counts and limits each caller's usage per minute, hour, day or month; a list sets up "
            "to 8 "
            "quotas"},
    {.path = "quota.name",
     .type = POLICIES_STRING,
     .required = true,
     .max = NAME_LEN_MAX,
     .check = check_name,
     .doc = "name of the count; routes of a namespace that use one name and unit share it"},
    {.path = "quota.limit",
     .type = POLICIES_NUMBER,
     .max = LIMIT_MAX,
     .default_text = "only count",
     .doc = "what a caller may use in a period"},
    {.path = "quota.per",
     .type = POLICIES_STRING,
     .max = POLICIES_NAME_MAX,
     .check = check_period,
     .default_value = "month",
     .doc = "calendar period in UTC: minute, hour, day or month"},
    {.path = "quota.groups",
     .type = POLICIES_NUMBERS,
     .max = LIMIT_MAX,
     .check_name = checks_name,
     .default_text = "none",
     .doc = "limits by group, instead of limit; a caller gets the highest of its groups"},
    {.path = "quota.limitBy",
     .type = POLICIES_STRING,
     .max = POLICIES_NAME_MAX,
     .check = check_limit_by,
     .default_value = "caller",
     .doc = "caller, or group: the members of each group in groups share one count"},
    {.path = "quota.unit",
     .type = POLICIES_STRING,
     .max = POLICIES_NAME_MAX,
     .check = check_unit,
     .default_value = "requests",
     .doc = "requests, or what modules book: tokens, cost or units"},
    {.path = "quota.block",
     .type = POLICIES_NUMBER,
     .max = LIMIT_MAX,
     .default_text = "1 % of the limit, at least 10; 10 % if modules book",
     .doc = "what one node of a cluster may admit before the others know of it"},
};

static void check_amount(struct policies_rules *r, const char *at, const char *field,
                         const json_t *amount, bool is_cost)
{
    char path[POLICIES_PATH_SIZE];
    (void)snprintf(path, sizeof(path), "%s.%s", at, field);
    if (is_cost && json_number_value(amount) > COST_MAX)
        policies_rules_reject(r, path, "must be at most 1000000000 for the unit cost");
    else if (!is_cost && json_is_real(amount))
        policies_rules_reject(r, path, "must be an integer, unless the unit is cost");
}

static void check_one(struct policies_rules *r, const char *at, const json_t *quota)
{
    const bool is_cost = str_eq(json_text_member(quota, "unit"), STR("cost"));
    const json_t *block = json_object_get(quota, "block");
    char path[POLICIES_PATH_SIZE / 2];
    check_amount(r, at, "limit", json_object_get(quota, "limit"), is_cost);
    check_amount(r, at, "block", block, is_cost);
    json_each_member (group, limit, json_object_get(quota, "groups")) {
        (void)snprintf(path, sizeof(path), "groups.%s", group);
        check_amount(r, at, path, limit, is_cost);
    }
    (void)snprintf(path, sizeof(path), "%s.block", at);
    if (block != NULL && json_number_value(block) <= 0)
        policies_rules_reject(r, path, "must be more than 0");
    (void)snprintf(path, sizeof(path), "%s.groups", at);
    if (str_eq(json_text_member(quota, "limitBy"), STR("group")) &&
        json_object_size(json_object_get(quota, "groups")) == 0)
        policies_rules_require(r, path, "is required with limitBy: group");
}

static void check_quota(struct policies_rules *r, const json_t *section)
{
    if (json_is_object(section))
        check_one(r, "quota", section);
    for (size_t i = 0; i < json_array_size(section); i++) {
        const json_t *quota = json_array_get(section, i);
        char at[POLICIES_NAME_MAX];
        (void)snprintf(at, sizeof(at), "quota[%zu]", i);
        check_one(r, at, quota);
        (void)snprintf(at, sizeof(at), "quota[%zu].name", i);
        for (size_t k = 0; k < i; k++) {
            if (json_equal(json_object_get(json_array_get(section, k), "name"),
                           json_object_get(quota, "name")))
                policies_rules_conflict(r, at, "is the name of an earlier quota in this list");
        }
    }
}

const struct policy_schema quota_schema = {
    .fields = fields,
    .field_count = ARRAY_LEN(fields),
    .check = check_quota,
};
