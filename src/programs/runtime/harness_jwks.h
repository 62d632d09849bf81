/* Harness JWKS: fetches an issuer's keys for a proxy without a control process. It responds like
 * proxy/policies/auth/jwks_fetcher.h, but caches nothing, and runs one fetch at a time. */
#ifndef PROGRAMS_RUNTIME_HARNESS_JWKS_H
#define PROGRAMS_RUNTIME_HARNESS_JWKS_H

#include "script/script.h"

struct fetch_options;
struct harness_jwks;
struct loop;

struct harness_jwks *harness_jwks_create(struct loop *loop, const struct fetch_options *options);

/* Fails the running call. k may be NULL. */
void harness_jwks_destroy(struct harness_jwks *k);

/* For proxy_options.call_control; user is the harness_jwks. Other calls fail. */
void harness_jwks_call(void *user, uint64_t op, struct str args, script_state_done done,
                       void *done_user);

#endif
