#include "programs/server/control/compile_pool.h"

#include <errno.h>
#include <fcntl.h>
#include <signal.h>
#include <stdlib.h>
#include <string.h>
#include <sys/socket.h>
#include <unistd.h>

#include "core/base/fair_pool.h"
#include "core/base/mem.h"
#include "core/codec/json/json_access.h"
#include "core/io/child.h"
#include "core/io/loop.h"
#include "core/io/poller.h"
#include "core/io/runtime_program.h"
#include "core/io/timeout.h"
#include "core/io/work_limit.h"
#include "process/launch.h"
#include "proxy/setup/script_setup.h"
#include "script/compiler/compiler.h"

enum { HEADER_SIZE = 4, READ_SIZE = 64 * 1024 };

struct job {
    struct fair_pool_item queue_item;
    struct buf frame; /* the request */
    size_t sent;      /* bytes of frame */
    uint64_t id;
    char name[MODEL_LABEL_SIZE];
    change_compiled_fn compiled; /* either this or validated is set */
    change_validated_fn validated;
    void *user;
};

/* The process runs one job at a time: jobs are CPU-bound, and a crash then fails only one job. */
struct compile_pool {
    struct loop *loop;
    struct compile_pool_options options;
    struct child *child;
    int fd; /* the pool's end of the socket; -1: no process */
    struct poller *poller;
    bool used; /* the process may hold garbage from earlier jobs */
    struct buf in;
    struct fair_pool waiting; /* by namespace */
    struct job *current;
    struct work_limit limit; /* of the current job */
    struct timeout timer;    /* job timeout, or idle timeout */
    struct loop_task next;
    uint64_t id;
};

static void process_close(struct compile_pool *p, bool kill)
{
    if (p->fd < 0)
        return;
    poller_destroy(p->poller);
    p->poller = NULL;
    (void)close(p->fd);
    p->fd = -1;
    p->used = false;
    buf_clear(&p->in);
    if (p->child != NULL && kill)
        child_signal(p->child, SIGKILL);
    child_detach(p->child);
    p->child = NULL;
}

static struct job *end_current(struct compile_pool *p)
{
    struct job *j = p->current;
    p->current = NULL;
    p->used = p->fd >= 0;
    timeout_set(&p->timer, p->options.idle_ms);
    return j;
}

static void job_free(struct compile_pool *p, struct job *j)
{
    buf_finish(&j->frame);
    free(j);
    if (p->waiting.used > 0)
        loop_schedule(p->loop, &p->next);
}

static void job_finish(struct compile_pool *p, json_t *compiled, struct model_problems *problems,
                       const struct err *error)
{
    struct job *j = end_current(p);
    j->compiled(j->user, compiled, problems, error);
    job_free(p, j);
}

/* Like job_finish(), for a validation job. */
static void job_finish_validation(struct compile_pool *p, const json_t *problems,
                                  const struct err *error)
{
    struct job *j = end_current(p);
    j->validated(j->user, problems, error);
    job_free(p, j);
}

static void job_finish_error(struct compile_pool *p, const struct err *e)
{
    if (p->current->validated != NULL)
        job_finish_validation(p, NULL, e);
    else
        job_finish(p, NULL, NULL, e);
}

static void job_fail(struct compile_pool *p, enum err_code code, const char *text)
{
    struct err e = {0};
    log_warn("state", "%s: %s", p->current->name, text);
    if (p->current->validated != NULL)
        (void)err_set(&e, code, "%s: %s", p->current->name, text);
    else
        (void)err_set(&e, code, "%s", text); /* the change pipeline adds the module's name */
    job_finish_error(p, &e);
}

