#include "proxy/policies/static/static_file.h"

#include <errno.h>
#include <fcntl.h>
#include <inttypes.h>
#include <limits.h>
#include <stdio.h>
#include <stdlib.h>
#include <sys/sysmacros.h>
#include <sys/uio.h>
#include <time.h>
#include <unistd.h>

#include "config/model/directories.h"
#include "core/base/container.h"
#include "core/base/hash.h"
#include "core/base/mem.h"
#include "core/base/now.h"
#include "core/base/time_units.h"
#include "core/codec/crc64.h"
#include "proxy/policies/static/static_types.h"

enum {
    DIRECTORY_FLAGS = O_PATH | O_DIRECTORY | O_NOFOLLOW | O_CLOEXEC,
    FILE_FLAGS = O_RDONLY | O_NOFOLLOW | O_NONBLOCK | O_NOCTTY | O_CLOEXEC,
    YEAR_1986_S = 504921600,
    TAIL_BYTES = 4096,
    SPAN_STEP = 32 * 1024,
    DAY_S = 86400,
    REREAD_S = 60, /* a write through mmap() may leave the ctime as it is */
};

const struct static_file_encoding static_file_known_encodings[STATIC_FILE_ENCODINGS_MAX] = {
    {"br", ".br"},
    {"zstd", ".zst"},
    {"gzip", ".gz"},
};

/* An open file or directory. The functions that produce one return 0 or an errno value, where EXDEV
 * stands for a path that leads outside. */
struct node {
    int fd; /* -1 in a probe: a lookup that only compares, and so may race with a change */
    struct stat st;
    char path[PATH_MAX]; /* absolute, without symlinks */
};

static bool join(char out[PATH_MAX], const char *dir, const char *name, const char *suffix)
{
    const bool needs_slash = dir[0] != '\0' && name[0] != '\0' && !str_ends(str_of(dir), STR("/"));
    const int n = snprintf(out, PATH_MAX, "%s%s%s%s", dir, needs_slash ? "/" : "", name, suffix);
    return n >= 0 && n < PATH_MAX;
}

static void close_node(const struct node *n)
{
    if (n->fd >= 0)
        (void)close(n->fd);
}

static bool may_serve(const struct static_file_site *site, const struct stat *st)
{
    return (S_ISREG(st->st_mode) || S_ISDIR(st->st_mode)) && !static_private_has(site->private, st);
}

/* Sets n->st as far as a probe needs it. ELOOP: n->path is a symlink. */
static int probe(const struct static_file_site *site, struct node *n, int flags)
{
    struct statx st;
    n->fd = -1;
    if (statx(AT_FDCWD, n->path, AT_SYMLINK_NOFOLLOW | flags, STATX_BASIC_STATS, &st) != 0)
        return errno;
    n->st = (struct stat){
        .st_dev = makedev(st.stx_dev_major, st.stx_dev_minor),
        .st_ino = st.stx_ino,
        .st_mode = st.stx_mode,
        .st_size = (off_t)st.stx_size,
        .st_ctim = {st.stx_ctime.tv_sec, st.stx_ctime.tv_nsec},
    };
    if (S_ISLNK(n->st.st_mode))
        return ELOOP;
    return may_serve(site, &n->st) ? 0 : ENOENT;
}

/* Probes each segment in the last len bytes of n->path. For the last one it asks the server of a
 * network file system, as open() does. */
static int probe_segments(const struct static_file_site *site, struct node *n, size_t len)
{
    char *rest = n->path + strlen(n->path) - len;
    for (char *slash = strchr(rest, '/'); slash != NULL; slash = strchr(slash + 1, '/')) {
        *slash = '\0';
        const int error = probe(site, n, 0);
        *slash = '/';
        if (error != 0)
            return error;
    }
    return probe(site, n, AT_STATX_FORCE_SYNC);
}

