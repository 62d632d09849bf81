/* File attempt: the state of one attempt to apply the server's file. init_entry.c and init_prune.c
 * collect its change from a snapshot, and init_resources.c submits it. Private to these files. */
#ifndef CONTROL_FILE_SYNC_INIT_ATTEMPT_H
#define CONTROL_FILE_SYNC_INIT_ATTEMPT_H

#include "config/model/operations/hidden_values.h"
#include "control/file_sync/init_drift.h"
#include "control/file_sync/init_grants.h"
#include "control/file_sync/init_missing.h"
#include "control/file_sync/init_resources.h"
#include "state/change/apply/change_writer.h"

struct init_attempt {
    /* From struct init_resources_request: */
    struct change_sink *sink;
    struct store *store;
    const struct config *config;
    struct str set; /* proxy.init_set; "": none */
    const char *node;
    const struct init_hash *file_hash;
    struct init_settled *last_settled;
    struct init_resources_check *check;
    bool only_records;
    bool is_unchanged; /* this node has started with the same file before */
    bool is_pristine;
    enum init_resources_lack lack;
    init_resources_done done;
    void *user;

    bool is_audit;   /* see init_resources_audit() */
    bool is_current; /* no node is known to have a newer file */
    bool
        keeps_members; /* an earlier attempt failed to delete the set members that the file lacks */

    /* While the change is collected: */
    struct store_read *read;
    struct init_missing file;
    json_t *files;   /* init_files_index() */
    json_t *watched; /* the keys of the entries with files; a set */
    struct init_grants grants;
    struct hidden_values hidden; /* of the file; empty while marks cannot be stored */
    bool postpones_marks;
    char slot[INIT_RESOURCES_SLOT_SIZE];

    /* The change: */
    struct {
        VEC_OF(struct change_item);
    } items;
    struct {
        VEC_OF(struct engine_op);
    } ops;
    struct model_strings strings; /* keys, hashes and paths that items and ops point to */
    struct change_writer writer;
    size_t deletes; /* items that delete set members missing from the file */
    size_t pruned;  /* items for other entries that the file no longer has */

    /* Findings: */
    struct model_problems problems;
    struct init_drift drift;
    struct init_settled settled;
};

/* Does not destroy the resources of the items. */
void init_attempt_destroy(struct init_attempt *a);

/* Returns a NUL-terminated copy that lasts as long as a. */
struct str init_attempt_copy(struct init_attempt *a, struct str s);

/* Adds a write to META to the change. Copies key and value. */
void init_attempt_put_meta(struct init_attempt *a, struct str key, struct str value);

/* Returns true if the file is the one that a cluster node applied last. */
bool init_attempt_is_last_file(const struct init_attempt *a);

/* Returns true if the files of other nodes keep what they have written. */
bool init_attempt_respects_others(const struct init_attempt *a);

/* Returns true if the file has top-level entries, such as sites. */
bool init_attempt_has_top_level(const struct config *config);

#endif
