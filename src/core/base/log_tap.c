#include "core/base/log_tap.h"

#include <errno.h>
#include <fcntl.h>
#include <stdatomic.h>
#include <stdlib.h>
#include <sys/mman.h>
#include <sys/uio.h>
#include <unistd.h>

#include "core/base/mem.h"

enum { WARNINGS_END = 1024 * 1024, ENTRY_MAX = 1024 * 1024 }; /* bytes */

struct header {
    uint32_t kind;
    uint32_t len;
};

static _Atomic int tap = -1;
static _Thread_local bool is_muted;

int log_tap_create(void)
{
    const int fd = memfd_create("dgate-log-tap", MFD_CLOEXEC | MFD_ALLOW_SEALING);
    if (fd >= 0)
        (void)fcntl(fd, F_SETFL, O_APPEND);
    return fd;
}

int log_tap_end(void)
{
    const int fd = atomic_exchange(&tap, -1);
    if (fd >= 0)
        (void)fcntl(fd, F_ADD_SEALS, F_SEAL_GROW);
    return fd;
}

int log_tap_descriptor(void)
{
    return tap;
}

void log_tap_join(int fd)
{
    if (fd < 0)
        return;
    if (tap >= 0) { /* the number stays valid, because another thread may be writing */
        (void)dup3(fd, tap, O_CLOEXEC);
        (void)close(fd);
    } else if (fcntl(fd, F_SETFD, FD_CLOEXEC) == 0) {
        tap = fd;
    }
}

void log_tap_mute(bool mutes)
{
    is_muted = mutes;
}

bool log_tap_wants(enum log_level level)
{
    return level >= LOG_WARN && tap >= 0 && !is_muted;
}

void log_tap_add(enum log_tap_kind kind, struct str text)
{
    const int saved = errno;
    const int fd = tap;
    if (fd >= 0 && text.len <= ENTRY_MAX &&
        (kind != LOG_TAP_WARNING || lseek(fd, 0, SEEK_END) < WARNINGS_END)) {
        struct header h = {kind, (uint32_t)text.len};
        char *copy = mem_dup(text.p, text.len); /* struct iovec is not const */
        const struct iovec parts[] = {{&h, sizeof(h)}, {copy, text.len}};
        (void)!writev(fd, parts, 2);
        free(copy);
    }
    errno = saved;
}

void log_tap_each(int fd, log_tap_fn fn, void *user)
{
    struct header h;
    for (off_t at = 0; pread(fd, &h, sizeof(h), at) == (ssize_t)sizeof(h) && h.len <= ENTRY_MAX;
         at += h.len) {
        char *text = mem_alloc((size_t)h.len + 1);
        at += (off_t)sizeof(h);
        if (pread(fd, text, h.len, at) == (ssize_t)h.len)
            fn(user, (enum log_tap_kind)h.kind, (struct str){text, h.len});
        free(text);
    }
}
