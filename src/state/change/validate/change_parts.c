#include "state/change/validate/change_parts.h"

#include <stdlib.h>
#include <string.h>

#include "core/base/mem.h"
#include "state/change/validate/change_check.h"

/* Returns the apply order: a referenced resource is created before its users and deleted after
 * them. */
static unsigned rank(const struct change_part *e)
{
    static const unsigned PUT_RANKS[MODEL_ALL_COUNT] = {
        [MODEL_NAMESPACE] = 4, [MODEL_COLLECTION] = 5, [MODEL_SERVICE] = 6,
        [MODEL_MODULE] = 7,    [MODEL_ROUTE] = 8,      [MODEL_DOMAIN] = 9,
        [MODEL_DOCUMENT] = 10, [MODEL_SECRET] = 11,    [MODEL_LISTENER] = 5,
    };
    static const unsigned DELETE_RANKS[MODEL_ALL_COUNT] = {
        [MODEL_ROUTE] = 0,       [MODEL_DOMAIN] = 1,     [MODEL_DOCUMENT] = 2,
        [MODEL_SECRET] = 3,      [MODEL_SERVICE] = 12,   [MODEL_MODULE] = 13,
        [MODEL_COLLECTION] = 14, [MODEL_NAMESPACE] = 15, [MODEL_LISTENER] = 14,
    };
    return e->command == CHANGE_PUT ? PUT_RANKS[e->ref.kind] : DELETE_RANKS[e->ref.kind];
}

static int compare(const void *a, const void *b)
{
    unsigned ra = rank(a);
    unsigned rb = rank(b);
    return ra < rb ? -1 : ra > rb;
}

static enum change_origin origin_of(const struct change_request *request,
                                    const struct change_part *e)
{
    if (e->resource != NULL && e->resource->was_stored)
        return CHANGE_FROM_STORE;
    return request->is_derived ? CHANGE_FROM_OBJECTS : CHANGE_FROM_CLIENT;
}

static void copy_items(struct change_parts *p, const struct change_request *request,
                       struct change_result *result)
{
    p->v = mem_calloc(request->item_count + 1, sizeof(p->v[0]));
    for (size_t i = 0; i < request->item_count; i++) {
        const struct change_item *item = &request->items[i];
        if (change_part_init(&p->v[p->n], item)) {
            p->v[p->n].origin = origin_of(request, &p->v[p->n]);
            p->n++;
        } else if (item->command == CHANGE_DELETE && request->item_count == 1) {
            (void)err_set(&result->error, ERR_NOT_FOUND, "no %s can have such a name",
                          model_kind_name(item->ref.kind));
        } else {
            change_check_problem(&result->problems, item->path, "name", "invalid name");
        }
    }
    if (request->item_count == 0 && request->meta_op_count == 0 && !request->is_restore)
        change_check_problem(&result->problems, "", "", "there is nothing to change");
    qsort(p->v, p->n, sizeof(p->v[0]), compare);
}

static void copy_meta(struct change_parts *p, const struct change_request *request)
{
    size_t bytes = 1;
    for (size_t i = 0; i < request->meta_op_count; i++)
        bytes += request->meta_ops[i].key.len + request->meta_ops[i].value.len;
    p->meta_count = request->meta_op_count;
    p->meta = mem_calloc(p->meta_count + 1, sizeof(p->meta[0]));
    p->meta_bytes = mem_alloc(bytes);
    char *at = p->meta_bytes;
    for (size_t i = 0; i < p->meta_count; i++) {
        const struct engine_op *op = &request->meta_ops[i];
        p->meta[i] = *op;
        p->meta[i].key = str_copy_to(&at, op->key);
        p->meta[i].value = str_copy_to(&at, op->value);
    }
}

void change_parts_init(struct change_parts *p, const struct change_request *request,
                       struct change_result *result)
{
    *p = (struct change_parts){.v = NULL};
    copy_items(p, request, result);
    copy_meta(p, request);
}

void change_parts_finish(struct change_parts *p)
{
    for (size_t i = 0; i < p->n; i++)
        change_part_finish(&p->v[i]);
    free(p->v);
    free(p->meta);
    free(p->meta_bytes);
}

static void set_string(char **slot, const char *text)
{
    char *copy = mem_strdup(text);
    free(*slot);
    *slot = copy;
}

/* Pointers to a resource's timestamps; NULL if it has none. */
struct times {
    char **created;
    char **updated;
};

static struct times times_of(struct model_resource *r)
{
    if (r != NULL && r->kind == MODEL_DOCUMENT)
        return (struct times){&r->document.created_at, &r->document.updated_at};
    if (r != NULL && r->kind == MODEL_SECRET)
        return (struct times){&r->secret.created_at, &r->secret.updated_at};
    if (r != NULL && r->kind == MODEL_USER)
        return (struct times){&r->user.created_at, &r->user.updated_at};
    if (r != NULL && r->kind == MODEL_TOKEN)
        return (struct times){&r->token.created_at, &r->token.updated_at};
    return (struct times){NULL, NULL};
}

void change_parts_stamp(const struct change_parts *p, const char *time, bool is_restore)
{
    for (size_t i = 0; i < p->n; i++) {
        const struct change_part *e = &p->v[i];
        const struct times to = times_of(e->resource);
        const struct times from = times_of(e->before);
        if (to.created == NULL || (is_restore && **to.created != '\0'))
            continue;
        set_string(to.created, from.created != NULL ? *from.created : time);
        set_string(to.updated, from.updated != NULL && e->same ? *from.updated : time);
    }
}
