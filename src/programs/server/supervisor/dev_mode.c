#include "programs/server/supervisor/dev_mode.h"

#include <fcntl.h>
#include <signal.h>
#include <stdlib.h>
#include <sys/file.h>
#include <sys/prctl.h>
#include <sys/stat.h>
#include <unistd.h>

#include "config/file/keys/address.h"
#include "config/file/reload/reload_result.h"
#include "config/file/reload/server_socket.h"
#include "config/model/model_listener.h"
#include "control/acme/acme.h"
#include "core/base/file.h"
#include "core/base/log.h"
#include "core/base/log_tap.h"
#include "core/base/mem.h"
#include "core/codec/destination.h"
#include "core/codec/json/json_access.h"
#include "state/store/store_dir.h"

#define LOOPBACK "127.0.0.1"
#define DATA_DIR ".dgate/dev"

enum { OWNER, PORT, TLS_PORT, ADMIN_PORT, COUNT };

enum { GRACE_MS = 1000 }; /* open streams must not delay a save or Ctrl-C */

enum { CONNECTIONS_MAX = 1000 }; /* fits the descriptor limit of a login shell */

enum { UNPRIVILEGED_MIN = 1024, AUTOMATIC = UINT16_MAX + 1 };

static uint64_t values[COUNT];
static bool is_fresh; /* the data is temporary, whatever the file says */
static int data_lock = -1;
static char *listen_host;
static char *admin_key; /* NULL on loopback */

static bool take_host(struct str host)
{
    listen_host = address_host(host);
    if (address_is_loopback(host))
        return true;
    const char *key = getenv(SERVER_SOCKET_DEV_KEY_VARIABLE);
    if (key == NULL || key[0] == '\0')
        return false;
    admin_key = mem_strdup(key);
    return unsetenv(SERVER_SOCKET_DEV_KEY_VARIABLE) == 0;
}

bool dev_mode_enter(const char *text)
{
    struct str rest = str_of(text);
    struct str item;
    for (size_t i = 0; i < COUNT; i++) {
        values[i] = AUTOMATIC;
        if (!str_next_item(&rest, &item))
            return false;
        if ((i == OWNER || !str_eq(item, STR("auto"))) &&
            !str_to_u64(item, i == OWNER ? INT32_MAX : UINT16_MAX, &values[i]))
            return false;
    }
    if (!str_next_item(&rest, &item) || !take_host(item))
        return false;
    is_fresh = str_next_item(&rest, &item) && str_eq(item, STR("fresh"));
    return setenv(ACME_OFF_VARIABLE, "1", 1) == 0 && prctl(PR_SET_PDEATHSIG, SIGTERM) == 0 &&
           values[OWNER] != 0 && getppid() == dev_mode_owner();
}

pid_t dev_mode_owner(void)
{
    return (pid_t)values[OWNER];
}

static void set_text(char **member, const char *text)
{
    free(*member);
    *member = mem_strdup(text);
}

static void set_only(struct model_strings *list, const char *text)
{
    model_strings_finish(list);
    vec_push(list, mem_strdup(text));
}

/* The first load decides, so that the ports stay when the file is reloaded. */
static void choose_port(const struct config *c, uint64_t *chosen, int64_t *port, int64_t fallback)
{
    if (*chosen == AUTOMATIC) {
        const int64_t wanted = *port > 0 && *port < UNPRIVILEGED_MIN ? fallback : *port;
        const bool is_usable = !model_listener_in_ranges(&c->proxy.listener_ports, wanted) &&
                               server_socket_port_is_free(listen_host, (uint16_t)wanted);
        *chosen = is_usable ? (uint64_t)wanted : 0;
    }
    *port = (int64_t)*chosen;
}

/* The file's credentials may be placeholders that were never meant to face a network. */
static void require_key(struct config *c)
{
    for (size_t i = 0; i < c->admin.users.n; i++) {
        free(c->admin.users.v[i].username);
        free(c->admin.users.v[i].password);
    }
    c->admin.users.n = 0;
    c->admin.auth = CONFIG_AUTH_KEY;
    set_only(&c->admin.keys, admin_key);
    set_text(&c->admin.key_header, "X-DGate-Key");
    set_text(&c->admin.key_query, "");
}

