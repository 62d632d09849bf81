/* Export faults: what a worker found wrong with a module's exports when it last loaded them on a
 * route. `dgate doctor` reads them. They live in node_failures.h. */
#ifndef CORE_SHM_NODE_EXPORT_FAULTS_H
#define CORE_SHM_NODE_EXPORT_FAULTS_H

#include "core/base/str.h"

struct node_segment;

struct node_export_faults_subject {
    struct str ns;
    struct str route;
    struct str module;
    struct str js; /* its compiled code; a record of other code does not count */
};

/* An empty why clears the record. */
void node_export_faults_set(struct node_segment *s,
                            const struct node_export_faults_subject *subject, struct str why);

/* Returns false if there is no record. Otherwise the caller frees *ret. */
bool node_export_faults_get(struct node_segment *s,
                            const struct node_export_faults_subject *subject, char **ret);

#endif