/* Completes the opening of n->fd. Closes it after an error. */
static int admit(const struct static_file_site *site, struct node *n)
{
    if (n->fd < 0)
        return errno;
    int error = fstat(n->fd, &n->st) != 0 ? errno : 0;
    if (error == 0 && !may_serve(site, &n->st))
        error = ENOENT;
    if (error != 0)
        (void)close(n->fd);
    return error;
}

/* Looks before it opens, because opening a device may have effects. ELOOP: name is a symlink. */
static int open_segment(const struct static_file_site *site, int dir, const char *name,
                        struct node *ret)
{
    if (fstatat(dir, name, &ret->st, AT_SYMLINK_NOFOLLOW) != 0)
        return errno;
    if (S_ISLNK(ret->st.st_mode))
        return ELOOP;
    if (!S_ISREG(ret->st.st_mode) && !S_ISDIR(ret->st.st_mode))
        return ENOENT;
    ret->fd = openat(dir, name, S_ISDIR(ret->st.st_mode) ? DIRECTORY_FLAGS : FILE_FLAGS);
    return admit(site, ret);
}

/* Opens rest, the end of ret->path, without following symlinks. */
static int walk(const struct static_file_site *site, const struct node *base, struct str rest,
                struct node *ret)
{
    int dir = base->fd;
    if (dir < 0)
        return probe_segments(site, ret, rest.len);
    do {
        char name[NAME_MAX + 1] = ".";
        const size_t end = str_index(rest, '/', 0);
        if (end > 0 && end <= NAME_MAX) {
            memcpy(name, rest.p, end);
            name[end] = '\0';
        }
        const int error = end > NAME_MAX ? ENAMETOOLONG : open_segment(site, dir, name, ret);
        if (dir != base->fd)
            (void)close(dir);
        if (error != 0)
            return error;
        dir = ret->fd;
        rest = str_skip(rest, end < rest.len ? end + 1 : end);
    } while (rest.len > 0);
    return 0;
}

/* Kubernetes mounts a volume as symlinks into a directory whose name starts with "..". */
static struct str without_volume_directory(struct str path)
{
    const size_t slash = str_index(path, '/', 0);
    return str_starts(path, STR("..")) ? str_skip(path, slash + (slash < path.len)) : path;
}

static bool is_hidden_target(struct str path)
{
    return directories_is_hidden(without_volume_directory(path));
}

/* Opens a path in base, following symlinks that stay in it. */
static int open_beneath(const struct static_file_site *site, const struct node *base,
                        const char *name, bool may_be_hidden, struct node *ret)
{
    char given[PATH_MAX];
    struct str rest;
    if (!join(ret->path, base->path, name, ""))
        return ENAMETOOLONG;
    const int error = walk(site, base, str_of(name), ret);
    if (error != ELOOP)
        return error;
    memcpy(given, ret->path, strlen(ret->path) + 1);
    if (realpath(given, ret->path) == NULL)
        return errno;
    if (!directories_contains(str_of(base->path), str_of(ret->path), &rest))
        return EXDEV;
    return !may_be_hidden && is_hidden_target(rest) ? ENOENT : walk(site, base, rest, ret);
}

static int open_allowed_directory(const struct static_file_site *site, bool is_probe,
                                  struct node *ret)
{
    if (strcmp(site->dir, site->scope) == 0)
        (void)join(ret->path, site->dir, "", "");
    else if (realpath(site->dir, ret->path) == NULL)
        return errno;
    if (!directories_contains(str_of(site->scope), str_of(ret->path), NULL))
        return EXDEV;
    if (is_probe)
        return probe(site, ret, 0);
    ret->fd = open(ret->path, DIRECTORY_FLAGS);
    return admit(site, ret);
}

/* The root may be a symlink into a hidden directory, as git-sync makes it. */
static int open_root(const struct static_file_site *site, bool is_probe, struct node *ret)
{
    struct node dir;
    if (site->root[0] == '\0')
        return open_allowed_directory(site, is_probe, ret);
    int error = open_allowed_directory(site, is_probe, &dir);
    if (error != 0)
        return error;
    error = open_beneath(site, &dir, site->root, true, ret);
    close_node(&dir);
    if (error != 0 || S_ISDIR(ret->st.st_mode))
        return error;
    close_node(ret);
    return ENOTDIR;
}

