/* Policy modules: the fields with which a policy selects one export of a module. */
#ifndef CONFIG_MODEL_POLICIES_POLICIES_MODULE_H
#define CONFIG_MODEL_POLICIES_POLICIES_MODULE_H

#include "config/model/fields/checks.h"
#include "config/model/fields/fields.h"
#include "config/model/modules/module_options.h"
#include "config/model/policies/policies.h"

/* The rows "name" and "options" of a section. check is a function that calls
 * policies_module_check(). */
#define POLICIES_MODULE_FIELDS(section, check_fn, handler)                                         \
    {.path = section ".name",                                                                      \
     .type = POLICIES_STRING,                                                                      \
     .required = true,                                                                             \
     .max = MODEL_NAME_MAX,                                                                        \
     .check = checks_name,                                                                         \
     .guard = POLICIES_SOURCE,                                                                     \
     .is_reference = true,                                                                         \
     .kind = MODEL_MODULE,                                                                         \
     .check_target = (check_fn),                                                                   \
     .doc = "module in the same namespace that exports " handler},                                 \
    {                                                                                              \
        .path = section ".options", .type = POLICIES_JSON, .max = MODULE_OPTIONS_MAX,              \
        .shape = &policies_module_options, .default_text = "none",                                 \
        .doc = "the module's ctx.options, which its optionsSchema checks"                          \
    }

extern const struct fields_shape policies_module_options;

/* Checks that a module may export the handler, and that it can run alone. */
enum err_code policies_module_check(const struct model_module *m, const char *handler,
                                    struct err *e);

/* section is the path of the fields. options may be NULL. */
typedef void (*policies_module_fn)(void *user, const char *section, const char *name,
                                   json_t *options);

/* Calls fn for each module that policies (may be NULL) selects. */
void policies_module_each(const json_t *policies, policies_module_fn fn, void *user);

#endif
