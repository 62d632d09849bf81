/* LLM policy: runs js/policies/llm.ts with the section as its options. */
#include "policies/policy_table.h"
#include "policy/shipped_module.h"

extern const char js_policy_llm[];

static void *create(const json_t *section, const struct policy_scope *scope)
{
    return shipped_module_create(scope, "policies.llm", js_policy_llm, section);
}

const struct policy_type llm_policy = {
    .section = "llm",
    .create = create,
    .destroy = shipped_module_destroy,
};
