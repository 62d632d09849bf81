#include "programs/cli/import/openapi/openapi_file.h"

#include <limits.h>
#include <stdlib.h>
#include <sys/stat.h>

#include "core/base/buf.h"
#include "core/base/file.h"
#include "core/base/mem.h"
#include "core/base/utf8.h"
#include "core/codec/json/json.h"
#include "core/codec/url.h"
#include "programs/cli/term/value_file.h"

enum { REF_MAX = 2048, CHAIN_MAX = 32, SHOWN_MAX = 160, TOTAL_MAX = 256 * 1024 * 1024 };

struct openapi_file {
    json_t *documents; /* by real path: [value], or the error as a string */
    char *root;        /* the specification's key in documents */
    char *folder;      /* its real folder, with a final "/"; NULL: none */
    size_t size;
};

static void add_document(struct openapi_file *f, const char *path, json_t *value)
{
    (void)json_object_set_new_nocheck(f->documents, path, json_pack("[O]", value));
    f->size += json_dumpb(value, NULL, 0, JSON_COMPACT | JSON_ENCODE_ANY);
}

static bool is_regular(const char *path)
{
    struct stat s;
    return stat(path, &s) == 0 && S_ISREG(s.st_mode);
}

/* The folder is that of the path as given, so a link to the specification does not widen it. */
struct openapi_file *openapi_file_create(json_t *root, const char *path)
{
    struct openapi_file *f = mem_alloc(sizeof(*f));
    char real[PATH_MAX];
    struct buf text;
    char *given = path != NULL && is_regular(path) ? file_directory(path) : NULL;
    buf_init(&text, (size_t)2 * PATH_MAX);
    if (given != NULL && realpath(*given != '\0' ? given : ".", real) != NULL &&
        buf_addf(&text, "%s%s", real, real[1] != '\0' ? "/" : "")) {
        const char *slash = strrchr(path, '/');
        f->folder = mem_strdup(buf_cstr(&text));
        (void)!buf_add(&text, str_of(slash != NULL ? slash + 1 : path));
    }
    f->root = buf_take(&text, NULL);
    f->documents = json_object();
    add_document(f, f->root, root);
    free(given);
    return f;
}

void openapi_file_destroy(struct openapi_file *f)
{
    if (f == NULL)
        return;
    json_decref(f->documents);
    free(f->root);
    free(f->folder);
    free(f);
}

static struct openapi_node document_at(const struct openapi_file *f, const char *path,
                                       struct err *e)
{
    void *at = json_object_iter_at(f->documents, path);
    const json_t *entry = json_object_iter_value(at);
    if (json_is_string(entry))
        (void)err_set(e, ERR_INVALID, "%s", json_string_value(entry));
    return (struct openapi_node){json_array_get(entry, 0), json_object_iter_key(at)};
}

struct openapi_node openapi_file_root(const struct openapi_file *f)
{
    return document_at(f, f->root, NULL);
}

size_t openapi_file_size(const struct openapi_file *f)
{
    return f->size;
}

/* --- other files --- */

static void load(struct openapi_file *f, const char *path)
{
    struct err e = {0};
    json_t *value = NULL;
    if (f->size > TOTAL_MAX)
        (void)err_set(&e, ERR_TOO_LARGE, "the files have more than %d bytes", TOTAL_MAX);
    else
        value = value_file_read(path, &e);
    if (value != NULL)
        add_document(f, path, value);
    else
        (void)json_object_set_new_nocheck(f->documents, path, json_text_string(str_of(e.msg)));
    json_decref(value);
}

/* Appends name to a folder that ends with "/", without "." and ".." segments. */
static bool add_segments(struct buf *path, struct str name)
{
    while (name.len > 0) {
        const size_t slash = str_index(name, '/', 0);
        const struct str segment = str_slice(name, 0, slash < name.len ? slash + 1 : slash);
        name = str_skip(name, segment.len);
        if (str_eq(segment, STR("../")) || str_eq(segment, STR(".."))) {
            path->len -= path->len > 1 ? 1 : 0;
            while (!str_ends(buf_str(path), STR("/")))
                path->len--;
        } else if (!str_eq(segment, STR("./")) && !str_eq(segment, STR("/")) &&
                   !buf_add(path, segment)) {
            return false;
        }
    }
    return true;
}

/* Returns why name is not a file in the folder, or NULL after writing its real path. The first
 * check looks at no file, so a specification cannot learn what exists outside. */
