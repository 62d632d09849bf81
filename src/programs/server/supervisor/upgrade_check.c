#include "programs/server/supervisor/upgrade_check.h"

#include <errno.h>
#include <fcntl.h>
#include <inttypes.h>
#include <limits.h>
#include <signal.h>
#include <stdlib.h>
#include <string.h>
#include <sys/mman.h>
#include <sys/stat.h>
#include <unistd.h>

#include "core/base/container.h"
#include "core/base/log.h"
#include "core/base/mem.h"
#include "core/base/str.h"
#include "core/base/version.h"
#include "core/io/child.h"
#include "core/io/loop.h"
#include "core/io/timeout.h"
#include "core/io/work_limit.h"
#include "programs/server/supervisor/handover.h"
#include "programs/server/supervisor/store_compat.h"
#include "state/store/store.h"

enum {
    VERSION_MS = 10000,
    CHECK_MS = 60000, /* --check compiles the file's modules */
    OUTPUT_MAX = 16 * 1024,
    /* A write that does not fit may be lost whole, so the sparse file exceeds what is read. */
    FILE_MAX = 1024 * 1024,
    LINES_MAX = 50,
};

enum step { QUERY_VERSION, CHECK_CONFIG };

struct upgrade_check {
    struct loop *loop;
    char *program;
    char *config;
    const struct launch *launch; /* NULL: skip the store check */
    upgrade_check_fn done;
    void *user;
    enum step step;
    struct child *child;
    int output; /* memfd of OUTPUT_MAX bytes, sealed against growth */
    struct timeout timeout;
    struct work_limit limit;
    char version[UPGRADE_CHECK_VERSION_MAX];
};

static int step_ms(const struct upgrade_check *c)
{
    return c->step == QUERY_VERSION ? VERSION_MS : CHECK_MS;
}

static bool is_running_binary(const char *path)
{
    struct stat ours = {0};
    struct stat named = {0};
    return stat("/proc/self/exe", &ours) == 0 && stat(path, &named) == 0 &&
           ours.st_dev == named.st_dev && ours.st_ino == named.st_ino;
}

static char *keep_if_running_binary(char *path)
{
    if (is_running_binary(path))
        return path;
    free(path);
    return NULL;
}

static char *find_in_path(const char *name)
{
    const char *dirs = getenv("PATH");
    struct str rest = str_of(dirs != NULL ? dirs : "");
    char *found = NULL;
    while (rest.len > 0 && found == NULL) {
        size_t finish = str_index(rest, ':', 0);
        struct str dir = str_slice(rest, 0, finish);
        if (str_starts(dir, STR("/")))
            found = keep_if_running_binary(mem_printf("%.*s/%s", STR_ARG(dir), name));
        rest = finish < rest.len ? str_skip(rest, finish + 1) : (struct str){0};
    }
    return found;
}

char *upgrade_check_find_program(const char *argv0)
{
    char here[PATH_MAX];
    char *found = NULL;
    if (argv0 != NULL && argv0[0] == '/')
        found = keep_if_running_binary(mem_strdup(argv0));
    else if (argv0 != NULL && strchr(argv0, '/') != NULL && getcwd(here, sizeof(here)) != NULL)
        found = keep_if_running_binary(mem_printf("%s/%s", here, argv0));
    else if (argv0 != NULL)
        found = find_in_path(argv0);
    if (found != NULL)
        return found;
    ssize_t n = readlink("/proc/self/exe", here, sizeof(here) - 1);
    return n > 0 ? keep_if_running_binary(mem_dup(here, (size_t)n)) : NULL;
}

static const char STORE_LINE[] = "store-format ";
/* UNTIL 0.4: without this line, 0.3.0 rejects the upgrade if its folder in shared memory is gone. */
static const char FILES_LINE[] = "\nstore-files\n";

/* UNTIL 0.4: 0.3.0 writes handover format 1, like all releases before it. But only its
 * create_output() makes a file of FILE_MAX bytes; theirs has 16 KiB. The caller's executable cannot
 * tell: it is unreadable after setcap, and does not start without its libraries. */
static bool is_called_by_last_release(void)
{
    struct stat output = {0};
    return fcntl(STDOUT_FILENO, F_GET_SEALS) > 0 && fstat(STDOUT_FILENO, &output) == 0 &&
           output.st_size == FILE_MAX;
}

