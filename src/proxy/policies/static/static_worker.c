#include "proxy/policies/static/static_worker.h"

#include <limits.h>
#include <stdlib.h>

#include "config/file/keys/static_dirs.h"
#include "core/base/mem.h"
#include "core/io/thread_queue.h"
#include "proxy/policies/policy_table.h"
#include "proxy/request/proxy_policy.h"

void *static_worker_create(void)
{
    return mem_alloc(sizeof(struct static_worker));
}

void static_worker_destroy(void *state)
{
    struct static_worker *w = state;
    static_large_finish(&w->large);
    for (size_t i = 0; i < w->queue_count; i++)
        thread_queue_destroy(w->queues[i]);
    free(w->queues);
    free(w->chunk);
    static_job_buffers_finish(&w->buffers);
    static_private_destroy(w->private);
    static_cache_finish(&w->cache);
    hmap_finish(&w->flights);
    free(w);
}

static void start(struct static_worker *w, const struct proxy *p)
{
    const struct proxy_options *o = &p->options;
    struct model_strings paths = {0};
    static_dirs_private_paths(o->config, &paths);
    vec_push(&paths, mem_strdup(o->store_dir));
    vec_push(&paths, mem_printf("%s/data.mdb", o->store_dir));
    w->private = static_private_create(&paths);
    static_cache_init(&w->cache, (size_t)o->config->limits.static_cache_bytes);
    w->large =
        (struct static_large){.loop = p->loop, .descriptors = o->descriptors, .memory = &w->cache};
    w->chunk = mem_resize(NULL, STATIC_JOB_CHUNK, 1);
    w->queue_count = o->config->proxy.static_dirs.n;
    w->queues = mem_calloc(w->queue_count + 1, sizeof(struct thread_queue *));
    /* One HTTP/2 connection can open many files, and clients and upstreams need descriptors too. */
    w->downloads_max = (size_t)(o->config->limits.client_connections + 1) / 2;
    w->is_started = true;
}

struct static_worker *static_worker_of(const struct proxy *p)
{
    struct static_worker *w = proxy_policy_worker(p, POLICY_ID_STATIC);
    if (!w->is_started && p->options.config != NULL)
        start(w, p);
    return w;
}

struct thread_queue *static_worker_queue(const struct proxy *p, size_t dir_index)
{
    struct static_worker *w = static_worker_of(p);
    assert(dir_index < w->queue_count);
    if (w->queues[dir_index] == NULL)
        w->queues[dir_index] = thread_queue_create(p->loop);
    return w->queues[dir_index];
}
