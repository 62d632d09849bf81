#include "programs/server/control/control_keys.h"

#include "control/cluster/cluster.h"
#include "control/cluster/cluster_secrets.h"
#include "core/base/log.h"
#include "process/launch.h"
#include "process/scoreboard.h"
#include "process/server_keys.h"
#include "programs/server/control/control_internal.h"
#include "state/commit/active_key.h"
#include "state/replication/log_applier.h"
#include "state/store/store_encryption.h"

static bool are_keys_settled(void *user)
{
    const struct control *c = user;
    return atomic_load(&c->scoreboard->settled_keys) == server_keys_fingerprint(c->launch->config);
}

static bool may_switch_now(struct control *c)
{
    struct store_read *read = NULL;
    struct shared_log_position position;
    if (!are_keys_settled(c) || store_read_begin(c->state.store, &read, NULL) != ERR_OK)
        return false;
    const bool differs = strcmp(store_encryption_active(read).text, c->wanted_key.text) != 0;
    const bool is_own = c->cluster == NULL || (cluster_is_bootstrap_node(c->cluster) &&
                                               !log_applier_position(read, &position));
    return store_read_end(read, NULL) == ERR_OK && differs && is_own;
}

/* A joining node does not know the active key before it has the cluster's state. */
static void update_cluster(struct control *c)
{
    struct store_read *read = NULL;
    struct shared_log_position position;
    if (c->cluster == NULL || store_read_begin(c->state.store, &read, NULL) != ERR_OK)
        return;
    const struct keyring_id active = store_encryption_active(read);
    const bool has_position = log_applier_position(read, &position);
    if (store_read_end(read, NULL) == ERR_OK && has_position)
        cluster_secrets_set_key(c->cluster, &active);
}

void control_keys_applied(struct control *c, const struct engine_applied *applied)
{
    if (active_key_may_have_changed(applied))
        update_cluster(c);
}

enum err_code control_keys_open(struct control *c, struct err *e)
{
    c->wanted_key = server_keys_wanted(c->launch->config);
    c->local.wanted_key = c->wanted_key.text;
    c->local.are_keys_settled = are_keys_settled;
    c->local.user = c;
    const enum err_code code = server_keys_attach(c->launch->config, c->store, e);
    return code == ERR_OK && c->state.is_separate
               ? server_keys_attach(c->launch->config, c->state.store, e)
               : code;
}

void control_keys_activate(struct control *c)
{
    struct err why = {0};
    /* UNTIL 0.4: the workers' format. */
    const bool is_wide = !c->state.is_separate && atomic_load(&c->scoreboard->worker_format) == 0;
    /* The job in key_rotation.c retries. */
    if (may_switch_now(c) &&
        active_key_set(c->state.store, &c->wanted_key, is_wide, &why) != ERR_OK)
        log_error("encryption", "cannot change the key: %s", why.msg);
    update_cluster(c);
}
