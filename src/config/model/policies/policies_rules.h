/* Policy rules: runs the cross-field checks of the schemas (policy_schema.check). */
#ifndef CONFIG_MODEL_POLICIES_POLICIES_RULES_H
#define CONFIG_MODEL_POLICIES_POLICIES_RULES_H

#include "config/model/policies/policies.h"

/* The state of one run. */
struct policies_rules {
    const json_t *policies; /* all sections, for rules that involve another policy */
    const struct policies_input *in;
    bool broken;
};

/* Adds a problem for the field at path, such as "cors.origins". */
void policies_rules_reject(struct policies_rules *r, const char *path, const char *text);

/* The same for a field that is missing. */
void policies_rules_require(struct policies_rules *r, const char *path, const char *text);

/* The same for a valid value that does not fit the other fields. */
void policies_rules_conflict(struct policies_rules *r, const char *path, const char *text);

/* Returns true if the array of strings contains text. list may be NULL. */
bool policies_rules_contains(const json_t *list, struct str text);

/* Returns false after adding a problem for each broken rule. policies is in its stored form. */
bool policies_rules_check(const json_t *policies, const struct policies_input *in)
    __attribute__((warn_unused_result));

#endif
