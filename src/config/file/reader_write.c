#include <string.h>

#include "config/file/keys/keys.h"
#include "config/file/reader.h"
#include "config/model/model.h"
#include "core/codec/json/json_access.h"

/* Writes a single host as a string, which is the common form. */
static json_t *write_hosts(const struct model_strings *list)
{
    return list->n == 1 ? json_text_string(str_of(list->v[0])) : model_strings_encode(list);
}

static json_t *write_pairs(const struct config_pairs *pairs)
{
    json_t *object = json_object();
    for (size_t i = 0; i < pairs->n; i++)
        json_put_str(object, pairs->v[i].name, str_of(pairs->v[i].value));
    return object;
}

static json_t *write_users(const struct config_users *users)
{
    json_t *array = json_array();
    for (size_t i = 0; i < users->n; i++) {
        json_t *user = json_object();
        json_put_str(user, "username", str_of(users->v[i].username));
        json_put_str(user, "password", str_of(users->v[i].password));
        json_push(array, user);
    }
    return array;
}

static json_t *write_word(const struct keys_key *k, const void *slot)
{
    unsigned number = 0;
    memcpy(&number, slot, sizeof(number));
    return json_string(keys_word_text(k, number));
}

/* Returns a new value, or NULL for a key that stores no value. */
static json_t *write_key(const struct config *c, const struct keys_key *k)
{
    const void *slot = (const char *)c + k->offset;
    switch (k->type) {
    case KEYS_STRING:
        return json_text_string(str_of(*(char *const *)slot));
    case KEYS_STRINGS:
        return model_strings_encode(slot);
    case KEYS_HOSTS:
        return write_hosts(slot);
    case KEYS_BOOL:
        return json_boolean(*(const bool *)slot);
    case KEYS_INT:
    case KEYS_MS:
        return scalar_number_encode(k->unit, *(const int64_t *)slot);
    case KEYS_WORD:
        return write_word(k, slot);
    case KEYS_PAIRS:
        return write_pairs(slot);
    case KEYS_USERS:
        return write_users(slot);
    case KEYS_ROLES:
    case KEYS_RESOURCES:
        return json_incref(*(json_t *const *)slot);
    case KEYS_MAP:
    case KEYS_IGNORED:
    case KEYS_RENAMED:
    case KEYS_SET_ZERO:
    case KEYS_UNUSED:
    case KEYS_REJECTED:
    case KEYS_TRANSLATED:
    default:
        return NULL;
    }
}

static void put(json_t *tree, const char *path, json_t *value)
{
    json_t *map = tree;
    for (size_t len = strcspn(path, "."); path[len] != '\0'; len = strcspn(path, ".")) {
        json_t *inner = json_object_getn(map, path, len);
        if (inner == NULL) {
            inner = json_object();
            (void)json_object_setn_new(map, path, len, inner);
        }
        map = inner;
        path += len + 1;
    }
    json_put(map, path, value);
}

/* Returns true for keys to omit, because their presence alone has a meaning or they are derived
 * when absent. */
static bool is_omitted(const struct config *c, const char *path)
{
    if (str_starts(str_of(path), STR("test_server.")))
        return !c->test_server.enabled;
    if (str_starts(str_of(path), STR("proxy.tls.")))
        return !c->proxy.tls.enabled;
    if (str_starts(str_of(path), STR("admin.tls.")))
        return !c->admin.tls.enabled;
    if (str_starts(str_of(path), STR("admin.oidc.")))
        return !c->admin.oidc.enabled;
    if (str_starts(str_of(path), STR("admin.key_auth.")))
        return c->admin.auth != CONFIG_AUTH_KEY;
    return false;
}

json_t *reader_write(const struct config *c)
{
    json_t *tree = json_object();
    for (size_t i = 0; i < keys_count; i++) {
        const char *path = keys_all[i].path;
        json_t *value = is_omitted(c, path) ? NULL : write_key(c, &keys_all[i]);
        if (value != NULL)
            put(tree, path, value);
    }
    return tree;
}
