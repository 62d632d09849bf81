#include "programs/runtime/offline_gateways.h"

#include <fcntl.h>
#include <limits.h>
#include <signal.h>
#include <stdlib.h>
#include <unistd.h>

#include "config/file/json_file.h"
#include "core/base/child_run.h"
#include "core/base/container.h"
#include "core/base/mem.h"
#include "core/base/time_units.h"
#include "core/codec/json/json_access.h"
#include "core/io/child.h"
#include "core/io/ipc.h"
#include "core/io/loop.h"
#include "core/io/poller.h"
#include "core/io/runtime_program.h"
#include "programs/runtime/server_mode.h"
#include "proxy/simulation/test_traffic.h"

enum { GATEWAYS_MAX = 32, ADDRESS_SIZE = 108, OUTPUT_MAX = 1 << 30 };

/* A connection from the control process or the worker. */
struct link {
    struct gateway *gateway;
    struct ipc *ipc; /* NULL: closed */
    pid_t pid;       /* 0: not ready */
    bool is_control;
    unsigned cancels; /* not yet confirmed */
};

struct gateway {
    struct offline_gateways *all;
    json_int_t number;
    struct child *child; /* NULL: it has exited */
    struct poller *poller;
    int listener;
    int output;
    struct link links[2];
    size_t link_count;
};

struct offline_gateways {
    struct loop *loop;
    char *folder;
    json_t *events;
    json_int_t requests;
    struct gateway v[GATEWAYS_MAX];
    size_t n;
};

struct offline_gateways *offline_gateways_create(struct loop *loop, const char *folder,
                                                 json_t *events)
{
    struct offline_gateways *all = mem_calloc(1, sizeof(*all));
    all->loop = loop;
    all->folder = mem_strdup(folder);
    all->events = events;
    return all;
}

static void stop(const struct gateway *g)
{
    if (g->child != NULL)
        child_signal(g->child, SIGTERM);
}

void offline_gateways_destroy(struct offline_gateways *all)
{
    for (size_t i = 0; i < all->n; i++)
        stop(&all->v[i]);
    for (size_t i = 0; i < all->n; i++) {
        struct gateway *g = &all->v[i];
        while (g->child != NULL)
            loop_turn(all->loop, true);
        for (size_t k = 0; k < g->link_count; k++)
            ipc_close(g->links[k].ipc);
        poller_destroy(g->poller);
        (void)close(g->listener);
        (void)close(g->output);
    }
    free(all->folder);
    free(all);
}

/* --- events --- */

static void add_event(const struct gateway *g, json_t *event)
{
    json_put_int(event, "gateway", g->number);
    json_push_shared(g->all->events, event);
}

static void on_message(void *user, uint8_t type, struct str payload)
{
    struct link *l = user;
    json_t *event = json_text_parse(payload, NULL);
    const struct str name = json_text_member(event, "event");
    (void)type;
    if (str_eq(name, STR("ready"))) {
        l->pid = (pid_t)json_get_int(event, "pid");
        l->is_control = json_get_bool(event, "admin");
        add_event(l->gateway, event);
    } else if (str_eq(name, STR("canceled"))) {
        l->cancels--;
    } else if (event != NULL && l->cancels == 0) {
        add_event(l->gateway, event);
    }
    json_decref(event);
}

static void on_closed(void *user, const char *text)
{
    struct link *l = user;
    (void)text;
    l->ipc = NULL;
    stop(l->gateway);
}

static void on_connection(void *user, int ready)
{
    static const struct ipc_events events = {on_message, on_closed};
    static const struct ipc_options options = {.frame_max = TEST_TRAFFIC_BODY_MAX,
                                               .backlog_max = TEST_TRAFFIC_BODY_MAX};
    struct gateway *g = user;
    const int fd = ipc_accept(g->listener);
    (void)ready;
    if (fd < 0)
        return;
    if (g->link_count == ARRAY_LEN(g->links)) {
        (void)close(fd);
        return;
    }
    struct link *l = &g->links[g->link_count++];
    l->gateway = g;
    l->ipc = ipc_create(g->all->loop, fd, &options, &events, l);
}

static void on_server_exit(void *user, int64_t status, int signum)
{
    struct gateway *g = user;
    json_t *event = json_pack("{s:s}", "event", "exit");
    (void)status;
    (void)signum;
    g->child = NULL;
    add_event(g, event);
    json_decref(event);
}

/* --- commands --- */

static enum err_code find_program(const char *name, char path[RUNTIME_PROGRAM_PATH_SIZE],
                                  struct err *e)
{
    if (server_mode_is_on())
        return err_set(e, ERR_UNAVAILABLE, "gateway() is not available on a server");
    if (!runtime_program_find_sibling(name, path))
        return err_set(e, ERR_NOT_FOUND, "%s is not installed beside dgate-runtime", name);
    return ERR_OK;
}

/* Only the CLI bundles the modules of a file. */
static json_t *load(const struct offline_gateways *all, const char *file, struct err *e)
{
    char program[RUNTIME_PROGRAM_PATH_SIZE];
    char path[PATH_MAX];
    if (find_program("dgate-cli", program, e) != ERR_OK)
        return NULL;
    if (file == NULL || snprintf(path, sizeof(path), "%s%s",
                                 file[0] == '/' || strcmp(all->folder, ".") == 0 ? "" : all->folder,
                                 file) >= PATH_MAX) {
        (void)err_set(e, ERR_INVALID, "the path of the configuration is too long");
        return NULL;
    }
    struct buf output;
    struct buf errors;
    buf_init(&output, OUTPUT_MAX);
    buf_init(&errors, OUTPUT_MAX);
    const int error =
        child_run(&(struct child_run){.program = program,
                                      .args = (const char *[]){program, "--load", path, NULL},
                                      .output = &output,
                                      .errors = &errors});
    json_t *result = NULL;
    if (error != 0) {
        (void)err_set(e, ERR_IO, "cannot run %s: %s", program, strerror(error));
    } else {
        result = json_pack("{s:o*, s:o*}", "config", json_text_parse(buf_str(&output), NULL),
                           "error", json_text_string(buf_str(&errors)));
    }
    buf_finish(&output);
    buf_finish(&errors);
    return result;
}