/* The state of one lookup. */
struct search {
    const struct static_file_site *site;
    struct node root;
    struct node found;
    char name[PATH_MAX]; /* of found, as requested, with the index file */
    const char *index;
    const char *extension;
    const struct static_file_encoding *encoding;
    char *variant_link_target; /* until describe() takes it */
    char *outside; /* PATH_MAX bytes for the last name that led out of the root; NULL in a probe */
};

/* Returns a copy of the name that n has below the root, or NULL if that is the given one. */
static char *link_target(const struct search *s, const struct node *n, const char *name)
{
    struct str rest = {0};
    (void)directories_contains(str_of(s->root.path), str_of(n->path), &rest);
    rest = without_volume_directory(rest);
    return rest.len == 0 || str_eq(rest, str_of(name)) ? NULL : mem_dup(rest.p, rest.len);
}

static bool is_missing(int error)
{
    return error == ENOENT || error == ENOTDIR || error == ELOOP || error == EXDEV ||
           error == ENAMETOOLONG;
}

size_t static_file_suffix_length(struct str name)
{
    for (size_t i = 0; i < STATIC_FILE_ENCODINGS_MAX; i++) {
        const struct str suffix = str_of(static_file_known_encodings[i].suffix);
        if (str_ends_nocase(name, suffix))
            return suffix.len;
    }
    return 0;
}

/* The source of a script may have passwords. So has a compressed copy of it. */
static bool is_hidden_script(const struct static_file_site *site, struct str path)
{
    path.len -= static_file_suffix_length(path);
    return (static_types_script(path) & ~site->published_scripts) != 0;
}

static int open_regular(const struct search *s, const char *name, struct node *ret)
{
    const int error = open_beneath(s->site, &s->root, name, false, ret);
    if (error == EXDEV && s->outside != NULL)
        (void)join(s->outside, "", name, "");
    if (error != 0)
        return error;
    const bool is_file = S_ISREG(ret->st.st_mode);
    if (is_file && !is_hidden_script(s->site, str_of(name)) &&
        !is_hidden_script(s->site, str_of(ret->path)))
        return 0;
    close_node(ret);
    return is_file ? ENOENT : EISDIR;
}

static int find_index(struct search *s, const char *dir)
{
    for (size_t i = 0; i < s->site->index_count; i++) {
        s->index = s->site->index[i];
        const int error =
            join(s->name, dir, s->index, "") ? open_regular(s, s->name, &s->found) : ENAMETOOLONG;
        if (!is_missing(error) && error != EISDIR)
            return error;
    }
    return ENOENT;
}

static int find_extended(struct search *s, const char *name)
{
    for (size_t i = 0; i < s->site->extension_count; i++) {
        const int n = snprintf(s->name, sizeof(s->name), "%s.%s", name, s->site->extensions[i]);
        const int error =
            n >= 0 && n < PATH_MAX ? open_regular(s, s->name, &s->found) : ENAMETOOLONG;
        if (!is_missing(error) && error != EISDIR) {
            s->extension = s->site->extensions[i];
            return error;
        }
    }
    return ENOENT;
}

/* blog.html precedes the directory blog, which site generators fill with the pages below it. */
static int find_file(struct search *s, const char *name)
{
    if (name[0] == '\0' || str_ends(str_of(name), STR("/")))
        return find_index(s, name);
    if (!join(s->name, "", name, ""))
        return ENAMETOOLONG;
    const int error = open_regular(s, name, &s->found);
    if (error != EISDIR && !is_missing(error))
        return error;
    const int extended = find_extended(s, name);
    return extended == ENOENT && error == EISDIR ? find_index(s, name) : extended;
}

