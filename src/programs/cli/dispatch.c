#include "programs/cli/dispatch.h"

#include <assert.h>
#include <string.h>

#include "config/model/suggestion.h"
#include "core/base/container.h"
#include "core/base/program_name.h"
#include "core/base/vec.h"
#include "programs/cli/apply/offline_config.h"
#include "programs/cli/command_table.h"
#include "programs/cli/complete_command.h"
#include "programs/cli/kind_usage.h"
#include "programs/cli/kubectl_words.h"
#include "programs/cli/resource/action_table.h"
#include "programs/cli/term/diag.h"
#include "programs/cli/term/kind_names.h"

enum { ROWS_MAX = 80 };

/* Top-level help: global options, kinds and commands. */
struct top {
    struct kind_usage *kinds[MODEL_ALL_COUNT];
    const struct usage *commands[ROWS_MAX + 1];
    size_t count;
    struct usage usage;
};

static void add_row(struct top *t, const struct usage *row)
{
    assert(t->count < ROWS_MAX);
    if (row != NULL)
        t->commands[t->count++] = row;
}

static void add_kinds(struct top *t)
{
    static const struct usage heading = {.summary = "Manage single resources"};
    add_row(t, &heading);
    for (enum model_kind kind = 0; kind < MODEL_ALL_COUNT; kind++) {
        t->kinds[kind] = kind_usage_create(kind);
        add_row(t, kind_usage_top(t->kinds[kind]));
    }
}

static void top_init(struct top *t)
{
    *t = (struct top){
        .usage = {
            .program = program_name_get(),
            .synopsis = "[OPTION]... KIND ACTION [NAME] [FIELD=VALUE]... | COMMAND",
            .summary = "command-line client for the DGate admin API",
            .text = "Manages the resources of a DGate gateway. The global options below may also "
                    "follow the action or command. As in kubectl, the action may come first: get "
                    "routes, delete route/NAME.",
            .options = global_options_usage.options,
            .option_count = global_options_usage.option_count,
            .commands = t->commands,
            .status =
                "0 success, 1 failure, 2 usage error, 3 unknown action, 4 unavailable, 5 conflict",
        }};
    const bool is_front = program_name_is_front(); /* lists the commands first */
    if (!is_front)
        add_kinds(t);
    for (size_t i = 0; command_table_at(i) != NULL; i++) {
        add_row(t, command_table_heading(command_table_at(i)));
        add_row(t, command_table_at(i)->usage);
    }
    if (is_front) {
        add_kinds(t);
        t->usage.synopsis = "COMMAND [OPTION]... | KIND ACTION [NAME] [FIELD=VALUE]...";
        t->usage.summary = "develop, run and manage a DGate gateway";
        t->usage.text =
            "Start with dgate init and dgate dev. The commands from init to reload work on "
            "this machine. The others manage a gateway through its admin API, and take the options "
            "below.";
    }
}

static void top_finish(struct top *t)
{
    for (enum model_kind kind = 0; kind < MODEL_ALL_COUNT; kind++)
        kind_usage_destroy(t->kinds[kind]);
}

static enum exit_status print_help(void)
{
    struct top t;
    top_init(&t);
    usage_print(&t.usage, stdout);
    top_finish(&t);
    return EXIT_STATUS_OK;
}

static enum exit_status describe(void)
{
    struct top t;
    top_init(&t);
    usage_describe(&t.usage, stdout);
    top_finish(&t);
    return EXIT_STATUS_OK;
}

static bool is_help(const char *word)
{
    return strcmp(word, "help") == 0 || strcmp(word, "h") == 0;
}

static enum exit_status report_unknown_action(enum model_kind kind, const char *word)
{
    diag_error("unknown action %s", word);
    diag_hint("run dgate %s --help to list the actions", model_kind_name(kind));
    return EXIT_STATUS_UNKNOWN_ACTION;
}

