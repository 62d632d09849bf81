/* Wrangler projects in the CLI: their options, which apply to the whole process, and the call of
 * the translator in dgate-runtime. */
#ifndef PROGRAMS_CLI_RESOURCE_WRANGLER_TOOL_H
#define PROGRAMS_CLI_RESOURCE_WRANGLER_TOOL_H

#include <jansson.h>

#include "core/base/arguments.h"
#include "programs/cli/client/environment.h"

#define WRANGLER_TOOL_MAIN                                                                         \
    {                                                                                              \
        "--main", NULL, "FILE", "entry file, in place of main in a wrangler file"                  \
    }
#define WRANGLER_TOOL_HOST                                                                         \
    {                                                                                              \
        "--host", NULL, "ADDRESS", "site address, in place of the routes in a wrangler file"       \
    }
#define WRANGLER_TOOL_OMIT                                                                         \
    {                                                                                              \
        "--omit", NULL, "BINDINGS",                                                                \
            "bindings of a wrangler file to leave out, with commas between them"                   \
    }
#define WRANGLER_TOOL_OPTIONS                                                                      \
    ENVIRONMENT_OPTION, WRANGLER_TOOL_MAIN, WRANGLER_TOOL_HOST, WRANGLER_TOOL_OMIT

enum { WRANGLER_TOOL_OPTION_COUNT = 4 };

/* Keeps the value and returns true if the option is one of those. */
bool wrangler_tool_take(const struct usage_option *option, const char *value);

/* Sets a member of Options in js/tool/wrangler/project.ts, unless value is NULL or empty. */
void wrangler_tool_set(const char *name, const char *value);

/* Adopts the options with which the server of that configuration file was started. */
void wrangler_tool_restore(const char *path);

/* A wrangler_projects_translate_fn. */
json_t *wrangler_tool_translate(const char *path, json_t *subject);

/* Reports an error and returns false if an option was given, but no file had a project. */
bool wrangler_tool_check_used(void) __attribute__((warn_unused_result));

#endif
