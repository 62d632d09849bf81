#include "state/change/apply/change_visibility.h"

#include <string.h>

#include "config/model/roles.h"
#include "core/base/buf.h"
#include "core/base/log.h"
#include "state/change/stored_resource.h"

enum { LOGGED_MAX = 50 };

static void look_up(struct change_visibility *c, struct store_read *read, struct str key)
{
    struct str value = {0};
    struct err e = {0};
    c->exists = store_get(read, STORE_RESOURCES, key, &value);
    struct model_resource *r =
        c->exists ? model_decode_stored(MODEL_COLLECTION, store_value_json(value), &e) : NULL;
    c->is_shown = r != NULL && r->collection.visibility != MODEL_VISIBILITY_PRIVATE;
    model_destroy(r);
}

bool change_visibility_is_shown(struct change_visibility *c, struct store_read *read,
                                const struct model_ref *ref)
{
    const struct model_ref collection = {
        .kind = MODEL_COLLECTION, .ns = ref->ns, .name = ref->collection};
    struct buf key;
    if (ref->kind != MODEL_DOCUMENT)
        return true;
    buf_init(&key, STORE_KEY_MAX);
    if (!model_key(&key, &collection)) {
        buf_finish(&key);
        return false;
    }
    if (!str_eq(buf_str(&key), (struct str){c->key, c->key_len})) {
        memcpy(c->key, buf_str(&key).p, key.len);
        c->key_len = key.len;
        look_up(c, read, buf_str(&key));
    }
    buf_finish(&key);
    return c->is_shown;
}

bool change_visibility_is_private(struct change_visibility *c, struct store_read *read,
                                  const struct model_ref *ref)
{
    return !change_visibility_is_shown(c, read, ref) && c->exists;
}

bool change_visibility_may_see(struct change_visibility *c, struct store_read *read,
                               const json_t *roles, const struct model_ref *ref)
{
    return roles_allow(roles, ref, ROLES_READ) &&
           (ref->kind != MODEL_DOCUMENT || roles_allow(roles, ref, ROLES_WRITE) ||
            change_visibility_is_shown(c, read, ref));
}

static bool log_if_public(void *user, struct str key, struct str value)
{
    size_t *count = user;
    struct err e = {0};
    (void)key;
    struct model_resource *r = model_decode_stored(MODEL_COLLECTION, store_value_json(value), &e);
    if (r != NULL && r->collection.visibility == MODEL_VISIBILITY_PUBLIC && (*count)++ < LOGGED_MAX)
        log_info("state", "collection %s/%s is public: the modules of every namespace can read it",
                 r->collection.ns, r->collection.name);
    model_destroy(r);
    return true;
}

void change_visibility_log_public(struct store *store)
{
    struct store_read *read = NULL;
    struct err e = {0};
    size_t count = 0;
    enum err_code code = store_read_begin(store, &read, &e);
    if (code == ERR_OK) {
        stored_resource_each_of_kind(read, MODEL_COLLECTION, log_if_public, &count);
        code = store_read_end(read, &e);
    }
    if (code != ERR_OK)
        log_warn("state", "cannot list the public collections: %s", e.msg);
    else if (count > LOGGED_MAX)
        log_info("state", "%zu more collections are public", count - LOGGED_MAX);
}
