/* A job is queued, runs on a thread, and then its callback runs on the loop. A queued job whose
 * password was cached in the meantime skips the thread. */
#include "auth/password_verifier.h"

#include <assert.h>
#include <openssl/crypto.h>
#include <openssl/evp.h>
#include <openssl/hmac.h>
#include <stdlib.h>
#include <sys/random.h>

#include "auth/password_hash.h"
#include "base/container.h"
#include "base/fair_pool.h"
#include "base/ilist.h"
#include "base/mem.h"
#include "io/loop.h"

enum {
    CONCURRENCY = 2,
    MAC_SIZE = 32,
    CACHE_MAX = 4096,
    QUEUE_SLOTS = 2 * PASSWORD_VERIFIER_WAITING_MAX, /* one owner gets half */
};

struct cache_entry {
    struct hmap_node node; /* keyed by the MAC, which clients cannot predict */
    struct fair_pool_item item;
    unsigned char mac[MAC_SIZE];
    uint64_t expires_ms;
};

struct password_verifier {
    struct loop *loop;
    unsigned char key[MAC_SIZE];
    struct hmap cache;
    struct fair_pool cache_pool;
    struct ilist waiting;
    struct fair_pool queue; /* the same jobs, by owner */
    struct ilist running;
    struct ilist joined; /* duplicates of queued or running jobs */
    struct ilist done;   /* completed; callbacks pending */
    struct loop_task notify;
    size_t running_count;
    bool closing;
};

struct job {
    struct ilist_node node;
    struct fair_pool_item slot; /* while queued */
    char *owner;
    struct password_verifier *verifier;
    char *password;
    size_t password_len;
    char hash[PASSWORD_HASH_SIZE]; /* the hash to verify against, or the result */
    enum password_verifier_result result;
    password_verifier_result_fn checked; /* at most one of the two callbacks is set */
    password_verifier_hash_fn hashed;
    void *user;
};

static struct str password_of(const struct job *j)
{
    return (struct str){j->password, j->password_len};
}

/* --- cache --- */

static void hmac_sha256(const unsigned char key[MAC_SIZE], struct str text,
                        unsigned char ret[MAC_SIZE])
{
    const char *p = text.len > 0 ? text.p : "";
    unsigned len = 0;
    if (HMAC(EVP_sha256(), key, MAC_SIZE, (const unsigned char *)p, text.len, ret, &len) == NULL ||
        len != MAC_SIZE)
        abort();
}

/* Derives a key per hash, so that different pairs never yield the same MAC input. */
static void compute_mac(const struct password_verifier *p, struct str hash, struct str password,
                        unsigned char ret[MAC_SIZE])
{
    unsigned char key[MAC_SIZE];
    hmac_sha256(p->key, hash, key);
    hmac_sha256(key, password, ret);
}

static struct cache_entry *find(const struct password_verifier *p,
                                const unsigned char mac[MAC_SIZE])
{
    struct hmap_node *n = hmap_get(&p->cache, (struct str){(const char *)mac, MAC_SIZE});
    return n != NULL ? container_of(n, struct cache_entry, node) : NULL;
}

static void evict(struct password_verifier *p, struct cache_entry *m)
{
    hmap_remove(&p->cache, &m->node);
    fair_pool_remove(&m->item);
    free(m);
}

bool password_verifier_is_cached(const struct password_verifier *p, struct str hash,
                                 struct str password)
{
    unsigned char mac[MAC_SIZE];
    compute_mac(p, hash, password, mac);
    const struct cache_entry *m = find(p, mac);
    return m != NULL && m->expires_ms > loop_now_ms(p->loop);
}

void password_verifier_cache_for(struct password_verifier *p, struct str owner, struct str hash,
                                 struct str password)
{
    struct cache_entry *m = mem_alloc(sizeof(*m));
    compute_mac(p, hash, password, m->mac);
    struct cache_entry *old = find(p, m->mac);
    if (old != NULL)
        evict(p, old);
    m->expires_ms = loop_now_ms(p->loop) + PASSWORD_VERIFIER_CACHE_TTL_MS;
    hmap_add(&p->cache, &m->node, (struct str){(const char *)m->mac, MAC_SIZE});
    fair_pool_add(&p->cache_pool, &m->item, owner, 1);
    struct fair_pool_item *victim = fair_pool_victim(&p->cache_pool);
    if (victim != NULL)
        evict(p, container_of(victim, struct cache_entry, item));
}

