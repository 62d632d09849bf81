#include "state/replication/node_formats.h"

#include <stdlib.h>

#include "core/base/mem.h"
#include "core/codec/json/json_access.h"
#include "state/store/store.h"

static uint64_t format_of(const struct shared_log_node *n)
{
    json_t *description = json_text_parse(n->description, NULL);
    const json_int_t stated = json_get_int(description, "format");
    json_decref(description);
    return stated > 0 ? (uint64_t)stated : STORE_FORMAT_FIRST;
}

enum err_code node_formats_check(const struct shared_log_node *n, struct err *e)
{
    if (format_of(n) >= NODE_FORMATS_LAST_RELEASE)
        return ERR_OK;
    return err_set(e, ERR_UNAVAILABLE,
                   "node \"%.*s\" is older than 0.3.0, too old for a rolling upgrade: stop all "
                   "nodes, then start all with this version",
                   STR_ARG(n->id));
}

void node_formats_finish(struct node_formats *f)
{
    for (size_t i = 0; i < f->n; i++)
        free(f->v[i].id);
    vec_finish(f);
}

static void remove_at(struct node_formats *f, size_t i)
{
    free(f->v[i].id);
    f->v[i] = f->v[--f->n];
}

void node_formats_begin(struct node_formats *f, uint64_t now_ms)
{
    for (size_t i = f->n; i-- > 0;) {
        struct node_formats_node *n = &f->v[i];
        if (n->until_ms <= now_ms)
            remove_at(f, i);
        else if (n->until_ms == UINT64_MAX)
            n->until_ms = now_ms + NODE_FORMATS_GRACE_MS;
    }
}

bool node_formats_add(void *user, const struct shared_log_node *n)
{
    struct node_formats *f = user;
    const uint64_t format = format_of(n);
    for (size_t i = f->n; i-- > 0;) {
        if (str_eq(str_of(f->v[i].id), n->id))
            remove_at(f, i);
    }
    if (format < STORE_FORMAT) {
        const struct node_formats_node node = {
            .id = mem_dup(n->id.p, n->id.len),
            .format = format,
            .until_ms = UINT64_MAX,
        };
        vec_push(f, node);
    }
    return true;
}

uint64_t node_formats_oldest(const struct node_formats *f, uint64_t now_ms)
{
    uint64_t oldest = 0;
    for (size_t i = 0; i < f->n; i++) {
        if (f->v[i].until_ms > now_ms && (oldest == 0 || f->v[i].format < oldest))
            oldest = f->v[i].format;
    }
    return oldest;
}
