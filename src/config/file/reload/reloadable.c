#include "config/file/reload/reloadable.h"

#include <stdlib.h>
#include <string.h>

#include "config/file/keys/keys.h"
#include "config/file/reader.h"
#include "config/model/fields/fields.h"
#include "core/base/file.h"
#include "core/base/mem.h"
#include "core/codec/json/json_access.h"
#include "core/codec/json/json_hash.h"

static json_t *value_at(json_t *tree, const char *path)
{
    return json_object_get(keys_map_of(tree, path), keys_last_name(path));
}

static char *text_of(const json_t *value)
{
    if (value == NULL)
        return mem_strdup("absent");
    if (json_is_object(value))
        return mem_strdup("present");
    return json_dumps(value, JSON_ENCODE_ANY | JSON_COMPACT);
}

/* Compares maps only by presence; their keys are compared separately. */
static bool same(const json_t *a, const json_t *b)
{
    if (json_is_object(a) || json_is_object(b))
        return json_is_object(a) == json_is_object(b);
    return json_equal(a, b) || (a == NULL && b == NULL);
}

static void keep_running_value(json_t *running, json_t *wanted, const char *path,
                               struct reloadable_deferred_list *deferred)
{
    json_t *have = value_at(running, path);
    json_t *want = value_at(wanted, path);
    json_t *map = keys_map_of(wanted, path);
    if (same(have, want) || map == NULL)
        return;
    struct reloadable_deferred k = {
        .path = path, .running = text_of(have), .wanted = text_of(want)};
    vec_push(deferred, k);
    if (have == NULL)
        (void)json_object_del(map, keys_last_name(path));
    else
        json_put_shared(map, keys_last_name(path), have);
}

enum err_code reloadable_merge(const struct config *running, const struct config *wanted,
                               struct config **ret, struct reloadable_deferred_list *deferred,
                               struct err *e)
{
    json_t *have = config_to_json(running);
    json_t *want = config_to_json(wanted);
    if (file_is_same(running->storage_dir, wanted->storage_dir)) /* only its name has changed */
        json_put_str(keys_map_of(json_object_get(want, "keys"), "storage.dir"), "dir",
                     str_of(running->storage_dir));
    for (const struct keys_key *k = keys_all; k < keys_all + keys_count; k++) {
        if (k->reload == KEYS_RESTART)
            keep_running_value(json_object_get(have, "keys"), json_object_get(want, "keys"),
                               k->path, deferred);
    }
    enum err_code rc = config_from_json(want, ret, e);
    if (rc != ERR_OK)
        err_context(e, "with the running values of keys that need a restart");
    json_decref(have);
    json_decref(want);
    return rc;
}

void reloadable_deferred_finish(struct reloadable_deferred_list *deferred)
{
    for (size_t i = 0; i < deferred->n; i++) {
        free(deferred->v[i].running);
        free(deferred->v[i].wanted);
    }
    vec_finish(deferred);
}

static bool same_certificate(const struct config_tls *a, const struct config_tls *b)
{
    return strcmp(a->cert, b->cert) == 0 && strcmp(a->key, b->key) == 0;
}

static bool same_files(const json_t *a, const json_t *b)
{
    return json_array_size(a) + json_array_size(b) == 0 || json_equal(a, b) != 0;
}

static bool same_object(const json_t *a, const json_t *b)
{
    return json_object_size(a) + json_object_size(b) == 0 || json_equal(a, b) != 0;
}

static bool same_top_level(const struct config_top_level *a, const struct config_top_level *b)
{
    return (a->first == NULL) == (b->first == NULL) && same_object(a->first, b->first) &&
           same(a->set, b->set) && same_object(a->given, b->given);
}

/* Takes both values. */
static bool take_equal(json_t *a, json_t *b)
{
    const bool equal = json_equal(a, b) != 0;
    json_decref(a);
    json_decref(b);
    return equal;
}

static bool is_resources(const struct keys_key *k, const struct config *c)
{
    (void)c;
    return k->type == KEYS_RESOURCES;
}

/* Skips a key if it is ignored in both. */
static bool same_keys(const struct config *a, const struct config *b,
                      bool (*is_ignored)(const struct keys_key *k, const struct config *c))
{
    json_t *x = reader_write(a);
    json_t *y = reader_write(b);
    for (const struct keys_key *k = keys_all; k < keys_all + keys_count; k++) {
        if (!is_ignored(k, a) || !is_ignored(k, b))
            continue;
        (void)json_object_del(keys_map_of(x, k->path), keys_last_name(k->path));
        (void)json_object_del(keys_map_of(y, k->path), keys_last_name(k->path));
    }
    return take_equal(x, y);
}