void password_verifier_cache(struct password_verifier *p, struct str hash, struct str password)
{
    password_verifier_cache_for(p, STR(""), hash, password);
}

/* --- jobs --- */

static void job_free(struct job *j)
{
    OPENSSL_cleanse(j->password, j->password_len);
    free(j->password);
    free(j->owner);
    free(j);
}

/* Calls the job's callback, which may submit new jobs. */
static void run_callback(struct job *j)
{
    if (j->checked != NULL)
        j->checked(j->user, j->result);
    else if (j->hashed != NULL)
        j->hashed(j->user, j->result == PASSWORD_VERIFIER_MATCH ? j->hash : NULL);
}

static void on_notify(struct loop_task *t)
{
    struct password_verifier *p = container_of(t, struct password_verifier, notify);
    for (struct ilist_node *n = ilist_pop(&p->done); n != NULL; n = ilist_pop(&p->done)) {
        struct job *j = container_of(n, struct job, node);
        run_callback(j);
        job_free(j);
    }
}

static void finish(struct job *j, enum password_verifier_result result)
{
    struct password_verifier *p = j->verifier;
    j->result = result;
    ilist_push(&p->done, &j->node);
    loop_schedule(p->loop, &p->notify);
}

/* Returns true if j verifies this pair. Never reads the hash of a hashing job, which a thread may
 * be writing. */
static bool matches(const struct job *j, struct str hash, struct str password)
{
    return j->checked != NULL && str_eq(str_of(j->hash), hash) && password.len == j->password_len &&
           (password.len == 0 || CRYPTO_memcmp(password.p, j->password, password.len) == 0);
}

static bool is_in(const struct ilist *jobs, struct str hash, struct str password)
{
    ilist_for_each (n, jobs) {
        if (matches(container_of(n, struct job, node), hash, password))
            return true;
    }
    return false;
}

bool password_verifier_is_pending(const struct password_verifier *p, struct str hash,
                                  struct str password)
{
    return is_in(&p->waiting, hash, password) || is_in(&p->running, hash, password);
}

/* Completes the duplicates of j. */
static void finish_joined(const struct job *j, enum password_verifier_result result)
{
    ilist_for_each_safe (n, next, &j->verifier->joined) {
        struct job *other = container_of(n, struct job, node);
        if (!matches(other, str_of(j->hash), password_of(j)))
            continue;
        ilist_remove(n);
        finish(other, result);
    }
}

static void on_work(void *user)
{
    struct job *j = user;
    const bool hashing = j->hash[0] == '\0';
    if (hashing)
        password_hash_create(password_of(j), j->hash);
    j->result = hashing || password_hash_verify(j->hash, password_of(j))
                    ? PASSWORD_VERIFIER_MATCH
                    : PASSWORD_VERIFIER_MISMATCH;
}

static void start(struct password_verifier *p);

static void verifier_free(struct password_verifier *p)
{
    OPENSSL_cleanse(p->key, sizeof(p->key));
    for (struct hmap_node *n = hmap_any(&p->cache); n != NULL; n = hmap_any(&p->cache))
        evict(p, container_of(n, struct cache_entry, node));
    hmap_finish(&p->cache);
    fair_pool_finish(&p->cache_pool);
    fair_pool_finish(&p->queue);
    free(p);
}

static void on_work_done(void *user)
{
    struct job *j = user;
    struct password_verifier *p = j->verifier;
    ilist_remove(&j->node);
    p->running_count--;
    if (p->closing) {
        job_free(j);
        if (p->running_count == 0)
            verifier_free(p);
        return;
    }
    if (j->result == PASSWORD_VERIFIER_MATCH)
        password_verifier_cache_for(p, str_of(j->owner), str_of(j->hash), password_of(j));
    if (j->checked != NULL)
        finish_joined(j, j->result);
    finish(j, j->result);
    start(p);
}

