#include "proxy/upstream/service_feed.h"

#include "state/commit/engine.h"
#include "state/store/store.h"

struct feed {
    const struct service_feed_events *events;
    void *user;
};

static bool on_stored(void *user, struct str key, struct str value)
{
    const struct feed *f = user;
    f->events->put(f->user, key, store_value_json(value));
    return true;
}

static bool is_service_key(const struct engine_key *k)
{
    return k->table == STORE_RESOURCES && str_starts(k->key, STR("service\0"));
}

/* The services that a change affects: none, individual ones, or possibly all. */
enum extent { NOTHING, SOME, ALL };

static enum extent extent_of(const struct engine_applied *applied)
{
    enum extent extent = applied->reset ? ALL : NOTHING;
    for (size_t i = 0; i < applied->key_count && extent != ALL; i++)
        if (is_service_key(&applied->keys[i]))
            extent = str_ends(applied->keys[i].key, STR("\0")) ? ALL : SOME;
    return extent;
}

enum err_code service_feed_apply(struct store *store, const struct engine_applied *applied,
                                 const struct service_feed_events *events, void *user,
                                 struct err *e)
{
    struct store_read *read = NULL;
    const enum extent extent = extent_of(applied);
    if (extent == NOTHING)
        return ERR_OK;
    const enum err_code code = store_read_begin(store, &read, e);
    if (code != ERR_OK)
        return code;
    if (extent == ALL) {
        events->begin_reload(user);
        store_each(read, STORE_RESOURCES, STR("service\0"), STR(""), on_stored,
                   &(struct feed){events, user});
        if (store_read_error(read, NULL) == ERR_OK) /* it removes the services that were not put */
            events->end_reload(user);
    }
    for (size_t i = 0; extent == SOME && i < applied->key_count; i++) {
        const struct str key = applied->keys[i].key;
        struct str value = {0};
        if (!is_service_key(&applied->keys[i]))
            continue;
        if (store_get(read, STORE_RESOURCES, key, &value))
            events->put(user, key, store_value_json(value));
        else if (store_read_error(read, NULL) == ERR_OK)
            events->remove(user, key);
    }
    return store_read_end(read, e);
}
