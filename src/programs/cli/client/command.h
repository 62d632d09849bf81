/* Command driver: parses the arguments of "dgate COMMAND", opens the client and runs the
 * command. Each command is one file with a struct command, and a row in commands.def. */
#ifndef PROGRAMS_CLI_CLIENT_COMMAND_H
#define PROGRAMS_CLI_CLIENT_COMMAND_H

#include "programs/cli/client/client.h"
#include "programs/cli/client/global_options.h"
#include "programs/cli/term/exit_status.h"

enum { COMMAND_OPTIONS_MAX = 24 };

#define COMMAND_ANY_OPERANDS SIZE_MAX

struct command_option {
    int option; /* its index in the usage */
    const char *value;
};

/* One run of a command. The driver owns all of it. The arrays have the indexes of the options. */
struct command_call {
    struct global_options *globals;
    char **args; /* the words after the command */
    struct arguments arguments;
    const char *values[COMMAND_OPTIONS_MAX]; /* the last one; "true" for a flag; NULL: not given */
    size_t counts[COMMAND_OPTIONS_MAX];
    uint64_t numbers[COMMAND_OPTIONS_MAX];
    struct {
        VEC_OF(struct command_option);
    } given;               /* in the order of the command line */
    json_t *body;          /* an object for the command to fill */
    struct target target;  /* empty before command_connect() */
    struct client *client; /* likewise */
};

/* The range of an option that takes a whole number. */
struct command_number {
    uint64_t min;
    uint64_t max;      /* 0: the option is no number */
    uint64_t fallback; /* without the option */
};

/* The members stand in the order of the driver's steps, and the first error ends the run. A function
 * reports its own errors. Only usage and run are required. */
struct command {
    const struct usage *usage;
    struct command_number numbers[COMMAND_OPTIONS_MAX];
    /* Gets each option as soon as it is stored in the call. */
    enum exit_status (*on_option)(struct command_call *call, int option);
    bool checks_after_help; /* the next two steps also follow --help and --version */
    size_t max_operands;
    enum exit_status (*check)(struct command_call *call);
    const char *missing_operand; /* the error if there is none; NULL: that is allowed */
    bool needs_client;           /* calls command_connect() */
    enum exit_status (*run)(struct command_call *call);

    /* Replaces all steps, for a command that passes its words on or takes no global options. */
    enum exit_status (*run_unparsed)(struct global_options *g, char **args);
};

#define HEADING(text)
#define COMMAND(name) extern const struct command name;
#include "programs/cli/client/commands.def"
#undef COMMAND
#undef HEADING

/* args has the words after the command. */
enum exit_status command_run(const struct command *c, struct global_options *g, char **args);

static inline bool command_has(const struct command_call *call, int option)
{
    return call->values[option] != NULL;
}

/* Returns the operand with index i, or fallback if there are fewer. */
const char *command_operand(const struct command_call *call, size_t i, const char *fallback);

/* Reports a usage error if there are more than max operands. */
enum exit_status command_check_operands(const struct arguments *a, size_t max);

/* Resolves the target and creates the client, but sends nothing. If is_change, a protected context
 * asks for confirmation. Reports errors. At most once for a call. */
enum exit_status command_connect(struct command_call *call, bool is_change);

#endif
