/* Entry point of dgate-server: parses the arguments and runs the supervisor, one of its children
 * (--role), or a supervisor that takes over from another version (--takeover). Options without
 * a help text are internal. */
#include <fcntl.h>
#include <inttypes.h>
#include <limits.h>
#include <malloc.h>
#include <signal.h>
#include <stdlib.h>
#include <string.h>
#include <unistd.h>

#include "config/file/config.h"
#include "config/file/env_file.h"
#include "config/file/reload/reload_result.h"
#include "core/base/container.h"
#include "core/base/log_tap.h"
#include "core/base/mem.h"
#include "core/base/str.h"
#include "core/base/version.h"
#include "core/codec/inspector/inspector_frame.h"
#include "core/codec/json/json.h"
#include "core/codec/json/json_access.h"
#include "http/tls/tls.h"
#include "process/launch.h"
#include "process/launch_store.h"
#include "programs/server/buffer_dir.h"
#include "programs/server/ca_bundle.h"
#include "programs/server/child_sandbox.h"
#include "programs/server/commands/backup.h"
#include "programs/server/commands/command_line.h"
#include "programs/server/commands/config_check.h"
#include "programs/server/commands/drop_damaged.h"
#include "programs/server/control/control.h"
#include "programs/server/library_check.h"
#include "programs/server/log_reader.h"
#include "programs/server/offline/offline_mode.h"
#include "programs/server/supervisor/config_file.h"
#include "programs/server/supervisor/dev_mode.h"
#include "programs/server/supervisor/readiness.h"
#include "programs/server/supervisor/supervisor.h"
#include "programs/server/supervisor/upgrade_check.h"
#include "programs/server/worker/worker.h"
#include "script/compiler/compiler.h"
#include "state/etcd/managed/etcd_process.h"

struct invocation {
    const char *file;
    const char *role;
    const char *takeover;
    const char *argv0;
    const char *backup;
    bool drops_damaged;
    const char *local;
    bool check;
    bool strict;
    bool ready;
};

static bool parse_descriptor(const char *text, int *ret)
{
    uint64_t fd = 0;
    const bool ok = str_to_u64(str_of(text), INT_MAX, &fd);
    *ret = (int)fd;
    return ok;
}

static void join_log_tap(void)
{
    int fd = -1;
    if (parse_descriptor(getenv(LOG_TAP_VARIABLE), &fd))
        log_tap_join(fd);
    (void)unsetenv(LOG_TAP_VARIABLE);
}

/* Only control applies the file's resources. The other children read the store. */
static void drop_resources(struct config *c)
{
    json_decref(c->init_resources);
    json_decref(c->origins);
    c->init_resources = json_null();
    c->origins = NULL;
    (void)malloc_trim(0); /* also merges the small chunks, which would scatter later allocations */
}

static int run_child(const char *text)
{
    struct launch_child identity = {0};
    pid_t parent = 0;
    struct launch l = {0};
    struct store_files files;
    struct err e = {0};
    if (!launch_parse_role(text, &identity, &parent) ||
        launch_read(LAUNCH_FD_SETTINGS, &l, &e) != ERR_OK) {
        (void)fprintf(stderr, "dgate-server: %s\n",
                      e.code == ERR_INVALID ? e.msg : "--role is for internal use only");
        return EXIT_FAILURE;
    }
    if (identity.role != LAUNCH_CONTROL)
        drop_resources(l.config);
    offline_mode_inherit();
    char name[24];
    if (identity.role == LAUNCH_WORKER)
        (void)snprintf(name, sizeof(name), "worker-%u", identity.index);
    else
        (void)snprintf(name, sizeof(name), "%s",
                       identity.role == LAUNCH_CONTROL ? "control" : "compiler");
    launch_init_child(&l, parent, name);
    join_log_tap();
    const bool has_store = launch_store_inherit(&l, identity.role, &files);
    l.spill_fd = has_store && identity.role == LAUNCH_WORKER ? buffer_dir_open(l.config) : -1;
    if (!has_store || !child_sandbox_enter(&l, identity.role)) {
        store_close(l.store);
        store_close(l.state_store);
        launch_finish(&l);
        return EXIT_FAILURE;
    }
    log_start_async();
    int status = EXIT_FAILURE;
    if (identity.role == LAUNCH_CONTROL) {
        status = control_run(&l);
    } else if (identity.role == LAUNCH_WORKER) {
        status = worker_run(&l, &identity);
    } else if (identity.role == LAUNCH_COMPILER) {
        (void)signal(SIGTERM, SIG_IGN); /* the control process stops it */
        struct compiler_options options = {
            .memory_bytes = (size_t)l.config->limits.compiler_memory_mb * 1024 * 1024};
        status = compiler_serve(LAUNCH_FD_COMPILER, &options);
    }
    launch_finish(&l);
    return status;
}

