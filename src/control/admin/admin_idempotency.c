/* A request first waits for changes from other nodes: the original request may have gone to one of
 * them. */
#include "control/admin/admin_idempotency.h"

#include <stdio.h>
#include <string.h>

#include "control/admin/admin_authz.h"
#include "control/admin/admin_consistency.h"
#include "control/admin/admin_response.h"
#include "core/credentials/credential.h"
#include "state/change/kv/change_idempotency.h"
#include "state/store/store.h"

enum { KEY_MAX = 255, TEXT_MAX = 64 * 1024 };

static_assert((int)CHANGE_IDEMPOTENCY_HASH_SIZE >= (int)CREDENTIAL_ID_SIZE, "hashes fit");

/* A structured header string (RFC 8941) is quoted, but many clients omit the quotes. */
static struct str key_of(const struct admin_request *rq)
{
    const struct http_header *f =
        http_head_find_name(&rq->x->request->headers, STR("Idempotency-Key"));
    const struct str key = f != NULL ? f->value : STR("");
    const bool quoted = key.len >= 2 && str_starts(key, STR("\"")) && str_ends(key, STR("\""));
    return quoted ? str_slice(key, 1, key.len - 1) : key;
}

static bool has_key(const struct admin_request *rq)
{
    return http_head_find_name(&rq->x->request->headers, STR("Idempotency-Key")) != NULL;
}

static bool add_part(struct buf *b, struct str part)
{
    return buf_add(b, part) && buf_add(b, STR("\0"));
}

/* Hashes the key with the request, so that the hash cannot confirm a guessed body without the
 * key. */
static bool hash_request(struct admin_request *rq)
{
    const struct http_head *head = rq->x->request;
    char body[CREDENTIAL_ID_SIZE];
    struct buf b;
    buf_init(&b, TEXT_MAX);
    bool ok = add_part(&b, key_of(rq)) && add_part(&b, head->method) &&
              add_part(&b, str_slice(head->target, 0, str_index(head->target, '?', 0)));
    for (int i = 0; i < ADMIN_REQUEST_PARAMS; i++) {
        if (i != ADMIN_REQUEST_CONSISTENCY)
            ok = ok && add_part(&b, admin_request_param(rq, (enum admin_request_param)i));
    }
    ok = ok && buf_add(&b, credential_id(buf_str(&rq->body), body));
    if (ok)
        (void)credential_id(buf_str(&b), rq->idempotency.request);
    buf_finish(&b);
    return ok;
}

static bool hash_name(struct admin_request *rq)
{
    struct buf b;
    buf_init(&b, TEXT_MAX);
    const bool ok = add_part(&b, rq->author) && buf_add(&b, key_of(rq));
    if (ok)
        (void)credential_id(buf_str(&b), rq->idempotency.name);
    buf_finish(&b);
    return ok;
}

static void replay(struct admin_request *rq, struct change_idempotency_response *a)
{
    if (strcmp(a->request, rq->idempotency.request) != 0) {
        admin_response_error(
            rq, ADMIN_CODE_IDEMPOTENCY_KEY_REUSED,
            "Idempotency-Key: already used for another request: use a new key for each change");
    } else if (a->is_secret) {
        admin_response_error(rq, ADMIN_CODE_IDEMPOTENCY_SECRET_GONE,
                             "Idempotency-Key: the request already succeeded, and its secret is "
                             "shown only once: create a new one if you did not receive it");
    } else if (a->stored != NULL) {
        admin_response_stored(rq, a->created ? 201 : 200, json_incref(a->stored), a->revision,
                              &a->warnings);
    } else {
        admin_response_with_warnings(rq, 200, json_null(), &a->warnings);
    }
}

bool admin_idempotency_replay(struct admin_request *rq)
{
    struct change_idempotency_response a;
    if (rq->idempotency.name[0] == '\0')
        return false;
    struct store_read *read = admin_request_snapshot(rq);
    if (read == NULL)
        return true;
    const bool found = change_idempotency_find(read, str_of(rq->idempotency.name), &a);
    if (store_read_end(read, NULL) != ERR_OK && !found) {
        admin_response_err(rq, &rq->read_error);
        return true;
    }
    if (found) {
        /* The account may have lost its role since. */
        if (a.stored == NULL || admin_authz_body(rq, a.stored))
            replay(rq, &a);
        change_idempotency_finish(&a);
    }
    return found;
}

static void on_body(struct admin_request *rq)
{
    if (!hash_request(rq))
        admin_response_error(rq, ADMIN_CODE_INVALID_PATH, "the path and the query are too long");
    else if (!admin_idempotency_replay(rq))
        rq->run_if_new(rq);
}

void admin_idempotency_start(struct admin_request *rq, admin_request_fn run)
{
    const struct str key = key_of(rq);
    if (!has_key(rq)) {
        admin_consistency_start(rq, run, true);
        return;
    }
    if (key.len == 0 || key.len > KEY_MAX || !hash_name(rq)) {
        admin_response_error(rq, ADMIN_CODE_INVALID_HEADER,
                             "Idempotency-Key: has %zu bytes, expected 1 to %d", key.len, KEY_MAX);
        return;
    }
    rq->run_if_new = run;
    admin_consistency_start(rq, on_body, true);
}
