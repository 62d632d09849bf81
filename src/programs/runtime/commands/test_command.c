/* Each file runs in its own process, which isolates its effects on JavaScriptCore and memory, and
 * limits a crash to its tests. The processes run sequentially and count results in shared
 * memory. */
#include "programs/runtime/commands/test_command.h"

#include <errno.h>
#include <signal.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <sys/mman.h>
#include <sys/wait.h>
#include <unistd.h>

#include "config/bundle/project_usage.h"
#include "core/base/arguments.h"
#include "core/base/container.h"
#include "core/base/mem.h"
#include "core/base/now.h"
#include "core/base/time_units.h"
#include "core/codec/json/json_access.h"
#include "core/io/child.h"
#include "programs/runtime/compiler_client.h"
#include "programs/runtime/diagnostics.h"
#include "programs/runtime/harness.h"
#include "programs/runtime/source_files.h"
#include "programs/runtime/tap.h"
#include "programs/runtime/test_session.h"

enum { TIMEOUT_MS = 5000, MESSAGE_MAX = 8192 };

struct counts {
    unsigned number; /* of the last result */
    unsigned passed;
    unsigned failed;
    unsigned skipped;
    unsigned todo;
};

struct test_run {
    const char *grep;
    const char *config_file;
    uint64_t timeout_ms;
    struct config *config;
    struct compiler_client *compiler;
    struct source_files files;
    struct counts *counts; /* shared with the children */
    uint64_t begun_ns;     /* start of the current file or test */
};

static void fail(struct test_run *t, const char *name, const char *message, const char *at)
{
    const uint64_t ms = (now_mono_ns() - t->begun_ns) / NS_PER_MS;
    t->counts->failed++;
    tap_failure(++t->counts->number, name, message, at, ms);
    (void)fflush(stdout);
}

static void fail_problems(struct test_run *t, const char *path,
                          const struct model_problems *problems)
{
    struct buf text;
    buf_init(&text, MESSAGE_MAX);
    diagnostics_add(&text, problems, "\n");
    fail(t, path, buf_cstr(&text), path);
    buf_finish(&text);
}

static void count(struct test_run *t, const char *result)
{
    struct counts *c = t->counts;
    unsigned *one = strcmp(result, "pass") == 0   ? &c->passed
                    : strcmp(result, "skip") == 0 ? &c->skipped
                    : strcmp(result, "todo") == 0 ? &c->todo
                                                  : &c->failed;
    (*one)++;
    c->number++;
}

static void run_test(struct test_run *t, struct test_session *s, const char *folder, size_t index,
                     const json_t *test)
{
    struct err e = {0};
    const char *name = json_get_string(test, "name");
    t->begun_ns = now_mono_ns();
    json_t *message = json_pack("{s:s, s:I, s:I, s:I, s:s}", "op", "test", "index",
                                (json_int_t)index, "number", (json_int_t)t->counts->number + 1,
                                "timeout", (json_int_t)t->timeout_ms, "folder", folder);
    json_t *result = test_session_call(s, message, &e);
    if (result == NULL) {
        fail(t, name, e.msg, json_get_string(test, "at"));
        return;
    }
    count(t, json_get_string(result, "result"));
    (void)fputs(json_get_string(result, "tap"), stdout);
    (void)fflush(stdout);
    json_decref(result);
}

static void run_tests(struct test_run *t, struct test_session *s, const char *path)
{
    struct err e = {0};
    const char *slash = strrchr(path, '/');
    char *folder = mem_dup(path, slash != NULL ? (size_t)(slash - path) + 1 : 0);
    json_t *list = test_session_call(
        s, json_pack("{s:s, s:s, s:s}", "op", "list", "grep", t->grep, "folder", folder), &e);
    if (list == NULL)
        fail(t, path, e.msg, path);
    size_t i = 0;
    const json_t *test = NULL;
    json_array_foreach(json_object_get(list, "tests"), i, test) run_test(t, s, folder, i, test);
    free(folder);
    json_decref(list);
}

static void run_file(struct test_run *t, const char *path)
{
    struct model_problems problems = {0};
    struct test_session *s = test_session_create(t->config, t->compiler, path, &problems);
    if (s == NULL)
        fail_problems(t, path, &problems);
    else
        run_tests(t, s, path);
    test_session_destroy(s);
    model_problems_finish(&problems);
}

static void restart_compiler(struct test_run *t)
{
    struct err e = {0};
    compiler_client_destroy(t->compiler);
    t->compiler = NULL;
    if (compiler_client_create((size_t)t->config->limits.compiler_memory_mb << 20, &t->compiler,
                               &e) != ERR_OK)
        (void)fprintf(stderr, "dgate-runtime: %s\n", e.msg);
}

static void report_crash(struct test_run *t, const char *path, int status)
{
    char text[160];
    if (WIFSIGNALED(status)) {
        (void)snprintf(text, sizeof(text), "the test process was killed by signal %d (%s)",
                       WTERMSIG(status), strsignal(WTERMSIG(status)));
    } else {
        (void)snprintf(text, sizeof(text), "the test process exited with status %d",
                       WEXITSTATUS(status));
    }
    fail(t, path, text, path);
}