/* Replaces the found file with its best precompressed variant, if there is one. */
static void prefer_variant(struct search *s, const struct static_file_encodings *encodings)
{
    for (size_t i = 0; i < STATIC_FILE_ENCODINGS_MAX && encodings->v[i] != NULL; i++) {
        char name[PATH_MAX];
        struct node variant;
        if (!join(name, "", s->name, encodings->v[i]->suffix) ||
            open_regular(s, name, &variant) != 0)
            continue;
        close_node(&s->found);
        s->found.fd = variant.fd;
        s->found.st = variant.st;
        s->encoding = encodings->v[i];
        s->variant_link_target = link_target(s, &variant, name);
        return;
    }
}

/* Reproducible builds give every file one time: 1970 (Nix, container images), 1980 (ZIP,
 * buildpacks), 1985 (npm), or the midnight of a chosen day (Bazel). */
static bool has_real_time(const struct stat *st)
{
    const struct timespec t = st->st_mtim;
    return t.tv_sec >= YEAR_1986_S && (t.tv_sec % DAY_S != 0 || t.tv_nsec != 0);
}

/* A hash of the content is the same on every node and after every deploy. A large file is not read
 * for that. */
static void set_etag(struct static_file *f, const struct stat *st)
{
    static const struct hash_key fixed_key = {.k0 = 1};
    const bool has_time = has_real_time(st);
    const uint64_t stamp[] = {
        (uint64_t)(has_time ? st->st_mtim.tv_sec : st->st_ctim.tv_sec),
        (uint64_t)(has_time ? st->st_mtim.tv_nsec : st->st_ctim.tv_nsec),
        has_time ? 0 : (uint64_t)st->st_ino,
    };
    const struct str bytes = f->fd < 0 ? (struct str){f->data, (size_t)f->size}
                                       : (struct str){(const char *)stamp, sizeof(stamp)};
    (void)snprintf(f->etag, sizeof(f->etag), "\"%016" PRIx64 "-%" PRIx64 "%s\"",
                   hash_keyed(&fixed_key, bytes), f->size,
                   f->encoding != NULL ? f->encoding->suffix : "");
}

/* The time must not be in the future (RFC 9110 section 8.8.2.1). */
static void set_last_modified(struct static_file *f, const struct stat *st)
{
    const time_t now = time(NULL);
    const time_t at = st->st_mtim.tv_sec < now ? st->st_mtim.tv_sec : now;
    struct tm tm;
    f->modified_s = at;
    if (has_real_time(st) && gmtime_r(&at, &tm) != NULL)
        (void)strftime(f->last_modified, sizeof(f->last_modified), "%a, %d %b %Y %H:%M:%S GMT",
                       &tm);
}

/* Stops at the end of the file. Returns the number of bytes, or -1 with errno set. */
static ssize_t read_at_most(int fd, uint64_t offset, char *out, size_t n)
{
    size_t done = 0;
    while (done < n) {
        const ssize_t got = pread(fd, out + done, n - done, (off_t)(offset + done));
        if (got == 0)
            break;
        if (got < 0 && errno != EINTR)
            return -1;
        done += got > 0 ? (size_t)got : 0;
    }
    return (ssize_t)done;
}

int static_file_read(int fd, uint64_t offset, char *out, size_t n)
{
    const ssize_t got = read_at_most(fd, offset, out, n);
    if (got < 0)
        return errno;
    return (size_t)got < n ? ENODATA : 0;
}

int static_file_extend(int fd, struct static_file_span *span, uint64_t n)
{
    char *buffer = mem_resize(NULL, SPAN_STEP, 1);
    int error = 0;
    while (n > 0) {
        const size_t step = n < SPAN_STEP ? (size_t)n : SPAN_STEP;
        error = static_file_read(fd, span->offset + span->length, buffer, step);
        if (error != 0)
            break;
        span->checksum = crc64_add(span->checksum, (struct str){buffer, step});
        span->length += step;
        n -= step;
    }
    free(buffer);
    return error;
}

