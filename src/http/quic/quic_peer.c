#include "http/quic/quic_peer.h"

#include <string.h>

static struct exchange_peer name_of(const struct sockaddr *address)
{
    union quic_address a;
    struct exchange_peer name = {0};
    memcpy(&a, address, address->sa_family == AF_INET ? sizeof(a.in) : sizeof(a.in6));
    const struct ip_address ip = quic_socket_ip(&a);
    (void)ip_address_text(&ip, name.address);
    name.port = quic_socket_port(&a);
    return name;
}

void quic_peer_init(struct quic_peer *p, const struct quic_path *path)
{
    *p = (struct quic_peer){.name = name_of(&path->remote.any)};
    client_pins_init(&p->pins);
    p->pins.prefaces.destination = quic_socket_ip(&path->local);
    p->pins.prefaces.destination_port = quic_socket_port(&path->local);
}

static void leave_gate(struct quic_peer *p, const struct http_server_gate *gate)
{
    if (p->is_admitted)
        gate->leave(gate->user, p->ticket);
    p->is_admitted = false;
}

bool quic_peer_validate(struct quic_peer *p, struct http_server_shared *http,
                        const struct sockaddr *address)
{
    const struct http_server_gate *gate = &http->options->gate;
    const struct exchange_peer name = name_of(address);
    if (strcmp(name.address, p->name.address) != 0)
        leave_gate(p, gate);
    p->name = name;
    if (gate->enter == NULL || p->is_admitted)
        return true;
    p->is_admitted = gate->enter(gate->user, name.address, &p->ticket);
    http->stats->limited += !p->is_admitted;
    return p->is_admitted;
}

bool quic_peer_is_at(const struct quic_peer *p, const struct sockaddr *address)
{
    const struct exchange_peer name = name_of(address);
    return name.port == p->name.port && strcmp(name.address, p->name.address) == 0;
}

void quic_peer_finish(struct quic_peer *p, struct http_server_shared *http)
{
    leave_gate(p, &http->options->gate);
    client_pins_close(&p->pins);
}
