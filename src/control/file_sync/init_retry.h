/* Deferred init_resources: applies them once a node that started without a quorum has one, or once
 * no older node or worker is left that cannot read them. */
#ifndef CONTROL_FILE_SYNC_INIT_RETRY_H
#define CONTROL_FILE_SYNC_INIT_RETRY_H

#include "control/file_sync/init_node.h"

struct init_retry;
struct loop;

/* Copies node. cause is the error of the first attempt; NULL: there was none, for lack of a
 * quorum. */
struct init_retry *init_retry_start(struct loop *loop, const struct init_node *node,
                                    const struct err *cause);

/* Call after the commit engine and the change sink are gone. r may be NULL. */
void init_retry_destroy(struct init_retry *r);

/* Returns true until the resources are applied or finally rejected. r may be NULL. */
bool init_retry_is_pending(const struct init_retry *r);

/* Returns true if the error may pass without a change to the configuration. */
bool init_retry_is_transient(const struct err *e);

#endif
