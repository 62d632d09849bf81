#include "control/admin/auth/admin_account.h"

#include <stdio.h>
#include <stdlib.h>
#include <sys/random.h>

#include "config/model/fields/expiry.h"
#include "control/admin/admin_hidden.h"
#include "control/admin/admin_lookup.h"
#include "control/admin/admin_response.h"
#include "control/admin/auth/admin_account_cache.h"
#include "control/admin/auth/admin_auth_config.h"
#include "control/admin/auth/admin_authn.h"
#include "core/base/mem.h"
#include "core/base/now.h"
#include "core/codec/base64.h"
#include "core/codec/json/json_access.h"
#include "core/credentials/password_hash.h"
#include "core/credentials/password_verifier.h"
#include "state/change/stored_resource.h"
#include "state/store/store.h"

enum { SECRET_BYTES = 32, SECRET_TEXT_MAX = 64 };

static void set_string(char **slot, const char *text)
{
    char *copy = mem_strdup(text);
    free(*slot);
    *slot = copy;
}

/* Responds with a validation error and destroys the item's resource. */
static void reject(struct admin_request *rq, const struct change_item *item, const char *field,
                   const char *text)
{
    struct model_problems problems = {0};
    model_problems_add(&problems, field, "%s", text);
    admin_response_problems(rq, &problems);
    model_problems_finish(&problems);
    model_destroy(item->resource);
}

/* Returns the stored resource of the same name, or NULL, and sets its revision. */
static struct model_resource *read_previous(const struct admin_request *rq,
                                            const struct model_resource *r, uint64_t *revision)
{
    const struct model_ref ref = model_ref_of(r);
    struct model_resource *previous = NULL;
    struct store_read *read = NULL;
    struct str value = {0};
    struct err e = {0};
    *revision = 0;
    if (store_read_begin(rq->admin->options.store, &read, &e) != ERR_OK)
        return NULL;
    if (stored_resource_get(read, &ref, &value)) {
        *revision = store_value_revision(value);
        previous = admin_lookup_decode(ref.kind, value);
    }
    store_read_close(read);
    return previous;
}

/* --- users --- */

/* A password that is being hashed. */
struct hashing {
    struct admin_request *rq;
    struct change_item item;
    admin_account_fn submit;
    char *previous; /* the user's current hash, or NULL */
};

/* Returns the password of an admin user, or of a caller's credential document. */
static struct str password_of(const struct model_resource *r)
{
    return r->kind == MODEL_USER ? str_of(r->user.password)
                                 : json_text_member(r->document.data, "password");
}

static void set_password(struct model_resource *r, const char *hash)
{
    if (r->kind == MODEL_USER)
        set_string(&r->user.password, hash);
    else
        json_put(r->document.data, "password", json_string(hash));
}

/* hash is NULL if hashing failed. */
static void finish(struct hashing *h, const char *hash)
{
    struct admin_request *rq = h->rq;
    struct change_item item = h->item;
    const admin_account_fn submit = h->submit;
    if (hash != NULL)
        set_password(item.resource, hash);
    free(h->previous);
    free(h);
    if (rq->admin != NULL && hash != NULL) {
        submit(rq, item);
        return;
    }
    model_destroy(item.resource);
    if (admin_request_end_change(rq))
        admin_response_error(rq, ADMIN_CODE_BUSY,
                             "too many password operations at once: try again");
}

static void on_hashed(void *user, const char *hash)
{
    finish(user, hash);
}

static void make_hash(struct hashing *h)
{
    struct admin_request *rq = h->rq;
    if (rq->admin == NULL)
        finish(h, NULL);
    else
        password_verifier_hash(admin_authn_passwords(rq->admin->authn), rq->author,
                               password_of(h->item.resource), on_hashed, h);
}

/* An unchanged password keeps its hash, so that the resource does not change. */
static void on_compared(void *user, enum password_verifier_result result)
{
    struct hashing *h = user;
    if (result == PASSWORD_VERIFIER_MATCH)
        finish(h, h->previous);
    else
        make_hash(h);
}

/* Returns true if the password needs hashing. Otherwise it has submitted or rejected the item. */
static bool needs_hash(struct admin_request *rq, struct change_item *item, admin_account_fn submit)
{
    const struct str password = password_of(item->resource);
    struct err e = {0};
    if (password_hash_is_valid(password)) {
        submit(rq, *item);
    } else if (password_hash_has_prefix(password)) {
        reject(rq, item, "password",
               "looks like a hash but is malformed: give the password itself, or the output of "
               "dgate hash-password");
    } else if (password_hash_validate_password(password, &e) != ERR_OK) {
        reject(rq, item, "password", e.msg);
    } else {
        return true;
    }
    return false;
}

