#include "core/codec/ip_prefix.h"

#include <limits.h>
#include <string.h>

enum { IPV4_AT = 12 };

/* IPv4-mapped (RFC 4291), and NAT64's well-known prefix (RFC 6052). */
static bool embeds_ipv4(const struct ip_address *a)
{
    static const uint8_t mapped[IPV4_AT] = {[10] = 0xff, 0xff};
    static const uint8_t nat64[IPV4_AT] = {0, 0x64, 0xff, 0x9b};
    return memcmp(a->bytes, mapped, IPV4_AT) == 0 || memcmp(a->bytes, nat64, IPV4_AT) == 0;
}

struct str ip_prefix_of(struct str address, unsigned bits, char space[IP_ADDRESS_TEXT_SIZE])
{
    struct ip_address a;
    if (bits == 0 || bits >= sizeof(a.bytes) * CHAR_BIT ||
        str_index(address, ':', 0) == address.len || !ip_address_parse(address, &a) ||
        embeds_ipv4(&a))
        return address;
    const size_t whole = bits / CHAR_BIT;
    a.bytes[whole] &= (uint8_t) ~(0xffU >> (bits % CHAR_BIT));
    memset(a.bytes + whole + 1, 0, sizeof(a.bytes) - whole - 1);
    return ip_address_text(&a, space);
}
