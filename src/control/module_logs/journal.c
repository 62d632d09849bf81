#include "control/module_logs/journal.h"

#include <stdlib.h>

#include "control/module_logs/journal_filter.h"
#include "core/base/container.h"
#include "core/base/fair_pool.h"
#include "core/base/hmap.h"
#include "core/base/mem.h"
#include "core/base/now.h"
#include "core/base/time_units.h"
#include "core/base/vec.h"
#include "core/io/doorbell.h"
#include "core/io/tick.h"

enum {
    READ_INTERVAL_MS = 50,
    IDLE_INTERVAL_MS = 1000, /* for a worker that was killed before it rang */
    FIND_CPU_MS = 100,
    FIND_CHECK_INTERVAL = 64,
    KEY_SIZE = 2 * 256 + 2,
};

struct entry {
    struct ilist_node node;        /* in journal.entries, oldest first */
    struct ilist_node module_node; /* in its module's list */
    struct fair_pool_item share;   /* in its namespace's share */
    struct module *module;
    size_t size;
    struct node_logs_line line;
    char bytes[];
};

/* The lines of one module. Lines without a module use the name "". */
struct module {
    struct hmap_node node;
    struct ilist entries;
    uint32_t count;
    size_t bytes;
    char key[]; /* namespace, NUL, name */
};

struct journal {
    struct journal_options options;
    struct timeout timer;
    struct doorbell *doorbell;        /* NULL: the timer never slows down */
    uint64_t polled;                  /* newest, when the timer last fired */
    struct node_logs_reader *readers; /* one per ring */
    struct hmap modules;
    struct ilist entries;
    struct fair_pool bytes_by_ns;
    uint64_t newest;
    uint64_t lost;
    struct ilist followers;
    char bytes[NODE_LOGS_LINE_MAX]; /* read buffer */
};

static void on_timer(struct timeout *t)
{
    struct journal *j = container_of(t, struct journal, timer);
    const bool is_idle = j->doorbell != NULL && node_logs_newest(j->options.logs) == j->polled;
    if (is_idle)
        node_logs_arm(j->options.logs);
    journal_read(j);
    j->polled = j->newest;
    tick_set(&j->timer, is_idle ? IDLE_INTERVAL_MS : READ_INTERVAL_MS);
}

static void on_doorbell(void *user)
{
    struct journal *j = user;
    tick_set(&j->timer, READ_INTERVAL_MS);
}

struct journal *journal_create(struct loop *loop, const struct journal_options *options)
{
    struct journal *j = mem_alloc(sizeof(*j));
    j->options = *options;
    j->readers = mem_calloc(options->logs->slots, sizeof(*j->readers));
    hmap_init(&j->modules);
    ilist_init(&j->entries);
    fair_pool_init(&j->bytes_by_ns, SIZE_MAX);
    ilist_init(&j->followers);
    timeout_init(&j->timer, loop, on_timer);
    timeout_set(&j->timer, 0);
    j->doorbell = doorbell_create(loop, node_logs_doorbell(options->logs), on_doorbell, j);
    return j;
}

static struct module *get_module(struct journal *j, const struct node_logs_line *line)
{
    char key[KEY_SIZE];
    const size_t ns = line->ns.len;
    const size_t len = ns + 1 + line->module.len;
    assert(len <= sizeof(key));
    if (ns > 0)
        memcpy(key, line->ns.p, ns);
    key[ns] = '\0';
    if (line->module.len > 0)
        memcpy(key + ns + 1, line->module.p, line->module.len);
    struct hmap_node *n = hmap_get(&j->modules, (struct str){key, len});
    if (n != NULL)
        return container_of(n, struct module, node);
    struct module *m = mem_alloc(sizeof(*m) + len);
    ilist_init(&m->entries);
    memcpy(m->key, key, len);
    hmap_add(&j->modules, &m->node, (struct str){m->key, len});
    return m;
}

/* Frees an entry, and its module if that becomes empty. */
static void drop(struct journal *j, struct entry *e)
{
    struct module *m = e->module;
    ilist_remove(&e->node);
    ilist_remove(&e->module_node);
    m->count--;
    m->bytes -= e->size;
    fair_pool_remove(&e->share);
    free(e);
    if (m->count > 0)
        return;
    hmap_remove(&j->modules, &m->node);
    free(m);
}

static struct entry *oldest_of(const struct module *m)
{
    return container_of(m->entries.head.next, struct entry, module_node);
}

/* Returns the largest module of the largest namespace, so that having many modules gains
 * nothing. */
static struct module *largest_module(const struct journal *j)
{
    const struct str ns =
        fair_pool_owner_name(fair_pool_oldest_of_largest(&j->bytes_by_ns, STR("")));
    struct module *found = NULL;
    hmap_for_each (n, &j->modules) {
        struct module *m = container_of(n, struct module, node);
        if ((found == NULL || m->bytes > found->bytes) && str_eq(oldest_of(m)->line.ns, ns))
            found = m;
    }
    return found;
}

/* Evicts an eighth of the largest module at a time, to avoid searching for it on every line. */
static void evict(struct journal *j)
{
    struct module *m = NULL;
    while (j->bytes_by_ns.used > j->options.bytes_max && (m = largest_module(j)) != NULL) {
        uint32_t n = m->count / 8 + 1;
        while (n-- > 0)
            drop(j, oldest_of(m));
    }
}

