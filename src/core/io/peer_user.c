#include "core/io/peer_user.h"

#include <linux/inet_diag.h>
#include <linux/netlink.h>
#include <linux/sock_diag.h>
#include <netinet/in.h>
#include <string.h>
#include <sys/socket.h>
#include <unistd.h>

union address {
    struct sockaddr any;
    struct sockaddr_in in;
    struct sockaddr_in6 in6;
};

struct query {
    struct nlmsghdr header;
    struct inet_diag_req_v2 body;
};

struct reply {
    struct nlmsghdr header;
    struct inet_diag_msg body; /* attributes follow, and are cut off */
};

/* Names the peer's socket, so its source is the peer. The kernel finds IPv4 sockets under mapped
 * addresses, and the reverse. */
static struct inet_diag_sockid id_of(const union address *peer, const union address *own)
{
    struct inet_diag_sockid id = {.idiag_cookie = {INET_DIAG_NOCOOKIE, INET_DIAG_NOCOOKIE}};
    if (peer->any.sa_family == AF_INET) {
        id.idiag_sport = peer->in.sin_port;
        id.idiag_dport = own->in.sin_port;
        id.idiag_src[0] = peer->in.sin_addr.s_addr;
        id.idiag_dst[0] = own->in.sin_addr.s_addr;
    } else {
        id.idiag_sport = peer->in6.sin6_port;
        id.idiag_dport = own->in6.sin6_port;
        id.idiag_if = peer->in6.sin6_scope_id;
        memcpy(id.idiag_src, &peer->in6.sin6_addr, sizeof(id.idiag_src));
        memcpy(id.idiag_dst, &own->in6.sin6_addr, sizeof(id.idiag_dst));
    }
    return id;
}

/* The kernel queues its reply before send() returns. */
static bool exchange(const struct query *q, struct reply *ret)
{
    const int fd = socket(AF_NETLINK, SOCK_DGRAM | SOCK_NONBLOCK | SOCK_CLOEXEC, NETLINK_SOCK_DIAG);
    if (fd < 0)
        return false;
    const bool ok = send(fd, q, sizeof(*q), 0) == (ssize_t)sizeof(*q) &&
                    recv(fd, ret, sizeof(*ret), 0) == (ssize_t)sizeof(*ret) &&
                    ret->header.nlmsg_type == SOCK_DIAG_BY_FAMILY;
    (void)close(fd);
    return ok;
}

static bool get_peer(int fd, union address *ret)
{
    socklen_t len = sizeof(*ret);
    return getpeername(fd, &ret->any, &len) == 0 &&
           (ret->any.sa_family == AF_INET || ret->any.sa_family == AF_INET6);
}

bool peer_user_find(int fd, uid_t *ret)
{
    union address own = {.in6 = {0}};
    union address peer = {.in6 = {0}};
    socklen_t len = sizeof(own);
    struct reply r = {0};
    if (getsockname(fd, &own.any, &len) != 0 || !get_peer(fd, &peer))
        return false;
    const struct query q = {.header = {.nlmsg_len = sizeof(q),
                                       .nlmsg_type = SOCK_DIAG_BY_FAMILY,
                                       .nlmsg_flags = NLM_F_REQUEST},
                            .body = {.sdiag_family = (uint8_t)peer.any.sa_family,
                                     .sdiag_protocol = IPPROTO_TCP,
                                     .id = id_of(&peer, &own)}};
    /* Three replies would name the wrong user. Without the connection, the kernel reports a
     * listener on the peer's port. It reports a closed socket as root's, without an inode. And
     * after a reset, another socket may have the same addresses. */
    if (!exchange(&q, &r) || r.body.id.idiag_dport != q.body.id.idiag_dport ||
        r.body.idiag_inode == 0 || !get_peer(fd, &peer))
        return false;
    *ret = r.body.idiag_uid;
    return true;
}
