#include "control/file_sync/init_folders.h"

#include <inttypes.h>
#include <stdio.h>

#include "config/file/reload/reloadable.h"
#include "config/model/directories.h"
#include "control/file_sync/init_node.h"
#include "core/base/log.h"
#include "core/codec/json/json.h"

enum { DIGITS = 8 };

static struct str namespace_of(const char *entry)
{
    return (struct str){entry, strcspn(entry, ":")};
}

static const char *hash_of(struct str ns, struct str path, char out[DIGITS + 1])
{
    (void)snprintf(out, DIGITS + 1, "%08" PRIx32, (uint32_t)(str_hash(ns) ^ str_hash(path)));
    return out;
}

json_t *init_folders_record(const struct config *c)
{
    char hash[DIGITS + 1];
    struct buf text;
    buf_init(&text, SIZE_MAX / 4);
    for (size_t i = 0; i < c->proxy.static_dirs.n; i++) {
        const char *entry = c->proxy.static_dirs.v[i];
        (void)!buf_add(&text, str_of(hash_of(namespace_of(entry), directories_path(entry), hash)));
    }
    json_t *value = json_string(buf_cstr(&text));
    buf_finish(&text);
    return value;
}

static bool allows(const json_t *hashes, const char *entry)
{
    char hash[DIGITS + 1];
    for (struct str path = directories_path(entry); str_starts(path, STR("/"));
         path.len = str_after_last(path, '/') - 1) {
        if (json_object_get(hashes, hash_of(namespace_of(entry), path, hash)) != NULL ||
            json_object_get(hashes, hash_of(STR("*"), path, hash)) != NULL)
            return true;
    }
    return false;
}

struct check {
    const struct model_strings *folders;
    const json_t *nodes;
};

static void check_node(void *user, struct str name, json_t *record, uint64_t revision)
{
    const struct check *c = user;
    const json_t *recorded = json_object_get(record, "folders"); /* earlier releases have none */
    const char *first = NULL;
    size_t missing = 0;
    (void)revision;
    if (recorded == NULL || json_object_getn(c->nodes, name.p, name.len) == NULL)
        return;
    json_t *hashes = json_object();
    for (struct str s = json_text_str(recorded); s.len >= DIGITS; s = str_skip(s, DIGITS))
        (void)json_object_setn_new(hashes, s.p, DIGITS, json_true());
    for (size_t i = 0; i < c->folders->n; i++) {
        if (!allows(hashes, c->folders->v[i]) && missing++ == 0)
            first = c->folders->v[i];
    }
    json_decref(hashes);
    if (first != NULL) {
        log_warn("cluster",
                 "node %.*s cannot serve %.*s%s yet, and responds 503 there: reload it with this "
                 "file",
                 STR_ARG(name), STR_ARG(directories_path(first)),
                 missing > 1 ? " and other folders" : "");
    }
}

void init_folders_warn(const struct config *c, struct store *store, const json_t *nodes)
{
    struct store_read *read = NULL;
    if (c->proxy.static_dirs.n == 0 || reloadable_is_given(c, "proxy.static_dirs") ||
        store_read_begin(store, &read, NULL) != ERR_OK)
        return;
    init_node_each(read, check_node, &(struct check){&c->proxy.static_dirs, nodes});
    store_read_close(read);
}
