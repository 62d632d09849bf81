/* Resource actions: "dgate KIND ACTION". Each is one file, and a row in actions.def. */
#ifndef PROGRAMS_CLI_CLIENT_ACTION_H
#define PROGRAMS_CLI_CLIENT_ACTION_H

#include "config/model/model.h"
#include "programs/cli/client/client.h"
#include "programs/cli/client/global_options.h"
#include "programs/cli/term/exit_status.h"

struct command;

/* Bits of action.flags. */
enum {
    ACTION_NAME = 1,     /* takes a resource name */
    ACTION_FIELDS = 2,   /* takes any field, not only the identifying ones */
    ACTION_REQUIRED = 4, /* the kind's required fields must be given */
    ACTION_FILE = 8,     /* takes --file */
    ACTION_ALL = 16,     /* takes --all, for documents */
    ACTION_MUTATES = 32, /* modifies state, so protected contexts prompt */
    ACTION_DRY_RUN = 64, /* takes --dry-run */
    ACTION_TAGS = 128,   /* takes --tag */
};

/* The parsed arguments of an action, and its API client. */
struct action_call {
    const struct global_options *globals;
    enum model_kind kind;
    json_t *fields;          /* an object */
    bool all;                /* --all */
    bool dry_run;            /* --dry-run */
    const json_t *tags;      /* the conditions of --tag; NULL: none */
    const char *source_file; /* --file of a module; NULL: none */
    struct client *client;
};

struct action {
    const char *name;
    const char *alias; /* or NULL */
    const char *summary;
    const char *text; /* longer description, or NULL */
    unsigned flags;
    unsigned kinds; /* bit mask of the supported kinds; 0: all */
    enum exit_status (*run)(struct action_call *call);
    /* Replaces run, for an action whose arguments are not fields; NULL: none. */
    const struct command *command;
};

#define ACTION(name) extern const struct action name;
#include "programs/cli/client/actions.def"
#undef ACTION

static inline bool action_is_for(const struct action *a, enum model_kind kind)
{
    return a->kinds == 0 || (a->kinds >> kind & 1) != 0;
}

/* Returns the resource that the call refers to. The strings are borrowed from call->fields. */
struct model_ref action_ref(const struct action_call *call);

/* Reports a change that succeeded: "route default/users created". */
void action_note_done(const struct action_call *call, const char *label, const char *done);

#endif