/* "dgate dev" gets them in its result. */
static void print_problems(const json_t *problems)
{
    json_each (problem, problems) {
        if (log_tap_descriptor() < 0)
            (void)fprintf(stderr, "dgate-server: %s\n", json_get_text(problem, "message"));
        reload_result_add("problems", json_share(problem));
    }
}

static struct config *load_config(const struct invocation *args)
{
    struct config *c = NULL;
    struct config_warnings warnings = {0};
    json_auto_t *problems = json_array();
    const bool ok = config_file_load(args->file, &c, &warnings, problems);
    struct log_setup setup = {.level = LOG_INFO, .process = "supervisor"};
    if (ok) {
        setup.level = args->strict ? LOG_WARN : c->log_level;
        setup.json = c->log_json;
    }
    log_configure(&setup);
    for (size_t i = 0; i < warnings.n; i++)
        log_warn("config", "%s", warnings.v[i].text);
    if (!ok)
        print_problems(problems);
    config_warnings_finish(&warnings);
    return c;
}

static void note_env_file(void)
{
    json_t *used = env_file_is_named() ? NULL : env_file_used();
    const char *separator = "note: ";
    for (void *it = json_object_iter(used); it != NULL; it = json_object_iter_next(used, it)) {
        (void)fprintf(stderr, "%s%s", separator, json_object_iter_key(it));
        separator = ", ";
    }
    if (json_object_size(used) > 0) {
        (void)fprintf(stderr, " come%s from .env, which dgate run and apply do not read\n",
                      json_object_size(used) == 1 ? "s" : "");
    }
}

static int check(struct config *c, bool is_strict)
{
    const struct log_setup setup = {.level = LOG_WARN, .process = "check", .to_stderr = true};
    log_configure(&setup);
    (void)signal(SIGCHLD, SIG_DFL); /* the caller may have ignored it */
    note_env_file();
    bool has_broken_module = false;
    bool ok = config_check_run(c, &has_broken_module);
    const size_t warnings = log_warning_count();
    if (ok && is_strict && warnings > 0) {
        log_error("config", "%zu warning%s, and --strict allows none", warnings,
                  warnings == 1 ? "" : "s");
        ok = false;
    }
    if (ok) {
        (void)printf("%s: %s\n", c->file != NULL ? c->file : "built-in defaults",
                     has_broken_module ? "the server would start, but a module cannot load" : "ok");
    }
    config_destroy(c);
    return ok ? EXIT_SUCCESS : EXIT_FAILURE;
}

static int back_up(struct config *c, const char *dir)
{
    struct backup_info copy = {0};
    struct err e = {0};
    const bool ok = backup_write(c, dir, &copy, &e) == ERR_OK;
    if (ok) {
        (void)printf("%s: a copy of %s at revision %" PRIu64 "%s%s\n", dir, c->storage_dir,
                     copy.revision, copy.key_id.text[0] != '\0' ? ", encrypted with the key " : "",
                     copy.key_id.text);
    } else {
        (void)fprintf(stderr, "dgate-server: backup failed: %s\n", e.msg);
    }
    config_destroy(c);
    return ok ? EXIT_SUCCESS : EXIT_FAILURE;
}

static int drop_damaged(struct config *c)
{
    const bool ok = drop_damaged_run(c);
    config_destroy(c);
    return ok ? EXIT_SUCCESS : EXIT_FAILURE;
}

/* Until handlers are installed, reload and upgrade signals and a closed log pipe must not kill the
 * process. */
static void ignore_early_signals(void)
{
    static const int ignored[] = {SIGHUP, SIGUSR1, SIGUSR2, SIGPIPE};
    for (size_t i = 0; i < ARRAY_LEN(ignored); i++)
        (void)signal(ignored[i], SIG_IGN);
}

/* Keeps stop signals pending until handlers are installed, because PID 1 would ignore them. */
static void block_stop_signals(void)
{
    sigset_t stops;
    (void)sigemptyset(&stops);
    (void)sigaddset(&stops, SIGTERM);
    (void)sigaddset(&stops, SIGINT);
    (void)sigaddset(&stops, SIGQUIT);
    (void)sigprocmask(SIG_BLOCK, &stops, NULL);
}

/* Opens closed standard streams on /dev/null, so that sockets do not get descriptors 0 to 2. */
static void open_standard_streams(void)
{
    int fd = open("/dev/null", O_RDWR | O_CLOEXEC);
    while (fd >= 0 && fd <= STDERR_FILENO) {
        (void)fcntl(fd, F_SETFD, 0);
        fd = open("/dev/null", O_RDWR | O_CLOEXEC);
    }
    if (fd >= 0)
        (void)close(fd);
}

static int check_ready(const char *flag)
{
    char text[READINESS_TEXT_SIZE];
    const bool ready = readiness_query(flag, text);
    (void)fprintf(ready ? stdout : stderr, "%s\n", text);
    return ready ? EXIT_SUCCESS : EXIT_FAILURE;
}

static bool has_usable_openssl(void)
{
    struct err e = {0};
    if (tls_check_library(&e) != ERR_OK)
        log_error("server", "%s", e.msg);
    return e.code == ERR_OK;
}

