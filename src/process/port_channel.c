#include "process/port_channel.h"

#include <errno.h>
#include <string.h>
#include <sys/socket.h>
#include <unistd.h>

/* CMSG_SPACE() pads to 8 bytes, so an odd limit would leave room for one more descriptor. */
_Static_assert(CONFIG_HOSTS_MAX % 2 == 0, "struct port_channel_fds holds all that can arrive");

union control {
    struct cmsghdr header;
    char space[CMSG_SPACE(CONFIG_HOSTS_MAX * sizeof(int))];
};

bool port_channel_send(int fd, const void *data, size_t len, const struct port_channel_fds *fds)
{
    union control control;
    struct iovec iov = {.iov_len = len};
    struct msghdr message = {.msg_iov = &iov, .msg_iovlen = 1};
    memcpy(&iov.iov_base, &data, sizeof(data)); /* sendmsg() does not modify the data */
    memset(&control, 0, sizeof(control));
    if (fds->n > 0) {
        control.header.cmsg_level = SOL_SOCKET;
        control.header.cmsg_type = SCM_RIGHTS;
        control.header.cmsg_len = CMSG_LEN(fds->n * sizeof(int));
        memcpy(control.space + CMSG_LEN(0), fds->v, fds->n * sizeof(int));
        message.msg_control = &control;
        message.msg_controllen = CMSG_SPACE(fds->n * sizeof(int));
    }
    return sendmsg(fd, &message, MSG_DONTWAIT | MSG_NOSIGNAL) >= 0;
}

ssize_t port_channel_receive(int fd, void *data, size_t size, struct port_channel_fds *fds)
{
    union control control;
    struct iovec iov = {data, size};
    struct msghdr message = {.msg_iov = &iov,
                             .msg_iovlen = 1,
                             .msg_control = &control,
                             .msg_controllen = sizeof(control)};
    memset(&control, 0, sizeof(control));
    fds->n = 0;
    const ssize_t len = recvmsg(fd, &message, MSG_DONTWAIT | MSG_CMSG_CLOEXEC);
    if (len < 0)
        return len;
    if (control.header.cmsg_level == SOL_SOCKET && control.header.cmsg_type == SCM_RIGHTS) {
        fds->n = (control.header.cmsg_len - CMSG_LEN(0)) / sizeof(int);
        memcpy(fds->v, control.space + CMSG_LEN(0), fds->n * sizeof(int));
    }
    if ((message.msg_flags & (MSG_TRUNC | MSG_CTRUNC)) == 0)
        return len;
    port_channel_close_fds(fds);
    errno = EMSGSIZE;
    return -1;
}

void port_channel_close_fds(struct port_channel_fds *fds)
{
    while (fds->n > 0)
        (void)close(fds->v[--fds->n]);
}

int port_channel_request(int channel, const uint16_t *ports, size_t n)
{
    int pair[2];
    if (socketpair(AF_UNIX, SOCK_SEQPACKET | SOCK_NONBLOCK | SOCK_CLOEXEC, 0, pair) != 0)
        return -1;
    const struct port_channel_fds reply = {.v = {pair[1]}, .n = 1};
    const bool sent = port_channel_send(channel, ports, n * sizeof(*ports), &reply);
    const int error = errno;
    (void)close(pair[1]);
    if (!sent)
        (void)close(pair[0]);
    errno = error;
    return sent ? pair[0] : -1;
}

int port_channel_request_udp(int channel, const struct port_channel_udp_request *request)
{
    return port_channel_request(channel, (const uint16_t[]){request->port, request->slot}, 2);
}
