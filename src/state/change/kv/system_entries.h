/* System entries: the gateway's own data in the KV store. They use the empty namespace
 * (state/change/kv/kv_value.h), which modules cannot see. Backups have only the usage, and
 * on request ACME's accounts and certificates. Values are JSON objects. */
#ifndef STATE_CHANGE_KV_SYSTEM_ENTRIES_H
#define STATE_CHANGE_KV_SYSTEM_ENTRIES_H

#include <jansson.h>

#include "core/base/buf.h"
#include "state/commit/engine.h"
#include "state/store/store.h"

enum system_entries_kind { /* Name -> value of each kind: */
                           /* ACME directory URL -> {"key": PEM, "account": URL} */
                           SYSTEM_ENTRIES_ACME_ACCOUNT,
                           SYSTEM_ENTRIES_HTTP_CHALLENGE, /* http-01 token -> {"answer": text} */
                           SYSTEM_ENTRIES_ALPN_CHALLENGE, /* tls-alpn-01 host -> {"answer": text} */
                           /* ACME: a domain's store key -> {"names": [...], "cert": PEM, "key":
                            * PEM, "renewAt": ms} */
                           SYSTEM_ENTRIES_CERTIFICATE,
                           /* ACME: a domain's store key -> {"count": n, "nextAt": ms, "error":
                            * text, "names": [...]} */
                           SYSTEM_ENTRIES_ACME_FAILURE,
                           /* hash of a JWKS source -> {"keys": [...], "fetchedAt": ms} */
                           SYSTEM_ENTRIES_JWKS,
                           /* a domain's store key -> ACME renewal information
                            * (control/acme/acme_schedule.c) */
                           SYSTEM_ENTRIES_ACME_ARI,
                           /* "" -> {"holder": id}, the node that orders certificates */
                           SYSTEM_ENTRIES_ACME_LEASE,
                           /* hash of an OIDC session secret -> see
                            * proxy/policies/oidc/oidc_session.h */
                           SYSTEM_ENTRIES_OIDC_SESSION,
                           /* hash of caller and idempotency key -> the response
                            * (change_idempotency.c) */
                           SYSTEM_ENTRIES_IDEMPOTENCY,
                           /* node -> {"revision": n} that it serves; "": a barrier request
                            * (apply_barrier.c) */
                           SYSTEM_ENTRIES_SERVING,
                           /* node -> {"hash": text} of its last init_resources, and its "ports"
                            * (control/file_sync/init_node.c) */
                           SYSTEM_ENTRIES_INIT_HASH,
                           /* a module's store key -> see programs/server/jobs/schedule_state.h */
                           SYSTEM_ENTRIES_SCHEDULE,
                           SYSTEM_ENTRIES_USAGE, /* see quota_record.h */
                           /* hash of its secrets -> see control/admin/auth/admin_sso_sessions.c */
                           SYSTEM_ENTRIES_CONSOLE_SESSION,
                           /* a domain's store key -> see control/acme/acme_records.h */
                           SYSTEM_ENTRIES_ACME_RECORDS,
                           /* namespace -> see control/kube/control/namespace_owners.h */
                           SYSTEM_ENTRIES_NAMESPACE_OWNER,
                           /* a rolled-back canary -> see
                            * control/admin/resources/canary_reports.h */
                           SYSTEM_ENTRIES_CANARY,
                           /* writer number -> see state/quota/quota_writer.h */
                           SYSTEM_ENTRIES_QUOTA_WRITER,
                           /* see control/file_sync/init_files.c */
                           SYSTEM_ENTRIES_WATCHED_FILES,
                           /* "" -> {"offset": n}; see fencing_token.h */
                           SYSTEM_ENTRIES_FENCING,
};

/* Returns the value, or NULL if it is absent or expired. revision may be NULL; it gets 0 if nothing
 * is stored. */
json_t *system_entries_get(struct store_read *read, enum system_entries_kind kind, struct str name,
                           uint64_t *revision) __attribute__((warn_unused_result));

/* Appends the STORE_ENTRIES key. Returns false if out is full. */
bool system_entries_key(struct buf *out, enum system_entries_kind kind, struct str name)
    __attribute__((warn_unused_result));

/* Extracts the name from a STORE_ENTRIES key. Returns false if the key is not of that kind. */
bool system_entries_key_is(struct str key, enum system_entries_kind kind, struct str *name)
    __attribute__((warn_unused_result));

/* Makes the operation that stores value without an expiry, for the meta_ops of a change. NULL
 * deletes the entry. The caller frees its key and value. Returns false if one is too large. */
bool system_entries_op(enum system_entries_kind kind, struct str name, const json_t *value,
                       struct engine_op *ret) __attribute__((warn_unused_result));

/* Calls fn with the name and stored value of each entry whose name starts with prefix. */
void system_entries_each(struct store_read *read, enum system_entries_kind kind, struct str prefix,
                         store_each_fn fn, void *user);

struct system_entries_write {
    enum system_entries_kind kind;
    struct str name;
    const json_t *value; /* NULL: deletes it */
    uint64_t ttl_ms;     /* 0: no expiry */
    bool guarded;        /* write only if the stored revision equals `revision` */
    uint64_t revision;
};

/* Copies everything. done may be NULL; it is called once, on a later loop iteration. */
void system_entries_write(struct engine *engine, struct store *store,
                          const struct system_entries_write *w, engine_done_fn done, void *user);

#endif