static void add_problem(struct model_problems *problems, const json_t *problem)
{
    struct str text = json_text_member(problem, "text");
    json_int_t line = json_get_int(problem, "line");
    json_int_t column = json_get_int(problem, "column");
    const char *file = json_get_string(problem, "file");
    if (file != NULL) {
        model_problems_add(problems, "payload", "%s:%d:%d: %.*s", file, (int)line, (int)column,
                           STR_ARG(text));
    } else if (line > 0) {
        model_problems_add(problems, "payload", "line %d, column %d: %.*s", (int)line, (int)column,
                           STR_ARG(text));
        model_problems_set_position(problems, (int)line, (int)column);
    } else {
        model_problems_add(problems, "payload", "%.*s", STR_ARG(text));
    }
}

/* Returns true if this is the sole response to the current request, which was sent completely. */
static bool is_expected_response(const struct compile_pool *p, const json_t *response)
{
    const json_t *id = json_object_get(response, "id");
    return json_is_integer(id) && (uint64_t)json_integer_value(id) == p->current->id &&
           p->current->sent == p->current->frame.len && p->in.len == 0;
}

static void handle_compile_response(struct compile_pool *p, const json_t *response)
{
    json_t *compiled = json_object_get(response, "compiled");
    if (json_get_bool(response, "ok") && json_is_object(compiled)) {
        json_put(compiled, "compiler", json_string(compiler_version()));
        job_finish(p, json_incref(compiled), NULL, NULL);
        return;
    }
    struct model_problems problems = {0};
    const json_t *list = json_object_get(response, "problems");
    for (size_t i = 0; i < json_array_size(list); i++)
        add_problem(&problems, json_array_get(list, i));
    if (problems.n == 0)
        model_problems_add(&problems, "payload",
                           "the compiler rejected the module without a reason");
    job_finish(p, NULL, &problems, NULL);
    model_problems_finish(&problems);
}

static void handle_validation_response(struct compile_pool *p, const json_t *response)
{
    const json_t *problems = json_object_get(response, "problems");
    const json_t *first = json_array_get(problems, 0);
    if (json_get_bool(response, "ok") && json_is_array(problems)) {
        job_finish_validation(p, problems, NULL);
        return;
    }
    const struct str text = json_text_member(first, "text");
    struct err e = {0};
    (void)err_set(
        &e, ERR_INTERNAL, "%s: %s%.*s", p->current->name,
        p->options.trial_config != NULL ? "" : "the schema cannot be applied: ", STR_ARG(text));
    job_finish_validation(p, NULL, &e);
}

/* Retries the current job in a fresh process, because garbage from earlier jobs may have caused the
 * failure. Returns false if the process was already fresh. */
static bool retry_in_fresh_process(struct compile_pool *p)
{
    if (!p->used)
        return false;
    process_close(p, true);
    p->current->sent = 0;
    loop_schedule(p->loop, &p->next);
    return true;
}

static void handle_response(struct compile_pool *p, struct str text)
{
    struct err e = {0};
    json_t *response = json_text_parse(text, &e);
    if (!is_expected_response(p, response)) {
        json_decref(response);
        process_close(p, true);
        job_fail(p, ERR_INTERNAL, "the compiler sent a malformed response");
        return;
    }
    const bool exhausted = json_get_bool(response, "exhausted");
    if (exhausted && retry_in_fresh_process(p)) {
        json_decref(response);
        return;
    }
    if (p->current->validated != NULL)
        handle_validation_response(p, response);
    else
        handle_compile_response(p, response);
    json_decref(response);
}

static void read_frame(struct compile_pool *p)
{
    struct str s = buf_str(&p->in);
    if (s.len < HEADER_SIZE)
        return;
    uint32_t len = 0;
    for (size_t k = 0; k < HEADER_SIZE; k++)
        len |= (uint32_t)(unsigned char)s.p[k] << (8 * k);
    if (len > COMPILER_FRAME_MAX) {
        process_close(p, true);
        job_fail(p, ERR_TOO_LARGE, "the compiler's response is too large");
        return;
    }
    if (s.len - HEADER_SIZE < len)
        return;
    struct buf response;
    buf_init(&response, COMPILER_FRAME_MAX);
    bool ok = buf_add(&response, str_slice(s, HEADER_SIZE, HEADER_SIZE + len));
    buf_consume(&p->in, HEADER_SIZE + len);
    if (ok)
        handle_response(p, buf_str(&response));
    buf_finish(&response);
}

