#include "control/admin/resources/admin_password.h"

#include <stdlib.h>
#include <string.h>

#include "control/admin/admin_lookup.h"
#include "control/admin/admin_response.h"
#include "control/admin/auth/admin_account_cache.h"
#include "control/admin/auth/admin_auth_config.h"
#include "control/admin/auth/admin_authn.h"
#include "control/admin/resources/admin_change.h"
#include "control/admin/resources/admin_stored.h"
#include "core/base/mem.h"
#include "core/codec/json/json_access.h"
#include "core/credentials/password_verifier.h"
#include "state/change/stored_resource.h"
#include "state/store/store.h"

/* State while the old password is verified. */
struct password_change {
    struct admin_request *rq;
    char *password; /* the new password */
};

static void wipe_and_free(char *secret)
{
    explicit_bzero(secret, strlen(secret));
    free(secret);
}

/* Stores the user with the new password. Takes ownership of password. */
static void put(struct admin_request *rq, char *password)
{
    const struct model_ref ref = {.kind = MODEL_USER, .name = rq->author};
    struct store_read *read = admin_request_snapshot(rq);
    struct model_resource *user = NULL;
    struct str value = {0};
    uint64_t revision = 0;
    if (read == NULL) {
        wipe_and_free(password);
        return;
    }
    const bool found = stored_resource_get(read, &ref, &value);
    if (found) {
        revision = store_value_revision(value);
        user = admin_lookup_decode(MODEL_USER, value);
    }
    store_read_close(read);
    if (user == NULL) {
        wipe_and_free(password);
        admin_stored_reply_not_found(rq, &ref);
        return;
    }
    free(user->user.password);
    user->user.password = password;
    rq->kind = MODEL_USER;
    admin_change_put_own(rq, user, revision);
}

static void on_compared(void *user, enum password_verifier_result result)
{
    struct password_change *r = user;
    struct admin_request *rq = r->rq;
    char *password = r->password;
    free(r);
    const bool has_client = admin_request_end_change(rq);
    if (has_client && result == PASSWORD_VERIFIER_MATCH) {
        put(rq, password);
        return;
    }
    wipe_and_free(password);
    if (has_client && result == PASSWORD_VERIFIER_MISMATCH)
        admin_response_error(rq, ADMIN_CODE_OLD_PASSWORD_INVALID, "oldPassword is incorrect");
    else if (has_client)
        admin_response_error(rq, ADMIN_CODE_BUSY,
                             "too many password operations at once: try again");
}

/* Returns false after responding unless body has exactly the required fields. */
static bool check(struct admin_request *rq, json_t *body)
{
    struct model_problems problems = {0};
    json_each_member (name, value, body) {
        if (strcmp(name, "oldPassword") != 0 && strcmp(name, "password") != 0) {
            model_problems_add_as(&problems, MODEL_PROBLEM_UNKNOWN_FIELD, name,
                                  "unknown field; expected oldPassword and password");
        } else if (!json_is_string(value) ||
                   strlen(json_string_value(value)) != json_string_length(value)) {
            model_problems_add(&problems, name, "expected a string without control characters");
        }
    }
    if (json_object_get(body, "oldPassword") == NULL)
        model_problems_add_as(&problems, MODEL_PROBLEM_REQUIRED, "oldPassword", "is required");
    if (json_object_get(body, "password") == NULL)
        model_problems_add_as(&problems, MODEL_PROBLEM_REQUIRED, "password", "is required");
    const bool ok = problems.n == 0;
    if (!ok)
        admin_response_problems(rq, &problems);
    model_problems_finish(&problems);
    return ok;
}

/* Returns the caller's password hash, borrowed. Returns an empty string after responding if the
 * caller is not a stored user. */
static struct str caller_hash(struct admin_request *rq)
{
    struct admin_account_cache_entry account = {0};
    if (admin_auth_config_has_user(rq->admin->auth, rq->author)) {
        admin_response_error(
            rq, ADMIN_CODE_PASSWORD_NOT_CHANGEABLE,
            "the password of %.*s is set in the server's configuration: change it there",
            STR_ARG(rq->author));
    } else if (rq->author.len == 0 ||
               !admin_account_cache_user(rq->admin->accounts, rq->author, &account)) {
        admin_response_error(
            rq, ADMIN_CODE_PASSWORD_NOT_CHANGEABLE,
            "only users have a password, and this request is not authenticated as a user");
    }
    return account.hash;
}

void admin_password_change(struct admin_request *rq)
{
    json_t *body = admin_request_allow_params(rq, 0) ? admin_request_object(rq) : NULL;
    if (body == NULL)
        return;
    const struct str hash = check(rq, body) ? caller_hash(rq) : STR("");
    if (hash.len > 0) {
        struct password_change *r = mem_alloc(sizeof(*r));
        const struct str old = json_text_member(body, "oldPassword");
        *r = (struct password_change){rq, mem_strdup(json_get_string(body, "password"))};
        admin_request_begin_change(rq);
        password_verifier_check(admin_authn_passwords(rq->admin->authn), rq->author, hash, old,
                                on_compared, r);
    }
    json_decref(body);
}
