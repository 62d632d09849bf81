#include "proxy/policies/static/static_large.h"

#include <stdlib.h>

#include "core/base/mem.h"
#include "core/codec/crc64.h"
#include "core/io/descriptors.h"
#include "core/io/loop.h"
#include "core/io/memory_file.h"
#include "core/io/timeout.h"

enum {
    ENTRIES_MAX = 256,
    CHECK_MS = 2000,
    GRACE_MS = 1000, /* an expired entry waits this long for the lookup that renews it */
    RENEWAL_MS =
        10000, /* since its creation: a write through mmap() may leave the ctime as it is */
};

struct entry {
    struct hmap_node node;
    struct static_large *owner;
    struct static_file *file;
    struct descriptors_ticket *ticket;
    struct timeout timer; /* a deleted file occupies the disk until it is closed */
    uint64_t created_ms;
    uint64_t expires_ms;
    struct thread_queue_job copying;
    struct memory_file *snapshot;
    uint64_t checksum; /* of the snapshot */
    bool has_memory;   /* for the snapshot */
    bool is_copying;   /* a thread has the entry */
    bool is_evicted;
    struct str ns;
    char text[]; /* the key and ns */
};

static struct entry *find(const struct static_large *l, struct str key)
{
    struct hmap_node *n = hmap_get(&l->entries, key);
    return n != NULL ? container_of(n, struct entry, node) : NULL;
}

/* Downloads continue from the file itself, so a slow client holds no snapshot. */
static void destroy(struct entry *e)
{
    e->file->snapshot = NULL;
    memory_file_destroy(e->snapshot);
    if (e->has_memory)
        static_cache_take_back(e->owner->memory, (size_t)e->file->size);
    static_file_unref(e->file);
    free(e);
}

static void evict(void *entry)
{
    struct entry *e = entry;
    hmap_remove(&e->owner->entries, &e->node);
    timeout_finish(&e->timer);
    descriptors_return(e->ticket);
    e->is_evicted = true;
    if (!e->is_copying || thread_queue_cancel(e->file->queue, &e->copying))
        destroy(e);
}

static void set_timer(struct entry *e, uint64_t now_ms)
{
    const uint64_t left_ms = e->expires_ms + GRACE_MS - now_ms;
    timeout_set(&e->timer, left_ms < CHECK_MS ? left_ms : CHECK_MS);
}

static void on_timer(struct timeout *t)
{
    struct entry *e = container_of(t, struct entry, timer);
    const uint64_t now_ms = loop_now_ms(e->owner->loop);
    if (now_ms >= e->expires_ms + GRACE_MS || !static_file_is_unchanged(e->file))
        evict(e);
    else
        set_timer(e, now_ms);
}

void static_large_finish(struct static_large *l)
{
    for (struct hmap_node *n = hmap_any(&l->entries); n != NULL; n = hmap_any(&l->entries))
        evict(container_of(n, struct entry, node));
    hmap_finish(&l->entries);
}

/* --- snapshots --- */

static void copy_on_thread(struct thread_queue_job *job)
{
    struct entry *e = container_of(job, struct entry, copying);
    e->snapshot = memory_file_read(e->file->fd, (size_t)e->file->size);
    if (e->snapshot != NULL && static_file_is_unchanged(e->file)) {
        e->checksum = crc64_add(0, (struct str){e->snapshot->data, e->snapshot->len});
        return;
    }
    memory_file_destroy(e->snapshot);
    e->snapshot = NULL;
}

static void on_copied(struct thread_queue_job *job)
{
    struct entry *e = container_of(job, struct entry, copying);
    /* This may evict e. */
    if (!e->is_evicted && e->snapshot != NULL)
        memory_file_count(e->snapshot, e->owner->descriptors, e->ns);
    e->is_copying = false;
    e->file->snapshot = e->snapshot;
    if (e->snapshot != NULL)
        e->file->whole =
            (struct static_file_span){.length = e->file->size, .checksum = e->checksum};
    if (e->is_evicted)
        destroy(e);
}

static void copy_if_popular(struct entry *e)
{
    const struct static_file *f = e->file;
    if (e->has_memory || f->bytes_read / MEMORY_FILE_USES < f->size ||
        !static_cache_lend(e->owner->memory, f->size))
        return;
    e->has_memory = true;
    e->is_copying = true;
    e->copying = (struct thread_queue_job){.work = copy_on_thread, .done = on_copied};
    thread_queue_submit(f->queue, &e->copying);
}

/* --- lookups --- */

struct static_file *static_large_get(struct static_large *l, struct str key, uint64_t now_ms)
{
    struct entry *e = find(l, key);
    if (e == NULL || now_ms >= e->expires_ms)
        return NULL;
    if (!static_file_is_unchanged(e->file)) {
        evict(e);
        return NULL;
    }
    copy_if_popular(e);
    e->file->refs++;
    return e->file;
}

void static_large_put(struct static_large *l, struct str key,
                      const struct static_large_result *result)
{
    const uint64_t now_ms = loop_now_ms(l->loop);
    struct descriptors_ticket *ticket = NULL;
    struct entry *e = find(l, key);
    if (e != NULL && e->expires_ms >= result->expires_ms)
        return;
    if (e != NULL && result->file != NULL && now_ms - e->created_ms < RENEWAL_MS &&
        static_file_is_same(e->file, result->file)) {
        e->expires_ms = result->expires_ms;
        return;
    }
    if (e != NULL)
        evict(e);
    if (result->file == NULL || result->file->fd < 0 || result->expires_ms <= now_ms ||
        l->entries.count == ENTRIES_MAX || descriptors_are_scarce(l->descriptors) ||
        !descriptors_take(l->descriptors, DESCRIPTORS_CLIENT, result->ns, &ticket))
        return;
    e = mem_alloc(sizeof(*e) + key.len + result->ns.len);
    char *at = e->text;
    hmap_add(&l->entries, &e->node, str_copy_to(&at, key));
    e->ns = str_copy_to(&at, result->ns);
    e->owner = l;
    e->file = result->file;
    e->file->refs++;
    e->ticket = ticket;
    e->created_ms = now_ms;
    e->expires_ms = result->expires_ms;
    descriptors_set_idle(ticket, evict, e);
    timeout_init(&e->timer, l->loop, on_timer);
    set_timer(e, now_ms);
}