static void on_compiler_lost(struct compile_pool *p)
{
    if (p->current != NULL && retry_in_fresh_process(p))
        return;
    process_close(p, true);
    if (p->current != NULL) {
        job_fail(
            p, ERR_INTERNAL,
            p->options.trial_config != NULL
                ? "dgate-runtime exited unexpectedly; the module may hang or use too much memory"
                : "the compiler exited unexpectedly; it may be out of memory");
    }
}

static void on_readable(struct compile_pool *p)
{
    char *to = buf_reserve(&p->in, READ_SIZE);
    ssize_t n = to == NULL ? 0 : recv(p->fd, to, READ_SIZE, 0);
    if (n < 0 && (errno == EAGAIN || errno == EINTR))
        return;
    if (n <= 0 || p->current == NULL) { /* EOF, error or unsolicited output */
        on_compiler_lost(p);
        return;
    }
    buf_added(&p->in, (size_t)n);
    read_frame(p);
}

static void send_more(struct compile_pool *p)
{
    struct job *j = p->current;
    while (j->sent < j->frame.len) {
        struct str s = str_slice(buf_str(&j->frame), j->sent, j->frame.len);
        ssize_t n = send(p->fd, s.p, s.len, MSG_NOSIGNAL);
        if (n < 0 && errno == EINTR)
            continue;
        if (n < 0 && errno == EAGAIN)
            break;
        if (n < 0) {
            on_compiler_lost(p);
            return;
        }
        j->sent += (size_t)n;
    }
    poller_watch(p->poller, j->sent < j->frame.len ? POLLER_READ | POLLER_WRITE : POLLER_READ);
}

static void on_ready(void *user, int events)
{
    struct compile_pool *p = user;
    if ((events & POLLER_WRITE) != 0 && p->current != NULL)
        send_more(p);
    if ((events & POLLER_READ) != 0 && p->fd >= 0)
        on_readable(p);
}

static void on_compiler_exit(void *user, int64_t status, int signum)
{
    (void)status;
    (void)signum;
    struct compile_pool *p = user;
    p->child = NULL;
}

static bool process_open(struct compile_pool *p, struct err *e)
{
    static const char *const trial_args[] = {"dgate-runtime", "--trial-load", NULL};
    const bool is_trial = p->options.trial_config != NULL;
    char runtime[RUNTIME_PROGRAM_PATH_SIZE];
    int pair[2];
    if (is_trial && !runtime_program_find(runtime)) {
        (void)err_set(e, ERR_UNAVAILABLE, "%s: dgate-runtime is not installed next to dgate-server",
                      p->current->name);
        return false;
    }
    if (socketpair(AF_UNIX, SOCK_STREAM | SOCK_CLOEXEC, 0, pair) != 0) {
        (void)err_set(e, ERR_INTERNAL, "cannot start the compiler: %s", strerror(errno));
        return false;
    }
    char role[LAUNCH_ROLE_SIZE];
    const char *args[4];
    launch_args(&(struct launch_child){.role = LAUNCH_COMPILER}, role, args);
    const int fds[] = {-1, STDOUT_FILENO, STDERR_FILENO, p->options.launch_fd, pair[1]};
    struct child_spec spec = {.program = is_trial ? runtime : LAUNCH_PROGRAM,
                              .args = is_trial ? trial_args : args,
                              .fds = fds,
                              .fd_count = 5,
                              .on_exit = on_compiler_exit,
                              .user = p};
    bool ok = child_spawn(p->loop, &spec, &p->child, e) == ERR_OK;
    (void)close(pair[1]);
    if (!ok) {
        (void)close(pair[0]);
        return false;
    }
    p->fd = pair[0];
    (void)fcntl(p->fd, F_SETFL, O_NONBLOCK);
    p->poller = poller_create(p->loop, p->fd, on_ready, p);
    return true;
}

