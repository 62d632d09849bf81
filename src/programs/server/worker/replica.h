/* State replica of a worker: follows the control process, reads the store and keeps the catalog up
 * to date. Also forwards module calls to the control process. */
#ifndef PROGRAMS_SERVER_WORKER_REPLICA_H
#define PROGRAMS_SERVER_WORKER_REPLICA_H

#include "process/launch.h"
#include "process/scoreboard.h"
#include "proxy/catalog/catalog_lookup.h"
#include "script/script.h"
#include "state/change/kv/system_entries.h"

struct loop;
struct node_segment;
struct replica;
struct store_read;
struct worker_geoip;

struct replica_options {
    const struct launch *launch; /* borrowed, like all pointers here */
    uint32_t slot;               /* of this worker */
    struct scoreboard *scoreboard;
    struct catalog *catalog;
    struct worker_geoip *geoip; /* may be NULL */
    struct node_segment *node;  /* to reset the breakers of deleted routes; may be NULL */
    uint64_t control_wait_ms;   /* wait this long for control, then serve from the store */
    /* Called when the catalog has its first state. */
    void (*on_loaded)(void *user);
    /* Called with the current default certificate (PEM); may be NULL. */
    void (*on_certificate)(void *user, struct str cert, struct str key);
    /* Called with the current proxy.redirect_https; may be NULL. */
    void (*on_https_hosts)(void *user, const struct model_strings *hosts);
    /* The same for the other settings that sites imply. It may swap the list with its own. */
    void (*on_site_settings)(void *user, unsigned ambiguity_options,
                             struct model_strings *unix_sockets);
    /* Called with the JSON of a MESSAGE_RUN; may be NULL. */
    void (*on_run)(void *user, struct str json);
    void (*on_sample)(void *user); /* a MESSAGE_SAMPLE; may be NULL */
    void *user;
};

struct replica *replica_create(struct loop *loop, const struct replica_options *options);
void replica_destroy(struct replica *r);

/* Returns true if the catalog is recent enough to serve. If the control process stopped waiting for
 * this worker, loads the missed changes first and returns false on failure. Cheap when there is
 * nothing to load. */
bool replica_catch_up(struct replica *r) __attribute__((warn_unused_result));

/* Executes a module's state request (struct script_host): reads come from the store at once, writes
 * go through the control process. If the link breaks meanwhile, done gets UNKNOWN_OUTCOME. */
void replica_state(struct replica *r, const struct script_state_request *request,
                   script_state_done done, void *done_user);

/* Executes a read synchronously. On failure returns false and sets e. */
bool replica_state_sync(struct replica *r, const struct script_state_request *request,
                        struct buf *out, struct err *e) __attribute__((warn_unused_result));

/* Returns the current value of a system entry, or NULL if it is missing or unreadable. */
json_t *replica_system_entry(struct replica *r, enum system_entries_kind kind, struct str name)
    __attribute__((warn_unused_result));

/* Begins a snapshot of the store, which the caller ends. On failure returns NULL and sets e. */
struct store_read *replica_snapshot(struct replica *r, struct err *e)
    __attribute__((warn_unused_result));

/* The same for the store that has sessions and quota counts. It differs if pods share state. */
struct store_read *replica_state_snapshot(struct replica *r, struct err *e)
    __attribute__((warn_unused_result));

/* Returns false while pods share state, and this one cannot use that of the namespace. */
bool replica_has_state(const struct replica *r, struct str ns);

/* See key_revisions_get(). */
uint64_t replica_revision(const struct replica *r, struct str key);

/* Likewise for one session, and for all credentials and sessions. */
uint64_t replica_session_revision(const struct replica *r, struct str id);
uint64_t replica_callers_revision(const struct replica *r);

/* Sends one of MESSAGES_CALL_* to the control process. done is as for replica_state(). */
void replica_call(struct replica *r, uint64_t op, struct str args, script_state_done done,
                  void *done_user);

/* Appends a resource in its stored form. Returns NOT_FOUND or UNAVAILABLE otherwise. */
enum err_code replica_stored(struct replica *r, const struct model_ref *ref, struct buf *out)
    __attribute__((warn_unused_result));

#endif
