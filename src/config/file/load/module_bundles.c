/* The file maps the hash of a module's entry, which includes its source, to the members that
 * bundling changed, or to another hash with the same changes. A removed member is null. The key
 * "wrangler" has the translation. */
#include "config/file/load/module_bundles.h"

#include <errno.h>
#include <fcntl.h>
#include <limits.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <sys/file.h>
#include <sys/mman.h>
#include <sys/stat.h>
#include <unistd.h>

#include "core/base/file.h"
#include "core/base/mem.h"
#include "core/base/private_file.h"
#include "core/codec/json/json_access.h"
#include "core/codec/json/json_hash.h"

enum { TEXT_MAX = 256 * 1024 * 1024 };

/* Internal: the path of the private bundles of "dgate check" or "dgate dev". */
#define PRIVATE_VARIABLE "DGATE_PRIVATE_BUNDLES"

static int private_fd = -1;
static bool is_ignoring;

struct location {
    char folder[PATH_MAX];
    char file[PATH_MAX];
};

static bool locate(const char *path, struct location *ret)
{
    const char *private = getenv(PRIVATE_VARIABLE);
    ret->folder[0] = '\0';
    if (private != NULL)
        return snprintf(ret->file, PATH_MAX, "%s", private) < PATH_MAX;
    const char *slash = strrchr(path, '/');
    const char *name = slash != NULL ? slash + 1 : path;
    const int len = (int)(name - path);
    const int n = snprintf(ret->file, PATH_MAX, "%.*s.dgate/%s.bundles.json", len, path, name);
    (void)snprintf(ret->folder, PATH_MAX, "%.*s.dgate", len, path);
    return n > 0 && n < PATH_MAX;
}

static bool write_private(const json_t *bundles)
{
    return ftruncate(private_fd, 0) == 0 && lseek(private_fd, 0, SEEK_SET) == 0 &&
           json_dumpfd(bundles, private_fd, JSON_COMPACT) == 0;
}

bool module_bundles_make_private(void)
{
    char path[64];
    private_fd = memfd_create("bundles", MFD_CLOEXEC);
    (void)snprintf(path, sizeof(path), "/proc/%d/fd/%d", (int)getpid(), private_fd);
    return private_fd >= 0 && write(private_fd, "{}", 2) == 2 &&
           setenv(PRIVATE_VARIABLE, path, 1) == 0;
}

static json_t *changes_of(json_t *before, json_t *after)
{
    json_t *changes = json_object();
    json_each_member (key, value, before) {
        if (json_object_get(after, key) == NULL)
            json_put(changes, key, json_null());
    }
    json_each_member (key, value, after) {
        if (!json_equal(value, json_object_get(before, key)))
            json_put_shared(changes, key, value);
    }
    return changes;
}

static json_t *read_saved(const struct location *at, struct err *e)
{
    struct buf text;
    buf_init(&text, TEXT_MAX);
    json_t *saved =
        file_read(at->file, &text, e) == ERR_OK ? json_text_parse(buf_str(&text), e) : NULL;
    buf_finish(&text);
    return saved;
}

/* An unchanged file is not written, so that a reload works in a read-only folder. */
static bool is_saved(const struct location *at, const json_t *bundles)
{
    struct err e = {0};
    json_t *saved = read_saved(at, &e);
    const bool is_equal = json_equal(saved, bundles) != 0;
    json_decref(saved);
    return is_equal;
}

/* The server may run as another user, so the file gets the permissions of the configuration. */
static bool write_file(const char *path, const struct location *at, const json_t *bundles)
{
    struct buf text;
    struct stat st;
    buf_init(&text, TEXT_MAX);
    errno = EFBIG;
    const bool ok = json_text_write(&text, bundles) && stat(path, &st) == 0 &&
                    (mkdir(at->folder, 0755) == 0 || errno == EEXIST) &&
                    private_file_write(at->file, buf_str(&text)) &&
                    chmod(at->file, st.st_mode & 0666) == 0;
    if (ok)
        (void)!chown(at->file, st.st_uid, st.st_gid);
    buf_finish(&text);
    return ok;
}

static bool write_shared(const char *path, const struct location *at, const json_t *bundles)
{
    return json_object_size(bundles) > 0 ? is_saved(at, bundles) || write_file(path, at, bundles)
                                         : access(at->file, F_OK) != 0 || unlink(at->file) == 0;
}

