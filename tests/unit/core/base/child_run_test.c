#include <dirent.h>
#include <errno.h>
#include <signal.h>
#include <sys/time.h>
#include <sys/wait.h>

#include "core/base/child_run.h"
#include "core/base/container.h"
#include "testing.h"

#define SHELL(script) ((const char *[]){"sh", "-c", (script), NULL})

enum { MIB = 1 << 20 };

static struct buf output;
static struct buf errors;
static int descriptors;

static int count_descriptors(void)
{
    int n = 0;
    DIR *dir = opendir("/proc/self/fd");
    while (dir != NULL && readdir(dir) != NULL)
        n++;
    return dir != NULL && closedir(dir) == 0 ? n : -1;
}

static int setup(void **state)
{
    (void)state;
    buf_init(&output, MIB);
    buf_init(&errors, MIB);
    descriptors = count_descriptors();
    return 0;
}

/* No descriptor and no child may be left. */
static int teardown(void **state)
{
    (void)state;
    buf_finish(&output);
    buf_finish(&errors);
    return count_descriptors() == descriptors && waitpid(-1, NULL, WNOHANG) < 0 ? 0 : -1;
}

static void test_streams_and_status(void **state)
{
    (void)state;
    struct child_run run = {
        .args = SHELL("echo a; echo b >&2; echo c; exit 3"), .output = &output, .errors = &errors};
    assert_int_equal(child_run(&run), 0);
    assert_int_equal(WEXITSTATUS(run.status), 3);
    assert_str(buf_str(&output), "a\nc\n");
    assert_str(buf_str(&errors), "b\n");
    buf_clear(&output);
    run.errors = &output;
    assert_int_equal(child_run(&run), 0);
    assert_str(buf_str(&output), "a\nb\nc\n");
    assert_false(run.is_truncated);
}

static void test_output_beyond_pipes_and_buffers(void **state)
{
    (void)state;
    struct child_run run = {.args =
                                SHELL("head -c 500000 /dev/zero >&2 && head -c 2000000 /dev/zero"),
                            .output = &output,
                            .errors = &errors};
    assert_int_equal(child_run(&run), 0);
    assert_int_equal(run.status, 0);
    assert_int_equal(errors.len, 500000);
    assert_int_equal(output.len, MIB);
    assert_true(run.is_truncated);
}

static void test_surroundings(void **state)
{
    (void)state;
    struct child_run run = {.program = "/bin/sh",
                            .args = SHELL("echo $A$HOME; pwd; readlink /proc/self/fd/0"),
                            .env = (char *[]){(char[]){"A=1"}, NULL},
                            .dir = "/proc",
                            .output = &output,
                            .has_no_input = true};
    assert_int_equal(child_run(&run), 0);
    assert_str(buf_str(&output), "1\n/proc\n/dev/null\n");
}

static void test_cannot_start(void **state)
{
    (void)state;
    struct child_run run = {
        .args = (const char *[]){"dgate-missing", NULL}, .output = &output, .errors = &errors};
    assert_int_equal(child_run(&run), ENOENT);
    run = (struct child_run){.program = "sh", .args = SHELL("true")}; /* not looked up */
    assert_int_equal(child_run(&run), ENOENT);
}

static void test_timeout(void **state)
{
    (void)state;
    static const char *const scripts[] = {"exec sleep 600", "exec sleep 600 >&-", "exec yes"};
    for (size_t i = 0; i < ARRAY_LEN(scripts); i++) {
        struct child_run run = {.args = SHELL(scripts[i]), .output = &output, .timeout_ms = 50};
        assert_int_equal(child_run(&run), 0);
        assert_int_equal(WTERMSIG(run.status), SIGKILL);
    }
    struct child_run run = {.args = SHELL("exit 4"), .timeout_ms = 600000};
    assert_int_equal(child_run(&run), 0);
    assert_int_equal(WEXITSTATUS(run.status), 4);
}

static void test_signal_mask(void **state)
{
    (void)state;
    sigset_t blocked;
    sigset_t before;
    struct child_run run = {
        .args = (const char *[]){"grep", "-q", "^SigBlk:.0*$", "/proc/self/status", NULL}};
    (void)sigemptyset(&blocked);
    (void)sigaddset(&blocked, SIGTERM);
    (void)sigprocmask(SIG_BLOCK, &blocked, &before);
    assert_int_equal(child_run(&run), 0);
    assert_int_equal(WEXITSTATUS(run.status), 1);
    run.unblocks_signals = true;
    assert_int_equal(child_run(&run), 0);
    assert_int_equal(run.status, 0);
    (void)sigprocmask(SIG_SETMASK, &before, NULL);
}

static void on_alarm(int signum)
{
    (void)signum;
}

static void test_interrupted(void **state)
{
    (void)state;
    const struct timeval often = {.tv_usec = 1000};
    struct child_run run = {.args = SHELL("sleep 0.05; echo a; exec >&-; sleep 0.05; exit 5"),
                            .output = &output};
    (void)sigaction(SIGALRM, &(struct sigaction){.sa_handler = on_alarm}, NULL);
    (void)setitimer(ITIMER_REAL, &(struct itimerval){often, often}, NULL);
    const int error = child_run(&run);
    (void)setitimer(ITIMER_REAL, &(struct itimerval){0}, NULL);
    assert_int_equal(error, 0);
    assert_int_equal(WEXITSTATUS(run.status), 5);
    assert_str(buf_str(&output), "a\n");
}

int main(void)
{
    const struct CMUnitTest tests[] = {
        cmocka_unit_test_setup_teardown(test_streams_and_status, setup, teardown),
        cmocka_unit_test_setup_teardown(test_output_beyond_pipes_and_buffers, setup, teardown),
        cmocka_unit_test_setup_teardown(test_surroundings, setup, teardown),
        cmocka_unit_test_setup_teardown(test_cannot_start, setup, teardown),
        cmocka_unit_test_setup_teardown(test_timeout, setup, teardown),
        cmocka_unit_test_setup_teardown(test_signal_mask, setup, teardown),
        cmocka_unit_test_setup_teardown(test_interrupted, setup, teardown),
    };
    return cmocka_run_group_tests(tests, NULL, NULL);
}
