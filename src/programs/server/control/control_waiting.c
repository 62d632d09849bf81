#include "programs/server/control/control_waiting.h"

#include <fcntl.h>
#include <stdlib.h>

#include "control/admin/router/admin.h"
#include "control/cluster/cluster_membership.h"
#include "core/base/mem.h"
#include "core/base/version.h"
#include "process/launch.h"
#include "process/scoreboard.h"
#include "process/sockets.h"
#include "programs/server/control/control_internal.h"
#include "programs/server/control/control_listeners.h"
#include "programs/server/server_certs.h"
#include "proxy/setup/http_setup.h"

enum { CONNECTIONS_MAX = 256, BODY_MAX = 128 * 1024 };

struct control_waiting {
    struct control *control;
    struct control_listeners *listeners;
    struct server_certs *certs;
    struct admin *health;
    struct admin *admin;
};

static bool is_ready(void *user)
{
    (void)user;
    return false;
}

static json_t *on_join(void *user, const json_t *request, bool is_local, struct err *e)
{
    return cluster_membership_respond_waiting(user, request, is_local, e);
}

typedef size_t (*sockets_fn)(const struct launch *l, int fds[CONFIG_HOSTS_MAX]);

/* Listens on copies of the sockets, which the real servers need afterwards. */
static void open_server(struct control_waiting *w, struct admin *a, sockets_fn sockets, bool secure)
{
    const struct launch *l = w->control->launch;
    struct http_server_options http = http_setup_server(&l->config->limits);
    int fds[CONFIG_HOSTS_MAX];
    const size_t all = sockets(l, fds);
    size_t n = 0;
    for (size_t i = 0; i < all; i++) {
        fds[n] = fcntl(fds[i], F_DUPFD_CLOEXEC, 0);
        n += fds[n] >= 0;
    }
    http.connections_max = CONNECTIONS_MAX;
    http.may_evict = admin_may_evict;
    http.checks_user = a == w->admin;
    http.tls = server_certs_context(w->certs);
    const struct control_listeners_sockets copies = {
        .fds = fds, .n = n, .burst = (uint32_t)l->config->limits.accept_burst, .secure = secure};
    if (n > 0)
        control_listeners_open(w->listeners, &copies, &http, admin_handle, a);
}

/* On a server that is serving already, admin clients wait in the backlog for the real API. */
struct control_waiting *control_waiting_open(struct control *c, struct cluster *cluster)
{
    const struct config *config = c->launch->config;
    struct control_waiting *w = mem_alloc(sizeof(*w));
    struct admin_options options = {.loop = c->loop,
                                    .auth = {.x_forwarded_for_depth = -1},
                                    .health_only = true,
                                    .body_max = BODY_MAX,
                                    .version = version_text(),
                                    .ready = is_ready};
    *w = (struct control_waiting){.control = c,
                                  .listeners = control_listeners_create(c->loop),
                                  .health = admin_create(&options)};
    open_server(w, w->health, sockets_of_health, false);
    if (!config->admin.enabled || scoreboard_any_serving(c->scoreboard))
        return w;
    options.auth.allow_list = &config->admin.allow_list;
    options.auth.x_forwarded_for_depth = config->admin.x_forwarded_for_depth;
    options.auth.trusted_proxies = &config->admin.trusted_proxies;
    options.host_names = &config->admin.names;
    options.cluster = (struct admin_cluster_host){.admit_node = on_join, .user = cluster};
    w->admin = admin_create(&options);
    w->certs = server_certs_create(c->launch, &config->admin.tls);
    open_server(w, w->admin, sockets_of_admin, false);
    open_server(w, w->admin, sockets_of_admin_tls, true);
    return w;
}

void control_waiting_close(struct control_waiting *w)
{
    if (w == NULL)
        return;
    control_listeners_destroy(w->listeners);
    server_certs_destroy(w->certs);
    admin_destroy(w->admin);
    admin_destroy(w->health);
    free(w);
}