static json_t *start(struct offline_gateways *all, json_t *args, struct err *e)
{
    char program[RUNTIME_PROGRAM_PATH_SIZE];
    char address[ADDRESS_SIZE];
    size_t len = 0;
    if (all->n == GATEWAYS_MAX) {
        (void)err_set(e, ERR_TOO_LARGE, "a test file may start at most %d gateways", GATEWAYS_MAX);
        return NULL;
    }
    if (find_program("dgate-server", program, e) != ERR_OK)
        return NULL;
    const int listener = ipc_listen(address, sizeof(address), &len, e);
    if (listener < 0)
        return NULL;
    struct gateway *g = &all->v[all->n++];
    *g = (struct gateway){.all = all,
                          .number = (json_int_t)all->n,
                          .listener = listener,
                          .output = json_file_create(NULL)};
    (void)fcntl(g->output, F_SETFL, O_APPEND);
    g->poller = poller_create(all->loop, listener, on_connection, g);
    poller_watch(g->poller, POLLER_READ);
    json_put(args, "link", json_stringn(address + 1, len - 1));
    json_put_int(args, "owner", getpid());
    const int fds[] = {json_file_create(args), g->output, g->output};
    const struct child_spec spec = {.program = program,
                                    .args = (const char *[]){program, "--local=offline", NULL},
                                    .fds = fds,
                                    .fd_count = ARRAY_LEN(fds),
                                    .on_exit = on_server_exit,
                                    .user = g};
    const enum err_code code = child_spawn(all->loop, &spec, &g->child, e);
    (void)close(fds[0]);
    return code == ERR_OK ? json_pack("{s:I}", "gateway", g->number) : NULL;
}

static bool forward(const struct link *l, const json_t *args, struct err *e)
{
    struct buf text;
    buf_init(&text, TEST_TRAFFIC_BODY_MAX);
    const bool ok = l->ipc != NULL && json_text_write(&text, args);
    if (ok)
        ipc_send(l->ipc, 0, buf_str(&text));
    else
        (void)err_set(e, ERR_UNAVAILABLE,
                      l->ipc == NULL ? "the gateway has stopped" : "the message is too large");
    buf_finish(&text);
    return ok;
}

static json_t *send_request(struct gateway *g, json_t *args, struct err *e)
{
    const bool is_admin = json_get_bool(args, "admin");
    const struct link *l = &g->links[g->links[0].is_control == is_admin ? 0 : 1];
    const json_int_t id = ((json_int_t)l->pid << TEST_TRAFFIC_ID_BITS) + 2 * g->all->requests++ + 1;
    json_put_int(args, "id", id);
    return forward(l, args, e) ? json_pack("{s:I}", "request", id) : NULL;
}

/* Iterates over the links of all gateways. Returns NULL at the end. */
static struct link *link_at(struct offline_gateways *all, size_t i)
{
    return i < 2 * all->n ? &all->v[i / 2].links[i % 2] : NULL;
}

static json_t *cpu_ms(struct offline_gateways *all)
{
    uint64_t ns = child_cpu_ns(getpid());
    const struct link *l = NULL;
    for (size_t i = 0; (l = link_at(all, i)) != NULL; i++)
        ns += l->pid != 0 ? child_cpu_ns(l->pid) : 0;
    return json_integer((json_int_t)(ns / NS_PER_MS));
}

static pid_t process_of(const json_t *args)
{
    return (pid_t)(json_get_int(args, "id") >> TEST_TRAFFIC_ID_BITS);
}

bool offline_gateways_wants(const json_t *args)
{
    const struct str op = json_text_member(args, "op");
    return json_object_get(args, "gateway") != NULL || process_of(args) != 0 ||
           str_eq(op, STR("load")) || str_eq(op, STR("start")) || str_eq(op, STR("cpu"));
}

json_t *offline_gateways_execute(struct offline_gateways *all, json_t *args, struct err *e)
{
    const struct str op = json_text_member(args, "op");
    const size_t index = (size_t)json_get_int(args, "gateway") - 1;
    if (str_eq(op, STR("load")))
        return load(all, json_get_string(args, "file"), e);
    if (str_eq(op, STR("start")))
        return start(all, args, e);
    if (str_eq(op, STR("cpu")))
        return cpu_ms(all);
    if (index < all->n && str_eq(op, STR("log")))
        return json_file_read_text(all->v[index].output);
    if (index < all->n)
        return send_request(&all->v[index], args, e);
    const struct link *l = NULL;
    for (size_t i = 0; (l = link_at(all, i)) != NULL; i++) {
        if (l->pid == process_of(args))
            return forward(l, args, e) ? json_null() : NULL;
    }
    (void)err_set(e, ERR_NOT_FOUND, "gateway not found");
    return NULL;
}

void offline_gateways_cancel(struct offline_gateways *all)
{
    struct link *l = NULL;
    for (size_t i = 0; (l = link_at(all, i)) != NULL; i++) {
        if (l->ipc == NULL)
            continue;
        l->cancels++;
        ipc_send(l->ipc, 0, STR("{\"op\":\"cancel\"}"));
    }
}
