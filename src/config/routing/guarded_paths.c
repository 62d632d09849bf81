#include "config/routing/guarded_paths.h"

#include <stdatomic.h>
#include <stdlib.h>

#include "config/routing/path_pattern.h"
#include "config/routing/path_sets.h"
#include "config/routing/route_choices.h"
#include "config/routing/route_table.h"
#include "core/base/hmap.h"
#include "core/base/mem.h"

enum { FOLDER_MAX = 256 };

struct folder {
    struct hmap_node node;
    struct guarded_paths_marks marks;
    size_t count;        /* of the marks in it and below it */
    uint64_t subfolders; /* their bits; it may keep those of former ones */
    char key[];          /* in lower case */
};

struct group {
    struct hmap_node node; /* by the canonical form of cover */
    struct guarded_paths_group group;
    struct path_pattern *cover;
};

struct guarded_paths {
    struct hmap folders;
    struct hmap groups;
    struct route_table covers;
};

uint64_t guarded_paths_serial(void)
{
    static _Atomic uint64_t last;
    return atomic_fetch_add_explicit(&last, 1, memory_order_relaxed) + 1;
}

/* --- folders --- */

struct str guarded_paths_folder(const struct path_pattern *p)
{
    size_t n = 0;
    const struct path_pattern_part *parts = path_pattern_parts(p, &n);
    struct str start = path_sets_prefix(p);
    const bool ends_segment = !path_pattern_is_regex(p) && !str_ends(start, STR("/")) &&
                              (n == 1 || parts[1].kind == PATH_PATTERN_SUBTREE);
    if (ends_segment && start.len <= FOLDER_MAX)
        return start;
    start.len = start.len < FOLDER_MAX ? start.len : FOLDER_MAX;
    const size_t end = str_after_last(start, '/');
    return str_slice(start, 0, end > 0 ? end - 1 : 0);
}

/* A walk from the root through the folders of a path. */
struct walk {
    struct str path;
    size_t len; /* of the current folder */
    char lower[FOLDER_MAX];
};

static struct folder *folder_at(const struct guarded_paths *g, const struct walk *w)
{
    struct hmap_node *n = hmap_get(&g->folders, (struct str){w->lower, w->len});
    return n != NULL ? container_of(n, struct folder, node) : NULL;
}

static bool descend(struct walk *w)
{
    if (w->len == w->path.len)
        return false;
    const size_t end = str_index(w->path, '/', w->len + 1);
    for (; end <= FOLDER_MAX && w->len < end; w->len++)
        w->lower[w->len] = str_lower(w->path.p[w->len]);
    return end <= FOLDER_MAX;
}

static void begin(struct walk *w, struct str path)
{
    w->path = path;
    w->len = 0;
}

uint64_t guarded_paths_each_above(const struct guarded_paths *g, struct str folder,
                                  bool (*fn)(void *user, const struct guarded_paths_mark *mark),
                                  void *user)
{
    struct walk w __attribute__((uninitialized));
    begin(&w, folder);
    for (const struct folder *f = folder_at(g, &w); f != NULL; f = folder_at(g, &w)) {
        for (size_t i = 0; i < f->marks.n; i++) {
            if (!fn(user, &f->marks.v[i]))
                return UINT64_MAX;
        }
        if (!descend(&w))
            return f->subfolders;
    }
    return 0;
}

bool guarded_paths_has_below(const struct guarded_paths *g, struct str path, size_t from)
{
    struct walk w __attribute__((uninitialized));
    begin(&w, path);
    while (descend(&w)) {
        if (w.len <= from)
            continue;
        const struct folder *f = folder_at(g, &w);
        if (f == NULL || f->marks.n > 0)
            return f != NULL;
    }
    return false;
}

static void enter_folders(struct guarded_paths *g, const struct guarded_paths_mark *mark)
{
    struct walk w __attribute__((uninitialized));
    struct folder *f = NULL;
    begin(&w, guarded_paths_folder(mark->pattern));
    do {
        f = folder_at(g, &w);
        if (f == NULL) {
            f = mem_alloc(sizeof(*f) + w.len);
            memcpy(f->key, w.lower, w.len);
            hmap_add(&g->folders, &f->node, (struct str){f->key, w.len});
        }
        f->count++;
        if (w.len < w.path.len)
            f->subfolders |= guarded_paths_bit(str_skip(w.path, w.len));
    } while (descend(&w));
    vec_push(&f->marks, *mark);
}

