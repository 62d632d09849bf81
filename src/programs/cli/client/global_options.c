#include "programs/cli/client/global_options.h"

#include <assert.h>
#include <string.h>

#include "core/base/container.h"
#include "core/base/program_name.h"
#include "core/base/version.h"
#include "programs/cli/client/environment.h"
#include "programs/cli/term/table.h"

enum {
    CONTEXT,
    ADMIN,
    AUTH,
    ENV,
    NAMESPACE,
    ALL_NAMESPACES,
    OUTPUT,
    FOLLOW,
    VERBOSE,
    YES,
    HELP,
    VERSION,
    COUNT
};

static const struct usage_option OPTIONS[] = {
    [CONTEXT] = {"--context", "-C", "NAME", "context to use (see dgate login and dgate context)"},
    [ADMIN] = {"--admin", NULL, "URL",
               "admin API URL (default: $DGATE_ADMIN_API, then the current context, then "
               "http://localhost:9080)"},
    [AUTH] = {"--auth", "-a", "USER[:PASSWORD]",
              "credentials (default: $DGATE_ADMIN_AUTH, or a token or key in $DGATE_ADMIN_TOKEN); "
              "prompts for an omitted password"},
    [ENV] = ENVIRONMENT_OPTION,
    [NAMESPACE] = {"--namespace", "-n", "NAME", "namespace to use; '*' lists all namespaces"},
    [ALL_NAMESPACES] = {"--all-namespaces", "-A", NULL, "same as --namespace '*'"},
    [OUTPUT] = {"--output", "-o", "FORMAT",
                "output format: table, wide (a table with all columns), json, yaml or name "
                "(default: table on a terminal, else json)"},
    [FOLLOW] = {"--follow", "-f", NULL, "follow redirects (default: $DGATE_FOLLOW_REDIRECTS)"},
    [VERBOSE] = {"--verbose", "-V", NULL, "log each request to standard error"},
    [YES] = {"--yes", "-y", NULL, "skip confirmation prompts"},
    [HELP] = {"--help", "-h", NULL, "print this help and exit"},
    [VERSION] = {"--version", "-v", NULL, "print the version and exit"},
};
static_assert(ARRAY_LEN(OPTIONS) == COUNT, "an option has no row");

const struct usage global_options_usage = {
    .program = "dgate",
    .options = OPTIONS,
    .option_count = COUNT,
};

static bool parse_format(struct global_options *g, const struct arguments *a)
{
    static const struct {
        const char *name;
        enum global_options_format format;
    } formats[] = {{"table", GLOBAL_OPTIONS_TABLE},
                   {"wide", GLOBAL_OPTIONS_TABLE},
                   {"json", GLOBAL_OPTIONS_JSON},
                   {"yaml", GLOBAL_OPTIONS_YAML},
                   {"name", GLOBAL_OPTIONS_NAME}};
    for (size_t i = 0; i < ARRAY_LEN(formats); i++) {
        if (strcmp(a->value, formats[i].name) == 0) {
            g->format = formats[i].format;
            if (strcmp(a->value, "wide") == 0)
                table_set_wide();
            return true;
        }
    }
    (void)arguments_usage_error(a, "--output must be table, wide, json, yaml or name, not %s",
                                a->value);
    return false;
}

/* Stores an option. Returns the result for global_options_next(), or ARGUMENTS_END to continue. */
static int store_option(struct global_options *g, const struct arguments *a, int option)
{
    switch (option) {
    case CONTEXT:
        g->context = a->value;
        break;
    case ADMIN:
        g->admin = a->value;
        break;
    case AUTH:
        g->auth = a->value;
        break;
    case ENV:
        environment_set(a->value);
        break;
    case NAMESPACE:
        g->ns = a->value;
        break;
    case ALL_NAMESPACES:
        g->ns = "*";
        break;
    case OUTPUT:
        return parse_format(g, a) ? ARGUMENTS_END : ARGUMENTS_BAD;
    case FOLLOW:
        g->follow = true;
        break;
    case VERBOSE:
        g->verbose = true;
        break;
    case YES:
        g->yes = true;
        break;
    case HELP:
        return GLOBAL_OPTIONS_HELP;
    default:
        return GLOBAL_OPTIONS_VERSION;
    }
    return ARGUMENTS_END;
}

int global_options_next(struct global_options *g, struct arguments *a)
{
    const int command_options = (int)a->usage->option_count;
    for (;;) {
        const int option = arguments_next(a);
        if (option < command_options)
            return option;
        const int result = store_option(g, a, option - command_options);
        if (result != ARGUMENTS_END)
            return result;
    }
}

int global_options_first(struct global_options *g, struct arguments *a, char **args)
{
    static const struct usage none = {.program = "dgate"};
    arguments_init(a, &none, args);
    a->common = &global_options_usage;
    a->stop_at_operand = true;
    return global_options_next(g, a);
}

bool global_options_print_info(int option, const struct usage *usage)
{
    if (option == GLOBAL_OPTIONS_HELP)
        usage_print(usage, stdout);
    else if (option == GLOBAL_OPTIONS_VERSION)
        version_print(program_name_is_front() ? "dgate version" : "dgate-cli version");
    return option == GLOBAL_OPTIONS_HELP || option == GLOBAL_OPTIONS_VERSION;
}
