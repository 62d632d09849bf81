#include "programs/server/supervisor/systemd_notify.h"

#include <errno.h>
#include <inttypes.h>
#include <stddef.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <sys/socket.h>
#include <sys/un.h>
#include <unistd.h>

#include "core/base/container.h"
#include "core/base/log.h"
#include "core/base/mem.h"
#include "core/base/now.h"
#include "core/base/str.h"
#include "core/base/time_units.h"

enum { MESSAGE_SIZE = 2048, EXTEND_S = 30, EXTEND_EVERY_S = 5 };

enum { SOCKET, WATCHDOG_USEC, WATCHDOG_PID };

static const char *const names[] = {"NOTIFY_SOCKET", "WATCHDOG_USEC", "WATCHDOG_PID"};

static struct {
    char *values[ARRAY_LEN(names)]; /* NULL: not set */
    uint64_t interval_ns;           /* 0: no watchdog */
    uint64_t last_ns;
    uint64_t extend_ns;      /* when the timeout is extended next */
    bool unreachable_logged; /* the last send failed, and this was logged */
} manager;

/* Returns half of the watchdog timeout, or 0 if the watchdog is not for this process. */
static uint64_t watchdog_ns(void)
{
    const char *usec = manager.values[WATCHDOG_USEC];
    const char *pid = manager.values[WATCHDOG_PID];
    uint64_t us = 0;
    uint64_t watched_pid = 0;
    if (usec == NULL || !str_to_u64(str_of(usec), UINT64_MAX / 1000, &us))
        return 0;
    if (pid != NULL &&
        (!str_to_u64(str_of(pid), INT32_MAX, &watched_pid) || (pid_t)watched_pid != getpid()))
        return 0;
    return us * 1000 / 2;
}

void systemd_notify_begin(void)
{
    for (size_t i = 0; i < ARRAY_LEN(names); i++) {
        const char *value = getenv(names[i]);
        free(manager.values[i]);
        manager.values[i] = value != NULL && *value != '\0' ? mem_strdup(value) : NULL;
        (void)unsetenv(names[i]);
    }
    manager.interval_ns = watchdog_ns();
    manager.last_ns = 0;
}

void systemd_notify_hand_over(void)
{
    for (size_t i = 0; i < ARRAY_LEN(names); i++) {
        if (manager.values[i] != NULL)
            (void)setenv(names[i], manager.values[i], 1);
    }
}

/* "@name" denotes an abstract socket, whose address starts with NUL. */
static bool parse_address(const char *name, struct sockaddr_un *ret, socklen_t *len)
{
    const size_t n = strlen(name);
    if ((name[0] != '/' && name[0] != '@') || n < 2 || n >= sizeof(ret->sun_path))
        return false;
    *ret = (struct sockaddr_un){.sun_family = AF_UNIX};
    memcpy(ret->sun_path, name, n);
    if (name[0] == '@')
        ret->sun_path[0] = '\0';
    *len = (socklen_t)(offsetof(struct sockaddr_un, sun_path) + n + (name[0] == '/' ? 1 : 0));
    return true;
}

/* Never blocks the loop: if the manager's queue is full, the message is dropped. */
static void send_message(const char *message)
{
    const char *name = manager.values[SOCKET];
    struct sockaddr_un address;
    socklen_t len = 0;
    if (name == NULL)
        return;
    if (!parse_address(name, &address, &len)) {
        log_warn("server", "cannot notify the service manager: invalid NOTIFY_SOCKET %s", name);
        free(manager.values[SOCKET]);
        manager.values[SOCKET] = NULL;
        return;
    }
    const int fd = socket(AF_UNIX, SOCK_DGRAM | SOCK_CLOEXEC | SOCK_NONBLOCK, 0);
    const bool sent = fd >= 0 && sendto(fd, message, strlen(message), MSG_NOSIGNAL,
                                        (struct sockaddr *)&address, len) >= 0;
    if (!sent && !manager.unreachable_logged)
        log_warn("server", "cannot notify the service manager: %s: %s", name, strerror(errno));
    manager.unreachable_logged = !sent;
    if (fd >= 0)
        (void)close(fd);
}

void systemd_notify_ready(const char *status)
{
    char text[MESSAGE_SIZE];
    (void)snprintf(text, sizeof(text), "READY=1\nSTATUS=%s", status);
    send_message(text);
}

void systemd_notify_reloading(const char *status)
{
    char text[MESSAGE_SIZE];
    (void)snprintf(text, sizeof(text), "RELOADING=1\nMONOTONIC_USEC=%" PRIu64 "\nSTATUS=%s",
                   now_mono_ns() / 1000, status);
    send_message(text);
}

void systemd_notify_stopping(const char *status)
{
    char text[MESSAGE_SIZE];
    (void)snprintf(text, sizeof(text), "STOPPING=1\nSTATUS=%s", status);
    send_message(text);
}

void systemd_notify_alive(uint64_t now_ns)
{
    if (manager.interval_ns == 0 || now_ns - manager.last_ns < manager.interval_ns)
        return;
    manager.last_ns = now_ns;
    send_message("WATCHDOG=1");
}

void systemd_notify_extend(uint64_t now_ns)
{
    char text[MESSAGE_SIZE];
    if (now_ns < manager.extend_ns)
        return;
    manager.extend_ns = now_ns + EXTEND_EVERY_S * (uint64_t)NS_PER_S;
    (void)snprintf(text, sizeof(text), "EXTEND_TIMEOUT_USEC=%d", EXTEND_S * 1000 * 1000);
    send_message(text);
}

uint64_t systemd_notify_due_ns(void)
{
    return manager.interval_ns != 0 ? manager.last_ns + manager.interval_ns : UINT64_MAX;
}
