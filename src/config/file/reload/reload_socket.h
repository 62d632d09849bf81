/* Reload protocol, between "dgate reload" or "dgate dev" and a supervisor, on a SOCK_SEQPACKET socket.
 *
 * Connecting is the request. The response is one message after the reload has ended. It carries a
 * file (config/file/json_file.h) with the result (config/file/reload/reload_result.h). */
#ifndef CONFIG_FILE_RELOAD_RELOAD_SOCKET_H
#define CONFIG_FILE_RELOAD_RELOAD_SOCKET_H

#include <sys/types.h>

#include "config/file/reload/reload_result.h"

/* Listen and connect. file is as in server_socket_name(). dev is the process ID of the "dgate dev"
 * that owns the server, or 0. They return the socket, or -1 with errno set. */
int reload_socket_listen(const char *file, pid_t dev);
int reload_socket_connect(const char *file, pid_t dev);

void reload_socket_send(int fd, const json_t *response);

/* Blocks. Returns the response, or NULL if there is none. */
json_t *reload_socket_read(int fd) __attribute__((warn_unused_result));

/* In place of dev: the socket of "reload --dry-run", which changes nothing. Its response is the
 * result of config_reload_preview(). */
enum { RELOAD_SOCKET_PREVIEW = -1 };

#endif
