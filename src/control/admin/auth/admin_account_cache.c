/* The commit engine records the last revision of each key range (state/commit/state_machine.h), so
 * one lookup shows whether an account has changed.
 *
 * A token's last use is tracked here and written to the store at most every ten minutes. That write
 * is not a change of the token. */
#include "control/admin/auth/admin_account_cache.h"

#include <openssl/crypto.h>
#include <openssl/sha.h>
#include <stdlib.h>

#include "config/model/fields/expiry.h"
#include "control/admin/admin_lookup.h"
#include "core/base/mem.h"
#include "core/base/now.h"
#include "core/base/vec.h"
#include "core/codec/hex.h"
#include "core/credentials/password_hash.h"
#include "state/change/pipeline/change.h"
#include "state/change/stored_resource.h"
#include "state/store/store.h"

enum { PERSIST_INTERVAL_MS = 10 * 60 * 1000 };

#define LAST_USE_PREFIX STR("used\0")

struct account {
    struct model_resource *resource;
    char *author;
    int64_t expires_ms;
    int64_t used_ms;
    int64_t persisted_ms; /* the last use that was written to the store */
};

struct admin_account_cache {
    struct store *store;
    struct change_sink *changes;
    struct {
        VEC_OF(struct account);
    } accounts;
    uint64_t users_revision;
    uint64_t tokens_revision;
    bool has_failed; /* the last refresh */
};

struct admin_account_cache *admin_account_cache_create(struct store *store,
                                                       struct change_sink *changes)
{
    struct admin_account_cache *a = mem_alloc(sizeof(*a));
    a->store = store;
    a->changes = changes;
    return a;
}

static void clear(struct admin_account_cache *a)
{
    for (size_t i = 0; i < a->accounts.n; i++) {
        model_destroy(a->accounts.v[i].resource);
        free(a->accounts.v[i].author);
    }
    vec_finish(&a->accounts);
}

void admin_account_cache_destroy(struct admin_account_cache *a)
{
    if (a == NULL)
        return;
    clear(a);
    free(a);
}

struct str admin_account_cache_digest(struct str token, char ret[ADMIN_ACCOUNT_CACHE_DIGEST_SIZE])
{
    unsigned char digest[SHA256_DIGEST_LENGTH];
    if (SHA256((const unsigned char *)(token.len > 0 ? token.p : ""), token.len, digest) == NULL)
        abort();
    *hex_encode(ret, (struct str){(const char *)digest, sizeof(digest)}) = '\0';
    return str_of(ret);
}

/* --- loading --- */

static int64_t read_use(struct store_read *read, const char *digest)
{
    struct buf key;
    struct str value = {0};
    buf_init(&key, STORE_KEY_MAX);
    const bool found = buf_add(&key, LAST_USE_PREFIX) && buf_add(&key, str_of(digest)) &&
                       store_get(read, STORE_META, buf_str(&key), &value);
    buf_finish(&key);
    return found ? (int64_t)store_u64_of(value) : 0;
}

struct loader {
    struct admin_account_cache *accounts;
    struct store_read *read;
    enum model_kind kind;
};

static bool on_account(void *user, struct str key, struct str value)
{
    const struct loader *d = user;
    struct account account = {.resource = admin_lookup_decode(d->kind, value)};
    (void)key;
    const char *password =
        d->kind == MODEL_USER && account.resource != NULL ? account.resource->user.password : NULL;
    if (account.resource == NULL ||
        (password != NULL && !password_hash_is_valid(str_of(password)))) {
        model_destroy(account.resource);
        return true;
    }
    const struct str name = model_ref_of(account.resource).name;
    account.author = mem_printf("%s%.*s", d->kind == MODEL_TOKEN ? "token:" : "", STR_ARG(name));
    if (d->kind == MODEL_TOKEN) {
        const struct str expires = str_of(account.resource->token.expires_at);
        account.persisted_ms = read_use(d->read, account.resource->token.digest);
        account.used_ms = account.persisted_ms;
        if (expires.len > 0 && !expiry_read(expires, 0, &account.expires_ms))
            account.expires_ms = 1; /* malformed: treat as expired */
    }
    vec_push(&d->accounts->accounts, account);
    return true;
}

/* Carries over the uses that are not yet in the store. */
static void carry_over_uses(struct admin_account_cache *a, const struct account *old, size_t n)
{
    for (size_t i = 0; i < n; i++) {
        for (size_t k = 0; k < a->accounts.n && old[i].used_ms > old[i].persisted_ms; k++) {
            struct account *account = &a->accounts.v[k];
            if (account->resource->kind == MODEL_TOKEN && old[i].resource->kind == MODEL_TOKEN &&
                strcmp(account->resource->token.digest, old[i].resource->token.digest) == 0)
                account->used_ms = old[i].used_ms;
        }
    }
}

