/* Change pipeline: the only write path for resources. The admin API, init_resources and modules all
 * submit their changes to its change sink.
 *
 *   compile modules -> check references, recording guards -> JSON Schema -> commit engine
 *   (bounded retries on conflict) -> workers confirm -> done
 *
 * All items of a request are validated together: they may refer to each other in any order, and one
 * invalid item rejects all. A PUT that equals the stored resource is validated but not written. A
 * request of any size is applied atomically; one that exceeds a single proposal is staged first. */
#ifndef STATE_CHANGE_PIPELINE_CHANGE_H
#define STATE_CHANGE_PIPELINE_CHANGE_H

#include "state/change/change_request.h"

struct change_reader;
struct change_sink;
struct loop;

/* Borrows store, engine and host's data; copies host and options. Never NULL. */
struct change_sink *change_create(struct loop *loop, struct store *store, struct engine *engine,
                                  const struct change_host *host,
                                  const struct change_options *options);
/* Call after the commit engine is closed and the host makes no more callbacks. Pending changes fail
 * with CANCELED. */
void change_destroy(struct change_sink *s);

/* Replaces the options after a reload. pending_max must stay the same. */
void change_update_options(struct change_sink *s, const struct change_options *options);

/* Returns the background store reader (state/change/change_reader.h), which lives as long as s. */
struct change_reader *change_get_reader(const struct change_sink *s);

/* Returns options.compiler. */
const char *change_compiler(const struct change_sink *s);

/* Returns the newest store format that all nodes and this node's workers read. A resource that needs
 * a newer one is rejected with ERR_REASON_UPGRADE_REQUIRED. */
uint64_t change_readable_format(const struct change_sink *s);

/* Call from the commit engine's on_applied. Forwards the change to host.publish. */
void change_on_applied(struct change_sink *s, const struct engine_applied *applied);

/* Logs the stored domains that overlap a domain of another namespace. */
void change_report_overlaps(struct change_sink *s);

/* Records that the token with that digest was used at wall_ms; 0 deletes the record. Best effort:
 * it is not in the change log, and the outcome is not reported. */
void change_record_token_use(struct change_sink *s, struct str digest, int64_t wall_ms);

/* Read barrier: change_when_current() waits until the store has every change committed on any node
 * before the call. done is then called once, on the loop, with NULL or an error (UNAVAILABLE).
 * Returns false, without calling done, if there is nothing to wait for, as on a single node. */
typedef void (*change_current_fn)(void *user, const struct err *error);
bool change_when_current(struct change_sink *s, change_current_fn done, void *user)
    __attribute__((warn_unused_result));

/* Submits a change and takes ownership of the items' resources. Sets created_at and updated_at of
 * the resources that have them. */
void change_submit(struct change_sink *s, const struct change_request *request, change_done_fn done,
                   void *user);

#endif
