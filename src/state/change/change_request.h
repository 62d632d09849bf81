/* Change request types: the items of a change, its result, and the callbacks and options of the
 * change pipeline (state/change/pipeline/change.h). */
#ifndef STATE_CHANGE_CHANGE_REQUEST_H
#define STATE_CHANGE_CHANGE_REQUEST_H

#include "config/model/model.h"
#include "core/base/err.h"
#include "core/codec/socket_path.h"
#include "state/change/change_server.h"
#include "state/commit/engine.h"
#include "state/store/store.h"

enum change_command { CHANGE_PUT, CHANGE_DELETE };

/* Revision preconditions other than a specific revision. */
#define CHANGE_ANY     UINT64_C(0)
#define CHANGE_ABSENT  UINT64_MAX /* the resource must not exist */
#define CHANGE_PRESENT (UINT64_MAX - 1)

struct change_item {
    enum change_command command;
    struct model_resource *resource; /* PUT: the change takes ownership */
    /* DELETE: the target; copied. A document with an empty name means the whole collection. */
    struct model_ref ref;
    const char *path; /* for problems: "" or "routes[0]"; copied */
    uint64_t
        revision; /* precondition: the stored revision, or CHANGE_ANY etc.; fails with CHANGED */
};

/* Idempotency key: the change is applied once, however often it is requested
 * (state/change/kv/change_idempotency.h). */
enum { CHANGE_IDEMPOTENCY_HASH_SIZE = 64 };
struct change_idempotency {
    char
        name[CHANGE_IDEMPOTENCY_HASH_SIZE]; /* hash of the caller and its key; "": not idempotent */
    char request[CHANGE_IDEMPOTENCY_HASH_SIZE]; /* hash of the whole request */
    bool is_secret; /* the response has a secret that is shown only once */
};

struct change_request {
    struct change_item *items;
    size_t item_count;
    struct str author; /* authenticated user, "" when none; for the change log */
    struct str source; /* "admin", "config", "module default/name" */
    /* The author's roles (config/model/roles.h), for the rules on hosts; a reference is taken.
     * NULL: a global admin. The submitter checks that the author may write the items. */
    json_t *roles;
    /* The secrets that items may name although they do not exist (config/model/declared_secrets.h); a
     * reference is taken. May be NULL. */
    json_t *declared_secrets;
    /* Extra META writes that belong to the change (init hashes); copied. */
    const struct engine_op *meta_ops;
    size_t meta_op_count;
    /* The set of an apply: PUT resources join it, and DELETE resources must be members (else
     * CHANGED). Without a set, memberships do not change. */
    struct str set;
    /* precondition: revision of the set's last membership change, or CHANGE_ANY */
    uint64_t set_revision;
    bool adopt;   /* adopt members of other sets instead of rejecting them */
    bool dry_run; /* validate, but change nothing */
    /* Restores a whole state: resources keep their timestamps, a module that fails to compile keeps
     * its compiled form, and the request may consist of meta_ops only. */
    bool is_restore;
    /* The namespace's share of the store (state/change/pipeline/store_shares.h) limits modules, and
     * authors other than global admins. It does not limit a restore, and a rollback only later. */
    bool is_from_module;
    bool is_rollback;
    bool is_derived;   /* its source is the record: the change log lists no items or values */
    bool hides_fields; /* the result's resource has placeholders (hidden_fields.h) */
    struct change_idempotency idempotency;
    /* restore only: fails with CHANGED if a logged change follows this revision */
    uint64_t last_change;
};

/* The result of a change. error.code is OK if it was committed and the workers serve it. Otherwise
 * error.msg has a one-sentence summary:
 *   INVALID          the request is invalid; problems lists all reasons
 *   NOT_FOUND        a single DELETE of a missing resource
 *   CONFLICT         a single DELETE of a resource in use; the message names the users
 *   FORBIDDEN        a domain claims hosts that the author may not claim, or allowedHosts
 *                    would change
 *   CHANGED          a revision precondition failed, or the idempotency key was already used
 *   UNAVAILABLE      too many pending changes, or repeated conflicts
 *   UNKNOWN_OUTCOME  the commit engine cannot tell whether it was committed
 *   NO_SPACE         the store is nearly full, and a namespace would exceed its share
 *   TOO_LARGE, NO_SPACE, IO, ...  from the commit engine
 * On any error except UNKNOWN_OUTCOME, nothing was changed. */
