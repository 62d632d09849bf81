/* Development server: a dgate-server in development mode (programs/server/supervisor/dev_mode.h),
 * as a child process whose output is printed. It stops by itself if this process is killed. */
#ifndef PROGRAMS_CLI_LOCAL_DEV_SERVER_H
#define PROGRAMS_CLI_LOCAL_DEV_SERVER_H

#include <limits.h>
#include <poll.h>

#include "config/file/reload/reload_socket.h"
#include "programs/cli/local/server_file.h"

enum { DEV_SERVER_PORT, DEV_SERVER_TLS_PORT, DEV_SERVER_ADMIN_PORT, DEV_SERVER_PORT_COUNT };

enum { DEV_SERVER_KEY_BYTES = 16 };

struct dev_server {
    char *host;                             /* the IP address to listen on */
    char key[2 * DEV_SERVER_KEY_BYTES + 1]; /* of the admin API; "" on loopback */
    struct server_file *file;               /* borrowed */
    int ports
        [DEV_SERVER_PORT_COUNT]; /* -1: automatic; 0: any; a start fills in those that it has bound */
    int interrupt;               /* interrupt.h; ends all waiting */
    bool is_fresh;               /* it ignores keep_dev_data */
    /* The caller sets the members above, and may read the next four. */
    pid_t pid; /* 0: not running */
    bool has_tls;
    char ca_file[PATH_MAX]; /* of the local CA; "": none */
    bool needs_restart;     /* the last reload could not apply a key */
    bool is_partial;        /* it has left a part of the file out of effect */
    bool is_ready;
    int output;
    struct buf line; /* incomplete */
    json_t
        *held; /* the log's errors during a start or reload, whose result has them too; else NULL */
};

/* Starts the server, and waits. Returns true if it is ready. */
bool dev_server_start(struct dev_server *s);

/* Reloads a running server, and waits. */
enum reload_result_outcome dev_server_reload(struct dev_server *s);

/* Stops the server if it runs, and waits. It removes its temporary data. */
void dev_server_stop(struct dev_server *s);

/* Like poll() for up to two descriptors, but prints the server's output while it waits, and may
 * return 0 early. user is a struct dev_server. */
int dev_server_poll(void *user, struct pollfd *fds, nfds_t n, int timeout_ms);

#endif
