#include "config/file/load/top_level.h"

#include <errno.h>
#include <inttypes.h>
#include <limits.h>
#include <stdio.h>
#include <string.h>
#include <sys/stat.h>
#include <unistd.h>

#include "config/file/keys/key_names.h"
#include "config/file/resources.h"
#include "config/model/fields/checks.h"
#include "config/model/fields/scalar.h"
#include "config/model/suggestion.h"
#include "core/base/file.h"
#include "core/base/log.h"
#include "core/base/private_file.h"
#include "core/codec/json/json_access.h"

/* Holds "applied", or "ignored" and the hash of the configuration file. */
#define MARKER_NAME "top-level-resources"

enum { MARKER_SIZE = 32 };

static bool is_named(const char *key, const char *name)
{
    return str_eq_nocase(str_of(key), str_of(name));
}

static bool is_list(const char *key)
{
    const char *similar = resources_similar_list(str_of(key));
    return similar != NULL && is_named(key, similar);
}

void top_level_check_values(json_t *tree, struct report *r)
{
    json_each_member (key, value, tree) {
        if (!json_is_null(value) || (!is_list(key) && !is_named(key, "sites")))
            continue;
        report_warning(r, key,
                       "has no value, as in a half-saved file, and counts as empty; write \"%s: "
                       "%s\" if you mean that",
                       key, is_list(key) ? "[]" : "{}");
    }
}

void top_level_take(struct top_level *t, json_t *tree)
{
    const char *key = NULL;
    json_t *value = NULL;
    void *next = NULL;
    *t = (struct top_level){.taken = json_object()};
    json_object_foreach_safe(tree, next, key, value)
    {
        if (is_list(key) || is_named(key, "set") || is_named(key, "exact")) {
            json_put_shared(t->taken, key, value);
            (void)json_object_del(tree, key);
        }
    }
}

static void read_options(struct top_level *t, struct report *r)
{
    struct err e = {0};
    key_names_normalize_one(t->taken, "set", r);
    key_names_normalize_one(t->taken, "exact", r);
    json_t *set = json_object_get(t->taken, "set");
    const json_t *exact = json_object_get(t->taken, "exact");
    if (json_string_length(set) > 0 && checks_name(json_text_str(set), &e) != ERR_OK)
        report_problem(r, "set", "%s", e.msg);
    else if (json_is_string(set))
        t->set = json_incref(set);
    else if (set != NULL && !json_is_null(set))
        report_problem(r, "set", "expected a name, got %s", scalar_type_name(set));
    if (exact != NULL && !json_is_null(exact) && !scalar_bool(exact, true, &t->exact))
        report_problem(r, "exact", "expected true or false, got %s", scalar_type_name(exact));
}

static const char *similar_key(const char *key)
{
    struct suggestion s;
    suggestion_init(&s, str_of(key));
    suggestion_offer(&s, "sites");
    return s.best != NULL ? s.best : resources_similar_list(str_of(key));
}

void top_level_read(struct top_level *t, json_t *tree, struct report *r)
{
    const char *key = NULL;
    json_t *value = NULL;
    void *next = NULL;
    read_options(t, r);
    json_object_foreach(t->taken, key, value)
    {
        if (is_list(key) && t->lists == NULL)
            t->lists = json_object();
        if (is_list(key))
            json_put_shared(t->lists, key, value);
    }
    resources_normalize_names(t->lists, r);
    json_object_foreach_safe(tree, next, key, value)
    {
        const char *similar = similar_key(key);
        if (similar != NULL && (t->lists != NULL || r->strict) && !key_names_is_setting(key)) {
            report_unknown_key(r, key, similar, "");
            (void)json_object_del(tree, key);
        }
    }
}

void top_level_finish(struct top_level *t)
{
    json_decref(t->lists);
    json_decref(t->set);
    json_decref(t->taken);
}

/* --- stores of earlier releases --- */

static bool file_has(const char *path, const char *marker)
{
    struct buf text;
    struct err e = {0};
    buf_init(&text, MARKER_SIZE);
    const bool has = file_read(path, &text, &e) == ERR_OK && str_eq(buf_str(&text), str_of(marker));
    buf_finish(&text);
    return has;
}

/* Returns true if the store exists, and has no marker or this one. */
static bool is_unchanged_since_upgrade(const struct config *c, const char *marker)
{
    char path[PATH_MAX];
    struct stat st;
    if (c->storage != CONFIG_STORAGE_FILE || !file_join(path, c->storage_dir, "data.mdb") ||
        stat(path, &st) != 0 || st.st_size == 0 || !file_join(path, c->storage_dir, MARKER_NAME))
        return false;
    return access(path, F_OK) != 0 ? errno == ENOENT : file_has(path, marker);
}

static const char *first_list(json_t *taken)
{
    json_each_member (name, value, taken) {
        if (is_list(name))
            return name;
    }
    return NULL;
}

bool top_level_is_ignored(const struct top_level *t, struct str text, struct config *c,
                          struct report *r)
{
    char marker[MARKER_SIZE];
    const char *list = first_list(t->taken);
    (void)snprintf(marker, sizeof(marker), "ignored %016" PRIx64 "\n", str_hash(text));
    if (list == NULL || !is_unchanged_since_upgrade(c, marker))
        return false;
    report_warning(r, list,
                   "the resources at the top level are ignored, as by the release that wrote this "
                   "store; any change to the file applies them");
    json_put(c->top_level, "ignored", json_string(marker));
    return true;
}

void top_level_write_marker(const struct config *c, const char *dir)
{
    char path[PATH_MAX];
    char why[128];
    const char *ignored = json_get_string(c->top_level, "ignored");
    const char *marker = ignored != NULL ? ignored : "applied\n";
    if (c->storage != CONFIG_STORAGE_FILE || c->top_level == NULL ||
        !file_join(path, dir, MARKER_NAME) || file_has(path, marker))
        return;
    if (!private_file_write(path, str_of(marker)))
        log_warn("state", "cannot write %s: %s", path, strerror_r(errno, why, sizeof(why)));
}
