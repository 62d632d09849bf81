/* TCP proxy: routes the connections of tcp and tls listeners. */
#ifndef PROXY_TCP_TCP_PROXY_H
#define PROXY_TCP_TCP_PROXY_H

struct proxy;
struct tcp_server_conn;

/* Takes over a connection from the TCP server, which must be destroyed before p. */
void tcp_proxy_handle(struct proxy *p, struct tcp_server_conn *conn);

#endif
