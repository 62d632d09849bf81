/* Declarative apply: compares lists of resources with the store, builds a plan, and submits the
 * differences as one change (state/change/pipeline/change.h).
 *
 * Unchanged resources are not written. With a set, the resources join it, and members missing from
 * the lists can be pruned. A secret that is omitted or reads MODEL_REDACTED keeps its stored value,
 * and so does a document without data. Other omitted values are merged (change_reapply.h). */
#ifndef STATE_CHANGE_APPLY_CHANGE_APPLY_H
#define STATE_CHANGE_APPLY_CHANGE_APPLY_H

#include "state/change/pipeline/change.h"

enum { CHANGE_APPLY_PLAN_SIZE = 17 };

/* Rollback policy for a secret value that has been replaced since. */
enum change_apply_secrets {
    CHANGE_APPLY_SECRETS_RESTORE,
    CHANGE_APPLY_SECRETS_KEEP,
    CHANGE_APPLY_SECRETS_AUTO, /* keeps it, and fails if it would go to another destination */
};

/* Strings are copied; references are taken to lists and roles. The entries of the lists are
 * replaced by null. */
struct change_apply_request {
    /* Without lists, the request is a rollback: */
    uint64_t undo; /* revert that change; if 0: */
    uint64_t to;   /* return to the state at that revision, */
    struct str ns; /* in that namespace; "": in all */
    enum change_apply_secrets secrets;
    /* {"routes":[...], ...}, as in proxy.init_resources; the list names are already checked. It may
     * have HIDDEN_VALUES_KEY. */
    json_t *lists;
    struct str default_ns; /* for resources without a namespace; "": each must have one */
    struct str set;        /* "": none */
    struct str writer;     /* the name of the file (change_writer.h), without a set; "": none */
    bool prune;            /* delete what the set or the writer has, and the lists lack */
    bool allow_empty;      /* prune even if the lists are empty */
    bool adopt;            /* adopt members of other sets */
    bool exact;            /* omitted fields get their defaults (change_omitted.h) */
    struct str plan;       /* expected plan hash, else CHANGED; "": any */
    bool dry_run;
    bool is_large; /* plan on a thread; the caller must no longer read the entries of the lists */
    /* The lists are the whole state in store form: with accounts, timestamps and, in "members", set
     * memberships. Everything else is deleted. */
    bool is_restore;
    struct str author;
    struct str source; /* for the change log */
    /* The author's roles (config/model/roles.h). The author must be allowed to read every listed
     * resource and to write every changed one; otherwise the request is FORBIDDEN. */
    json_t *roles;
};

struct change_apply_result {
    struct err error; /* as in struct change_result */
    const struct model_problems *problems;
    const struct model_problems *warnings;
    /* The executed or proposed plan; borrowed. NULL on any error except CHANGED.
     *
     *   {"plan": "9f86d081884c7d65", "set": "shop", "revision": 812, "create": 1, "update": 1,
     *    "delete": 0, "join": 0, "unchanged": 41,
     *    "changes": [{"action": "update", "resource": "route", "namespace": "shop",
     *                 "name": "users", "from": "billing", "fields": [...], "last": {...}}, ...]}
     *
     * Changes are sorted by resource, namespace and name. "plan" is a hash of the changes and of
     * the revisions that they replace. "revision" is that of the resulting state. An action is
     * "create", "update", "delete" or "join" (only the membership changes). "from" is the set that
     * the resource leaves. An update's "fields" come from model_diff(). "last" describes the
     * previous write, from the change log: {"revision", "time", "author", "source", "set"}.
     *
     * "kept" lists the resources with fields that only the store has, in the form of changes. It
     * is absent if there are none, and "moreKept" counts those that it has no space for.
     * A dry run without changes may have "unrecorded", the number of resources whose writer record
     * the apply would update. A rollback with changes also has "hasGuardGap". */
    json_t *plan;
};

/* Called exactly once, possibly from within change_apply(). */
typedef void (*change_apply_fn)(void *user, const struct change_apply_result *result);

void change_apply(struct change_sink *sink, struct store *store,
                  const struct change_apply_request *request, change_apply_fn done, void *user);

#endif