static bool dequeue(struct compile_pool *p)
{
    struct fair_pool_item *queue_item = fair_pool_pop(&p->waiting);
    if (queue_item == NULL)
        return false;
    p->current = container_of(queue_item, struct job, queue_item);
    return true;
}

static void on_next(struct loop_task *t)
{
    struct compile_pool *p = container_of(t, struct compile_pool, next);
    const bool is_busy = p->current != NULL && p->fd >= 0;
    if (is_busy || (p->current == NULL && !dequeue(p))) /* a current job is a retry */
        return;
    struct err e = {0};
    if (p->current->frame.len == 0) {
        job_fail(p, ERR_UNAVAILABLE, "the compiler queue is full, or the request is too large");
        return;
    }
    if (p->fd < 0 && !process_open(p, &e)) {
        job_finish_error(p, &e);
        return;
    }
    work_limit_begin(&p->limit, p->child != NULL ? child_pid(p->child) : -1, p->options.timeout_ms,
                     loop_now_ms(p->loop));
    timeout_set(&p->timer, p->options.timeout_ms);
    send_more(p);
}

static void on_timer(struct timeout *t)
{
    struct compile_pool *p = container_of(t, struct compile_pool, timer);
    if (p->current == NULL) {
        process_close(p, false);
        return;
    }
    const uint64_t left = work_limit_left(&p->limit, loop_now_ms(p->loop));
    if (left > 0) {
        timeout_set(&p->timer, left);
        return;
    }
    process_close(p, true);
    char text[128];
    (void)snprintf(text, sizeof(text), "%s timed out (%s)",
                   p->options.trial_config != NULL ? "the trial load"
                   : p->current->validated != NULL ? "validating"
                                                   : "compiling",
                   p->options.timeout_key);
    job_fail(p, ERR_TIMEOUT, text);
}

struct compile_pool *compile_pool_create(struct loop *loop,
                                         const struct compile_pool_options *options)
{
    struct compile_pool *p = mem_alloc(sizeof(*p));
    p->loop = loop;
    p->options = *options;
    p->fd = -1;
    p->next.run = on_next;
    fair_pool_init(&p->waiting, p->options.waiting_max);
    buf_init(&p->in, COMPILER_FRAME_MAX + HEADER_SIZE + READ_SIZE);
    timeout_init(&p->timer, loop, on_timer);
    return p;
}

void compile_pool_destroy(struct compile_pool *p)
{
    if (p == NULL)
        return;
    process_close(p, true);
    struct err e = {0};
    (void)err_set(&e, ERR_UNAVAILABLE, "shutting down");
    while (p->current != NULL || dequeue(p))
        job_finish_error(p, &e);
    fair_pool_finish(&p->waiting);
    loop_unschedule(&p->next);
    timeout_finish(&p->timer);
    buf_finish(&p->in);
    free(p);
}

/* Takes ownership of request. */
static bool write_frame(struct job *j, json_t *request)
{
    struct buf text;
    buf_init(&j->frame, COMPILER_FRAME_MAX + HEADER_SIZE);
    buf_init(&text, COMPILER_FRAME_MAX);
    bool ok = request != NULL && json_text_write(&text, request);
    char head[HEADER_SIZE];
    for (size_t k = 0; k < HEADER_SIZE; k++)
        head[k] = (char)(unsigned char)(text.len >> (8 * k));
    ok = ok && buf_add(&j->frame, (struct str){head, sizeof(head)}) &&
         buf_add(&j->frame, buf_str(&text));
    buf_finish(&text);
    json_decref(request);
    return ok;
}

