/* Where a listener of this server is reached: by which addresses, whatever name they were found under. */
#ifndef HTTP_OWN_LISTENER_H
#define HTTP_OWN_LISTENER_H

#include "codec/ip_address.h"

struct sockaddr;

/* Why a connection there is refused. */
#define OWN_LISTENER_REFUSED "the admin API of this gateway (admin.allow_modules)"

/* Zeroed it is nowhere. */
struct own_listener {
    uint16_t port;
    uint16_t tls_port; /* 0: none */
    bool takes_all;    /* addresses of this machine */
    struct ip_address_list addresses;
    const char *why;                 /* static; NULL: OWN_LISTENER_REFUSED */
    const struct own_listener *next; /* another one, for own_listener_refusal(); borrowed */
};

/* An address that it is bound to; one that is unspecified, or a name, stands for all of this machine. */
void own_listener_add(struct own_listener *l, struct str host);
void own_listener_finish(struct own_listener *l);

/* Whether a connection to that address and port would come to it. */
bool own_listener_takes(const struct own_listener *l, const struct sockaddr *to);

/* Why a connection to that address and port is refused, by l or one that follows it; NULL: it is
 * not. l may be NULL. */
const char *own_listener_refusal(const struct own_listener *l, const struct sockaddr *to);

#endif