static void run_in_child(struct test_run *t, const char *path)
{
    t->begun_ns = now_mono_ns();
    (void)printf("# %s\n", path);
    (void)fflush(stdout);
    const pid_t parent = getpid();
    const pid_t pid = fork();
    if (pid == 0) {
        child_die_with_parent(parent);
        run_file(t, path);
        (void)fflush(stdout);
        _exit(EXIT_SUCCESS);
    }
    int status = 0;
    while (pid > 0 && waitpid(pid, &status, 0) < 0 && errno == EINTR) {
    }
    if (pid < 0)
        fail(t, path, strerror(errno), path);
    else if (status != 0)
        report_crash(t, path, status);
    /* A child that died may have left a partial request on the compiler's socket. */
    if (status != 0 || !compiler_client_is_alive(t->compiler))
        restart_compiler(t);
}

static int print_summary(const struct counts *c)
{
    (void)printf("1..%u\n# tests %u\n# pass %u\n# fail %u\n# skip %u\n# todo %u\n", c->number,
                 c->number, c->passed, c->failed, c->skipped, c->todo);
    if (c->number == 0)
        (void)fprintf(stderr, "dgate test: no tests were found\n");
    return c->number > 0 && c->failed == 0 ? ARGUMENTS_OK : ARGUMENTS_FAILED;
}

/* Rejects a --timeout above the wall limit, which would terminate the test first. */
static bool check_timeout(const struct test_run *t)
{
    const int64_t max = t->config->limits.module_wall_ms;
    if (t->timeout_ms <= (uint64_t)max)
        return true;
    (void)fprintf(stderr,
                  "dgate test: --timeout is %llu, but module calls time out after %lld ms "
                  "(limits.module_wall_ms)\n",
                  (unsigned long long)t->timeout_ms, (long long)max);
    return false;
}

static int run_files(struct test_run *t)
{
    struct err e = {0};
    int status = ARGUMENTS_FAILED;
    t->counts =
        mmap(NULL, sizeof(*t->counts), PROT_READ | PROT_WRITE, MAP_SHARED | MAP_ANONYMOUS, -1, 0);
    if (t->counts == MAP_FAILED ||
        compiler_client_create((size_t)t->config->limits.compiler_memory_mb << 20, &t->compiler,
                               &e) != ERR_OK) {
        (void)fprintf(stderr, "dgate-runtime: %s\n", e.msg[0] != '\0' ? e.msg : strerror(errno));
    } else {
        (void)printf("TAP version 14\n");
        for (size_t i = 0; i < t->files.n && t->compiler != NULL; i++)
            run_in_child(t, t->files.v[i]);
        status = print_summary(t->counts);
    }
    compiler_client_destroy(t->compiler);
    if (t->counts != MAP_FAILED)
        (void)munmap(t->counts, sizeof(*t->counts));
    return status;
}

static int run_all(struct test_run *t)
{
    t->config = harness_config(t->config_file, LOG_WARN);
    if (t->config == NULL)
        return ARGUMENTS_FAILED;
    const int status = check_timeout(t) ? run_files(t) : ARGUMENTS_USAGE;
    config_destroy(t->config);
    return status;
}

static int find_files(struct test_run *t, const struct arguments *a)
{
    struct err e = {0};
    enum err_code rc = a->operands.n == 0 ? source_files_add(&t->files, ".", true, &e) : ERR_OK;
    for (size_t i = 0; i < a->operands.n && rc == ERR_OK; i++)
        rc = source_files_add(&t->files, a->operands.v[i], true, &e);
    if (rc == ERR_OK)
        return run_all(t);
    (void)fprintf(stderr, "dgate test: %s\n", e.msg);
    return ARGUMENTS_FAILED;
}

static int read_option(struct test_run *t, const struct arguments *a, int option)
{
    switch (option) {
    case PROJECT_USAGE_TEST_GREP:
        t->grep = a->value;
        break;
    case PROJECT_USAGE_TEST_TIMEOUT:
        if (!arguments_number(a, option, 1, 600000, &t->timeout_ms))
            return ARGUMENTS_USAGE;
        break;
    case PROJECT_USAGE_TEST_CONFIG:
        t->config_file = a->value;
        break;
    default:
        break;
    }
    return ARGUMENTS_OK;
}

int test_command_run(char **args)
{
    struct test_run t = {.grep = "", .timeout_ms = TIMEOUT_MS};
    struct arguments a;
    int option = 0;
    int status = ARGUMENTS_OK;
    arguments_init(&a, &project_usage_test, args);
    while (status == ARGUMENTS_OK && (option = arguments_next(&a)) >= 0 &&
           option != PROJECT_USAGE_TEST_HELP)
        status = read_option(&t, &a, option);
    if (option == ARGUMENTS_BAD)
        status = ARGUMENTS_USAGE;
    else if (option == PROJECT_USAGE_TEST_HELP)
        usage_print(&project_usage_test, stdout);
    else if (status == ARGUMENTS_OK)
        status = find_files(&t, &a);
    source_files_finish(&t.files);
    arguments_finish(&a);
    return status;
}