static bool same_certificates(const struct config *a, const struct config *b)
{
    return same_certificate(&a->proxy.tls, &b->proxy.tls) &&
           same_certificate(&a->admin.tls, &b->admin.tls) && same_object(a->local_ca, b->local_ca);
}

static json_t *hash_resources(const struct config *c)
{
    char hash[JSON_HASH_SIZE];
    if (json_is_string(c->init_resources))
        return json_incref(c->init_resources);
    json_hash_values(STR(""), (const json_t *[]){c->init_resources, c->hidden_values}, 2, hash);
    return json_string(hash);
}

void reloadable_drop_resources(struct config *c)
{
    json_t *hash = hash_resources(c);
    json_decref(c->init_resources);
    json_decref(c->origins);
    json_decref(c->hidden_values);
    c->init_resources = hash;
    c->hidden_values = NULL;
    c->origins = NULL;
}

bool reloadable_equal(const struct config *a, const struct config *b)
{
    return same_keys(a, b, is_resources) && same_certificates(a, b) &&
           same_files(a->static_scopes, b->static_scopes) &&
           same_files(a->certificate_files, b->certificate_files) &&
           same_top_level(&a->top_level, &b->top_level) &&
           take_equal(hash_resources(a), hash_resources(b));
}

/* --- sites --- */

static void note_given(json_t *given, const json_t *section, const char *path)
{
    const char *alias = keys_find(str_of(path))->alias;
    const json_t *value = fields_member(section, keys_last_name(path));
    if (value == NULL && alias != NULL)
        value = fields_member(section, keys_last_name(alias));
    if (value != NULL && !json_is_null(value))
        json_put_bool(given, path, true);
}

void reloadable_note_given(struct config *c, const json_t *tree)
{
    json_t *given = json_object();
    for (const struct keys_key *k = keys_all; k < keys_all + keys_count; k++) {
        if (k->reload == KEYS_IMPLIED)
            note_given(given, fields_member(tree, "proxy"), k->path);
    }
    note_given(given, fields_member(tree, "limits"), "limits.replace_grace_ms");
    c->top_level.given = given;
}

bool reloadable_is_given(const struct config *c, const char *path)
{
    return json_object_get(c->top_level.given, path) != NULL;
}

static bool follows_sites(const struct keys_key *k, const struct config *c)
{
    return k->reload == KEYS_WITH_RESOURCES ||
           (k->reload == KEYS_IMPLIED && !reloadable_is_given(c, k->path));
}

bool reloadable_equal_for_control(const struct config *a, const struct config *b)
{
    return same_keys(a, b, follows_sites) && same_certificates(a, b);
}

/* Returns the scopes by entry, because the order of the sites does not matter. */
static json_t *folders_of(const struct config *c)
{
    json_t *folders = json_object();
    for (size_t i = 0; i < c->proxy.static_dirs.n; i++) {
        json_t *scope = json_array_get(c->static_scopes, i);
        json_put_shared(folders, c->proxy.static_dirs.v[i], scope != NULL ? scope : json_null());
    }
    return folders;
}

bool reloadable_equal_for_workers(const struct config *a, const struct config *b)
{
    return reloadable_equal_for_control(a, b) && take_equal(folders_of(a), folders_of(b)) &&
           same_object(a->declared_secrets, b->declared_secrets);
}

static void swap_member(struct config *a, struct config *b, size_t offset, size_t size)
{
    for (size_t at = offset; at < offset + size; at++) {
        const char byte = ((char *)a)[at];
        ((char *)a)[at] = ((char *)b)[at];
        ((char *)b)[at] = byte;
    }
}

#define SWAP(a, b, member) swap_member(a, b, offsetof(struct config, member), sizeof((a)->member))

void reloadable_swap_sites(struct config *a, struct config *b)
{
    for (const struct keys_key *k = keys_all; k < keys_all + keys_count; k++) {
        if (k->reload == KEYS_IMPLIED || k->reload == KEYS_WITH_RESOURCES)
            swap_member(a, b, k->offset, k->size);
    }
    /* The loader derives these from the resources. */
    SWAP(a, b, top_level);
    SWAP(a, b, certificate_files);
    SWAP(a, b, declared_secrets);
    SWAP(a, b, hidden_values);
    SWAP(a, b, origins);
    SWAP(a, b, static_scopes);
}
