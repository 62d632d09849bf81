#include "config/file/config.h"

#include <stdlib.h>

#include "config/file/keys/keys.h"
#include "config/file/reader.h"
#include "config/model/declared_secrets.h"
#include "config/model/model.h"
#include "config/model/operations/hidden_values.h"
#include "core/base/mem.h"
#include "core/codec/json/json_access.h"
#include "core/codec/url.h"

static void finish_pairs(struct config_pairs *pairs)
{
    for (size_t i = 0; i < pairs->n; i++) {
        free(pairs->v[i].name);
        free(pairs->v[i].value);
    }
    vec_finish(pairs);
}

static void finish_users(struct config_users *users)
{
    for (size_t i = 0; i < users->n; i++) {
        free(users->v[i].username);
        free(users->v[i].password);
    }
    vec_finish(users);
}

static void finish_key(struct config *c, const struct keys_key *k)
{
    void *slot = (char *)c + k->offset;
    switch (k->type) {
    case KEYS_STRING:
        free(*(char **)slot);
        break;
    case KEYS_STRINGS:
    case KEYS_HOSTS:
        model_strings_finish(slot);
        break;
    case KEYS_PAIRS:
        finish_pairs(slot);
        break;
    case KEYS_USERS:
        finish_users(slot);
        break;
    case KEYS_ROLES:
    case KEYS_RESOURCES:
        json_decref(*(json_t **)slot);
        break;
    case KEYS_MAP:
    case KEYS_BOOL:
    case KEYS_INT:
    case KEYS_MS:
    case KEYS_WORD:
    case KEYS_IGNORED:
    case KEYS_RENAMED:
    case KEYS_SET_ZERO:
    case KEYS_UNUSED:
    case KEYS_REJECTED:
    case KEYS_TRANSLATED:
    default:
        break;
    }
}

void config_destroy(struct config *c)
{
    if (c == NULL)
        return;
    for (size_t i = 0; i < keys_count; i++)
        finish_key(c, &keys_all[i]);
    config_set_certificate(&c->proxy.tls, NULL, NULL);
    config_set_certificate(&c->admin.tls, NULL, NULL);
    json_decref(c->top_level.first);
    json_decref(c->top_level.set);
    json_decref(c->top_level.given);
    json_decref(c->certificate_files);
    json_decref(c->static_scopes);
    json_decref(c->hidden_values);
    json_decref(c->declared_secrets);
    json_decref(c->origins);
    json_decref(c->local_ca);
    free(c->storage_dir_as_written);
    free(c->file);
    free(c);
}

void config_set_certificate(struct config_tls *t, const char *cert, const char *key)
{
    free(t->cert);
    free(t->key);
    t->cert = cert != NULL ? mem_strdup(cert) : NULL;
    t->key = key != NULL ? mem_strdup(key) : NULL;
}

const struct model_strings *config_health_hosts(const struct config *c)
{
    return c->admin.health_hosts.n > 0 ? &c->admin.health_hosts : &c->admin.hosts;
}

void config_warnings_finish(struct config_warnings *w)
{
    for (size_t i = 0; i < w->n; i++)
        free(w->v[i].text);
    vec_finish(w);
}

static json_t *write_certificate(const struct config_tls *t)
{
    return json_pack("{s:s*, s:s*}", "cert", t->cert, "key", t->key);
}

static void read_certificate(struct config_tls *t, const json_t *json)
{
    config_set_certificate(t, json_get_text(json, "cert"), json_get_text(json, "key"));
}

/* Returns the keys that are "auto", as a set of paths. */
static json_t *write_automatic(const struct config *c)
{
    json_t *paths = json_object();
    for (const struct keys_key *k = keys_all; k < keys_all + keys_count; k++) {
        if (k->auto_offset != 0 && *((const bool *)c + k->auto_offset))
            json_put_bool(paths, k->path, true);
    }
    return paths;
}

static void read_automatic(struct config *c, const json_t *paths)
{
    for (const struct keys_key *k = keys_all; k < keys_all + keys_count; k++) {
        if (k->auto_offset != 0 && paths != NULL)
            *((bool *)c + k->auto_offset) = json_object_get(paths, k->path) != NULL;
    }
}