size_t static_file_read_cached(int fd, uint64_t offset, char *out, size_t n)
{
    struct iovec iov = {.iov_len = n};
    iov.iov_base = out;
    const ssize_t got = preadv2(fd, &iov, 1, (off_t)offset, RWF_NOWAIT);
    return got > 0 ? (size_t)got : 0;
}

static bool is_same_time(struct statx_timestamp a, struct timespec b)
{
    return a.tv_sec == b.tv_sec && a.tv_nsec == b.tv_nsec;
}

/* Unlike fstat(), this does not ask the server of a network file system. */
bool static_file_is_unchanged(const struct static_file *f)
{
    struct statx st;
    return statx(f->fd, "", AT_EMPTY_PATH | AT_STATX_DONT_SYNC,
                 STATX_SIZE | STATX_CTIME | STATX_NLINK, &st) == 0 &&
           st.stx_nlink > 0 && st.stx_size == f->size && is_same_time(st.stx_ctime, f->changed);
}

/* "cp -p" can restore the mtime, so the ctime decides. But removing the last name changes that too. */
bool static_file_may_be_written(const struct static_file *f)
{
    struct statx st;
    if (statx(f->fd, "", AT_EMPTY_PATH | AT_STATX_DONT_SYNC, STATX_BASIC_STATS, &st) != 0)
        return true;
    return st.stx_size != f->size || !is_same_time(st.stx_mtime, f->modified) ||
           (st.stx_nlink > 0 && !is_same_time(st.stx_ctime, f->changed));
}

/* A read that overlaps a truncation may return zeros in place of the removed bytes. */
static bool is_truncated(const struct static_file *f, uint64_t end)
{
    struct statx st;
    return statx(f->fd, "", AT_EMPTY_PATH | AT_STATX_DONT_SYNC, STATX_SIZE, &st) == 0 &&
           st.stx_size < end;
}

static bool is_same_text(const char *a, const char *b)
{
    return a == NULL || b == NULL ? a == b : strcmp(a, b) == 0;
}

bool static_file_is_same(const struct static_file *earlier, const struct static_file *later)
{
    return earlier->is_settled && earlier->device == later->device &&
           earlier->inode == later->inode && earlier->size == later->size &&
           earlier->changed.tv_sec == later->changed.tv_sec &&
           earlier->changed.tv_nsec == later->changed.tv_nsec && earlier->index == later->index &&
           earlier->extension == later->extension && earlier->encoding == later->encoding &&
           is_same_text(earlier->link_target, later->link_target) &&
           is_same_text(earlier->variant_link_target, later->variant_link_target);
}

/* Returns s->found with space for data_size bytes, and takes its descriptor. */
static struct static_file *describe(const struct search *s, size_t data_size)
{
    const struct stat *st = &s->found.st;
    struct static_file *f = mem_alloc(sizeof(*f) + data_size);
    f->refs = 1;
    f->fd = s->found.fd;
    f->size = (uint64_t)st->st_size;
    f->changed = st->st_ctim;
    f->modified = st->st_mtim;
    f->is_settled = time(NULL) - st->st_ctim.tv_sec > 1;
    f->device = st->st_dev;
    f->inode = st->st_ino;
    f->index = s->index;
    f->extension = s->extension;
    f->encoding = s->encoding;
    f->link_target = link_target(s, &s->found, s->name);
    f->variant_link_target = s->variant_link_target;
    return f;
}