static void choose_addresses(struct config *c)
{
    set_only(&c->proxy.hosts, listen_host);
    set_only(&c->admin.hosts, listen_host);
    set_text(&c->test_server.host, LOOPBACK);
    choose_port(c, &values[PORT], &c->proxy.port, 8080);
    if (c->proxy.tls.enabled)
        choose_port(c, &values[TLS_PORT], &c->proxy.tls.port, 8443);
    c->proxy.tls.auto_generate = c->proxy.tls.enabled && c->proxy.tls.cert_file[0] == '\0';
    c->proxy.proxy_protocol = CONFIG_PROXY_PROTOCOL_OFF;
    c->proxy.redirect_https_port = 0;
    c->admin.enabled = true;
    choose_port(c, &values[ADMIN_PORT], &c->admin.port, 9080);
    c->admin.tls.enabled = false;
    c->admin.health_port = -1;
}

/* "dgate dev" reads both logs from standard output. */
static void log_to_owner(struct config *c)
{
    c->log_json = true;
    c->log_level = LOG_DEBUG;
    c->proxy.console_log_level = LOG_DEBUG;
    c->proxy.access_log = CONFIG_ACCESS_LOG_JSON;
    set_text(&c->proxy.access_log_file, "");
    set_text(&c->otlp.endpoint, "");
}

/* Creates dir. Returns a descriptor that holds the lock, or -1. */
static int lock_directory(const char *dir, int how)
{
    struct err e = {0};
    if (store_dir_create(dir, &e) != ERR_OK || access(dir, W_OK) != 0)
        return -1;
    const int fd = open(dir, O_RDONLY | O_DIRECTORY | O_CLOEXEC);
    if (fd < 0 || flock(fd, how) == 0)
        return fd;
    (void)close(fd);
    return -1;
}

/* sudo may keep HOME, where root must leave no files. */
static bool is_own(const char *dir)
{
    struct stat st;
    return dir != NULL && dir[0] == '/' && stat(dir, &st) == 0 && st.st_uid == geteuid();
}

int dev_mode_lock_state(char dir[PATH_MAX])
{
    const char *state = getenv("XDG_STATE_HOME");
    const char *home = getenv("HOME");
    if (dev_mode_owner() == 0)
        return -1;
    const bool has_path = state != NULL && state[0] == '/'
                              ? file_join(dir, state, "dgate")
                              : is_own(home) && file_join(dir, home, ".local/state/dgate");
    return has_path ? lock_directory(dir, LOCK_EX) : -1;
}

/* The first server in a folder gets its data, until it ends. */
static void choose_storage(struct config *c)
{
    char dir[PATH_MAX];
    c->storage = CONFIG_STORAGE_MEMORY;
    if (!c->keep_dev_data || is_fresh || c->file == NULL)
        return;
    char *project = file_directory(c->file);
    const bool has_path = file_join(dir, project[0] != '\0' ? project : ".", DATA_DIR);
    free(project);
    if (has_path && data_lock < 0)
        data_lock = lock_directory(dir, LOCK_EX | LOCK_NB);
    is_fresh = !has_path || data_lock < 0;
    if (is_fresh) {
        log_warn("server", DATA_DIR " is in use or not writable, so the data is temporary");
        return;
    }
    c->storage = CONFIG_STORAGE_FILE;
    set_text(&c->storage_dir, dir);
}

void dev_mode_apply(struct config *c)
{
    if (dev_mode_owner() == 0)
        return;
    choose_addresses(c);
    if (admin_key != NULL)
        require_key(c);
    log_to_owner(c);
    vec_push(&c->proxy.allowed_sockets, mem_strdup("*:" DESTINATION_LOOPBACK_4));
    vec_push(&c->proxy.allowed_sockets, mem_strdup("*:" DESTINATION_LOOPBACK_6));
    choose_storage(c);
    c->cluster.enabled = false;
    c->kubernetes.enabled = false;
    vec_push(&c->proxy.wasm_namespaces, mem_strdup("*"));
    c->workers = 1;
    c->automatic.workers = false;
    if (c->limits.client_connections > CONNECTIONS_MAX)
        c->limits.client_connections = CONNECTIONS_MAX;
    c->limits.shutdown_delay_ms = 0;
    c->limits.shutdown_grace_ms = GRACE_MS;
    c->limits.replace_grace_ms = GRACE_MS;
}

void dev_mode_announce(const struct launch *l)
{
    if (dev_mode_owner() == 0)
        return;
    json_t *ready =
        json_pack("{s:i, s:i, s:O*}", "port", (int)l->proxy_port, "adminPort", (int)l->admin_port,
                  "caFile", json_object_get(l->config->local_ca, "file"));
    if (l->config->proxy.tls.enabled)
        json_put_int(ready, "tlsPort", l->tls_port);
    reload_result_add("ready", ready);
    const int tap = log_tap_end();
    if (tap >= 0)
        (void)close(tap);
    log_write_fields(LOG_INFO, "server", STR("ready for dgate dev"),
                     &(struct log_field){"event", STR(RELOAD_RESULT_READY_EVENT)}, 1);
}