static size_t strings_size(const struct node_logs_line *line)
{
    size_t size = 0;
#define X(name, max) size += line->name.len;
    NODE_LOGS_STRINGS(X)
#undef X
    return size;
}

static struct str copy_string(char **at, struct str text)
{
    char *p = *at;
    if (text.len > 0)
        memcpy(p, text.p, text.len);
    *at += text.len;
    return (struct str){p, text.len};
}

/* Copies a line, and converts its slot to the worker number. */
static struct entry *make_entry(const struct journal *j, const struct node_logs_line *line)
{
    const size_t size = sizeof(struct entry) + strings_size(line);
    struct entry *e = mem_alloc(size);
    char *at = e->bytes;
    e->size = size;
    e->line = *line;
    e->line.slot = line->slot % j->options.workers;
#define X(name, max) e->line.name = copy_string(&at, line->name);
    NODE_LOGS_STRINGS(X)
#undef X
    return e;
}

static void add(struct journal *j, struct entry *e)
{
    struct module *m = get_module(j, &e->line);
    e->module = m;
    ilist_push(&j->entries, &e->node);
    ilist_push(&m->entries, &e->module_node);
    m->count++;
    m->bytes += e->size;
    fair_pool_add(&j->bytes_by_ns, &e->share, e->line.ns, e->size);
    if (m->count > j->options.lines_max)
        drop(j, oldest_of(m));
    evict(j);
}

/* A list of entries read or found together. */
struct batch {
    VEC_OF(struct entry *);
};

static int compare(const void *a, const void *b)
{
    const uint64_t left = (*(struct entry *const *)a)->line.number;
    const uint64_t right = (*(struct entry *const *)b)->line.number;
    return left < right ? -1 : left > right;
}

/* Reads up to line number `until`. Lines written concurrently have higher numbers, and wait for the
 * next read. */
static void read_rings(struct journal *j, uint64_t until, struct batch *b, uint64_t *lost)
{
    struct node_logs_line line;
    const struct node_logs *logs = j->options.logs;
    for (uint32_t i = 0; i < logs->slots; i++)
        while (node_logs_read(logs, i, &j->readers[i], until, j->bytes, &line, lost))
            vec_push(b, make_entry(j, &line));
    if (b->n > 1)
        qsort(b->v, b->n, sizeof(struct entry *), compare);
}

/* A follower may unsubscribe in its callback. */
static void notify_followers(struct journal *j, const struct batch *b, uint64_t lost)
{
    ilist_for_each_safe (n, next, &j->followers) {
        struct journal_follower *f = container_of(n, struct journal_follower, node);
        if (lost > 0)
            f->on_lost(f, lost);
        for (size_t i = 0; i < b->n && ilist_linked(n); i++)
            f->on_line(f, &b->v[i]->line);
        if (ilist_linked(n))
            f->on_batch_end(f);
    }
}

void journal_read(struct journal *j)
{
    struct batch b = {0};
    uint64_t lost = 0;
    const uint64_t until = node_logs_newest(j->options.logs);
    read_rings(j, until, &b, &lost);
    j->newest = until;
    j->lost += lost;
    if (b.n > 0 || lost > 0)
        notify_followers(j, &b, lost);
    for (size_t i = 0; i < b.n; i++)
        add(j, b.v[i]);
    vec_finish(&b);
}

void journal_destroy(struct journal *j)
{
    if (j == NULL)
        return;
    assert(ilist_empty(&j->followers));
    while (!ilist_empty(&j->entries))
        drop(j, container_of(j->entries.head.next, struct entry, node));
    hmap_finish(&j->modules);
    fair_pool_finish(&j->bytes_by_ns);
    doorbell_destroy(j->doorbell);
    timeout_finish(&j->timer);
    free(j->readers);
    free(j);
}

uint64_t journal_lost(const struct journal *j)
{
    return j->lost;
}

uint64_t journal_newest(const struct journal *j)
{
    return j->newest;
}

/* The search blocks the loop, so it has a budget. It is in CPU time, so machine load does not
 * matter. */
static bool is_over_budget(const struct journal_filter *f, size_t scanned, uint64_t start_ns)
{
    return f->grep != NULL && (f->limit_hits > JOURNAL_FILTER_LIMIT_HITS_MAX ||
                               (scanned % FIND_CHECK_INTERVAL == 0 &&
                                now_thread_ns() - start_ns > FIND_CPU_MS * (uint64_t)NS_PER_MS));
}

bool journal_find(const struct journal *j, struct journal_filter *f, size_t limit,
                  journal_line_fn each, void *user)
{
    struct batch found = {0};
    size_t scanned = 0;
    const uint64_t start_ns = now_thread_ns();
    struct ilist_node *n = j->entries.head.prev;
    bool ok = true;
    while (ok && n != &j->entries.head && found.n < limit) {
        struct entry *e = container_of(n, struct entry, node);
        if (journal_filter_matches(f, &e->line))
            vec_push(&found, e);
        n = n->prev;
        ok = !is_over_budget(f, ++scanned, start_ns);
    }
    for (size_t i = found.n; i > 0 && ok; i--)
        each(user, &found.v[i - 1]->line);
    vec_finish(&found);
    return ok;
}

void journal_follow(struct journal *j, struct journal_follower *f)
{
    ilist_push(&j->followers, &f->node);
}
