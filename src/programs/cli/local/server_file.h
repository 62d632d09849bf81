/* Server file: the configuration file of the commands that work on this machine, and its bundles. */
#ifndef PROGRAMS_CLI_LOCAL_SERVER_FILE_H
#define PROGRAMS_CLI_LOCAL_SERVER_FILE_H

#include "config/file/config.h"
#include "programs/cli/client/command.h"
#include "programs/cli/resource/wrangler_tool.h"

enum { SERVER_FILE_OPTION_COUNT = 2, SERVER_FILE_OWN_MAX = 5, SERVER_FILE_ARGS_MAX = 6 };

#define SERVER_FILE_OPTIONS                                                                        \
    {"--config", "-c", "FILE",                                                                     \
     "configuration file (default: $DG_CONFIG_PATH, then config.dgate.yml, .yaml, .json, "         \
     "dgate.yaml, a wrangler file, /etc/dgate/config.yaml)"},                                      \
    {                                                                                              \
        "--help", "-h", NULL, "print this help and exit"                                           \
    }

enum { SERVER_FILE_START_COUNT = SERVER_FILE_OPTION_COUNT + WRANGLER_TOOL_OPTION_COUNT };

/* The options that start a server, and then --strict for the command that counts one more. */
extern const struct usage_option server_file_options[SERVER_FILE_START_COUNT + 1];

struct server_file {
    char *path;        /* as the server finds it; NULL: there is none */
    bool is_given;     /* by --config or an operand */
    bool is_strict;    /* --strict */
    json_t *sources;   /* as in struct resource_file; NULL before bundling */
    json_t *modules;   /* the list that sources belongs to; likewise */
    json_t *sites;     /* [{"host", "tls", "port" of its listener or 0}, ...]; only with inputs */
    json_t *env_names; /* env_types_names(); NULL before bundling */

    /* Only in server_file_run(): */
    const struct global_options *globals;
    const char *const *own; /* the values of the options after SERVER_FILE_OPTIONS; NULL: absent */
};

/* Reports a usage error if g names a server. */
enum exit_status server_file_reject_remote(const struct global_options *g, const char *command);

/* Implements run_unparsed() for a command that has server_file_options: calls fn with the file. */
typedef enum exit_status (*server_file_fn)(struct server_file *f, const struct arguments *a);
enum exit_status server_file_run(const struct global_options *g, const struct usage *u, char **args,
                                 server_file_fn fn);

/* flag is as in config_find(). */
void server_file_init(struct server_file *f, const char *flag);
void server_file_finish(struct server_file *f);

/* Keeps later bundles from a running server: only the servers that this process starts read them.
 * Returns false after it has reported an error. */
bool server_file_keep_private(void) __attribute__((warn_unused_result));

/* Bundles the modules that import files or packages, and saves them for the server. Appends the files that the modules depend on
 * to inputs, which may be NULL. Returns false after it has reported a bundling error. It leaves all
 * other errors to the server, whose environment may differ. */
bool server_file_bundle(struct server_file *f, json_t *inputs) __attribute__((warn_unused_result));

/* Fills in the arguments of dgate-server for sibling_exec(), with option last unless it is NULL. */
void server_file_args(const struct server_file *f, const char *option,
                      const char *args[SERVER_FILE_ARGS_MAX]);

#endif