static void destroy_folder(struct guarded_paths *g, struct folder *f)
{
    hmap_remove(&g->folders, &f->node);
    for (size_t i = 0; i < f->marks.n; i++)
        path_pattern_unref(f->marks.v[i].cover);
    vec_finish(&f->marks);
    free(f);
}

static void leave_folders(struct guarded_paths *g, struct str folder)
{
    struct walk w __attribute__((uninitialized));
    begin(&w, folder);
    do {
        struct folder *f = folder_at(g, &w);
        if (--f->count == 0)
            destroy_folder(g, f);
    } while (descend(&w));
}

/* --- groups --- */

static struct group *find_group(const struct guarded_paths *g, const struct path_pattern *cover)
{
    struct hmap_node *n = hmap_get(&g->groups, path_pattern_canonical(cover));
    return n != NULL ? container_of(n, struct group, node) : NULL;
}

static void enter_group(struct guarded_paths *g, const struct guarded_paths_mark *mark)
{
    struct group *x = find_group(g, mark->cover);
    if (x == NULL) {
        x = mem_alloc(sizeof(*x));
        x->cover = path_pattern_ref(mark->cover);
        hmap_add(&g->groups, &x->node, path_pattern_canonical(x->cover));
        const struct route_choices_entry entry = {.pattern = x->cover, .target = &x->group};
        (void)!route_table_add(&g->covers, &entry, STR("*")); /* no other has that pattern */
    }
    vec_push(&x->group.marks, *mark);
    x->group.serial = guarded_paths_serial();
}

static void destroy_group(struct guarded_paths *g, struct group *x)
{
    route_table_remove(&g->covers, x->cover, STR("*"), &x->group);
    hmap_remove(&g->groups, &x->node);
    path_pattern_unref(x->cover);
    vec_finish(&x->group.marks);
    free(x);
}

const struct route_table *guarded_paths_covers(const struct guarded_paths *g)
{
    return &g->covers;
}

/* --- marks --- */

void guarded_paths_add(struct guarded_paths **g, const struct guarded_paths_mark *mark)
{
    if (*g == NULL) {
        *g = mem_alloc(sizeof(**g));
        route_table_init(&(*g)->covers);
    }
    enter_folders(*g, mark);
    if (mark->cover != NULL) {
        (void)path_pattern_ref(mark->cover);
        enter_group(*g, mark);
    }
}

static bool take(struct guarded_paths_marks *marks, struct guarded_paths_mark *mark)
{
    for (size_t i = marks->n; i-- > 0;) {
        if (marks->v[i].target == mark->target && marks->v[i].pattern == mark->pattern) {
            *mark = marks->v[i];
            marks->v[i] = marks->v[--marks->n];
            return true;
        }
    }
    return false;
}

bool guarded_paths_remove(struct guarded_paths **g, void *target, struct path_pattern *pattern)
{
    struct guarded_paths_mark mark = {.target = target, .pattern = pattern};
    struct walk w __attribute__((uninitialized));
    begin(&w, guarded_paths_folder(pattern));
    while (descend(&w))
        continue;
    struct folder *f = *g != NULL ? folder_at(*g, &w) : NULL;
    if (f == NULL || !take(&f->marks, &mark))
        return false;
    leave_folders(*g, w.path);
    struct group *x = mark.cover != NULL ? find_group(*g, mark.cover) : NULL;
    if (x != NULL && take(&x->group.marks, &mark))
        x->group.serial = guarded_paths_serial();
    if (x != NULL && x->group.marks.n == 0)
        destroy_group(*g, x);
    path_pattern_unref(mark.cover);
    if ((*g)->folders.count == 0) {
        guarded_paths_destroy(*g);
        *g = NULL;
    }
    return true;
}

void guarded_paths_destroy(struct guarded_paths *g)
{
    if (g == NULL)
        return;
    for (struct hmap_node *n = hmap_any(&g->folders); n != NULL; n = hmap_any(&g->folders))
        destroy_folder(g, container_of(n, struct folder, node));
    for (struct hmap_node *n = hmap_any(&g->groups); n != NULL; n = hmap_any(&g->groups))
        destroy_group(g, container_of(n, struct group, node));
    hmap_finish(&g->folders);
    hmap_finish(&g->groups);
    route_table_finish(&g->covers);
    free(g);
}
