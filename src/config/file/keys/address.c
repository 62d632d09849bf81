#include "config/file/keys/address.h"

#include <arpa/inet.h>
#include <string.h>

#include "core/base/mem.h"
#include "core/codec/destination.h"
#include "core/codec/url.h"

enum { TEXT_MAX = 64 };

static struct str without_brackets(struct str text)
{
    if (str_starts(text, STR("[")) && str_ends(text, STR("]")))
        return str_slice(text, 1, text.len - 1);
    return text;
}

/* Parses text into bytes and returns the address family, or 0. */
static int parse_ip(struct str text, unsigned char bytes[16])
{
    char copy[TEXT_MAX];
    if (text.len == 0 || text.len >= sizeof(copy))
        return 0;
    memcpy(copy, text.p, text.len);
    copy[text.len] = '\0';
    if (strlen(copy) != text.len)
        return 0;
    if (inet_pton(AF_INET, copy, bytes) == 1)
        return AF_INET;
    return inet_pton(AF_INET6, copy, bytes) == 1 ? AF_INET6 : 0;
}

enum err_code address_check_host(struct str text, struct err *e)
{
    unsigned char bytes[16];
    if (text.len == 0 || str_eq_nocase(text, STR("localhost")))
        return ERR_OK;
    struct str inner = without_brackets(text);
    int family = parse_ip(inner, bytes);
    if (family == AF_INET6 || (family == AF_INET && inner.len == text.len))
        return ERR_OK;
    return err_set(e, ERR_INVALID, "must be an IP address or localhost");
}

enum err_code address_check_cidr(struct str text, struct err *e)
{
    unsigned char bytes[16];
    size_t slash = str_index(text, '/', 0);
    int family = parse_ip(str_slice(text, 0, slash), bytes);
    if (family == 0)
        return err_set(e, ERR_INVALID, "must be an IP address or a CIDR range such as 10.0.0.0/8");
    uint64_t bits = 0;
    if (slash < text.len &&
        !str_to_u64(str_skip(text, slash + 1), family == AF_INET ? 32 : 128, &bits))
        return err_set(e, ERR_INVALID, "the prefix length must be 0 to %d",
                       family == AF_INET ? 32 : 128);
    return ERR_OK;
}

enum err_code address_check_server(struct str text, struct err *e)
{
    unsigned char bytes[16];
    struct str host = {0};
    uint16_t port = 0;
    /* c-ares rejects brackets without a port. */
    const bool lacks_port = str_ends(text, STR(":")) || str_ends(text, STR("]"));
    if (text.len == 0 ||
        (!lacks_port && url_split_authority(text, &host, &port) && parse_ip(host, bytes) != 0))
        return ERR_OK;
    return err_set(e, ERR_INVALID, "must be an IP address and a port, such as 10.0.0.1:53");
}

enum err_code address_check_domain(struct str text, struct err *e)
{
    unsigned char bytes[16];
    if (destination_is_host(text) && parse_ip(text, bytes) == 0)
        return ERR_OK;
    return err_set(e, ERR_INVALID, "must be a domain without a wildcard, such as consul");
}

bool address_is_loopback(struct str host)
{
    static const unsigned char loopback6[16] = {[15] = 1};
    static const unsigned char mapped[13] = {[10] = 0xff, 0xff, 127};
    unsigned char bytes[16];
    if (str_eq_nocase(host, STR("localhost")))
        return true;
    int family = parse_ip(without_brackets(host), bytes);
    if (family == AF_INET)
        return bytes[0] == 127;
    return family == AF_INET6 && (memcmp(bytes, loopback6, sizeof(loopback6)) == 0 ||
                                  memcmp(bytes, mapped, sizeof(mapped)) == 0);
}

bool address_covers(const char *a, const char *b)
{
    static const unsigned char any[16];
    unsigned char left[16] = {0};
    unsigned char right[16] = {0};
    const int family = parse_ip(str_of(a), left);
    return family != 0 && family == parse_ip(str_of(b), right) &&
           (memcmp(left, right, sizeof(left)) == 0 || memcmp(left, any, sizeof(any)) == 0);
}

char *address_host(struct str text)
{
    if (str_eq_nocase(text, STR("localhost")))
        return mem_strdup("127.0.0.1");
    struct str inner = without_brackets(text);
    return mem_dup(inner.p, inner.len);
}
