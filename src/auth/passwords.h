/* The password service of a process: whether a password is right, without holding up the loop.
 *
 * Hashes are compared with on threads of the pool, two at a time. More wait, up to a limit: past it the answer is BUSY. Who asks for what is
 * being compared gets the same answer, whatever the limit. HTTP sends the
 * password with each request, so a right one is remembered for a minute, as a code (HMAC) that only this process can make.
 *
 * Each job has an owner: a client, an account or a namespace. Owners take turns, and share the
 * queue and the cache (base/fair_pool.h).
 */
#ifndef AUTH_PASSWORDS_H
#define AUTH_PASSWORDS_H

#include "base/str.h"

struct loop;
struct passwords;

enum { PASSWORDS_REMEMBERED_MS = 60 * 1000, PASSWORDS_WAITING_MAX = 64 };

/* Never NULL. */
struct passwords *passwords_create(struct loop *loop);

/* What was asked and not answered is answered with BUSY first. p may be NULL. */
void passwords_destroy(struct passwords *p);

enum passwords_answer { PASSWORDS_RIGHT, PASSWORDS_WRONG, PASSWORDS_BUSY };
typedef void (*passwords_answer_fn)(void *user, enum passwords_answer answer);

/* Whether password is remembered as right for that hash. */
bool passwords_know(const struct passwords *p, struct str hash, struct str password);

/* Whether just that is being compared or waits for it. */
bool passwords_are_asked(const struct passwords *p, struct str hash, struct str password);

/* Remembers it: for secrets that are compared elsewhere, whose owner is hash then. */
void passwords_remember(struct passwords *p, struct str hash, struct str password);

/* Compares with a hash (auth/password_hash.h). Both are copied; done is called once, on the loop, never from within. */
void passwords_check(struct passwords *p, struct str owner, struct str hash, struct str password,
                     passwords_answer_fn done, void *user);

/* As passwords_remember(), charged to an owner's share of the cache. */
void passwords_remember_for(struct passwords *p, struct str owner, struct str hash,
                            struct str password);

/* Makes the hash of a password that can be one (password_hash_check()); done gets it, or NULL when too many wait. Likewise. */
typedef void (*passwords_hash_fn)(void *user, const char *hash);
void passwords_hash(struct passwords *p, struct str owner, struct str password,
                    passwords_hash_fn done, void *user);

#endif
