/* The socket file is opened first, and then checked and connected through its descriptor. So the
 * owner of its directory cannot replace it with a link in between. */
#include "http/client_base/client_unix.h"

#include <errno.h>
#include <fcntl.h>
#include <stdio.h>
#include <sys/stat.h>
#include <sys/un.h>
#include <unistd.h>

static struct sockaddr_un address_of(int fd)
{
    struct sockaddr_un address = {.sun_family = AF_UNIX};
    (void)snprintf(address.sun_path, sizeof(address.sun_path), "/proc/self/fd/%d", fd);
    return address;
}

static bool is_allowed_target(const struct client_unix_target *t, int fd)
{
    char path[SOCKET_PATH_MAX + 1];
    const struct sockaddr_un address = address_of(fd);
    const ssize_t n = readlink(address.sun_path, path, sizeof(path));
    return n > 0 && socket_path_is_allowed(t->rules, t->ns, (struct str){path, (size_t)n});
}

/* Returns an O_PATH descriptor, or -1 with errno set. */
static int open_socket(const char *path, bool *is_link)
{
    struct stat st;
    const int fd = open(path, O_PATH | O_NOFOLLOW | O_CLOEXEC);
    *is_link = fd >= 0 && (fstat(fd, &st) != 0 || S_ISLNK(st.st_mode));
    if (!*is_link)
        return fd;
    (void)close(fd);
    return open(path, O_PATH | O_CLOEXEC);
}

enum client_unix_result client_unix_connect(struct sock *s, struct loop *loop,
                                            const struct client_unix_target *target,
                                            void (*on_ready)(struct sock *s))
{
    char path[SOCKET_PATH_MAX + 1];
    bool is_link = false;
    if (!socket_path_is_allowed(target->rules, target->ns, target->path))
        return CLIENT_UNIX_DENIED;
    (void)snprintf(path, sizeof(path), "%.*s", STR_ARG(target->path));
    const int fd = open_socket(path, &is_link);
    if (fd < 0)
        return CLIENT_UNIX_FAILED;
    const struct sockaddr_un address = address_of(fd);
    enum client_unix_result result = CLIENT_UNIX_DENIED;
    if (!is_link || is_allowed_target(target, fd)) {
        const struct sockaddr *to = (const struct sockaddr *)(const void *)&address;
        result = sock_connect(s, loop, to, sizeof(address), on_ready) ? CLIENT_UNIX_STARTED
                                                                      : CLIENT_UNIX_FAILED;
    }
    const int error = errno;
    (void)close(fd);
    errno = error;
    return result;
}
