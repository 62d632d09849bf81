/* Usage of the project commands, which dgate-runtime implements and "dgate" also offers. */
#ifndef CONFIG_BUNDLE_PROJECT_USAGE_H
#define CONFIG_BUNDLE_PROJECT_USAGE_H

#include "core/base/usage.h"

enum { PROJECT_USAGE_INIT_TEMPLATE, PROJECT_USAGE_INIT_TYPES, PROJECT_USAGE_INIT_HELP };
extern const struct usage project_usage_init;

enum {
    PROJECT_USAGE_TEST_GREP,
    PROJECT_USAGE_TEST_TIMEOUT,
    PROJECT_USAGE_TEST_CONFIG,
    PROJECT_USAGE_TEST_HELP
};
extern const struct usage project_usage_test;

/* The type of env that the CLI writes into a project, and that the type checker reads. */
#define PROJECT_USAGE_ENV_TYPES "types/dgate-env.d.ts"

#endif