/* Returns a new value for the file: the changes, or the hash of an entry that has them. */
static json_t *value_of(json_t *bundles, json_t *changes)
{
    json_each_member (hash, known, bundles) {
        if (json_equal(known, changes) != 0)
            return json_string(hash);
    }
    return json_incref(changes);
}

enum err_code module_bundles_save(const char *path, const json_t *before, const json_t *after,
                                  json_t *translation, struct err *e)
{
    struct location at;
    if (!locate(path, &at))
        return err_set(e, ERR_INVALID, "%s: the path is too long", path);
    json_t *bundles = json_pack("{s:O*}", "wrangler", translation);
    for (size_t i = 0; i < json_array_size(before); i++) {
        char hash[JSON_HASH_SIZE];
        json_t *changes = changes_of(json_array_get(before, i), json_array_get(after, i));
        json_hash_value(json_array_get(before, i), hash);
        if (json_object_size(changes) > 0 && json_object_get(bundles, hash) == NULL)
            json_put(bundles, hash, value_of(bundles, changes));
        json_decref(changes);
    }
    const bool ok = private_fd >= 0 ? write_private(bundles) : write_shared(path, &at, bundles);
    const enum err_code rc =
        ok ? ERR_OK : err_set(e, ERR_IO, "cannot write %s: %s", at.file, strerror(errno));
    json_decref(bundles);
    return rc;
}

json_t *module_bundles_translation(const char *path)
{
    struct location at;
    struct err e = {0};
    json_t *saved = locate(path, &at) ? read_saved(&at, &e) : NULL;
    json_t *translation = json_incref(json_object_get(saved, "wrangler"));
    json_decref(saved);
    return translation;
}

struct module_bundles_snapshot {
    const char *path; /* borrowed; NULL: there is nothing to restore */
    struct location at;
    int lock; /* the folder; -1: it does not exist */
    json_t *bundles;
};

struct module_bundles_snapshot *module_bundles_snapshot_create(const char *path)
{
    struct err e = {0};
    struct module_bundles_snapshot *s = mem_alloc(sizeof(*s));
    *s = (struct module_bundles_snapshot){.lock = -1};
    if (path == NULL || !locate(path, &s->at))
        return s;
    s->lock = open(s->at.folder, O_RDONLY | O_DIRECTORY | O_CLOEXEC);
    if (s->lock >= 0)
        (void)flock(s->lock, LOCK_EX);
    s->bundles = read_saved(&s->at, &e);
    if (s->bundles != NULL || access(s->at.file, F_OK) != 0)
        s->path = path;
    return s;
}

void module_bundles_snapshot_destroy(struct module_bundles_snapshot *s)
{
    if (s->lock >= 0)
        (void)close(s->lock);
    json_decref(s->bundles);
    free(s);
}

enum err_code module_bundles_snapshot_restore(const struct module_bundles_snapshot *s,
                                              struct err *e)
{
    if (s->path == NULL || write_shared(s->path, &s->at, s->bundles))
        return ERR_OK;
    return err_set(e, ERR_IO, "cannot restore %s: %s", s->at.file, strerror(errno));
}

static void apply_changes(json_t *module, json_t *changes)
{
    json_each_member (key, value, changes) {
        if (json_is_null(value))
            (void)json_object_del(module, key);
        else
            json_put_shared(module, key, value);
    }
}

void module_bundles_ignore(bool ignores)
{
    is_ignoring = ignores;
}

void module_bundles_use(const char *path, json_t *modules, struct report *r)
{
    struct location at;
    struct err e = {0};
    if (is_ignoring || json_array_size(modules) == 0 || !locate(path, &at) ||
        access(at.file, F_OK) != 0)
        return;
    json_t *bundles = read_saved(&at, &e);
    if (bundles == NULL)
        report_warning(r, "", "cannot read the bundled modules in %s: %s", at.file, e.msg);
    json_each (item, modules) {
        char hash[JSON_HASH_SIZE];
        json_hash_value(item, hash);
        const char *same = json_get_string(bundles, hash);
        apply_changes(item, json_object_get(bundles, same != NULL ? same : hash));
    }
    json_decref(bundles);
}
