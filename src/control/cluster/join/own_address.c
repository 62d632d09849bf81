#include "control/cluster/join/own_address.h"

#include <ifaddrs.h>
#include <stdlib.h>
#include <string.h>
#include <unistd.h>

#include "core/base/mem.h"
#include "core/codec/ip_address.h"
#include "proxy/upstream/upstream_url.h"

enum { NAME_SIZE = 256, TEXT_MAX = 4096 };

static bool has_interface(const struct ip_address *wanted)
{
    struct ifaddrs *all = NULL;
    bool found = false;
    if (getifaddrs(&all) != 0)
        return false;
    for (const struct ifaddrs *i = all; i != NULL && !found; i = i->ifa_next) {
        struct ip_address a;
        found = i->ifa_addr != NULL && ip_address_from_sockaddr(i->ifa_addr, &a) &&
                memcmp(a.bytes, wanted->bytes, sizeof(a.bytes)) == 0;
    }
    freeifaddrs(all);
    return found;
}

static bool is_ours(struct str name, const char *host)
{
    char own[NAME_SIZE] = "";
    struct ip_address a;
    if (str_eq_nocase(name, str_of(host)) || str_eq_nocase(name, STR("localhost")))
        return true;
    if (ip_address_parse(name, &a))
        return has_interface(&a);
    return gethostname(own, sizeof(own) - 1) == 0 && str_eq_nocase(name, str_of(own));
}

bool own_address_is(const char *address, const char *host, int64_t port)
{
    struct arena arena;
    struct upstream_url url = {0};
    arena_init(&arena, TEXT_MAX);
    const bool same = upstream_url_parse(&arena, str_of(address), &url, NULL) == ERR_OK &&
                      url.port == port && is_ours(url.host, host);
    arena_finish(&arena);
    return same;
}

bool own_address_has_others(const char *list, const char *host, int64_t port)
{
    struct str rest = str_of(list);
    struct str item;
    bool found = false;
    while (!found && str_next_item(&rest, &item)) {
        char *address = mem_dup(item.p, item.len);
        found = !own_address_is(address, host, port);
        free(address);
    }
    return found;
}

bool own_address_resembles(const char *address, const char *node)
{
    struct arena arena;
    struct upstream_url url = {0};
    struct ip_address a;
    arena_init(&arena, TEXT_MAX);
    const bool same =
        upstream_url_parse(&arena, str_of(address), &url, NULL) == ERR_OK &&
        !ip_address_parse(url.host, &a) &&
        str_eq_nocase(str_slice(url.host, 0, str_index(url.host, '.', 0)), str_of(node));
    arena_finish(&arena);
    return same;
}