static enum exit_status dispatch_action(struct global_options *g, enum model_kind kind,
                                        struct kind_usage *usage, char **args)
{
    struct arguments a;
    int option = global_options_first(g, &a, args);
    args = a.rest;
    arguments_finish(&a);
    if (option == ARGUMENTS_BAD)
        return EXIT_STATUS_USAGE;
    const bool wants_help = *args != NULL && is_help(*args);
    if (wants_help)
        args++;
    if (option == ARGUMENTS_END && *args == NULL)
        option = GLOBAL_OPTIONS_HELP;
    if (global_options_print_info(option, kind_usage_top(usage)))
        return EXIT_STATUS_OK;
    const struct action *action = action_table_find_for(*args, kind);
    if (action == NULL)
        return report_unknown_action(kind, *args);
    const struct usage *help = kind_usage_action(usage, action);
    if (!wants_help)
        return action_table_run(action, g, kind, help, args + 1);
    usage_print(help, stdout);
    return EXIT_STATUS_OK;
}

static enum exit_status run_kind(struct global_options *g, enum model_kind kind, char **args)
{
    struct kind_usage *usage = kind_usage_create(kind);
    const enum exit_status status = dispatch_action(g, kind, usage, args);
    kind_usage_destroy(usage);
    return status;
}

static enum exit_status report_unknown_command(const char *word)
{
    struct suggestion n;
    suggestion_init(&n, str_of(word));
    for (enum model_kind k = 0; k < MODEL_ALL_COUNT; k++)
        suggestion_offer(&n, model_kind_name(k));
    for (size_t i = 0; command_table_at(i) != NULL; i++)
        suggestion_offer(&n, strrchr(command_table_at(i)->usage->program, ' ') + 1);
    if (command_table_advice(word) != NULL) {
        (void)diag_usage("unknown command %s; %s", word, command_table_advice(word));
    } else if (kubectl_words_is_verb(word)) {
        (void)diag_usage("%s needs a kind, such as route: dgate %s KIND", word, word);
    } else if (n.best != NULL) {
        (void)diag_usage("unknown command %s; did you mean %s?", word, n.best);
    } else {
        (void)diag_usage("unknown command %s", word);
    }
    diag_hint("run dgate --help to list the kinds and commands");
    return EXIT_STATUS_USAGE;
}

/* args begins with the kind or command. */
static enum exit_status run_words(struct global_options *g, char **args, bool wants_help)
{
    enum model_kind kind = 0;
    if (kind_names_parse(str_of(*args), &kind)) {
        char help[] = "help";
        char *help_args[] = {help, args[1], NULL};
        return run_kind(g, kind, wants_help ? help_args : args + 1);
    }
    const struct command *command = command_table_find(*args);
    if (command == NULL)
        return report_unknown_command(*args);
    if (!wants_help)
        return command_run(command, g, args + 1);
    usage_print(command->usage, stdout);
    return EXIT_STATUS_OK;
}

enum exit_status dispatch_run(char **args)
{
    struct global_options g = {0};
    struct arguments a;
    if (*args != NULL && strcmp(*args, "--describe") == 0) /* for tools/manual.mjs */
        return describe();
    if (*args != NULL && strcmp(*args, "--complete") == 0) /* for dgate completion */
        return complete_command_run(args + 1);
    if (*args != NULL && strcmp(*args, "--load") == 0 && args[1] != NULL) /* for dgate-runtime */
        return offline_config_print(args[1]);
    const int option = global_options_first(&g, &a, args);
    args = a.rest;
    arguments_finish(&a);
    if (option == ARGUMENTS_BAD)
        return EXIT_STATUS_USAGE;
    const bool wants_help = *args != NULL && is_help(*args);
    if (wants_help)
        args++;
    if (option == GLOBAL_OPTIONS_VERSION)
        return global_options_print_info(option, NULL) ? EXIT_STATUS_OK : EXIT_STATUS_USAGE;
    if (option == GLOBAL_OPTIONS_HELP || *args == NULL)
        return print_help();
    struct kubectl_words words = {0};
    const enum exit_status status = run_words(&g, kubectl_words_rewrite(&words, args), wants_help);
    kubectl_words_finish(&words);
    return status;
}
