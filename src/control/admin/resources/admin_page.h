/* Pages of stored lists. The server remembers where the last page ended, so that reading a list page
 * by page visits each key twice in all, unless the store changes meanwhile. */
#ifndef CONTROL_ADMIN_RESOURCES_ADMIN_PAGE_H
#define CONTROL_ADMIN_RESOURCES_ADMIN_PAGE_H

#include "control/admin/admin_request.h"
#include "state/store/store.h"

struct admin_page_list {
    enum store_table table;
    struct str prefix;
    /* Its result may depend only on the key, the prefix and the caller's roles. */
    bool (*includes)(const struct admin_request *rq, struct str key, struct str prefix);
    store_each_fn add; /* gets the items of the page; false rejects the item and ends the page */
    void *user;
};

/* Returns the number of items in the whole list. */
uint64_t admin_page_read(struct admin_request *rq, struct store_read *read,
                         const struct admin_page_list *list, const struct admin_request_page *page);

void admin_page_destroy(struct admin_page *p); /* accepts NULL */

#endif
