#include "http/protected_listener.h"

#include <netinet/in.h>
#include <string.h>
#include <sys/socket.h>
#include <unistd.h>

static const struct ip_address ANY_4 = {{[10] = 0xff, [11] = 0xff}};
static const struct ip_address ANY_6;
static const struct ip_address LOOPBACK_4 = {{[10] = 0xff, [11] = 0xff, [12] = 127, [15] = 1}};
static const struct ip_address LOOPBACK_6 = {{[15] = 1}};
enum { IPV4_AT = 12 }; /* in a mapped address */

static bool same(const struct ip_address *a, const struct ip_address *b)
{
    return memcmp(a->bytes, b->bytes, sizeof(a->bytes)) == 0;
}

void protected_listener_add(struct protected_listener *l, struct str host)
{
    struct ip_address ip;
    if (!ip_address_parse(host, &ip) || same(&ip, &ANY_4) || same(&ip, &ANY_6) ||
        !ip_address_list_add(&l->addresses, host))
        l->is_wildcard = true;
}

void protected_listener_finish(struct protected_listener *l)
{
    ip_address_list_finish(&l->addresses);
}

static uint16_t port_of(const struct sockaddr *a)
{
    if (a->sa_family == AF_INET)
        return ntohs(((const struct sockaddr_in *)(const void *)a)->sin_port);
    if (a->sa_family == AF_INET6)
        return ntohs(((const struct sockaddr_in6 *)(const void *)a)->sin6_port);
    return 0;
}

/* The kernel picks a local address as the source address for itself. No packet is sent. */
static bool is_own_source(int fd, const struct sockaddr *to, const struct ip_address *ip)
{
    struct sockaddr_storage from = {0};
    struct ip_address source;
    socklen_t len = sizeof(from);
    const socklen_t size =
        to->sa_family == AF_INET ? sizeof(struct sockaddr_in) : sizeof(struct sockaddr_in6);
    return connect(fd, to, size) == 0 &&
           getsockname(fd, (struct sockaddr *)(void *)&from, &len) == 0 &&
           ip_address_from_sockaddr((const struct sockaddr *)(const void *)&from, &source) &&
           same(&source, ip);
}

/* For a secondary IPv4 address, the source is the primary one. But only a local address selects an
 * interface for multicast. Workers may not call bind(), which would tell too. */
static bool selects_interface(int fd, const struct ip_address *ip)
{
    return memcmp(ip->bytes, ANY_4.bytes, IPV4_AT) == 0 &&
           setsockopt(fd, IPPROTO_IP, IP_MULTICAST_IF, ip->bytes + IPV4_AT,
                      sizeof(struct in_addr)) == 0;
}

bool protected_listener_is_local(const struct sockaddr *to)
{
    struct ip_address ip;
    if (!ip_address_from_sockaddr(to, &ip))
        return false;
    if (ip_address_is_loopback(&ip) || same(&ip, &ANY_4) || same(&ip, &ANY_6))
        return true;
    const int fd = socket(to->sa_family, SOCK_DGRAM | SOCK_CLOEXEC, 0);
    if (fd < 0)
        return true;
    const bool is_local = selects_interface(fd, &ip) || is_own_source(fd, to, &ip);
    (void)close(fd);
    return is_local;
}

bool protected_listener_matches(const struct protected_listener *l, const struct sockaddr *to)
{
    struct ip_address ip;
    const uint16_t port = port_of(to);
    if (port == 0 || (port != l->port && port != l->tls_port) || !ip_address_from_sockaddr(to, &ip))
        return false;
    /* Connecting to the unspecified address reaches the loopback. */
    if (same(&ip, &ANY_4))
        ip = LOOPBACK_4;
    else if (same(&ip, &ANY_6))
        ip = LOOPBACK_6;
    return l->is_wildcard ? protected_listener_is_local(to)
                          : ip_address_in_list(&ip, &l->addresses);
}

const char *protected_listener_deny_reason(const struct protected_listener *l,
                                           const struct sockaddr *to)
{
    for (; l != NULL; l = l->next) {
        if (protected_listener_matches(l, to))
            return l->reason != NULL ? l->reason : PROTECTED_LISTENER_DENY_REASON;
    }
    return NULL;
}
