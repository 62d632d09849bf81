#include "programs/cli/local/dev_server.h"

#include <assert.h>
#include <errno.h>
#include <fcntl.h>
#include <signal.h>
#include <stdlib.h>
#include <string.h>
#include <sys/wait.h>
#include <unistd.h>

#include "config/file/reload/server_socket.h"
#include "core/base/container.h"
#include "core/base/log_tap.h"
#include "core/codec/json/json_access.h"
#include "programs/cli/local/server_output.h"
#include "programs/cli/term/diag.h"
#include "programs/cli/term/sibling.h"

enum { READ_BYTES = 8192, PIPE_READS = 8, LINE_MAX_BYTES = 1024 * 1024, POLL_MAX = 3 };

static void handle_line(struct dev_server *s, struct str text)
{
    json_auto_t *line =
        json_loadb(text.p, text.len, JSON_ALLOW_NUL, NULL); /* a field may repeat a key */
    if (str_eq(json_text_member(line, "process"), STR("supervisor")) &&
        str_eq(json_text_member(line, "event"), STR(RELOAD_RESULT_READY_EVENT)))
        s->is_ready = true;
    else if (s->held != NULL && server_output_is_server_error(line))
        json_push_shared(s->held, line);
    else if (json_is_object(line))
        server_output_line(line);
    else
        diag_note("%.*s", STR_ARG(text));
}

/* The log's errors are printed only if the result, which may be NULL, has none. */
static void print_problems(struct dev_server *s, const json_t *result)
{
    server_output_problems(s->file, result);
    if (json_array_size(json_object_get(result, "problems")) == 0) {
        json_each (line, s->held)
            server_output_line(line);
    }
    json_decref(s->held);
    s->held = NULL;
}

static void reap(struct dev_server *s)
{
    while (waitpid(s->pid, NULL, 0) < 0 && errno == EINTR)
        continue;
    (void)close(s->output);
    buf_finish(&s->line);
    if (s->is_ready)
        diag_error("the server has stopped; save a file to start it again");
    s->pid = 0;
    s->is_ready = false;
}

/* The output ends when the server and all its children have exited. */
static void read_output(struct dev_server *s)
{
    char bytes[READ_BYTES];
    const ssize_t n = read(s->output, bytes, sizeof(bytes));
    if (n <= 0) {
        if (n == 0 || errno != EINTR)
            reap(s);
        return;
    }
    for (struct str rest = {bytes, (size_t)n}; rest.len > 0;) {
        const size_t end = str_index(rest, '\n', 0);
        (void)!buf_add(&s->line, str_slice(rest, 0, end));
        if (end == rest.len)
            return;
        handle_line(s, buf_str(&s->line));
        buf_clear(&s->line);
        rest = str_skip(rest, end + 1);
    }
}

int dev_server_poll(void *user, struct pollfd *fds, nfds_t n, int timeout_ms)
{
    struct dev_server *s = user;
    struct pollfd all[POLL_MAX];
    assert(n < POLL_MAX);
    memcpy(all, fds, n * sizeof(*fds));
    all[n] = (struct pollfd){.fd = s->pid != 0 ? s->output : -1, .events = POLLIN};
    const int ready = poll(all, n + 1, timeout_ms);
    memcpy(fds, all, n * sizeof(*fds));
    if (ready <= 0 || all[n].revents == 0)
        return ready;
    read_output(s);
    return ready - 1;
}

/* Its own process group keeps the terminal's signals away, so it gets only one, from us. */
static enum exit_status become_server(struct dev_server *s, pid_t owner, int output, int tap)
{
    struct buf option;
    const char *args[SERVER_FILE_ARGS_MAX];
    buf_init(&option, LINE_MAX_BYTES);
    (void)!buf_addf(&option, "--local=%d", (int)owner);
    for (size_t i = 0; i < DEV_SERVER_PORT_COUNT; i++)
        (void)!(s->ports[i] < 0 ? buf_add(&option, STR(",auto"))
                                : buf_addf(&option, ",%d", s->ports[i]));
    (void)!buf_addf(&option, ",%s", s->host);
    if (s->key[0] != '\0')
        (void)setenv(SERVER_SOCKET_DEV_KEY_VARIABLE, s->key, 1);
    if (s->is_fresh)
        (void)!buf_add(&option, STR(",fresh"));
    char number[STR_DIGITS_MAX];
    (void)snprintf(number, sizeof(number), "%d", tap);
    (void)fcntl(tap, F_SETFD, 0);
    (void)setenv(LOG_TAP_VARIABLE, number, 1);
    (void)setpgid(0, 0);
    (void)dup2(output, STDOUT_FILENO);
    (void)dup2(output, STDERR_FILENO);
    (void)close(STDIN_FILENO);
    server_file_args(s->file, buf_cstr(&option), args);
    const enum exit_status status = sibling_exec(SIBLING_SERVER, args);
    buf_finish(&option);
    return status;
}