static const char *locate(const struct openapi_file *f, const char *from, struct str name,
                          char real[PATH_MAX])
{
    static const char outside[] = "it is outside the specification's folder";
    if (str_index(name, ':', 0) < str_index(name, '/', 0) || str_starts(name, STR("//")))
        return "URLs are not fetched; save the file in the specification's folder";
    if (f->folder == NULL || from == NULL)
        return "a specification from a pipe cannot refer to other files";
    if (str_starts(name, STR("/")) || str_has_control(name))
        return outside;
    struct buf path;
    const char *why = NULL;
    buf_init(&path, PATH_MAX - 1);
    if (!buf_add(&path, (struct str){from, (size_t)(strrchr(from, '/') + 1 - from)}) ||
        !add_segments(&path, name) || !str_starts(buf_str(&path), str_of(f->folder)))
        why = outside;
    else if (str_eq(buf_str(&path), str_of(f->root)))
        memcpy(real, f->root, path.len + 1);
    else if (realpath(buf_cstr(&path), real) == NULL || !is_regular(real))
        why = "there is no such file";
    else if (!str_starts(str_of(real), str_of(f->folder)))
        why = "it is a link to a file outside the specification's folder";
    buf_finish(&path);
    return why;
}

static struct openapi_node open_document(struct openapi_file *f, const char *from,
                                         struct str encoded, struct err *e)
{
    char real[PATH_MAX];
    struct buf name;
    if (encoded.len == 0)
        return document_at(f, from, e);
    buf_init(&name, REF_MAX);
    (void)!url_decode(&name, encoded, false);
    const char *why = locate(f, from, buf_str(&name), real);
    buf_finish(&name);
    if (why != NULL) {
        (void)err_set(e, ERR_INVALID, "%s", why);
        return (struct openapi_node){0};
    }
    if (json_object_get(f->documents, real) == NULL)
        load(f, real);
    return document_at(f, real, e);
}

/* --- JSON Pointer (RFC 6901) --- */

static json_t *child_of(json_t *parent, struct str token)
{
    char key[REF_MAX];
    size_t n = 0;
    uint64_t index = 0;
    if (json_is_array(parent))
        return str_to_u64(token, INT32_MAX, &index) ? json_array_get(parent, index) : NULL;
    for (size_t i = 0; i < token.len; i++) {
        const struct str rest = str_skip(token, i);
        const bool is_slash = str_starts(rest, STR("~1"));
        key[n++] = token.p[i];
        if (is_slash)
            key[n - 1] = '/';
        i += is_slash || str_starts(rest, STR("~0"));
    }
    return json_object_getn(parent, key, n);
}

static struct openapi_node follow(struct openapi_file *f, const char *from, struct str ref,
                                  int *hops, struct err *e);

/* A specification in several files has references on the way, as in "components: {$ref: ...}". */
/* NOLINTNEXTLINE(misc-no-recursion): hops limits it */
static struct openapi_node descend(struct openapi_file *f, struct openapi_node node,
                                   struct str pointer, int *hops, struct err *e)
{
    while (node.json != NULL && pointer.len > 0) {
        const size_t end = str_index(pointer, '/', 1);
        json_t *child = child_of(node.json, str_slice(pointer, 1, end));
        const json_t *ref = json_object_get(node.json, "$ref");
        if (child == NULL && json_is_string(ref)) {
            node = follow(f, node.file, json_text_str(ref), hops, e);
            continue;
        }
        if (child == NULL)
            (void)err_set(e, ERR_INVALID, "there is no such value");
        node.json = child;
        pointer = str_skip(pointer, end);
    }
    return node;
}

/* NOLINTNEXTLINE(misc-no-recursion): hops limits it */
static struct openapi_node follow(struct openapi_file *f, const char *from, struct str ref,
                                  int *hops, struct err *e)
{
    const size_t hash = str_index(ref, '#', 0);
    const struct str fragment = str_skip(ref, hash < ref.len ? hash + 1 : hash);
    struct openapi_node node = {0};
    struct buf pointer;
    buf_init(&pointer, REF_MAX);
    if (++*hops > CHAIN_MAX)
        (void)err_set(e, ERR_INVALID, "the references form a cycle");
    else if (ref.len > REF_MAX || !url_decode(&pointer, fragment, false))
        (void)err_set(e, ERR_INVALID, "it has more than %d bytes", REF_MAX);
    else if (pointer.len > 0 && !str_starts(buf_str(&pointer), STR("/")))
        (void)err_set(e, ERR_INVALID, "anchors are not supported; use a path that begins with #/");
    else
        node = open_document(f, from, str_slice(ref, 0, hash), e);
    node = descend(f, node, buf_str(&pointer), hops, e);
    buf_finish(&pointer);
    return node;
}

static struct openapi_node explain(struct openapi_node node, struct str ref, struct err *e)
{
    if (node.json == NULL && e != NULL)
        err_context(e, "$ref %.*s is not followed", STR_ARG(utf8_cut(ref, SHOWN_MAX)));
    return node;
}

struct openapi_node openapi_file_follow(struct openapi_file *f, const char *from, struct str ref,
                                        struct err *e)
{
    int hops = 0;
    return explain(follow(f, from, ref, &hops, e), ref, e);
}

struct openapi_node openapi_file_resolve(struct openapi_file *f, struct openapi_node node,
                                         struct err *e)
{
    int hops = 0;
    while (json_is_string(json_object_get(node.json, "$ref"))) {
        const struct str ref = json_text_member(node.json, "$ref");
        node = explain(follow(f, node.file, ref, &hops, e), ref, e);
    }
    return node;
}
