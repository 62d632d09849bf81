#include "config/file/keys/key_names.h"

#include <stdio.h>
#include <string.h>

#include "config/file/keys/keys.h"
#include "config/model/suggestion.h"
#include "core/base/container.h"
#include "core/base/utf8.h"
#include "core/codec/json/json_access.h"

enum { SHOWN_MAX = 80 };

bool key_names_join(char out[KEY_NAMES_PATH_SIZE], const char *map, struct str name)
{
    struct str shown = utf8_cut(name, SHOWN_MAX);
    int n = snprintf(out, KEY_NAMES_PATH_SIZE, "%s%s%.*s", map, *map != '\0' ? "." : "",
                     STR_ARG(shown));
    return n > 0 && n < KEY_NAMES_PATH_SIZE && shown.len == name.len;
}

/* Returns true if text has a capital letter and equals name except for case and underscores. */
static bool is_camel_case_of(struct str text, const char *name)
{
    bool capital = false;
    for (size_t i = 0; i < text.len; i++) {
        char c = text.p[i];
        if (c == '_')
            continue;
        name += *name == '_' ? 1 : 0;
        capital = capital || (c >= 'A' && c <= 'Z');
        c = str_lower(c);
        if (c != *name)
            return false;
        name++;
    }
    return capital && *name == '\0';
}

void key_names_normalize_one(json_t *map, const char *path, struct report *r)
{
    const char *name = keys_last_name(path);
    const char *key = NULL;
    json_t *value = NULL;
    json_t *found = NULL;
    void *next = NULL;
    json_object_foreach_safe(map, next, key, value)
    {
        if (strcmp(key, name) == 0 || !is_camel_case_of(str_of(key), name))
            continue;
        if (found != NULL || json_object_get(map, name) != NULL)
            report_problem(r, path, "is given twice, also as %s", key);
        else
            found = json_incref(value);
        (void)json_object_del(map, key);
    }
    if (found != NULL)
        json_put(map, name, found);
}

bool key_names_is_setting(const char *name)
{
    bool found = strcmp(name, "$schema") == 0;
    for (size_t i = 0; i < keys_count && !found; i++) {
        const char *path = keys_all[i].path;
        found = strcmp(name, path) == 0 || is_camel_case_of(str_of(name), path);
    }
    return found;
}

/* Moves the value of k's alias to k. */
static void rename_alias(json_t *map, const struct keys_key *k, struct report *r)
{
    const char *alias = keys_last_name(k->alias);
    key_names_normalize_one(map, k->alias, r);
    json_t *value = json_object_get(map, alias);
    if (value == NULL)
        return;
    if (json_object_get(map, keys_last_name(k->path)) != NULL)
        report_problem(r, k->alias, "is given twice, also as %s", k->path);
    else
        json_put_shared(map, keys_last_name(k->path), value);
    (void)json_object_del(map, alias);
}

/* Returns true if path is a direct child of map. */
static bool is_child_of(const char *path, const char *map)
{
    size_t n = strlen(map);
    if (n == 0)
        return strchr(path, '.') == NULL;
    return strncmp(path, map, n) == 0 && path[n] == '.' && strchr(path + n + 1, '.') == NULL;
}

/* A name such as "port" means something else in each map that has it. */
static bool is_unambiguous(const char *map, struct str name)
{
    size_t count = 0;
    for (size_t i = 0; i < keys_count; i++) {
        const struct keys_key *k = &keys_all[i];
        count += !keys_is_legacy(k) && str_eq_nocase(name, str_of(keys_last_name(k->path))) ? 1 : 0;
    }
    return count <= 1 || *map == '\0';
}

/* Returns the key that name probably means: a similar sibling in map, or a key of that name
 * elsewhere. */
static const struct keys_key *find_suggestion(const char *map, struct str name)
{
    struct suggestion siblings;
    struct suggestion elsewhere;
    const struct keys_key *near = NULL;
    const struct keys_key *far = NULL;
    suggestion_init(&siblings, name);
    suggestion_init(&elsewhere, name);
    for (size_t i = 0; i < keys_count; i++) {
        const struct keys_key *k = &keys_all[i];
        const char *last = keys_last_name(k->path);
        if (keys_is_legacy(k))
            continue;
        if (is_child_of(k->path, map))
            suggestion_offer(&siblings, last);
        if (is_child_of(k->path, map) && k->alias != NULL)
            suggestion_offer(&siblings, keys_last_name(k->alias));
        if (siblings.best == last ||
            (k->alias != NULL && siblings.best == keys_last_name(k->alias)))
            near = k;
        suggestion_offer(&elsewhere, last);
        if (elsewhere.best == last)
            far = k;
    }
    if (near != NULL)
        return near;
    return elsewhere.distance == 0 && is_unambiguous(map, name) ? far : NULL;
}

static bool mentions_encryption(struct str name)
{
    for (size_t i = 0; i < name.len; i++) {
        if (str_starts_nocase(str_skip(name, i), STR("encr")) ||
            str_starts_nocase(str_skip(name, i), STR("cryption")))
            return true;
    }
    return false;
}

/* Returns true if an unknown key, or one directly inside it, seems meant to turn on encryption at
 * rest. */