static bool has_token(const struct admin_account_cache *a, struct str digest)
{
    for (size_t i = 0; i < a->accounts.n; i++) {
        const struct model_resource *r = a->accounts.v[i].resource;
        if (r->kind == MODEL_TOKEN && str_eq(str_of(r->token.digest), digest))
            return true;
    }
    return false;
}

/* Deletes the last-use record of a deleted token. */
static bool on_use(void *user, struct str key, struct str value)
{
    const struct admin_account_cache *a = user;
    const struct str digest = str_skip(key, LAST_USE_PREFIX.len);
    (void)value;
    if (!has_token(a, digest))
        change_record_token_use(a->changes, digest, 0);
    return true;
}

static void read_all(struct admin_account_cache *a, struct store_read *read)
{
    const struct admin_account_cache old = *a;
    a->accounts.v = NULL;
    a->accounts.n = 0;
    a->accounts.cap = 0;
    struct loader d = {a, read, MODEL_USER};
    stored_resource_each_of_kind(read, MODEL_USER, on_account, &d);
    d.kind = MODEL_TOKEN;
    stored_resource_each_of_kind(read, MODEL_TOKEN, on_account, &d);
    carry_over_uses(a, old.accounts.v, old.accounts.n);
    store_each(read, STORE_META, LAST_USE_PREFIX, STR(""), on_use, a);
    struct admin_account_cache gone = old;
    clear(&gone);
}

/* Keeps the cached accounts if there is no snapshot. */
static void refresh(struct admin_account_cache *a)
{
    struct store_read *read = NULL;
    struct err e = {0};
    a->has_failed = store_read_begin(a->store, &read, &e) != ERR_OK;
    if (a->has_failed)
        return;
    const uint64_t users = store_get_number(read, STR("range\0ruser\0\0"));
    const uint64_t tokens = store_get_number(read, STR("range\0rtoken\0\0"));
    if (users != a->users_revision || tokens != a->tokens_revision) {
        a->users_revision = users;
        a->tokens_revision = tokens;
        read_all(a, read);
    }
    if (store_read_end(read, NULL) != ERR_OK) { /* a revocation may be among the missing data */
        a->users_revision = UINT64_MAX;
        a->has_failed = true;
        clear(a);
    }
}

/* --- lookups --- */

static void describe(const struct account *account, struct admin_account_cache_entry *ret)
{
    const struct model_resource *r = account->resource;
    const bool user = r->kind == MODEL_USER;
    *ret = (struct admin_account_cache_entry){.author = str_of(account->author),
                                              .hash = str_of(user ? r->user.password : NULL),
                                              .fingerprint =
                                                  str_of(user ? r->user.password : r->token.digest),
                                              .roles = user ? r->user.roles : r->token.roles,
                                              .expires_ms = account->expires_ms};
}

bool admin_account_cache_user(struct admin_account_cache *a, struct str name,
                              struct admin_account_cache_entry *ret)
{
    refresh(a);
    for (size_t i = 0; i < a->accounts.n; i++) {
        const struct account *account = &a->accounts.v[i];
        if (account->resource->kind != MODEL_USER ||
            !str_eq(name, str_of(account->resource->user.name)))
            continue;
        describe(account, ret);
        return true;
    }
    return false;
}

static struct account *find_token(struct admin_account_cache *a, struct str digest)
{
    struct account *found = NULL;
    for (size_t i = 0; i < a->accounts.n; i++) {
        struct account *account = &a->accounts.v[i];
        const struct str stored =
            str_of(account->resource->kind == MODEL_TOKEN ? account->resource->token.digest : NULL);
        if (stored.len == digest.len && CRYPTO_memcmp(stored.p, digest.p, digest.len) == 0)
            found = account;
    }
    return found;
}

bool admin_account_cache_token(struct admin_account_cache *a, struct str token,
                               struct admin_account_cache_entry *ret)
{
    char text[ADMIN_ACCOUNT_CACHE_DIGEST_SIZE];
    return admin_account_cache_token_by_digest(a, admin_account_cache_digest(token, text), ret);
}

bool admin_account_cache_token_by_digest(struct admin_account_cache *a, struct str digest,
                                         struct admin_account_cache_entry *ret)
{
    refresh(a);
    struct account *account = find_token(a, digest);
    if (account == NULL)
        return false;
    describe(account, ret);
    account->used_ms = now_wall_ms();
    if (account->used_ms - account->persisted_ms >= PERSIST_INTERVAL_MS) {
        account->persisted_ms = account->used_ms;
        change_record_token_use(a->changes, digest, account->used_ms);
    }
    return true;
}

bool admin_account_cache_has_failed(const struct admin_account_cache *a)
{
    return a != NULL && a->has_failed;
}

uint64_t admin_account_cache_revision(struct admin_account_cache *a)
{
    refresh(a);
    return a->users_revision > a->tokens_revision ? a->users_revision : a->tokens_revision;
}

int64_t admin_account_cache_last_use(struct admin_account_cache *a, struct str digest)
{
    refresh(a);
    const struct account *account = find_token(a, digest);
    return account != NULL ? account->used_ms : 0;
}
