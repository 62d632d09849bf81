/* QUIC memory budget: bounds what the libraries hold for all connections of a server, beyond
 * QUIC_MEMORY_BASE for each. Above the budget, it closes the connections that hold most. */
#ifndef HTTP_QUIC_QUIC_BUDGET_H
#define HTTP_QUIC_QUIC_BUDGET_H

struct quic_conn;

/* Records the present use of a connection. One that is ending counts no more. */
void quic_budget_update(struct quic_conn *c);

#endif
