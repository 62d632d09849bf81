/* Peer user: finds the user at the other end of a TCP connection within one machine, through the
 * kernel's socket diagnostics (sock_diag(7)). It needs no privilege. */
#ifndef CORE_IO_PEER_USER_H
#define CORE_IO_PEER_USER_H

#include <stdbool.h>
#include <sys/types.h>

/* Sets *ret to the user who created the peer's socket of the connected socket fd. Returns false if
 * the peer is in another network namespace or has closed its socket, or if the kernel does not
 * tell. Never blocks. */
bool peer_user_find(int fd, uid_t *ret) __attribute__((warn_unused_result));

#endif
