#include "control/admin/resources/admin_page.h"

#include <stdlib.h>

#include "core/base/mem.h"

/* The start of the page that follows the last one read. */
struct admin_page {
    struct admin_page_list list; /* it owns the prefix */
    json_t *roles;
    uint64_t revision;
    uint64_t count; /* of the whole list */
    uint64_t index;
    struct str key; /* of the item at index; owned */
};

struct walk {
    const struct admin_request *rq;
    const struct admin_page_list *list;
    const struct admin_request_page *page;
    bool is_counting;
    uint64_t index;
    uint64_t next_index;
    struct str next; /* the first key after the page, owned; empty: none yet */
};

void admin_page_destroy(struct admin_page *p)
{
    if (p == NULL)
        return;
    str_free(p->list.prefix);
    str_free(p->key);
    json_decref(p->roles);
    free(p);
}

static bool on_stored(void *user, struct str key, struct str value)
{
    struct walk *w = user;
    if (!w->list->includes(w->rq, key, w->list->prefix))
        return true;
    const uint64_t index = w->index++;
    if (index < w->page->offset || w->next.len > 0)
        return true;
    if (index - w->page->offset < w->page->limit && w->list->add(w->list->user, key, value))
        return true;
    w->next = (struct str){mem_dup(key.p, key.len), key.len};
    w->next_index = index;
    return w->is_counting;
}

static bool continues(const struct admin_page *p, const struct walk *w, uint64_t revision)
{
    return p != NULL && p->revision == revision && p->index <= w->page->offset &&
           p->list.table == w->list->table && p->list.includes == w->list->includes &&
           str_eq(p->list.prefix, w->list->prefix) &&
           (p->roles == w->rq->roles || json_equal(p->roles, w->rq->roles));
}

uint64_t admin_page_read(struct admin_request *rq, struct store_read *read,
                         const struct admin_page_list *list, const struct admin_request_page *page)
{
    struct admin_page *last = rq->admin->last_page;
    const uint64_t revision = store_revision(read);
    struct walk w = {.rq = rq, .list = list, .page = page};
    const struct admin_page *start = continues(last, &w, revision) ? last : NULL;
    w.is_counting = start == NULL;
    w.index = start != NULL ? start->index : 0;
    store_each(read, list->table, list->prefix, start != NULL ? start->key : STR(""), on_stored,
               &w);
    const uint64_t count = start != NULL ? start->count : w.index;
    if (w.next.len == 0 || store_read_error(read, NULL) != ERR_OK) {
        str_free(w.next);
        return count;
    }
    struct admin_page *next = mem_alloc(sizeof(*next));
    *next = (struct admin_page){
        .list = {.table = list->table,
                 .prefix = {mem_dup(list->prefix.p, list->prefix.len), list->prefix.len},
                 .includes = list->includes},
        .roles = json_incref(rq->roles),
        .revision = revision,
        .count = count,
        .index = w.next_index,
        .key = w.next};
    admin_page_destroy(last);
    rq->admin->last_page = next;
    return count;
}
