/* IP addresses and CIDR ranges. An IPv4-mapped IPv6 address (::ffff:a.b.c.d) equals its IPv4
 * address. */
#ifndef CORE_CODEC_IP_ADDRESS_H
#define CORE_CODEC_IP_ADDRESS_H

#include "core/base/str.h"
#include "core/base/vec.h"

struct sockaddr;

struct ip_address {
    uint8_t bytes[16]; /* IPv4 as ::ffff:a.b.c.d */
};

struct ip_address_cidr {
    struct ip_address base;
    unsigned bits; /* prefix length, out of 128 */
};

/* Parses an address, optionally with brackets and a port. Returns false if text is invalid. */
bool ip_address_parse(struct str text, struct ip_address *ret) __attribute__((warn_unused_result));

/* Parses an address or a CIDR range ("address/bits"). Returns false if text is invalid. */
bool ip_address_cidr_parse(struct str text, struct ip_address_cidr *ret)
    __attribute__((warn_unused_result));

bool ip_address_in_cidr(const struct ip_address *a, const struct ip_address_cidr *b);

/* Returns true if outer has every address of inner. */
bool ip_address_cidr_covers(const struct ip_address_cidr *outer,
                            const struct ip_address_cidr *inner);

/* A list of CIDR ranges. A zeroed list is empty. */
struct ip_address_list {
    VEC_OF(struct ip_address_cidr);
};

/* Parses text with ip_address_cidr_parse() and adds the range. Returns false if text is
 * invalid. */
bool ip_address_list_add(struct ip_address_list *l, struct str text)
    __attribute__((warn_unused_result));
void ip_address_list_finish(struct ip_address_list *l);
bool ip_address_in_list(const struct ip_address *a, const struct ip_address_list *l);

/* Converts a socket address. Returns false unless its family is AF_INET or AF_INET6. */
bool ip_address_from_sockaddr(const struct sockaddr *from, struct ip_address *ret)
    __attribute__((warn_unused_result));

/* Returns the key for per-client limits: the IPv4 address, or the /64 prefix of an IPv6 address.
 * All invalid strings share one key. */
struct ip_address ip_address_client_key(struct str text);

/* Buffer size for ip_address_text(), which writes and returns the canonical form (RFC 5952),
 * NUL-terminated. IPv4 is written as "192.0.2.1". */
enum { IP_ADDRESS_TEXT_SIZE = 46 };
struct str ip_address_text(const struct ip_address *a, char ret[IP_ADDRESS_TEXT_SIZE]);

/* Returns true for 127.0.0.0/8 and ::1. */
bool ip_address_is_loopback(const struct ip_address *a);

/* Returns true if a is not a public internet address: unspecified, loopback, private, unique local,
 * link-local (which includes cloud metadata services), shared (CGNAT) or multicast (RFC 6890). This
 * includes NAT64 and 6to4 addresses that embed such an IPv4 address (RFC 6052, RFC 3056). */
bool ip_address_is_private(const struct ip_address *a);

/* Returns true if a is link-local, or another address of a cloud's instance metadata service. This
 * includes NAT64 addresses that embed such an IPv4 address. */
bool ip_address_is_link_local(const struct ip_address *a);

#endif