static bool spawn(struct dev_server *s, int tap)
{
    char why[128];
    int ends[2] = {-1, -1};
    const pid_t owner = getpid();
    const pid_t child = tap >= 0 && pipe2(ends, O_CLOEXEC) == 0 ? fork() : -1;
    if (child == 0)
        _exit((int)become_server(s, owner, ends[1], tap));
    if (child < 0)
        diag_error("cannot start the server: %s", strerror_r(errno, why, sizeof(why)));
    if (ends[1] >= 0)
        (void)close(ends[1]);
    if (child < 0 && ends[0] >= 0)
        (void)close(ends[0]);
    if (child < 0)
        return false;
    s->pid = child;
    s->output = ends[0];
    buf_init(&s->line, LINE_MAX_BYTES);
    return true;
}

static void read_ready(struct dev_server *s, const json_t *ready)
{
    s->ports[DEV_SERVER_PORT] = (int)json_get_int(ready, "port");
    s->ports[DEV_SERVER_ADMIN_PORT] = (int)json_get_int(ready, "adminPort");
    s->has_tls = json_object_get(ready, "tlsPort") != NULL;
    if (s->has_tls)
        s->ports[DEV_SERVER_TLS_PORT] = (int)json_get_int(ready, "tlsPort");
    (void)snprintf(s->ca_file, sizeof(s->ca_file), "%.*s",
                   STR_ARG(json_text_member(ready, "caFile")));
}

bool dev_server_start(struct dev_server *s)
{
    struct pollfd interrupt = {.fd = s->interrupt, .events = POLLIN};
    const int tap = log_tap_create();
    s->needs_restart = s->is_partial = false;
    s->held = json_array();
    const bool has_spawned = spawn(s, tap);
    while (has_spawned && s->pid != 0 && !s->is_ready && interrupt.revents == 0)
        (void)dev_server_poll(s, &interrupt, 1, -1);
    json_auto_t *result =
        reload_result_collect(tap, s->is_ready ? RELOAD_RESULT_RELOADED : RELOAD_RESULT_REJECTED);
    if (tap >= 0)
        (void)close(tap);
    print_problems(s, result);
    if (s->is_ready)
        read_ready(s, json_object_get(result, "ready"));
    return s->is_ready;
}

/* The result's warnings are not printed, because the output has the same lines. */
enum reload_result_outcome dev_server_reload(struct dev_server *s)
{
    const int fd = reload_socket_connect(s->file->path, getpid());
    if (fd < 0)
        return RELOAD_RESULT_LOST;
    struct pollfd fds[] = {{.fd = s->interrupt, .events = POLLIN}, {.fd = fd, .events = POLLIN}};
    struct pollfd output = {.fd = s->output, .events = POLLIN};
    s->held = json_array();
    while (fds[0].revents == 0 && fds[1].revents == 0)
        (void)dev_server_poll(s, fds, ARRAY_LEN(fds), -1);
    json_auto_t *result = fds[1].revents != 0 ? reload_socket_read(fd) : NULL;
    (void)close(fd);
    /* The server has flushed its log before the response, so the pipe has the rest. */
    for (int i = 0; i < PIPE_READS && s->pid != 0 && poll(&output, 1, 0) > 0; i++)
        read_output(s);
    print_problems(s, result);
    s->needs_restart = json_array_size(json_object_get(result, "needsRestart")) > 0;
    s->is_partial = json_array_size(json_object_get(result, "notInEffect")) > 0;
    return reload_result_outcome_of(result);
}

void dev_server_stop(struct dev_server *s)
{
    s->is_ready = false;
    if (s->pid != 0)
        (void)kill(s->pid, SIGTERM);
    while (s->pid != 0)
        read_output(s);
}