/* Dequeues round-robin by owner. The queue must not be empty. */
static struct job *dequeue(struct password_verifier *p)
{
    struct job *j = container_of(fair_pool_pop(&p->queue), struct job, slot);
    ilist_remove(&j->node);
    return j;
}

/* Hands queued jobs to the thread pool. */
static void start(struct password_verifier *p)
{
    while (p->running_count < CONCURRENCY && !ilist_empty(&p->waiting)) {
        struct job *j = dequeue(p);
        if (j->hash[0] != '\0' && password_verifier_is_cached(p, str_of(j->hash), password_of(j))) {
            finish_joined(j, PASSWORD_VERIFIER_MATCH);
            finish(j, PASSWORD_VERIFIER_MATCH);
            continue;
        }
        ilist_push(&p->running, &j->node);
        p->running_count++;
        loop_work(p->loop, on_work, on_work_done, j);
    }
}

static struct job *submit(struct password_verifier *p, struct str owner, struct str hash,
                          struct str password, void *user)
{
    struct job *j = mem_alloc(sizeof(*j));
    assert(!p->closing && hash.len < sizeof(j->hash));
    j->verifier = p;
    j->owner = mem_dup(owner.p, owner.len);
    j->password = mem_dup(password.p, password.len);
    j->password_len = password.len;
    j->user = user;
    if (hash.len > 0)
        memcpy(j->hash, hash.p, hash.len);
    if (hash.len > 0 && password_verifier_is_pending(p, hash, password)) {
        ilist_push(&p->joined, &j->node);
    } else if (!fair_pool_admits(&p->queue, owner)) {
        finish(j, PASSWORD_VERIFIER_BUSY);
    } else {
        ilist_push(&p->waiting, &j->node);
        fair_pool_add(&p->queue, &j->slot, owner, 1);
        start(p);
    }
    return j;
}

void password_verifier_check(struct password_verifier *p, struct str owner, struct str hash,
                             struct str password, password_verifier_result_fn done, void *user)
{
    assert(password_hash_is_verifiable(hash));
    submit(p, owner, hash, password, user)->checked = done;
}

void password_verifier_hash(struct password_verifier *p, struct str owner, struct str password,
                            password_verifier_hash_fn done, void *user)
{
    assert(password_hash_validate_password(password, NULL) == ERR_OK);
    submit(p, owner, STR(""), password, user)->hashed = done;
}

/* --- lifecycle --- */

struct password_verifier *password_verifier_create(struct loop *loop)
{
    struct password_verifier *p = mem_alloc(sizeof(*p));
    p->loop = loop;
    fair_pool_init(&p->cache_pool, CACHE_MAX);
    fair_pool_init(&p->queue, QUEUE_SLOTS);
    p->notify.run = on_notify;
    if (getrandom(p->key, sizeof(p->key), 0) != (ssize_t)sizeof(p->key))
        abort();
    ilist_init(&p->waiting);
    ilist_init(&p->running);
    ilist_init(&p->joined);
    ilist_init(&p->done);
    return p;
}

/* Completes the running jobs with BUSY. Threads cannot be stopped, so their results are discarded
 * later. */
static void abandon_running(struct password_verifier *p)
{
    ilist_for_each (n, &p->running) {
        struct job *j = container_of(n, struct job, node);
        const password_verifier_result_fn checked = j->checked;
        const password_verifier_hash_fn hashed = j->hashed;
        if (checked != NULL)
            checked(j->user, PASSWORD_VERIFIER_BUSY);
        else if (hashed != NULL)
            hashed(j->user, NULL);
    }
}

void password_verifier_destroy(struct password_verifier *p)
{
    if (p == NULL)
        return;
    p->closing = true;
    while (!ilist_empty(&p->waiting))
        finish(dequeue(p), PASSWORD_VERIFIER_BUSY);
    while (!ilist_empty(&p->joined))
        finish(container_of(ilist_pop(&p->joined), struct job, node), PASSWORD_VERIFIER_BUSY);
    on_notify(&p->notify);
    loop_unschedule(&p->notify);
    abandon_running(p);
    if (p->running_count == 0)
        verifier_free(p);
}
