/* The index is {"NAMESPACE/FILE": {"namespace": name, "set": name, "hash": of the text}}. */
#include "programs/cli/apply/export_index.h"

#include <errno.h>
#include <stdio.h>
#include <string.h>
#include <unistd.h>

#include "core/base/file.h"
#include "core/codec/json/json_access.h"
#include "core/codec/json/json_hash.h"
#include "programs/cli/term/diag.h"

#define INDEX ".dgate-export"

enum { TEXT_MAX = 256 * 1024 * 1024 };

static json_t *hash_of(struct str text)
{
    char hash[JSON_HASH_SIZE];
    json_hash_values(text, NULL, 0, hash);
    return json_string(hash);
}

void export_index_add(const struct export_index *x, const char *path, struct str ns,
                      struct str text)
{
    json_put(x->files, path + strlen(x->folder) + 1,
             json_pack("{s:o, s:s*, s:o}", "namespace", json_text_string(ns), "set", x->set, "hash",
                       hash_of(text)));
}

/* The index may come from a repository, so a name must not leave the folder. */
static bool is_export_name(const char *name)
{
    const char *slash = strchr(name, '/');
    return slash != NULL && slash != name && name[0] != '.' && slash[1] != '.' &&
           strchr(slash + 1, '/') == NULL;
}

static bool is_covered(const struct export_index *x, const json_t *entry)
{
    return (x->ns == NULL || str_eq(json_text_member(entry, "namespace"), str_of(x->ns))) &&
           (x->set == NULL || str_eq(json_text_member(entry, "set"), str_of(x->set)));
}

static bool fail(const char *verb, const char *path)
{
    char why[128];
    diag_error("cannot %s %s: %s", verb, path, strerror_r(errno, why, sizeof(why)));
    return false;
}

/* Returns false after reporting an error. */
static bool delete_file(const struct export_index *x, const char *name, json_t *entry)
{
    char path[PATH_MAX];
    struct err e = {0};
    struct buf text;
    if (!file_join(path, x->folder, name) || access(path, F_OK) != 0)
        return true;
    buf_init(&text, TEXT_MAX);
    json_auto_t *hash = file_read(path, &text, &e) == ERR_OK ? hash_of(buf_str(&text)) : NULL;
    buf_finish(&text);
    if (!json_equal(hash, json_object_get(entry, "hash"))) {
        diag_note("warning: %s has no resource, but stays because it was edited", path);
    } else if (unlink(path) == 0) {
        diag_note("deleted %s, which has no resource", path);
        path[strlen(path) - strlen(name) + strcspn(name, "/")] = '\0';
        (void)rmdir(path); /* if it is empty */
        return true;
    } else {
        return fail("delete", path);
    }
    json_put_shared(x->files, name, entry);
    return true;
}

static json_t *read_index(const char *path)
{
    struct err e = {0};
    struct buf text;
    buf_init(&text, TEXT_MAX);
    json_t *index =
        file_read(path, &text, &e) == ERR_OK ? json_text_parse(buf_str(&text), &e) : NULL;
    buf_finish(&text);
    if (!json_is_object(index) && access(path, F_OK) == 0)
        diag_note("warning: %s is damaged, so the files of deleted resources stay", path);
    return index;
}

enum exit_status export_index_save(const struct export_index *x)
{
    char path[PATH_MAX];
    bool ok = file_join(path, x->folder, INDEX) || fail("write", x->folder);
    json_auto_t *earlier = ok ? read_index(path) : NULL;
    if (ok && earlier == NULL && json_object_size(x->files) == 0)
        return EXIT_STATUS_OK; /* the folder may not exist */
    json_each_member (name, entry, earlier) {
        if (json_object_get(x->files, name) != NULL || !is_export_name(name))
            continue;
        if (is_covered(x, entry))
            ok = ok && delete_file(x, name, entry);
        else
            json_put_shared(x->files, name, entry);
    }
    ok = ok && (json_dump_file(x->files, path, JSON_INDENT(2) | JSON_SORT_KEYS) == 0 ||
                fail("write", path));
    return ok ? EXIT_STATUS_OK : EXIT_STATUS_FAILED;
}
