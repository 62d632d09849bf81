#include "programs/server/start_check.h"

#include <errno.h>
#include <sys/stat.h>
#include <unistd.h>

#include "config/file/keys/kubernetes_keys.h"
#include "control/cluster/join/cluster_check.h"
#include "core/base/container.h"
#include "core/base/file_access.h"
#include "core/io/listener.h"
#include "process/sandbox/sandbox.h"
#include "programs/server/buffer_dir.h"
#include "programs/server/library_check.h"

struct listener_group {
    const char *name;
    char *const *hosts;
    size_t n; /* 0: disabled */
    int64_t port;
};

static struct listener_group group_of(const char *name, bool enabled,
                                      const struct model_strings *hosts, int64_t port)
{
    return (struct listener_group){name, hosts->v, enabled ? hosts->n : 0, port};
}

/* Binds a port that the kernel picks. */
static enum err_code check_hosts(const struct listener_group *g, struct err *e)
{
    for (size_t i = 0; i < g->n; i++) {
        const struct listener_address address = {.host = str_of(g->hosts[i])};
        int fd = -1;
        if (listener_bind(&address, &fd, e) != ERR_OK) {
            err_context(e, "%s", g->name);
            return e->code;
        }
        (void)close(fd);
    }
    return ERR_OK;
}

/* Returns true if a socket on wide also takes the port on host. */
static bool covers(const char *wide, const char *host)
{
    const bool is_v6 = strchr(host, ':') != NULL;
    return strcmp(wide, host) == 0 || wide[0] == '\0' || strcmp(wide, "*") == 0 ||
           strcmp(wide, is_v6 ? "::" : "0.0.0.0") == 0;
}

static enum err_code check_overlap(const struct listener_group *a, const struct listener_group *b,
                                   struct err *e)
{
    for (size_t i = 0; a->port > 0 && a->port == b->port && i < a->n; i++) {
        for (size_t j = 0; j < b->n; j++) {
            if (!covers(a->hosts[i], b->hosts[j]) && !covers(b->hosts[j], a->hosts[i]))
                continue;
            return err_set(e, ERR_CONFLICT, "%s and %s both listen on port %d: change one of them",
                           a->name, b->name, (int)a->port);
        }
    }
    return ERR_OK;
}

static enum err_code check_listeners(const struct config *c, struct err *e)
{
    const bool admin = c->admin.enabled;
    const struct listener_group all[] = {
        group_of("proxy", true, &c->proxy.hosts, c->proxy.port),
        group_of("proxy.tls", c->proxy.tls.enabled, &c->proxy.hosts, c->proxy.tls.port),
        group_of("admin", admin, &c->admin.hosts, c->admin.port),
        group_of("admin.tls", admin && c->admin.tls.enabled, &c->admin.hosts, c->admin.tls.port),
        group_of("admin.health_port", c->admin.health_port >= 0, config_health_hosts(c),
                 c->admin.health_port),
        {"test_server", &c->test_server.host, c->test_server.enabled ? 1 : 0, c->test_server.port},
    };
    enum err_code code = ERR_OK;
    for (size_t i = 0; i < ARRAY_LEN(all) && code == ERR_OK; i++) {
        code = check_hosts(&all[i], e);
        for (size_t j = 0; j < i && code == ERR_OK; j++)
            code = check_overlap(&all[j], &all[i], e);
    }
    return code;
}

static enum err_code check_storage_dir(const char *dir, struct err *e)
{
    static const char *const files[] = {"data.mdb", "lock"};
    struct stat s;
    if (stat(dir, &s) == 0 ? !S_ISDIR(s.st_mode) : errno == ENOTDIR)
        return err_set(e, ERR_INVALID, "storage.dir: %s is not a directory", dir);
    enum err_code code = file_access_check_dir(dir, e);
    for (size_t i = 0; i < ARRAY_LEN(files) && code == ERR_OK; i++)
        code = file_access_check(dir, files[i], R_OK | W_OK, e);
    if (code != ERR_OK)
        err_context(e, "storage.dir");
    return code;
}

enum err_code start_check_processes(const struct config *c, struct err *e)
{
    if (!library_check_run(e))
        return ERR_UNAVAILABLE;
    const enum err_code code = sandbox_check(c, e);
    return code == ERR_OK ? buffer_dir_check(c, e) : code;
}

enum err_code start_check_run(const struct config *c, struct err *e)
{
    enum err_code code = check_listeners(c, e);
    if (code == ERR_OK)
        code = start_check_processes(c, e);
    if (code == ERR_OK && (c->storage == CONFIG_STORAGE_FILE || kubernetes_keys_shares_state(c)))
        code = check_storage_dir(c->storage_dir, e);
    return code == ERR_OK && c->cluster.enabled ? cluster_check_all(c, e) : code;
}
