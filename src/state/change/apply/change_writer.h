/* Writers: the server's file, "dev" and apply. The store records what each wrote, so that its next write
 * removes what the file now omits, and nothing else (docs/internals/design/configuration.md). A
 * record is deleted with its resource (state/commit/writer_records.h). Documents have no
 * records. */
#ifndef STATE_CHANGE_APPLY_CHANGE_WRITER_H
#define STATE_CHANGE_APPLY_CHANGE_WRITER_H

#include "state/change/apply/change_merge.h"
#include "state/change/change_request.h"

/* One attempt to write a file. The caller sets the first group of members, and zeroes the rest. */
struct change_writer {
    struct store_read *read;
    struct str slot; /* a resource has one record per slot */
    struct str id;   /* tells apart the writers that share a slot; may be empty */
    json_t *kept;    /* label -> why it cannot be deleted; outlives the attempt; borrowed */
    /* NULL, or the writer takes over the records of other cluster nodes. By node: true if it keeps
 * its records, false if they do not count. Any other node has departed, and loses them. */
    const json_t *nodes;
    json_t *adopted;   /* the keys of resources that it owns without a record; a set; may be NULL */
    bool spares_owned; /* pruning skips the entries with is_owned */
    bool prunes_initial; /* it includes the writer's own entries with is_initial */
    json_t *removed;     /* gets the fields that a key loses, with commas; borrowed; may be NULL */

    struct {
        VEC_OF(struct engine_op);
    } ops;                           /* update the records; submit them with the change */
    struct model_problems notes;     /* what is removed, and what stays; report them on success */
    struct model_problems leftovers; /* see change_writer_find_leftovers() */
    json_t *listed;                  /* the store keys of the entries */
    json_t *deleted;                 /* the labels of the pruned resources */
};

void change_writer_finish(struct change_writer *w);

struct change_writer_entry {
    struct str key;                   /* store key */
    struct model_resource **resource; /* decoded; may be replaced */
    change_merge_mask stated;         /* see change_merge_stated() */
    const char *path;                 /* for problems */
    /* The resource goes when the entry does, and a write keeps all that others added. */
    bool is_owned;
    bool is_initial;    /* of proxy.init_resources: the resource goes when the entry does */
    bool has_data_file; /* a secret whose file the server watches */
    const char *hash;   /* of the entry's text; NULL: not recorded */
    json_t *surplus; /* stored values that count as the writer's, like a record's fields; or NULL */
};

struct change_writer_state {
    uint64_t revision; /* of the stored resource; 0: there is none */
    bool is_recorded;
    bool has_same_hash; /* the record has the entry's hash */
    bool has_dropped;   /* the stored resource has a value that the entry no longer gives */
};

struct change_writer_state change_writer_inspect(const struct change_writer *w,
                                                 const struct change_writer_entry *e);

/* Returns true if another writer has changed a direct guard of the entry's route, and the entry
 * still has the old value, or has no record that tells. applied is the hash of the entry that was written last. */
bool change_writer_has_stale_guard(const struct change_writer *w,
                                   const struct change_writer_entry *e, struct str applied);

/* Returns true if the writer has recorded the entry of that hash without leftovers, and no other
 * record of the resource differs. */
bool change_writer_is_undisputed(const struct change_writer *w, struct str key, struct str hash);

/* Returns the stored resource, or NULL. */
struct model_resource *change_writer_stored(const struct change_writer *w, enum model_kind kind,
                                            struct str key) __attribute__((warn_unused_result));

/* Like change_merge_list_drift(), for the stored resource of an entry. */
void change_writer_list_drift(const struct change_writer *w, const struct change_writer_entry *e,
                              struct buf *names);

/* Adds a line to w->leftovers if the stored resource has values that the first recorded write kept,
 * and that the entry still lacks. An earlier release may have written them from the same file. Only
 * writers without an id have leftovers. The next two functions do this too. */
void change_writer_find_leftovers(struct change_writer *w, const struct change_writer_entry *e);

/* Records an entry whose resource is not written. */
void change_writer_record(struct change_writer *w, const struct change_writer_entry *e);

/* Read and replace the fields (change_merge_fields()) of a record that has nothing else. The result
 * is a new reference, or NULL if there is no record. */
json_t *change_writer_fields(const struct change_writer *w, struct str key)
    __attribute__((warn_unused_result));
void change_writer_set_fields(struct change_writer *w, struct str key, json_t *fields);

/* Keeps a resource from being pruned, without a look at its record. */
void change_writer_keep(struct change_writer *w, struct str key);

/* Keeps the existing record of an entry that is written later. Its resource is not pruned. */
void change_writer_postpone(struct change_writer *w, const struct change_writer_entry *e);

/* Records an entry and merges its resource with the stored one. Write the result only over that
 * revision. */
void change_writer_merge(struct change_writer *w, const struct change_writer_entry *e,
                         struct model_problems *problems);

/* Receives a resource to prune. replacement is NULL for a deletion; otherwise the callee owns it.
 * path must be the path of the item. Returns NULL, or why the resource stays. */
typedef const char *(*change_writer_prune_fn)(void *user, struct str key,
                                              struct model_resource *replacement, const char *path);

/* Calls fn for each owned or initial resource without an entry in this attempt. A namespace with module
 * storage stays, as does a domain whose client CA guards a route of others. The default namespace
 * only loses the fields that the file wrote. */
void change_writer_prune(struct change_writer *w, change_writer_prune_fn fn, void *user);

/* Adds the deletions that a failed change rejects to w->kept. Returns true if there was one, so
 * that another attempt may succeed. */
bool change_writer_keep_rejected(struct change_writer *w, const struct change_result *result);

/* Returns true if w prunes the resource once its file lacks it. */
bool change_writer_owns(const struct change_writer *w, struct str key);

/* Returns true if a writer without an id, such as the file of any node, owns the resource. */
bool change_writer_is_owned(struct store_read *read, struct str key);

/* Returns true if an entry of any writer has has_data_file. */
bool change_writer_has_data_file(struct store_read *read, struct str key);

/* Returns a cluster node other than own whose file owns the resource with the entry of that hash, or
 * an empty name. It is borrowed from read. */
struct str change_writer_other_owner(struct store_read *read, struct str key, struct str hash,
                                     struct str own);

#endif