static int load(const struct search *s, struct static_file **ret)
{
    const struct stat *st = &s->found.st;
    const bool is_small = st->st_size <= STATIC_FILE_MEMORY_MAX;
    struct static_file *f = describe(s, is_small ? (size_t)st->st_size : 0);
    f->opened_ns = now_mono_ns();
    if (is_small) {
        ssize_t got = read_at_most(f->fd, 0, f->data, (size_t)f->size);
        if (got > 0 && is_truncated(f, (uint64_t)got))
            got = read_at_most(f->fd, 0, f->data, (size_t)f->size);
        if (got < 0) {
            const int error = errno;
            static_file_unref(f);
            return error;
        }
        (void)close(f->fd);
        f->fd = -1;
        f->size = (uint64_t)got;
    } else {
        f->tail.offset = f->size - TAIL_BYTES;
        (void)static_file_extend(f->fd, &f->tail, TAIL_BYTES); /* a failure leaves it empty */
    }
    set_etag(f, st);
    set_last_modified(f, st);
    *ret = f;
    return 0;
}

/* Returns the shortest start of s->outside that leads out of the root, or NULL. */
static struct static_file_link *find_link(const struct search *s)
{
    const struct str name = str_of(s->outside);
    struct static_file_link *link = mem_alloc(sizeof(*link));
    char path[PATH_MAX];
    struct stat st;
    for (size_t end = 0; end < name.len;) {
        end = str_index(name, '/', end + 1);
        memcpy(link->name, name.p, end);
        if (!join(path, s->root.path, link->name, "") || realpath(path, link->target) == NULL)
            break;
        if (!directories_contains(str_of(s->root.path), str_of(link->target), NULL)) {
            link->is_directory = stat(link->target, &st) == 0 && S_ISDIR(st.st_mode);
            return link;
        }
    }
    free(link);
    return NULL;
}

struct static_file_result static_file_open(const struct static_file_site *site, const char *name,
                                           const struct static_file_encodings *encodings)
{
    struct static_file_result result = {0};
    struct search *s = mem_alloc(sizeof(*s));
    char outside[PATH_MAX] = "";
    s->site = site;
    s->outside = outside;
    result.error = open_root(site, false, &s->root);
    if (result.error != 0) {
        result.status = result.error == EXDEV ? STATIC_FILE_ROOT_OUTSIDE : STATIC_FILE_NO_ROOT;
        free(s);
        return result;
    }
    result.error = find_file(s, name);
    if (result.error == 0) {
        prefer_variant(s, encodings);
        result.error = load(s, &result.file);
    } else if (s->outside[0] != '\0') {
        result.link = find_link(s);
    }
    (void)close(s->root.fd);
    free(s);
    if (is_missing(result.error))
        result.status = STATIC_FILE_MISSING;
    else if (result.error != 0)
        result.status = result.error == EACCES ? STATIC_FILE_FORBIDDEN : STATIC_FILE_FAILED;
    return result;
}

bool static_file_is_current(const struct static_file *f, const struct static_file_site *site,
                            const char *name, const struct static_file_encodings *encodings)
{
    if (!f->is_settled || now_mono_ns() - f->opened_ns >= (uint64_t)REREAD_S * NS_PER_S)
        return false;
    struct search s = {.site = site};
    if (open_root(site, true, &s.root) != 0 || find_file(&s, name) != 0)
        return false;
    prefer_variant(&s, encodings);
    struct static_file *found = describe(&s, 0);
    const bool is_same = static_file_is_same(f, found);
    static_file_unref(found);
    return is_same;
}

static void close_file(struct thread_queue_job *job)
{
    const struct static_file *f = container_of(job, struct static_file, closing);
    if (f->fd >= 0)
        (void)close(f->fd);
}

static void free_file(struct thread_queue_job *job)
{
    struct static_file *f = container_of(job, struct static_file, closing);
    free(f->link_target);
    free(f->variant_link_target);
    free(f);
}

/* The last close() of a deleted file frees its blocks, which takes time. */
void static_file_unref(struct static_file *f)
{
    if (f == NULL || --f->refs > 0)
        return;
    f->closing = (struct thread_queue_job){.work = close_file, .done = free_file};
    if (f->fd >= 0 && f->queue != NULL) {
        thread_queue_submit(f->queue, &f->closing);
        return;
    }
    close_file(&f->closing);
    free_file(&f->closing);
}
