/* Protected listeners: the addresses of this server's own listeners, which outgoing connections
 * must not reach (SSRF protection). Matching is by address, whatever name resolved to it. */
#ifndef HTTP_PROTECTED_LISTENER_H
#define HTTP_PROTECTED_LISTENER_H

#include "core/codec/ip_address.h"

struct sockaddr;

/* The default reason for denying a connection. */
#define PROTECTED_LISTENER_DENY_REASON "the admin API of this gateway (admin.allow_modules)"

/* The reason for denying a service, whose connection would count as that of the server's user. */
#define PROTECTED_LISTENER_NO_LOGIN_REASON "the admin API of this gateway (admin.auth_method)"

/* A zeroed struct matches nothing. */
struct protected_listener {
    uint16_t port;
    uint16_t tls_port; /* 0: none */
    bool is_wildcard;  /* matches every local address */
    struct ip_address_list addresses;
    const char *reason; /* static; NULL: PROTECTED_LISTENER_DENY_REASON */
    const struct protected_listener
        *next; /* next listener for protected_listener_deny_reason(); borrowed */
};

/* Adds a bound address. An unspecified address or a host name stands for all local addresses. */
void protected_listener_add(struct protected_listener *l, struct str host);
void protected_listener_finish(struct protected_listener *l);

/* Returns true for an address of this machine, and if there is no descriptor to find out. */
bool protected_listener_is_local(const struct sockaddr *to);

/* Returns true if a connection to that address and port would reach the listener. */
bool protected_listener_matches(const struct protected_listener *l, const struct sockaddr *to);

/* Returns the reason why l or a later listener denies that address and port, or NULL if none does.
 * l may be NULL. */
const char *protected_listener_deny_reason(const struct protected_listener *l,
                                           const struct sockaddr *to);

#endif