unsigned config_path_flags(const struct config *c)
{
    return (c->proxy.merge_slashes ? URL_PATH_MERGE_SLASHES : 0U) |
           (c->proxy.allow_encoded_backslash ? URL_PATH_BACKSLASH : 0U);
}

static json_t *write_top_level(const struct config_top_level *t)
{
    return json_pack("{s:O*, s:O*, s:O*}", "first", t->first, "set", t->set, "given", t->given);
}

static struct config_top_level read_top_level(const json_t *json)
{
    return (struct config_top_level){
        .first = json_incref(json_object_get(json, "first")),
        .set = json_incref(json_object_get(json, "set")),
        .given = json_incref(json_object_get(json, "given")),
    };
}

json_t *config_to_json(const struct config *c)
{
    json_t *file = c->file == NULL ? json_null() : json_text_string(str_of(c->file));
    return json_pack("{s:o, s:o, s:o, s:o, s:O*, s:O*, s:o, s:O*, s:O*, s:o, s:O*}", "file", file,
                     "keys", reader_write(c), "certificate", write_certificate(&c->proxy.tls),
                     "admin_certificate", write_certificate(&c->admin.tls), "certificate_files",
                     c->certificate_files, "static_scopes", c->static_scopes, "top_level",
                     write_top_level(&c->top_level), "origins", c->origins, "local_ca", c->local_ca,
                     "automatic", write_automatic(c), HIDDEN_VALUES_KEY, c->hidden_values);
}

enum { SHARED_SOURCE_MIN = 16 * 1024 };

/* Parsing has made a copy of a file's source for each path that lists it. */
static void share_sources(const json_t *modules)
{
    json_auto_t *by_length = json_object();
    for (size_t m = 0; m < json_array_size(modules); m++) {
        json_t *module = json_array_get(modules, m);
        json_t *source = json_object_get(module, "payloadRaw");
        json_auto_t *length = json_sprintf("%zu", json_string_length(source));
        json_t *alike = json_ensure_array(by_length, json_string_value(length));
        size_t i = 0;
        while (i < json_array_size(alike) && json_equal(json_array_get(alike, i), source) == 0)
            i++;
        if (i < json_array_size(alike))
            json_put_shared(module, "payloadRaw", json_array_get(alike, i));
        else if (json_string_length(source) >= SHARED_SOURCE_MIN)
            json_push_shared(alike, source);
    }
}

enum err_code config_from_json(const json_t *json, struct config **ret, struct err *e)
{
    json_t *keys = json_object_get(json, "keys");
    if (!json_is_object(keys))
        return err_set(e, ERR_INVALID, "the serialized configuration has no \"keys\" object");
    struct report r = {.file = "configuration"};
    struct config *c = mem_alloc(sizeof(*c));
    const char *file = json_get_string(json, "file");
    c->file = file == NULL ? NULL : mem_strdup(file);
    reader_read(keys, c, &r);
    share_sources(json_object_get(c->init_resources, "modules"));
    read_automatic(c, json_object_get(json, "automatic"));
    read_certificate(&c->proxy.tls, json_object_get(json, "certificate"));
    read_certificate(&c->admin.tls, json_object_get(json, "admin_certificate"));
    c->certificate_files = json_incref(json_object_get(json, "certificate_files"));
    c->top_level = read_top_level(json_object_get(json, "top_level"));
    c->static_scopes = json_incref(json_object_get(json, "static_scopes"));
    c->declared_secrets = declared_secrets_of(json_object_get(c->init_resources, "secrets"));
    c->hidden_values = json_incref(json_object_get(json, HIDDEN_VALUES_KEY));
    c->origins = json_incref(json_object_get(json, "origins"));
    c->local_ca = json_incref(json_object_get(json, "local_ca"));
    enum err_code rc = report_summary(&r, e);
    report_finish(&r);
    if (rc == ERR_OK)
        *ret = c;
    else
        config_destroy(c);
    return rc;
}
