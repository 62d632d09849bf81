#include "control/admin/ops/admin_schedules.h"

#include "control/admin/admin_authz.h"
#include "control/admin/admin_request.h"
#include "control/admin/admin_response.h"
#include "control/admin/resources/admin_stored.h"
#include "core/base/log.h"
#include "core/codec/cron.h"
#include "core/codec/json/json_access.h"
#include "state/change/stored_resource.h"
#include "state/store/store.h"

struct listing {
    struct admin_request *rq;
    struct store_read *states;
    struct admin_request_page page;
    json_t *rows;
    size_t count;
};

/* Returns a snapshot of the schedule states, or NULL after responding. */
static struct store_read *read_states(struct admin_request *rq)
{
    return admin_request_snapshot_of(rq, admin_options_state(&rq->admin->options));
}

static bool add_row(void *user, struct str key, struct str value)
{
    struct listing *l = user;
    const struct str ns = admin_request_scope(l->rq);
    struct model_ref ref;
    if (!model_key_parse(key, &ref) || (ns.len > 0 && !str_eq(ns, ref.ns)) ||
        !roles_allow(l->rq->roles, &ref, ROLES_READ))
        return true;
    json_t *row = l->rq->admin->options.scheduler.describe(l->states, key, value, true);
    if (row == NULL)
        return true;
    if (!admin_request_is_page(l->rq) ||
        (l->count >= l->page.offset && l->count - l->page.offset < l->page.limit))
        json_push_shared(l->rows, row);
    l->count++;
    json_decref(row);
    return true;
}

void admin_schedules_list(struct admin_request *rq)
{
    struct listing l = {.rq = rq};
    struct store_read *read = admin_request_list_snapshot(rq, &l.page);
    l.states = read != NULL ? read_states(rq) : NULL;
    if (l.states == NULL) {
        store_read_close(read);
        return;
    }
    l.rows = json_array();
    stored_resource_each_of_kind(read, MODEL_MODULE, add_row, &l);
    store_read_close(l.states);
    store_read_close(read);
    admin_response_list(rq, l.rows, l.count);
}

/* Returns the module's description, or NULL after responding. */
static json_t *describe(struct admin_request *rq, const struct model_ref *ref)
{
    struct store_read *read = admin_request_snapshot(rq);
    struct str value = {0};
    struct buf key;
    json_t *row = NULL;
    struct store_read *states = read != NULL ? read_states(rq) : NULL;
    if (states == NULL) {
        store_read_close(read);
        return NULL;
    }
    buf_init(&key, STORE_KEY_MAX);
    if (stored_resource_get(read, ref, &value) && model_key(&key, ref))
        row = rq->admin->options.scheduler.describe(states, buf_str(&key), value, false);
    buf_finish(&key);
    store_read_close(states);
    store_read_close(read);
    if (row == NULL)
        admin_stored_reply_not_found(rq, ref);
    return row;
}

void admin_schedules_get(struct admin_request *rq)
{
    const struct model_ref ref = {.kind = MODEL_MODULE,
                                  .ns = rq->part_count > 1 ? rq->parts[0] : admin_request_ns(rq),
                                  .name = rq->parts[rq->part_count - 1]};
    if (ref.ns.len == 0) {
        admin_response_error(rq, ADMIN_CODE_NAMESPACE_REQUIRED, "namespace is required");
        return;
    }
    json_t *row = admin_authz_check(rq, &ref, ROLES_READ) ? describe(rq, &ref) : NULL;
    if (row != NULL)
        admin_response_data(rq, 200, row);
}

static void on_started(void *user, json_t *run, const struct err *e)
{
    struct admin_request *rq = user;
    if (!admin_request_end_change(rq))
        return;
    if (e == NULL)
        admin_response_data(rq, 202, json_incref(run));
    else if (e->code == ERR_CONFLICT)
        admin_response_error(rq, ADMIN_CODE_RUN_IN_PROGRESS, "%s", e->msg);
    else
        admin_response_err(rq, e);
}

/* Returns false after responding. */
static bool check_body(struct admin_request *rq, const json_t *body)
{
    const json_t *cron = json_object_get(body, "cron");
    const struct str text = json_text_str(cron);
    struct err e = {0};
    if (json_object_size(body) > (cron != NULL ? 1 : 0)) {
        admin_response_error(rq, ADMIN_CODE_INVALID_BODY, "the body may have only \"cron\"");
    } else if (cron != NULL && (!json_is_string(cron) || text.len > CRON_TEXT_MAX)) {
        admin_response_error(rq, ADMIN_CODE_INVALID_BODY,
                             "cron: must be a string of at most %d bytes", CRON_TEXT_MAX);
    } else if (cron != NULL && cron_check(text, &e) != ERR_OK) {
        admin_response_error(rq, ADMIN_CODE_INVALID_BODY, "cron: %s", e.msg);
    } else {
        return true;
    }
    return false;
}

void admin_schedules_run(struct admin_request *rq)
{
    struct model_ref ref;
    if (!admin_authz_target(rq, MODEL_MODULE, &ref))
        return;
    json_t *body = admin_request_object(rq);
    json_t *module = body != NULL && check_body(rq, body) ? describe(rq, &ref) : NULL;
    if (module != NULL) {
        const struct admin_options *o = &rq->admin->options;
        const struct str caller = rq->author.len > 0 ? rq->author : str_of(rq->x->peer.address);
        log_info("admin", "a run of module %.*s/%.*s was requested by %.*s", STR_ARG(ref.ns),
                 STR_ARG(ref.name), STR_ARG(caller));
        admin_request_begin_change(rq);
        o->scheduler.run(o->user, &ref, json_get_string(body, "cron"), on_started, rq);
    }
    json_decref(module);
    json_decref(body);
}
