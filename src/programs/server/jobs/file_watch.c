#include "programs/server/jobs/file_watch.h"

#include <stdlib.h>
#include <sys/stat.h>

#include "core/base/container.h"
#include "core/base/file.h"
#include "core/base/job_failures.h"
#include "core/base/log.h"
#include "core/base/mem.h"
#include "core/base/vec.h"
#include "core/codec/json/json_access.h"
#include "core/io/timeout.h"

enum { PASS_MS = 1000, BATCH = 200, BATCH_PAUSE_MS = 50, TEXT_MAX = 1024 * 1024 };

struct group {
    char *label;
    json_t *paths;
    file_watch_fn fn;
    void *user;
    uint64_t seen;   /* status of the files at the last pass */
    uint64_t loaded; /* their status at the last call; 0: none */
};

struct groups {
    VEC_OF(struct group);
};

struct file_watch {
    struct groups groups;
    size_t next; /* where the pass continues */
    struct timeout timer;
};

uint64_t file_watch_status(json_t *paths)
{
    uint64_t hash = 0;
    for (void *it = json_object_iter(paths); it != NULL; it = json_object_iter_next(paths, it)) {
        struct stat s = {0};
        (void)stat(json_string_value(json_object_iter_value(it)), &s);
        const uint64_t parts[] = {hash,
                                  s.st_dev,
                                  s.st_ino,
                                  (uint64_t)s.st_size,
                                  (uint64_t)s.st_ctim.tv_sec,
                                  (uint64_t)s.st_ctim.tv_nsec};
        hash = str_hash((struct str){(const char *)parts, sizeof(parts)});
    }
    return hash | 1;
}

static enum err_code read_texts(json_t *paths, json_t *texts, struct err *e)
{
    enum err_code rc = ERR_OK;
    for (void *it = json_object_iter(paths); it != NULL && rc == ERR_OK;
         it = json_object_iter_next(paths, it)) {
        const char *path = json_string_value(json_object_iter_value(it));
        struct buf text;
        buf_init(&text, TEXT_MAX);
        rc = file_read(path, &text, e);
        if (rc != ERR_OK)
            err_context(e, "cannot read %s", path);
        else if (text.len == 0) /* an empty CA file must not turn verification off */
            rc = err_set(e, ERR_INVALID, "%s is empty", path);
        else
            json_put_str(texts, json_object_iter_key(it), buf_str(&text));
        buf_finish(&text);
    }
    return rc;
}

/* Returns false for a pipe or a device, which only the supervisor's read could consume. */
static bool are_files(json_t *paths)
{
    for (void *it = json_object_iter(paths); it != NULL; it = json_object_iter_next(paths, it)) {
        struct stat s = {0};
        const struct str path = json_text_str(json_object_iter_value(it));
        if (str_starts(path, STR("/dev/fd/")) || str_starts(path, STR("/proc/self/")) ||
            (stat(path.p, &s) == 0 && !S_ISREG(s.st_mode)))
            return false;
    }
    return true;
}

/* Paths of the server are not for the viewers of a namespace. */
static struct job_failures_subject subject_of(const struct group *g)
{
    return (struct job_failures_subject){.job = JOB_FAILURES_FILE_WATCH, .item = str_of(g->label)};
}

static void report(const struct group *g, const struct err *why)
{
    const struct job_failures_subject subject = subject_of(g);
    struct err e = *why;
    const bool is_secret = json_object_get(g->paths, "data") != NULL;
    err_context(&e, "%s keeps its %s unusable", g->label,
                is_secret ? "value, because its file is" : "certificates, because their files are");
    log_warn(is_secret ? "state" : "tls", "%s", e.msg);
    job_failures_set(&subject, JOB_FAILURES_NO_RETRY, "%s", e.msg);
}

static void load(struct group *g)
{
    struct err e = {0};
    g->loaded = g->seen;
    if (!are_files(g->paths))
        return;
    json_t *texts = json_object();
    enum err_code rc = read_texts(g->paths, texts, &e);
    if (rc == ERR_OK)
        rc = g->fn(g->user, texts, &e);
    json_decref(texts);
    if (rc == ERR_UNAVAILABLE) {
        g->loaded = 0;
    } else if (rc != ERR_OK) {
        report(g, &e);
    } else {
        const struct job_failures_subject subject = subject_of(g);
        job_failures_clear(&subject);
    }
}

/* Loads changed files once they are the same in two passes: tools write them one after another. */
static void check(struct group *g)
{
    const uint64_t before = g->seen;
    g->seen = file_watch_status(g->paths);
    if (g->seen == before && g->seen != g->loaded)
        load(g);
}

static void on_timer(struct timeout *t)
{
    struct file_watch *w = container_of(t, struct file_watch, timer);
    for (size_t i = 0; i < BATCH && w->next < w->groups.n; i++)
        check(&w->groups.v[w->next++]);
    if (w->next == w->groups.n)
        w->next = 0;
    timeout_set(t, w->next == 0 ? PASS_MS : BATCH_PAUSE_MS);
}

struct file_watch *file_watch_create(struct loop *loop)
{
    struct file_watch *w = mem_calloc(1, sizeof(*w));
    timeout_init(&w->timer, loop, on_timer);
    return w;
}

void file_watch_destroy(struct file_watch *w)
{
    if (w == NULL)
        return;
    for (size_t i = 0; i < w->groups.n; i++) {
        const struct job_failures_subject subject = subject_of(&w->groups.v[i]);
        job_failures_clear(&subject);
        free(w->groups.v[i].label);
        json_decref(w->groups.v[i].paths);
    }
    vec_finish(&w->groups);
    timeout_finish(&w->timer);
    free(w);
}

void file_watch_add(struct file_watch *w, const char *label, json_t *paths, file_watch_fn fn,
                    void *user)
{
    const struct group g = {.label = mem_strdup(label),
                            .paths = json_incref(paths),
                            .fn = fn,
                            .user = user,
                            .seen = file_watch_status(paths)};
    vec_push(&w->groups, g);
    load(&w->groups.v[w->groups.n - 1]);
    timeout_set(&w->timer, PASS_MS);
}

void file_watch_fail(struct file_watch *w, size_t group, const struct err *e)
{
    const struct job_failures_subject subject = subject_of(&w->groups.v[group]);
    job_failures_set(&subject, JOB_FAILURES_NO_RETRY, "cannot store the changed files of %s: %s",
                     w->groups.v[group].label, e->msg);
}

void file_watch_retry(struct file_watch *w, size_t group)
{
    w->groups.v[group].loaded = 0;
}