void upgrade_check_print_version(void)
{
    const int oldest = is_called_by_last_release() ? HANDOVER_OLDEST : HANDOVER_VERSION;
    (void)printf("dgate-upgrade %d %d %s\n%s%d%s", oldest, HANDOVER_VERSION, version_text(),
                 STORE_LINE, STORE_FORMAT, FILES_LINE);
    (void)puts("SIGUSR2 upgrades only from 0.3.0 or later. Stop an older "
               "server and start it again. In a cluster, stop all nodes, then start all.");
}

/* The child's stdout and stderr share this file offset, so it equals the output length. */
static char *read_output(int fd)
{
    off_t len = lseek(fd, 0, SEEK_CUR);
    char *text = mem_alloc(OUTPUT_MAX + 1);
    ssize_t n = len > 0 ? pread(fd, text, (size_t)(len < OUTPUT_MAX ? len : OUTPUT_MAX), 0) : 0;
    text[n > 0 ? n : 0] = '\0';
    return text;
}

static void log_output(const char *text)
{
    struct str rest = str_of(text);
    for (int i = 0; i < LINES_MAX && rest.len > 0; i++) {
        size_t finish = str_index(rest, '\n', 0);
        log_error("server", "the new program: %.*s", STR_ARG(str_slice(rest, 0, finish)));
        rest = finish < rest.len ? str_skip(rest, finish + 1) : (struct str){0};
    }
    if (rest.len > 0 || strlen(text) == OUTPUT_MAX)
        log_error("server", "this output may be truncated: run the new program with --check");
}

static void release(struct upgrade_check *c)
{
    timeout_finish(&c->timeout);
    if (c->output >= 0)
        (void)close(c->output);
    free(c->program);
    free(c->config);
    free(c);
}

static void finish(struct upgrade_check *c, const struct err *e)
{
    c->done(c->user, c->version, e);
    release(c);
}

static bool run_step(struct upgrade_check *c, struct err *e);

/* Parses the store format line. A program without it reads no current store. */
static uint64_t readable_format(const char *text)
{
    const char *line = strchr(text, '\n');
    uint64_t format = 0;
    if (line == NULL || strncmp(line + 1, STORE_LINE, sizeof(STORE_LINE) - 1) != 0)
        return STORE_FORMAT_FIRST;
    const struct str number = str_skip(str_of(line + 1), sizeof(STORE_LINE) - 1);
    return str_to_u64(str_slice(number, 0, str_index(number, '\n', 0)), INT_MAX, &format)
               ? format
               : STORE_FORMAT_FIRST;
}

static bool can_serve_store(const struct upgrade_check *c, const char *text, struct err *e)
{
    const uint64_t readable = readable_format(text);
    if (c->launch == NULL || readable >= STORE_FORMAT ||
        store_compat_check(c->launch, readable, e) == ERR_OK)
        return true;
    err_context(e, "%s (%s)", c->program, c->version);
    return false;
}

/* Parses "dgate-upgrade OLDEST NEWEST VERSION". */
static bool read_version(struct upgrade_check *c, const char *text, struct err *e)
{
    unsigned oldest = 0;
    unsigned newest = 0;
    char *end_of = NULL;
    static const char word[] = "dgate-upgrade ";
    if (strncmp(text, word, sizeof(word) - 1) == 0) {
        oldest = (unsigned)strtoul(text + sizeof(word) - 1, &end_of, 10);
        newest = (unsigned)strtoul(end_of, &end_of, 10);
        end_of += strspn(end_of, " ");
    }
    size_t len = end_of != NULL ? strcspn(end_of, "\n") : 0;
    if (newest == 0 || len == 0 || len >= sizeof(c->version)) {
        (void)err_set(e, ERR_INVALID, "%s does not report which versions it can take over from",
                      c->program);
        return false;
    }
    memcpy(c->version, end_of, len);
    if (HANDOVER_VERSION < oldest || HANDOVER_VERSION > newest) {
        (void)err_set(e, ERR_CONFLICT,
                      "%s (%s) cannot take over from this version: a restart is needed", c->program,
                      c->version);
        return false;
    }
    return true;
}

