#include "admin/admin_password.h"

#include <stdlib.h>
#include <string.h>

#include "admin/admin_accounts.h"
#include "admin/admin_auth.h"
#include "admin/admin_change.h"
#include "admin/admin_gate.h"
#include "admin/admin_reply.h"
#include "admin/admin_stored.h"
#include "auth/passwords.h"
#include "base/mem.h"
#include "codec/json.h"
#include "store/store.h"

/* While the old password is compared. */
struct renewal {
    struct admin_request *rq;
    char *password; /* the new one */
};

static void forget(char *secret)
{
    explicit_bzero(secret, strlen(secret));
    free(secret);
}

/* Puts the user as they are, but for the password, which is taken over. */
static void put(struct admin_request *rq, char *password)
{
    const struct model_ref ref = {.kind = MODEL_USER, .name = rq->author};
    struct store_read *read = admin_request_read(rq);
    struct model_resource *user = NULL;
    struct str value = {0};
    uint64_t revision = 0;
    if (read == NULL) {
        forget(password);
        return;
    }
    const bool found = admin_stored_find(read, &ref, &value);
    if (found) {
        revision = store_value_revision(value);
        user = admin_stored_decode(MODEL_USER, value);
    }
    store_read_end(read);
    if (user == NULL) {
        forget(password);
        admin_stored_reply_absent(rq, &ref);
        return;
    }
    free(user->user.password);
    user->user.password = password;
    rq->kind = MODEL_USER;
    admin_change_put_own(rq, user, revision);
}

static void on_compared(void *user, enum passwords_answer answer)
{
    struct renewal *r = user;
    struct admin_request *rq = r->rq;
    char *password = r->password;
    free(r);
    const bool is_awaited = admin_request_end_change(rq);
    if (is_awaited && answer == PASSWORDS_RIGHT) {
        put(rq, password);
        return;
    }
    forget(password);
    if (is_awaited && answer == PASSWORDS_WRONG)
        admin_reply_error(rq, 403, "oldPassword is wrong");
    else if (is_awaited)
        admin_reply_error(rq, 503, "too many passwords at once: try again");
}

/* Whether body has what is needed and nothing else; else it was answered. */
static bool check(struct admin_request *rq, json_t *body)
{
    struct model_problems problems = {0};
    const char *name = NULL;
    json_t *value = NULL;
    json_object_foreach(body, name, value)
    {
        if (strcmp(name, "oldPassword") != 0 && strcmp(name, "password") != 0)
            model_problems_add(&problems, name, "unknown: there are oldPassword and password");
        else if (!json_is_string(value) ||
                 strlen(json_string_value(value)) != json_string_length(value))
            model_problems_add(&problems, name, "expected text without control characters");
    }
    if (json_object_get(body, "oldPassword") == NULL)
        model_problems_add(&problems, "oldPassword", "is required");
    if (json_object_get(body, "password") == NULL)
        model_problems_add(&problems, "password", "is required");
    const bool ok = problems.n == 0;
    if (!ok)
        admin_reply_problems(rq, &problems);
    model_problems_finish(&problems);
    return ok;
}

/* The hash of the sender's password, borrowed; empty when there is none here, which was answered. */
static struct str own_hash(struct admin_request *rq)
{
    struct admin_accounts_one one = {0};
    if (admin_auth_has_user(rq->admin->auth, rq->author)) {
        admin_reply_error(rq, 403, "the password of %.*s stands in the server's configuration",
                          STR_ARG(rq->author));
    } else if (rq->author.len == 0 || !admin_accounts_user(rq->admin->accounts, rq->author, &one)) {
        admin_reply_error(rq, 403, "only users have a password, and this request is of none");
    }
    return one.hash;
}

void admin_password_change(struct admin_request *rq)
{
    json_t *body = admin_request_only(rq, 0) ? admin_request_object(rq) : NULL;
    if (body == NULL)
        return;
    const struct str hash = check(rq, body) ? own_hash(rq) : STR("");
    if (hash.len > 0) {
        struct renewal *r = mem_alloc(sizeof(*r));
        const struct str old = json_text_str(json_object_get(body, "oldPassword"));
        *r = (struct renewal){rq, mem_strdup(json_string_value(json_object_get(body, "password")))};
        admin_request_begin_change(rq);
        passwords_check(admin_gate_passwords(rq->admin->gate), rq->author, hash, old, on_compared,
                        r);
    }
    json_decref(body);
}
