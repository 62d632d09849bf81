/* Module labels: adds the path of a site's file to the API's objects that name its module. */
#ifndef CONTROL_ADMIN_MODULE_LABELS_H
#define CONTROL_ADMIN_MODULE_LABELS_H

#include "config/model/model.h"
#include "state/store/store.h"

/* The caller sets read and zeroes the rest. The cache may outlive the snapshot. */
struct module_labels {
    struct store_read *read;
    json_t *known; /* "NAMESPACE\nNAME" -> path, or null */
};

/* Empties the cache. */
void module_labels_finish(struct module_labels *l);

/* Returns the path that stands for a module, borrowed from l; or NULL. */
json_t *module_labels_find(struct module_labels *l, struct str ns, struct str name);

/* Sets "moduleFile" in an object or in each of a list, and in their steps and failures. An object
 * names a module by "module", or by "name" if its "kind", "type" or "source" is "module". ns applies
 * to those without "namespace". */
void module_labels_add(struct module_labels *l, json_t *object, struct str ns);

/* The same with a snapshot and a cache of its own. */
void module_labels_add_all(struct store *store, json_t *value);

/* Returns true if the stored module is the file with that path. */
bool module_labels_is_file(struct str stored, struct str path);

#endif