static int run_offline(struct supervisor_options *options)
{
    struct err e = {0};
    ignore_early_signals();
    block_stop_signals();
    if (offline_mode_enter(&options->config, &e) != ERR_OK) {
        (void)fprintf(stderr, "dgate-server: %s\n", e.msg);
        return EXIT_FAILURE;
    }
    log_configure(&(struct log_setup){.level = LOG_WARN, .json = true, .process = "supervisor"});
    return supervisor_run(options);
}

static int run(const struct invocation *args)
{
    struct supervisor_options options = {.flag = args->file, .argv0 = args->argv0};
    if (args->local == NULL || str_eq(str_of(args->local), STR("offline")))
        (void)unsetenv(INSPECTOR_FRAME_VARIABLE); /* only "dgate dev" has a debugger */
    if (str_eq(str_of(args->local), STR("offline")))
        return run_offline(&options);
    offline_mode_deny();
    if (args->local != NULL && !dev_mode_enter(args->local)) {
        (void)fprintf(stderr, "dgate-server: --local is for internal use only\n");
        return EXIT_FAILURE;
    }
    if (args->local != NULL)
        join_log_tap();
    if (args->strict && !args->check) {
        (void)fprintf(stderr, "dgate-server: --strict needs --check\n");
        return EXIT_FAILURE;
    }
    if (args->takeover != NULL) {
        return parse_descriptor(args->takeover, &options.takeover_fd) ? supervisor_run(&options)
                                                                      : EXIT_FAILURE;
    }
    if (args->ready)
        return check_ready(args->file);
    ignore_early_signals();
    if (!args->check && args->backup == NULL && !log_reader_is_present())
        return EXIT_FAILURE;
    struct config *c = has_usable_openssl() ? load_config(args) : NULL;
    if (c == NULL)
        return EXIT_FAILURE;
    if (args->backup == NULL)
        ca_bundle_check();
    if (args->check)
        return check(c, args->strict);
    if (args->backup != NULL)
        return back_up(c, args->backup);
    if (args->drops_damaged)
        return drop_damaged(c);
    block_stop_signals();
    log_info("server", "DGate %s, %s%s", version_text(), c->file != NULL ? "configuration " : "",
             c->file != NULL ? c->file : "no configuration file found: using built-in defaults");
    options.config = c;
    return supervisor_run(&options);
}

static int usage_error(void)
{
    usage_print(&command_line_usage, stderr);
    return EXIT_FAILURE;
}

static int dispatch(const char *argv0, struct arguments *line)
{
    struct invocation args = {.argv0 = argv0};
    enum command_line_option option = COMMAND_LINE_END;
    while ((option = command_line_next(line)) != COMMAND_LINE_END) {
        switch (option) {
        case COMMAND_LINE_CONFIG:
            args.file = line->value;
            break;
        case COMMAND_LINE_CHECK:
            args.check = true;
            break;
        case COMMAND_LINE_STRICT:
            args.strict = true;
            break;
        case COMMAND_LINE_READY:
            args.ready = true;
            break;
        case COMMAND_LINE_BACKUP:
            args.backup = line->value;
            break;
        case COMMAND_LINE_DROP_DAMAGED:
            args.drops_damaged = true;
            break;
        case COMMAND_LINE_ROLE:
            args.role = line->value;
            break;
        case COMMAND_LINE_TAKEOVER:
            args.takeover = line->value;
            break;
        case COMMAND_LINE_LOCAL:
            args.local = line->value;
            break;
        case COMMAND_LINE_UPGRADE_VERSION:
            upgrade_check_print_version();
            return EXIT_SUCCESS;
        case COMMAND_LINE_SELF_TEST:
            return library_check_main();
        case COMMAND_LINE_DESCRIBE:
            command_line_describe(stdout);
            return EXIT_SUCCESS;
        case COMMAND_LINE_SCHEMA:
            command_line_schema(stdout);
            return EXIT_SUCCESS;
        case COMMAND_LINE_VERSION:
            version_print("dgate-server");
            return EXIT_SUCCESS;
        case COMMAND_LINE_HELP:
            usage_print(&command_line_usage, stdout);
            return EXIT_SUCCESS;
        case COMMAND_LINE_BAD:
        case COMMAND_LINE_COUNT:
        case COMMAND_LINE_END:
            return usage_error();
        }
    }
    if (line->operands.n > 0) {
        (void)fprintf(stderr, "dgate-server: unexpected argument %s\n", line->operands.v[0]);
        return usage_error();
    }
    return args.role != NULL ? run_child(args.role) : run(&args);
}

int main(int argc, char **argv)
{
    struct arguments line;
    if (etcd_process_main(argc, argv))
        return EXIT_FAILURE;
    json_text_init();
    open_standard_streams();
    command_line_init(&line, argv + (argc > 0));
    const int status = dispatch(argv[0], &line);
    arguments_finish(&line);
    return status;
}