static void complete_credential(struct admin_request *rq, struct change_item item,
                                admin_account_fn submit)
{
    if (!needs_hash(rq, &item, submit))
        return;
    struct hashing *h = mem_alloc(sizeof(*h));
    *h = (struct hashing){.rq = rq, .item = item, .submit = submit};
    admin_request_begin_change(rq);
    make_hash(h);
}

static void complete_user(struct admin_request *rq, struct change_item item,
                          admin_account_fn submit)
{
    const struct model_user *u = &item.resource->user;
    uint64_t revision = 0;
    if (strchr(u->name, ':') != NULL) {
        reject(rq, &item, "name",
               "must not contain ':', which ends the name in basic authentication");
        return;
    }
    if (admin_auth_config_has_user(rq->admin->auth, str_of(u->name))) {
        reject(rq, &item, "name",
               "the configuration has a user of that name, which takes precedence");
        return;
    }
    if (!needs_hash(rq, &item, submit))
        return;
    struct hashing *h = mem_alloc(sizeof(*h));
    struct model_resource *previous = read_previous(rq, item.resource, &revision);
    *h = (struct hashing){.rq = rq, .item = item, .submit = submit};
    admin_request_begin_change(rq);
    if (previous != NULL && password_hash_is_valid(str_of(previous->user.password))) {
        h->previous = mem_strdup(previous->user.password);
        password_verifier_check(admin_authn_passwords(rq->admin->authn), rq->author,
                                str_of(h->previous), str_of(u->password), on_compared, h);
    } else {
        make_hash(h);
    }
    model_destroy(previous);
}

/* --- tokens --- */

static void generate_secret(struct admin_request *rq, struct model_token *t)
{
    char bytes[SECRET_BYTES];
    char digest[ADMIN_ACCOUNT_CACHE_DIGEST_SIZE];
    struct buf text;
    if (getrandom(bytes, sizeof(bytes), 0) != (ssize_t)sizeof(bytes))
        abort();
    buf_init(&text, SECRET_TEXT_MAX);
    const bool fits =
        buf_add(&text, STR(ADMIN_ACCOUNT_CACHE_TOKEN_PREFIX)) &&
        base64_encode_as(&text, (struct str){bytes, sizeof(bytes)}, BASE64_URL | BASE64_RAW);
    assert(fits);
    set_string(&t->digest, admin_account_cache_digest(buf_str(&text), digest).p);
    free(rq->secret);
    rq->secret = buf_take(&text, NULL);
}

/* Converts a relative expiry such as "90d" to a timestamp. Returns false if it is invalid or in the
 * past. */
static bool resolve_expiry(struct model_token *t, const char *previous)
{
    char text[NOW_RFC3339_SIZE];
    const int64_t now = now_wall_ms();
    int64_t ms = 0;
    if (*t->expires_at == '\0' || (previous != NULL && strcmp(t->expires_at, previous) == 0))
        return true;
    if (!expiry_read(str_of(t->expires_at), now, &ms) || ms <= now)
        return false;
    now_rfc3339(ms, text);
    set_string(&t->expires_at, text);
    return true;
}

static void complete_token(struct admin_request *rq, struct change_item item,
                           admin_account_fn submit)
{
    struct model_token *t = &item.resource->token;
    uint64_t revision = 0;
    struct model_resource *previous = read_previous(rq, item.resource, &revision);
    const bool valid = resolve_expiry(t, previous != NULL ? previous->token.expires_at : NULL);
    if (previous != NULL)
        set_string(&t->digest, previous->token.digest);
    else if (valid)
        generate_secret(rq, t);
    model_destroy(previous);
    if (revision != 0 && (item.revision == CHANGE_ANY || item.revision == CHANGE_PRESENT))
        item.revision = revision; /* the digest belongs to that revision */
    else if (item.revision == CHANGE_ANY)
        item.revision = CHANGE_ABSENT;
    if (valid)
        submit(rq, item);
    else
        reject(rq, &item, "expiresAt", "must be in the future");
}

void admin_account_prepare(struct admin_request *rq, struct change_item item,
                           admin_account_fn submit)
{
    if (item.command == CHANGE_PUT && item.resource->kind == MODEL_USER)
        complete_user(rq, item, submit);
    else if (item.command == CHANGE_PUT && item.resource->kind == MODEL_TOKEN)
        complete_token(rq, item, submit);
    else if (item.command == CHANGE_PUT && rq->is_credential)
        complete_credential(rq, item, submit);
    else
        submit(rq, item);
}

json_t *admin_account_encode(const struct admin_request *rq, struct model_resource *r)
{
    char text[NOW_RFC3339_SIZE];
    if (r->kind == MODEL_TOKEN) {
        const int64_t used =
            admin_account_cache_last_use(rq->admin->accounts, str_of(r->token.digest));
        now_rfc3339(used, text);
        set_string(&r->token.last_used_at, used != 0 ? text : "");
    }
    return admin_hidden_apply(rq, r, model_encode(r, MODEL_TO_API));
}
