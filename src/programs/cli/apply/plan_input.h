/* Plan input: the resource files and options of "apply", "diff" and "plan". */
#ifndef PROGRAMS_CLI_APPLY_PLAN_INPUT_H
#define PROGRAMS_CLI_APPLY_PLAN_INPUT_H

#include <jansson.h>

#include "programs/cli/apply/apply_watch.h"
#include "programs/cli/client/command.h"
#include "programs/cli/client/global_options.h"
#include "programs/cli/resource/wrangler_tool.h"
#include "programs/cli/term/exit_status.h"

/* The shared options, in the order of enum plan_input_option. */
#define PLAN_INPUT_OPTIONS                                                                         \
    {"--file", "-f", "FILE",                                                                       \
     "file with resources, a directory of such files, or - for standard input; may be repeated"},  \
        {"--set", NULL, "NAME", "name of the set that owns the applied resources"},                \
        {"--prune", NULL, NULL, "delete resources in the set that are not in the files"},          \
        {"--allow-empty", NULL, NULL, "prune even if the files contain no resources"},             \
        {"--exact", NULL, NULL, "remove policies and other fields that only the server has"},      \
        WRANGLER_TOOL_OPTIONS,                                                                     \
        {"--adopt", NULL, NULL, "adopt resources that belong to other sets or imported APIs"},     \
    {                                                                                              \
        "--take-over", NULL, NULL, "same as --adopt"                                               \
    }

#define PLAN_INPUT_MAX_DELETES                                                                     \
    {                                                                                              \
        "--max-deletes", NULL, "NUMBER",                                                           \
            "without a prompt, fail if more resources would be deleted (default: 10)"              \
    }

#define PLAN_INPUT_SECRETS                                                                         \
    {                                                                                              \
        "--secrets", NULL, "keep|restore",                                                         \
            "keep the current values of secrets, or restore the old ones"                          \
    }
#define PLAN_INPUT_DRY_RUN                                                                         \
    {                                                                                              \
        "--dry-run", NULL, NULL, "show the plan and change nothing"                                \
    }

enum plan_input_option {
    PLAN_INPUT_FILE,
    PLAN_INPUT_SET,
    PLAN_INPUT_PRUNE,
    PLAN_INPUT_ALLOW_EMPTY,
    PLAN_INPUT_EXACT,
    PLAN_INPUT_WRANGLER,
    PLAN_INPUT_ADOPT = PLAN_INPUT_WRANGLER + WRANGLER_TOOL_OPTION_COUNT,
    PLAN_INPUT_TAKE_OVER,
    PLAN_INPUT_OPTION_COUNT, /* a command's own options follow */
};

/* Default for --max-deletes. */
enum { PLAN_INPUT_DELETES_DEFAULT = 10 };

struct plan_input {
    json_t *body;         /* request body for POST /api/v1/plan */
    json_t *sources;      /* of its modules, as in struct resource_file */
    json_t *folders;      /* likewise */
    json_t *variables;    /* likewise */
    json_t *origins;      /* likewise, for the lists in body */
    const char *path;     /* the last --file */
    size_t files;         /* number of files read */
    size_t exact_files;   /* those that say exact: true */
    bool has_set;         /* --set was given, which overrides the sets in files */
    bool sets_differ;     /* the files name different sets */
    bool is_project;      /* one of the files is a wrangler file */
    bool is_lone_project; /* and there is no other file */

    /* Only apply sets these, before plan_input_read(): */
    bool needs_file; /* it changes a server, so it does not look for dgate.yaml */
    bool dry_run;
    struct apply_watch_options watch;
};

/* Rejects one of the shared options if it conflicts with another. */
enum exit_status plan_input_check_option(struct command_call *call, int option);

/* Reads the shared options and the files into *in, which starts as zeros. Reports errors. The caller
 * must finish *in even on failure. */
enum exit_status plan_input_read(struct plan_input *in, const struct command_call *call);
void plan_input_finish(struct plan_input *in);

#endif
