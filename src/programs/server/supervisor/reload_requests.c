#include "programs/server/supervisor/reload_requests.h"

#include <fcntl.h>
#include <malloc.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <sys/socket.h>
#include <unistd.h>

#include "config/file/reload/reload_socket.h"
#include "core/base/container.h"
#include "core/base/log_tap.h"
#include "core/base/mem.h"
#include "core/io/child.h"
#include "core/io/poller.h"
#include "programs/server/supervisor/config_reload.h"
#include "programs/server/supervisor/dev_mode.h"

enum { WAITING_MAX = 16, ACCEPT_BURST = 16 };

#define NOT_ALLOWED "only root and the server's user may reload it"
#define STOPS       "the server stops"

struct reload_requests {
    struct reconfigure *reconfigure;
    struct poller *poller;
    int fd;
    struct poller *preview_poller; /* NULL: none */
    int preview_fd;
    int waiting[WAITING_MAX]; /* clients, oldest first */
    size_t waiting_count;
    int running; /* the client whose reload runs; -1: none */
    int tap;     /* of that reload, once it takes no more entries; or -1 */
};

/* Takes ownership of response. */
static void respond(int client, json_t *response)
{
    reload_socket_send(client, response);
    (void)close(client);
    json_decref(response);
}

/* Workers have the server's user, but a module that escapes its VM must not read reports. */
static bool is_own_process(const struct rolling_restart *r, pid_t pid)
{
    for (size_t i = 0; i < r->count; i++) {
        const struct process_slot *k = &r->process_slots[i];
        for (const struct process_slot_process *p = NULL; (p = process_slot_each(k, p)) != NULL;) {
            if (child_pid(p->child) == pid)
                return true;
        }
    }
    return false;
}

/* Returns 0 if it is unknown. */
static pid_t parent_of(pid_t pid)
{
    char text[256];
    (void)snprintf(text, sizeof(text), "/proc/%d/stat", (int)pid);
    const int fd = open(text, O_RDONLY | O_CLOEXEC);
    if (fd < 0)
        return 0;
    const ssize_t n = read(fd, text, sizeof(text) - 1);
    (void)close(fd);
    text[n > 0 ? n : 0] = '\0';
    const char *name_end = strrchr(text, ')');
    return name_end != NULL ? (pid_t)strtol(name_end + strlen(") S "), NULL, 10) : 0;
}

static bool may_reload(const struct reload_requests *q, int client)
{
    struct ucred peer = {0};
    socklen_t len = sizeof(peer);
    return getsockopt(client, SOL_SOCKET, SO_PEERCRED, &peer, &len) == 0 &&
           (peer.uid == 0 || peer.uid == geteuid()) &&
           !is_own_process(&q->reconfigure->rolling, peer.pid) &&
           !is_own_process(&q->reconfigure->rolling, parent_of(peer.pid));
}

static void on_preview(void *user, int events)
{
    (void)events;
    const struct reload_requests *q = user;
    const int client = accept4(q->preview_fd, NULL, NULL, SOCK_NONBLOCK | SOCK_CLOEXEC);
    if (client < 0)
        return;
    json_t *preview =
        may_reload(q, client)
            ? config_reload_preview(q->reconfigure->flag, q->reconfigure->launch,
                                    q->reconfigure->shared->sockets->fds[LAUNCH_FD_SETTINGS])
            : reload_result_rejection(NOT_ALLOWED);
    respond(client, preview);
    (void)malloc_trim(0);
}

static void open_previews(struct reload_requests *q)
{
    q->preview_fd =
        reload_socket_listen(q->reconfigure->launch->config->file, RELOAD_SOCKET_PREVIEW);
    if (q->preview_fd < 0)
        return;
    q->preview_poller = poller_create(q->reconfigure->shared->loop, q->preview_fd, on_preview, q);
    poller_watch(q->preview_poller, POLLER_READ);
}

static void on_connection(void *user, int events)
{
    (void)events;
    struct reload_requests *q = user;
    for (int i = 0; i < ACCEPT_BURST; i++) {
        const int client = accept4(q->fd, NULL, NULL, SOCK_NONBLOCK | SOCK_CLOEXEC);
        if (client < 0)
            return;
        if (!may_reload(q, client))
            respond(client, reload_result_rejection(NOT_ALLOWED));
        else if (q->waiting_count == WAITING_MAX)
            respond(client, reload_result_rejection("too many reloads are waiting"));
        else
            q->waiting[q->waiting_count++] = client;
    }
}

struct reload_requests *reload_requests_create(struct reconfigure *r)
{
    const int fd = reload_socket_listen(r->launch->config->file, dev_mode_owner());
    if (fd < 0)
        return NULL;
    struct reload_requests *q = mem_alloc(sizeof(*q));
    *q = (struct reload_requests){.reconfigure = r, .fd = fd, .running = -1, .tap = -1};
    q->poller = poller_create(r->shared->loop, fd, on_connection, q);
    poller_watch(q->poller, POLLER_READ);
    if (dev_mode_owner() == 0)
        open_previews(q);
    return q;
}

static void close_tap(struct reload_requests *q)
{
    if (q->tap < 0)
        q->tap = log_tap_end();
}

static void end_running(struct reload_requests *q, enum reload_result_outcome outcome)
{
    close_tap(q);
    log_flush();
    respond(q->running, reload_result_collect(q->tap, outcome));
    if (q->tap >= 0)
        (void)close(q->tap);
    q->tap = q->running = -1;
}

static void watch_running(struct reload_requests *q)
{
    const struct reconfigure *r = q->reconfigure;
    if (r->running != RECONFIGURE_RELOAD)
        close_tap(q); /* what a rollback logs is not about this file */
    if (!r->rolling.active || (r->stuck && r->running != RECONFIGURE_RELOAD))
        end_running(q, r->outcome);
}

static void begin_next(struct reload_requests *q)
{
    q->running = q->waiting[0];
    q->waiting_count--;
    memmove(q->waiting, q->waiting + 1, q->waiting_count * sizeof(q->waiting[0]));
    log_tap_join(log_tap_create());
    reconfigure_reload(q->reconfigure, "dgate reload");
}

void reload_requests_step(struct reload_requests *q)
{
    if (q == NULL)
        return;
    if (q->running < 0 && q->waiting_count > 0 && reconfigure_can_begin(q->reconfigure))
        begin_next(q);
    if (q->running >= 0)
        watch_running(q);
}

bool reload_requests_is_idle(const struct reload_requests *q)
{
    return q == NULL || (q->running < 0 && q->waiting_count == 0);
}

void reload_requests_destroy(struct reload_requests *q)
{
    if (q == NULL)
        return;
    if (q->running >= 0) {
        log_tap_add(LOG_TAP_ERROR, STR(STOPS));
        end_running(q, RELOAD_RESULT_REJECTED);
    }
    for (size_t i = 0; i < q->waiting_count; i++)
        respond(q->waiting[i], reload_result_rejection(STOPS));
    if (q->preview_poller != NULL) {
        poller_destroy(q->preview_poller);
        (void)close(q->preview_fd);
    }
    poller_destroy(q->poller);
    (void)close(q->fd);
    free(q);
}