static bool is_meant_to_encrypt(const char *map, struct str name, json_t *value)
{
    const struct keys_key *suggested = find_suggestion(map, name);
    bool found = mentions_encryption(name) ||
                 (suggested != NULL && mentions_encryption(str_of(suggested->path))) ||
                 (strcmp(map, "storage") == 0 && str_contains(name, STR("key")));
    json_each_member (key, member, value)
        found = found || mentions_encryption(str_of(key));
    return found;
}

bool key_names_is_extension(struct str name)
{
    return str_starts(name, STR("x-"));
}

void key_names_report_stray(const char *name, struct report *r)
{
    report_unknown_key(r, name, NULL,
                       r->origins == NULL
                           ? "; keys for YAML anchors must start with x-"
                           : " at the top level; if it belongs to a site, indent it with plain "
                             "spaces. Keys for YAML anchors must start with x-");
}

/* Returns the fix for a common guess, whose name would lead to a key that means something else. */
static const char *find_advice(const char *path)
{
    static const struct {
        const char *paths;
        const char *advice;
    } rows[] = {
        {"metrics.port, metrics.listen, metrics.address, metrics.host",
         "; the admin port serves /metrics. For a port of its own, set admin.health_port to that "
         "port, and admin.health_metrics: true"},
        {"metrics.path", "; another path than /metrics is not supported"},
        {"metrics.enabled, metrics.enable",
         "; metrics are on by default. To turn them off, write disable_metrics: true at the top "
         "level"},
        {"storage.path, storage.directory, storage.folder, storage.location", "; rename it to dir"},
    };
    for (size_t i = 0; i < ARRAY_LEN(rows); i++) {
        if (str_has_item(str_of(rows[i].paths), str_of(path)))
            return rows[i].advice;
    }
    return NULL;
}

/* Names the keys of a map, unless they are too many to read. */
static void report_among_siblings(const char *map, const char *path, struct report *r)
{
    enum { LIST_MAX = 320 };
    struct buf rest;
    buf_init(&rest, LIST_MAX);
    bool fits = true;
    for (size_t i = 0; i < keys_count && fits; i++) {
        const struct keys_key *k = &keys_all[i];
        if (is_child_of(k->path, map) && !keys_is_legacy(k)) {
            fits = (rest.len > 0 ? buf_add(&rest, STR(", ")) : buf_addf(&rest, "; %s has ", map)) &&
                   buf_add(&rest, str_of(keys_last_name(k->path)));
        }
    }
    report_unknown_key(r, path, NULL, fits ? buf_cstr(&rest) : "");
    buf_finish(&rest);
}

static void report_unknown(const char *map, const char *path, struct str name, struct report *r)
{
    const struct keys_key *suggested = find_suggestion(map, name);
    const char *advice = find_advice(path);
    const bool is_beside_sites = *map == '\0' && r->origins != NULL;
    if (advice != NULL) {
        report_unknown_key(r, path, NULL, advice);
    } else if (suggested != NULL && (!is_beside_sites || keys_is_guard(suggested))) {
        const char *known = suggested->alias != NULL ? suggested->alias : suggested->path;
        report_unknown_key(r, path, is_child_of(known, map) ? keys_last_name(known) : known, "");
    } else if (*map == '\0') {
        key_names_report_stray(path, r);
    } else {
        report_among_siblings(map, path, r);
    }
}

static void check_map(const char *map, json_t *object, struct report *r)
{
    for (void *it = json_object_iter(object); it != NULL; it = json_object_iter_next(object, it)) {
        struct str name = {json_object_iter_key(it), json_object_iter_key_len(it)};
        char path[KEY_NAMES_PATH_SIZE];
        bool whole = key_names_join(path, map, name);
        if (*map == '\0' && str_eq(name, STR("$schema"))) /* for editors */
            continue;
        if (key_names_is_extension(name) || (whole && keys_find(str_of(path)) != NULL))
            continue;
        if (is_meant_to_encrypt(map, name, json_object_iter_value(it))) {
            report_unknown_key(r, path, "storage.encryption_key_file", "");
        } else {
            report_unknown(map, path, name, r);
        }
    }
}

static void check_users(const char *path, const json_t *users, struct report *r)
{
    size_t i = 0;
    json_t *user = NULL;
    json_array_foreach(users, i, user)
    {
        json_each_member (key, value, user) {
            char of_user[KEY_NAMES_PATH_SIZE];
            char whole[KEY_NAMES_PATH_SIZE];
            if (strcmp(key, "username") == 0 || strcmp(key, "password") == 0)
                continue;
            (void)snprintf(of_user, sizeof(of_user), "%s[%zu]", path, i);
            (void)key_names_join(whole, of_user, str_of(key));
            report_unknown_key(r, whole, NULL, "; a user has username and password");
        }
    }
}

void key_names_normalize(json_t *tree, struct report *r)
{
    for (size_t i = 0; i < keys_count; i++) {
        const char *path = keys_all[i].path;
        key_names_normalize_one(keys_map_of(tree, path), path, r);
        if (keys_all[i].alias != NULL)
            rename_alias(keys_map_of(tree, path), &keys_all[i], r);
    }
    check_map("", tree, r);
    for (size_t i = 0; i < keys_count; i++) {
        const struct keys_key *k = &keys_all[i];
        json_t *value = json_object_get(keys_map_of(tree, k->path), keys_last_name(k->path));
        if (k->type == KEYS_MAP)
            check_map(k->path, value, r);
        else if (k->type == KEYS_USERS)
            check_users(k->path, value, r);
    }
}
