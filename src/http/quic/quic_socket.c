#include "http/quic/quic_socket.h"

#include <errno.h>
#include <netinet/udp.h>
#include <string.h>

struct control {
    _Alignas(
        struct cmsghdr) char bytes[CMSG_SPACE(sizeof(struct in6_pktinfo)) +
                                   CMSG_SPACE(sizeof(struct in_pktinfo)) + CMSG_SPACE(sizeof(int))];
};

struct ip_address quic_socket_ip(const union quic_address *a)
{
    struct ip_address ip;
    return ip_address_from_sockaddr(&a->any, &ip) ? ip : (struct ip_address){0};
}

static bool set_option(int fd, int level, int name, int value)
{
    return setsockopt(fd, level, name, &value, sizeof(value)) == 0;
}

/* QUIC packets must not be fragmented. PROBE also ignores ICMP, which anybody can forge. */
void quic_socket_init(struct quic_socket *s, int fd)
{
    socklen_t len = sizeof(s->bound);
    *s = (struct quic_socket){.fd = fd};
    (void)getsockname(fd, &s->bound.any, &len);
    if (s->bound.any.sa_family == AF_INET6) {
        (void)set_option(fd, IPPROTO_IPV6, IPV6_RECVPKTINFO, 1);
        (void)set_option(fd, IPPROTO_IPV6, IPV6_MTU_DISCOVER, IPV6_PMTUDISC_PROBE);
    } else {
        (void)set_option(fd, IPPROTO_IP, IP_PKTINFO, 1);
    }
    (void)set_option(fd, IPPROTO_IP, IP_MTU_DISCOVER, IP_PMTUDISC_PROBE);
    (void)set_option(fd, SOL_UDP, UDP_GRO, 1);
    s->has_gso = set_option(fd, SOL_UDP, UDP_SEGMENT, 0);
}

static void read_control(const struct cmsghdr *c, struct quic_train *t)
{
    const bool is_ipv6 = t->path.local.any.sa_family == AF_INET6;
    const unsigned char *data = (const unsigned char *)c + CMSG_LEN(0);
    if (c->cmsg_level == SOL_UDP && c->cmsg_type == UDP_GRO) {
        int each = 0;
        memcpy(&each, data, sizeof(each));
        t->each = each > 0 ? (size_t)each : t->len;
    } else if (!is_ipv6 && c->cmsg_level == IPPROTO_IP && c->cmsg_type == IP_PKTINFO) {
        struct in_pktinfo info;
        memcpy(&info, data, sizeof(info));
        t->path.local.in.sin_addr = info.ipi_addr;
    } else if (is_ipv6 && c->cmsg_level == IPPROTO_IPV6 && c->cmsg_type == IPV6_PKTINFO) {
        struct in6_pktinfo info;
        memcpy(&info, data, sizeof(info));
        t->path.local.in6.sin6_addr = info.ipi6_addr;
    }
}

size_t quic_socket_receive(const struct quic_socket *s, uint8_t *space,
                           struct quic_train ret[QUIC_SOCKET_BATCH])
{
    struct mmsghdr messages[QUIC_SOCKET_BATCH];
    struct iovec parts[QUIC_SOCKET_BATCH];
    struct control controls[QUIC_SOCKET_BATCH];
    for (size_t i = 0; i < QUIC_SOCKET_BATCH; i++) {
        ret[i].bytes = space + i * QUIC_SOCKET_TRAIN_MAX;
        parts[i] = (struct iovec){ret[i].bytes, QUIC_SOCKET_TRAIN_MAX};
        messages[i].msg_hdr = (struct msghdr){.msg_name = &ret[i].path.remote,
                                              .msg_namelen = sizeof(ret[i].path.remote),
                                              .msg_iov = &parts[i],
                                              .msg_iovlen = 1,
                                              .msg_control = &controls[i],
                                              .msg_controllen = sizeof(controls[i])};
    }
    const int n = recvmmsg(s->fd, messages, QUIC_SOCKET_BATCH, MSG_DONTWAIT, NULL);
    for (int i = 0; i < n; i++) {
        struct msghdr *m = &messages[i].msg_hdr;
        struct quic_train *t = &ret[i];
        const bool is_usable = (m->msg_flags & (MSG_TRUNC | MSG_CTRUNC)) == 0 &&
                               quic_socket_port(&t->path.remote) != 0;
        t->path.local = s->bound;
        t->len = is_usable ? messages[i].msg_len : 0;
        t->each = t->len;
        for (struct cmsghdr *c = CMSG_FIRSTHDR(m); c != NULL; c = CMSG_NXTHDR(m, c))
            read_control(c, t);
    }
    return n > 0 ? (size_t)n : 0;
}

static void add_control(struct msghdr *m, int level, int type, const void *data, size_t len)
{
    const struct cmsghdr head = {.cmsg_len = CMSG_LEN(len), .cmsg_level = level, .cmsg_type = type};
    char *at = (char *)m->msg_control + m->msg_controllen;
    memcpy(at, &head, sizeof(head));
    memcpy(at + CMSG_LEN(0), data, len);
    m->msg_controllen += CMSG_SPACE(len);
}

/* Sends the first len bytes. Returns 0 or an errno. The source address is explicit, because a
 * wildcard socket would pick one by the routing table. */
static int send_part(const struct quic_socket *s, struct quic_train *t, size_t len)
{
    struct control control = {0};
    struct iovec part = {t->bytes, len};
    struct msghdr m = {.msg_name = &t->path.remote,
                       .msg_namelen = quic_socket_address_size(&t->path.remote),
                       .msg_iov = &part,
                       .msg_iovlen = 1,
                       .msg_control = &control};
    if (t->path.local.any.sa_family == AF_INET) {
        const struct in_pktinfo info = {.ipi_spec_dst = t->path.local.in.sin_addr};
        add_control(&m, IPPROTO_IP, IP_PKTINFO, &info, sizeof(info));
    } else {
        const struct in6_pktinfo info = {.ipi6_addr = t->path.local.in6.sin6_addr};
        add_control(&m, IPPROTO_IPV6, IPV6_PKTINFO, &info, sizeof(info));
    }
    if (len > t->each)
        add_control(&m, SOL_UDP, UDP_SEGMENT, &(uint16_t){(uint16_t)t->each}, sizeof(uint16_t));
    return sendmsg(s->fd, &m, MSG_DONTWAIT) < 0 ? errno : 0;
}

bool quic_socket_send(struct quic_socket *s, struct quic_train *t)
{
    if (s->has_gso && t->len > t->each) {
        const int error = send_part(s, t, t->len);
        if (error != EIO && error != EINVAL)
            return error != EAGAIN;
    }
    while (t->len > 0) {
        const size_t len = t->len < t->each ? t->len : t->each;
        const int error = send_part(s, t, len);
        if (error == EAGAIN)
            return false;
        /* Only a success shows that GSO was at fault, and not the address. */
        if (error == 0 && len < t->len)
            s->has_gso = false;
        t->bytes += len;
        t->len -= len;
    }
    return true;
}