/* Takes ownership of request. A job that cannot be sent fails when it is dequeued. */
static void submit(struct compile_pool *p, struct str ns, struct job *j, json_t *request)
{
    if (!write_frame(j, request) || !fair_pool_admits_with_reserve(&p->waiting, ns, 1))
        buf_clear(&j->frame);
    fair_pool_add(&p->waiting, &j->queue_item, ns, 1);
    loop_schedule(p->loop, &p->next);
}

void compile_pool_submit(struct compile_pool *p, const struct model_module *m, struct str source,
                         change_compiled_fn done, void *user)
{
    static const char *const apis[] = {
#define X(name, text) text,
        MODEL_MODULE_APIS(X)
#undef X
    };
    struct job *j = mem_alloc(sizeof(*j));
    *j = (struct job){.id = ++p->id, .compiled = done, .user = user};
    struct model_ref ref = {.kind = MODEL_MODULE, .ns = str_of(m->ns), .name = str_of(m->name)};
    model_ref_label(&ref, j->name);
    submit(p, ref.ns, j,
           json_pack("{s:I, s:s, s:s, s:s, s:o}", "id", (json_int_t)j->id, "name", m->name, "type",
                     m->type == MODEL_MODULE_JAVASCRIPT ? "javascript" : "typescript", "api",
                     apis[m->api], "source", json_text_string(source)));
}

void compile_pool_validate(struct compile_pool *p, struct str ns, const char *label,
                           const json_t *schema, const json_t *documents, change_validated_fn done,
                           void *user)
{
    struct job *j = mem_alloc(sizeof(*j));
    *j = (struct job){.id = ++p->id, .validated = done, .user = user};
    (void)snprintf(j->name, sizeof(j->name), "%s", label);
    submit(p, ns, j,
           json_pack("{s:b, s:I, s:O, s:O}", "jsonSchema", 1, "id", (json_int_t)j->id, "schema",
                     schema, "documents", documents));
}

void compile_pool_check_policy(struct compile_pool *p, struct str ns, const char *label,
                               const json_t *section, change_validated_fn done, void *user)
{
    struct job *j = mem_alloc(sizeof(*j));
    *j = (struct job){.id = ++p->id, .validated = done, .user = user};
    (void)snprintf(j->name, sizeof(j->name), "%s", label);
    submit(
        p, ns, j,
        json_pack("{s:b, s:I, s:O}", "jsonSchema", 1, "id", (json_int_t)j->id, "section", section));
}

/* Returns the part of the configuration that a trial load needs. The rest may hold credentials. */
static json_t *trial_config_of(const struct config *c)
{
    json_t *all = config_to_json(c);
    const json_t *keys = json_object_get(all, "keys");
    json_t *part =
        json_pack("{s:{s:O, s:O, s:{s:o}}}", "keys", "limits", json_object_get(keys, "limits"),
                  "sandbox", json_object_get(keys, "sandbox"), "proxy", "wasm_namespaces",
                  model_strings_encode(&c->proxy.wasm_namespaces));
    json_decref(all);
    return part;
}

void compile_pool_try_load(struct compile_pool *p, const struct model_module *m,
                           change_validated_fn done, void *user)
{
    const struct config *c = p->options.trial_config;
    struct job *j = mem_alloc(sizeof(*j));
    *j = (struct job){.id = ++p->id, .validated = done, .user = user};
    struct model_ref ref = {.kind = MODEL_MODULE, .ns = str_of(m->ns), .name = str_of(m->name)};
    model_ref_label(&ref, j->name);
    submit(p, ref.ns, j,
           json_pack("{s:I, s:o, s:o, s:{s:s, s:s, s:I, s:b, s:b, s:O*, s:O}}", "id",
                     (json_int_t)j->id, "config", trial_config_of(c), "environment",
                     script_setup_environment(c), "module", "name", m->name, "namespace", m->ns,
                     "cpu", (json_int_t)m->limits.cpu_ns, "background", (int)m->background,
                     "workersMode", (int)m->is_worker, "bindings", m->bindings, "compiled",
                     m->compiled));
}
