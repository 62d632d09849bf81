/* Document visibility: a document's data is shown only if its collection exists, is readable and is
 * not private. */
#ifndef STATE_CHANGE_APPLY_CHANGE_VISIBILITY_H
#define STATE_CHANGE_APPLY_CHANGE_VISIBILITY_H

#include "config/model/model.h"
#include "state/store/store.h"

/* Caches the last collection looked up. Initialize to zero; valid for one snapshot. */
struct change_visibility {
    char key[STORE_KEY_MAX];
    size_t key_len;
    bool exists;
    bool is_shown;
};

/* Returns true if the content of ref is shown, as it always is for resources other than
 * documents. */
bool change_visibility_is_shown(struct change_visibility *c, struct store_read *read,
                                const struct model_ref *ref);

/* Returns true if ref is a document of an existing collection that does not show its documents. */
bool change_visibility_is_private(struct change_visibility *c, struct store_read *read,
                                  const struct model_ref *ref);

/* Returns true if a caller with these roles may learn that ref exists. The ids of private documents
 * are user names and key hashes, so they need the editor role. */
bool change_visibility_may_see(struct change_visibility *c, struct store_read *read,
                               const json_t *roles, const struct model_ref *ref);

/* UNTIL 0.4: logs the public collections. Those of format 16 are public without having asked. */
void change_visibility_log_public(struct store *store);

#endif