struct change_result {
    struct err error;
    struct model_problems problems; /* freed by the sink after done */
    struct model_problems warnings; /* accepted, but possibly unintended; freed likewise */
    uint64_t revision;  /* of the change; if nothing differed, of the stored resources */
    bool created;       /* single PUT: it did not exist before */
    bool has_guard_gap; /* even if the warnings have no space for it */
    json_t *gaps;       /* [{warning, routes}] for those that they have; freed likewise; or NULL */
    /* The resource in API form (borrowed): what a single PUT stored. If a single item fails with
     * CHANGED, the current resource, at `revision`. May be NULL. */
    json_t *stored;
};

/* Called exactly once, on the loop, never from within change_submit(). */
typedef void (*change_done_fn)(void *user, const struct change_result *result);

/* Result of compiling a module; called once on the loop. One of: compiled (a new reference, which
 * the callback takes); NULL and at least one problem; NULL, no problem and an error (no
 * compiler). */
typedef void (*change_compiled_fn)(void *user, json_t *compiled, struct model_problems *problems,
                                   const struct err *error);

/* Result of validating documents against a JSON Schema; called once on the loop. problems is a
 * borrowed array of objects with "text" and, unless the schema itself is at fault, "document", the
 * document's index. On failure it is NULL and error is set. */
typedef void (*change_validated_fn)(void *user, const json_t *problems, const struct err *error);

/* Services that the change sink needs from its host. None calls back synchronously. */
struct change_host {
    void *user;
    void (*compile)(void *user, const struct model_module *m, struct str source,
                    change_compiled_fn done, void *done_user);
    /* ns and label identify the resource; schema and documents (an array) are borrowed during the
     * call. */
    void (*validate)(void *user, struct str ns, const char *label, const json_t *schema,
                     const json_t *documents, change_validated_fn done, void *done_user);
    /* Checks the schemas of a policy section (policies_field.has_schemas). Each problem has "path"
     * and "text". */
    void (*check_policy)(void *user, struct str ns, const char *label, const json_t *section,
                         change_validated_fn done, void *done_user);
    /* Runs the top-level code of a compiled module (programs/runtime/trial_load.h). done gets at
     * most one problem, with "text" and maybe "file", "line" and "column". NULL: modules are not
     * tried. */
    void (*try_load)(void *user, const struct model_module *m, change_validated_fn done,
                     void *done_user);
    /* Notifies the workers of an applied change. */
    void (*publish)(void *user, const struct engine_applied *applied);
    /* Calls done when all live workers serve that revision (or were skipped). */
    void (*when_served)(void *user, uint64_t revision, void (*done)(void *done_user),
                        void *done_user);
    /* Returns the newest store format that this node's workers read; 0 or NULL: STORE_FORMAT. */
    uint64_t (*worker_format)(void *user);
    /* Adds a warning if a reload will undo a write. written is NULL for a deletion. May be NULL. */
    void (*warn_of_reload)(void *user, struct store_read *read, const struct model_ref *ref,
                           const struct model_resource *written, struct model_problems *warnings);
};

/* The ports of this node, for listeners. */
struct change_ports {
    const struct model_strings *allowed; /* proxy.listener_ports; borrowed; NULL: none */
    int64_t own[6];                      /* those that the configuration binds; 0: none */
    bool has_trusted_proxies;            /* proxy.trusted_proxies is set */
};

/* The limits of this node that cap what a resource asks for. All 0: unknown. */
struct change_caps {
    int64_t retries;
    struct model_module_limits module;
};

struct change_options {
    struct change_caps caps;
    struct change_ports ports;
    struct change_server server;
    bool default_namespace; /* "default" exists implicitly (disable_default_namespace is unset) */
    bool has_kubernetes;    /* services may use discover.kubernetes */
    bool has_geoip_file;
    const struct model_strings *directories;     /* see directories.h; borrowed; NULL: none */
    const struct model_strings *wasm_namespaces; /* see module_wasm.h; likewise */
    uint32_t conflict_retries;
    uint32_t pending_max; /* maximum of pending changes; further ones fail with UNAVAILABLE */
    /* Size limits in bytes; exceeding one is INVALID. */
    size_t source_max;                     /* a module's source, at most MODEL_SOURCE_MAX */
    size_t compiled_max;                   /* its compiled form, as JSON */
    size_t wasm_max;                       /* its WebAssembly files */
    size_t document_max;                   /* a document's data, as JSON */
    size_t schema_max;                     /* a collection's schema, as JSON */
    struct socket_path_rules unix_sockets; /* those that services may name; borrowed */
    const char *compiler; /* the "compiler" value in results of host.compile; never freed */
};

#endif
