/* Stored documents: the collections and documents that a module may read. Results are new
 * references, in API form. */
#ifndef STATE_CHANGE_STORED_DOCUMENTS_H
#define STATE_CHANGE_STORED_DOCUMENTS_H

#include "config/model/model.h"
#include "state/store/store.h"

struct stored_documents_page {
    uint64_t offset;
    uint64_t limit;
    uint64_t bytes_max; /* of the stored values */
};

/* Returns the collection that a module of module_ns means by ns (empty: its own) and name. Returns
 * NULL and sets e if it does not exist, or is private to another namespace. */
json_t *stored_documents_collection(struct store_read *read, struct str module_ns, struct str ns,
                                    struct str name, struct err *e)
    __attribute__((warn_unused_result));

/* Returns a document of such a collection, or JSON null. */
json_t *stored_documents_get(struct store_read *read, const json_t *collection, struct str id)
    __attribute__((warn_unused_result));

/* Returns its documents, sorted by ID, or NULL if they exceed page.bytes_max. */
json_t *stored_documents_list(struct store_read *read, const json_t *collection,
                              struct stored_documents_page page)
    __attribute__((warn_unused_result));

#endif