static void on_child_exit(void *user, int64_t status, int signum)
{
    struct upgrade_check *c = user;
    struct err e = {0};
    c->child = NULL;
    bool timed_out = !timeout_is_set(&c->timeout);
    timeout_clear(&c->timeout);
    char *text = read_output(c->output);
    (void)close(c->output);
    c->output = -1;
    const char *option = c->step == QUERY_VERSION ? "--upgrade-version" : "--check";
    bool ok = status == 0 && signum == 0 && !timed_out;
    if (timed_out) {
        (void)err_set(&e, ERR_TIMEOUT, "%s %s timed out", c->program, option);
    } else if (!ok) {
        (void)err_set(&e, ERR_INVALID, "%s %s ended with %s %" PRId64, c->program, option,
                      signum != 0 ? "signal" : "exit status", signum != 0 ? signum : status);
    } else {
        ok =
            c->step != QUERY_VERSION || (read_version(c, text, &e) && can_serve_store(c, text, &e));
    }
    if (!ok)
        log_output(text);
    free(text);
    bool more = ok && c->step == QUERY_VERSION;
    if (more) {
        c->step = CHECK_CONFIG;
        more = run_step(c, &e);
    }
    if (!more)
        finish(c, e.code != ERR_OK ? &e : NULL);
}

static void on_timeout(struct timeout *t)
{
    struct upgrade_check *c = container_of(t, struct upgrade_check, timeout);
    const uint64_t left = c->child != NULL ? work_limit_left(&c->limit, loop_now_ms(c->loop)) : 0;
    if (left > 0)
        timeout_set(t, left);
    else if (c->child != NULL)
        child_signal(c->child, SIGKILL);
    else
        finish(c, &(struct err){.code = ERR_INTERNAL, .msg = "cannot start the new program"});
}

static int create_output(void)
{
    int fd = memfd_create("dgate-upgrade-output", MFD_CLOEXEC | MFD_ALLOW_SEALING);
    if (fd >= 0 && (ftruncate(fd, FILE_MAX) != 0 || fcntl(fd, F_ADD_SEALS, F_SEAL_GROW) != 0)) {
        (void)close(fd);
        return -1;
    }
    return fd;
}

static bool run_step(struct upgrade_check *c, struct err *e)
{
    const char *args[5] = {c->program};
    if (c->step == QUERY_VERSION) {
        args[1] = "--upgrade-version";
    } else {
        args[1] = "--check";
        args[2] = c->config != NULL ? "-c" : NULL;
        args[3] = c->config;
    }
    c->output = create_output();
    if (c->output < 0) {
        (void)err_set(e, ERR_IO, "cannot create a memfd: %s", strerror(errno));
        return false;
    }
    const int fds[] = {-1, c->output, c->output};
    const struct child_spec spec = {.program = c->program,
                                    .args = args,
                                    .fds = fds,
                                    .fd_count = ARRAY_LEN(fds),
                                    .on_exit = on_child_exit,
                                    .user = c};
    if (child_spawn(c->loop, &spec, &c->child, e) != ERR_OK)
        return false;
    work_limit_begin(&c->limit, child_pid(c->child), (uint64_t)step_ms(c), loop_now_ms(c->loop));
    timeout_set(&c->timeout, (uint64_t)step_ms(c));
    return true;
}

struct upgrade_check *upgrade_check_start(struct loop *l, const char *program, const char *config,
                                          upgrade_check_fn done, void *user)
{
    struct upgrade_check *c = mem_alloc(sizeof(*c));
    *c = (struct upgrade_check){.loop = l,
                                .program = mem_strdup(program),
                                .config = config != NULL ? mem_strdup(config) : NULL,
                                .done = done,
                                .user = user,
                                .output = -1};
    timeout_init(&c->timeout, l, on_timeout);
    if (is_running_binary(program))
        log_info("server", "%s has not changed: the running binary starts again", program);
    struct err e = {0};
    if (!run_step(c, &e)) {
        log_error("server", "%s", e.msg);
        timeout_set(&c->timeout, 0);
    }
    return c;
}

void upgrade_check_store(struct upgrade_check *c, const struct launch *l)
{
    c->launch = l;
}

void upgrade_check_cancel(struct upgrade_check *c)
{
    if (c == NULL)
        return;
    if (c->child != NULL) {
        child_signal(c->child, SIGKILL);
        child_detach(c->child);
    }
    release(c);
}
