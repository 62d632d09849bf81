/* Both endpoints first store what this node has counted. They then scan the counts in chunks, one
 * for each turn of the loop, so that a long report does not block the control process. */
#include "control/admin/status/admin_usage.h"

#include <stdlib.h>

#include "control/admin/admin_authz.h"
#include "control/admin/admin_response.h"
#include "control/admin/status/admin_usage_rows.h"
#include "core/base/container.h"
#include "core/base/log.h"
#include "core/base/mem.h"
#include "core/base/now.h"
#include "core/base/time_units.h"
#include "core/codec/json/json.h"
#include "core/io/loop.h"
#include "core/shm/node_segment.h"
#include "state/quota/quota_store.h"
#include "state/store/store.h"

enum { CHUNK_RECORDS = 500 };

struct admin_usage {
    struct loop_task task;
    struct admin_request *rq;
    json_t *body;  /* of a reset; NULL: this is a report */
    struct str ns; /* the filters; empty: all */
    struct str quota;
    struct str caller;
    struct admin_usage_rows rows;
    struct buf cursor;
    VEC_OF(struct node_quotas_record); /* the counts to reset */
};

static struct quota_store store_of(const struct admin_request *rq)
{
    const struct admin_options *o = &rq->admin->options;
    return (struct quota_store){admin_options_state(o), o->engine, node_segment_quotas(o->node),
                                o->usage_days};
}

static bool wants(void *user, const struct quota_record_key *key)
{
    const struct admin_usage *u = user;
    return key->kind != QUOTA_RECORD_OPEN &&
           (key->kind == QUOTA_RECORD_LABELED) == u->rows.is_split &&
           key->month >= u->rows.from / 100 && key->month <= u->rows.to / 100 &&
           (u->quota.len == 0 || str_eq(key->quota, u->quota)) &&
           roles_in(u->rq->roles, key->ns) >= ROLES_VIEWER;
}

/* The ID of an API key is its hash, which viewers may not read. */
static void on_count(void *user, const struct quota_scan_count *c)
{
    struct admin_usage *u = user;
    const bool shows_id = roles_in(u->rq->roles, c->key.ns) >= ROLES_EDITOR;
    if (u->caller.len > 0 && !(shows_id && str_eq(u->caller, c->key.id)) &&
        !str_eq(u->caller, (struct str){c->total.caller, c->total.caller_len}))
        return;
    if (u->body == NULL)
        admin_usage_rows_add(&u->rows, c, shows_id);
    else if (u->n <= QUOTA_STORE_WRITE_MAX)
        vec_push(u, c->total);
}

static void send_rows(struct admin_usage *u, bool is_last)
{
    struct exchange *x = u->rq->x;
    struct http_header v[] = {
        {STR("Content-Type"),
         u->rows.is_csv ? STR("text/csv; charset=utf-8") : STR("application/json"),
         HTTP_HEADER_CONTENT_TYPE},
        {STR("Date"), exchange_date(), HTTP_HEADER_DATE},
        {STR("X-Content-Type-Options"), STR("nosniff"), HTTP_HEADER_OTHER},
    };
    const struct http_head head = {.status = 200,
                                   .reason = http_head_reason(200),
                                   .content_length = HTTP_LENGTH_UNKNOWN,
                                   .headers = {.v = v, .n = ARRAY_LEN(v), .cap = ARRAY_LEN(v)}};
    if (is_last)
        admin_usage_rows_end(&u->rows);
    if (!x->head_sent)
        exchange_send_head(x, &head);
    if (u->rows.text.len > 0)
        exchange_send_data(x, buf_str(&u->rows.text));
    buf_clear(&u->rows.text);
    if (is_last || str_eq(x->request->method, STR("HEAD")))
        exchange_send_end(x, NULL);
}

static void on_reset(void *user, const struct err *e)
{
    struct admin_request *rq = user;
    if (!admin_request_end_change(rq))
        return;
    if (e != NULL) {
        admin_response_err(rq, e);
        return;
    }
    const struct admin_usage *u = rq->usage;
    const struct str author = rq->author.len > 0 ? rq->author : str_of(rq->x->peer.address);
    log_info("admin", "quota %.*s/%.*s of caller %.*s was reset by %.*s", STR_ARG(u->ns),
             STR_ARG(u->quota), STR_ARG(u->caller), STR_ARG(author));
    admin_response_data(rq, 200, json_pack("{s:I}", "reset", (json_int_t)u->n));
}

static void write_reset(struct admin_usage *u)
{
    struct admin_request *rq = u->rq;
    const struct quota_store s = store_of(rq);
    if (u->n == 0) {
        admin_response_error(rq, ADMIN_CODE_NOT_FOUND,
                             "caller %.*s has not used quota %.*s/%.*s in this month",
                             STR_ARG(u->caller), STR_ARG(u->ns), STR_ARG(u->quota));
    } else if (u->n > QUOTA_STORE_WRITE_MAX) {
        admin_response_error(rq, ADMIN_CODE_INVALID_BODY,
                             "caller: more than %d counts have this name; give a callerId",
                             QUOTA_STORE_WRITE_MAX);
    } else {
        admin_request_begin_change(rq);
        quota_store_reset(&s, u->v, u->n, on_reset, rq);
    }
}

static void scan_more(struct admin_request *rq)
{
    struct admin_usage *u = rq->usage;
    struct exchange *x = rq->x;
    struct store_read *read = NULL;
    struct err e = {0};
    /* With a full send buffer, the exchange calls back when it has space again. */
    if (rq->changing || x->reset_done || x->end_sent ||
        (x->head_sent && exchange_send_space(x) == 0))
        return;
    if (store_read_begin(admin_options_state(&rq->admin->options), &read, &e) != ERR_OK) {
        admin_response_abort(rq, &e);
        return;
    }
    const struct quota_scan scan = {u->ns, wants, on_count, u, CHUNK_RECORDS};
    const bool is_last = quota_scan_run(read, &scan, &u->cursor) || u->rows.count == u->rows.limit;
    if (store_read_end(read, &e) != ERR_OK) {
        admin_response_abort(rq, &e);
        return;
    }
    if (!is_last)
        loop_schedule(rq->admin->options.loop, &u->task);
    if (u->body == NULL)
        send_rows(u, is_last);
    else if (is_last)
        write_reset(u);
}

static void on_task(struct loop_task *t)
{
    scan_more(container_of(t, struct admin_usage, task)->rq);
}

/* If the flush failed, a report shows what is stored, and a reset fails in its own write. */
static void on_flushed(void *user, const struct err *e)
{
    struct admin_request *rq = user;
    (void)e;
    if (admin_request_end_change(rq))
        scan_more(rq);
}

static void cleanup(struct admin_request *rq)
{
    struct admin_usage *u = rq->usage;
    if (u == NULL)
        return;
    rq->usage = NULL;
    loop_unschedule(&u->task);
    buf_finish(&u->rows.text);
    buf_finish(&u->cursor);
    json_decref(u->body);
    vec_finish(u);
    free(u);
}

static struct admin_usage *create(struct admin_request *rq)
{
    static const struct admin_request_hooks hooks = {.on_writable = scan_more, .cleanup = cleanup};
    struct admin_usage *u = mem_alloc(sizeof(*u));
    *u = (struct admin_usage){.task = {.run = on_task}, .rq = rq};
    u->rows.now = quota_calendar_at(now_wall_ms());
    u->rows.to = quota_calendar_day(u->rows.now);
    u->rows.from = u->rows.now.month * 100 + 1;
    u->rows.limit = UINT64_MAX;
    buf_init(&u->rows.text, SIZE_MAX / 4); /* CHUNK_RECORDS bounds it */
    rq->usage = u;
    rq->hooks = &hooks;
    return u;
}

static void start(struct admin_request *rq)
{
    const struct quota_store s = store_of(rq);
    admin_request_begin_change(rq);
    quota_store_flush(&s, on_flushed, rq);
}

/* Returns what is wrong with the parameters, or NULL. */
static const char *read_params(const struct admin_request *rq, struct admin_usage_rows *w)
{
    const struct str by = admin_request_param(rq, ADMIN_REQUEST_BY);
    const struct str split = admin_request_param(rq, ADMIN_REQUEST_SPLIT);
    const struct str format = admin_request_param(rq, ADMIN_REQUEST_FORMAT);
    const struct str from = admin_request_param(rq, ADMIN_REQUEST_FROM);
    const struct str to = admin_request_param(rq, ADMIN_REQUEST_TO);
    const struct str limit = admin_request_param(rq, ADMIN_REQUEST_LIMIT);
    if (str_eq(by, STR("month")))
        w->by = ADMIN_USAGE_ROWS_MONTH;
    else if (str_eq(by, STR("period")))
        w->by = ADMIN_USAGE_ROWS_PERIOD;
    else if (by.len > 0 && !str_eq(by, STR("day")))
        return "by must be day, month or period";
    w->is_csv = str_eq(format, STR("csv"));
    if (format.len > 0 && !w->is_csv && !str_eq(format, STR("json")))
        return "format must be json or csv";
    if (limit.len > 0 && (!str_to_u64(limit, INT64_MAX, &w->limit) || w->limit == 0))
        return "limit must be a positive integer";
    w->is_split = str_eq(split, STR("label"));
    if (split.len > 0 && (!w->is_split || w->by == ADMIN_USAGE_ROWS_PERIOD))
        return "split must be label, and cannot be combined with by=period";
    if (w->by == ADMIN_USAGE_ROWS_PERIOD)
        return from.len + to.len > 0 ? "from and to cannot be combined with by=period" : NULL;
    if (to.len > 0 && !quota_calendar_parse_day(to, true, &w->to))
        return "to must be a day such as 2027-01-31, or a month such as 2027-01";
    w->from = w->to / 100 * 100 + 1;
    if (from.len > 0 && !quota_calendar_parse_day(from, false, &w->from))
        return "from must be a day such as 2027-01-31, or a month such as 2027-01";
    if (w->from > w->to)
        return "from must not be after to, which is today by default";
    /* A record is deleted when the last day of its month expires. */
    const int64_t kept_ms = rq->admin->options.usage_days * MS_PER_DAY;
    const uint32_t oldest = quota_calendar_day(quota_calendar_at(now_wall_ms() - kept_ms));
    w->from = w->from > oldest ? w->from : oldest;
    return NULL;
}

void admin_usage_list(struct admin_request *rq)
{
    const struct model_ref ref = {.kind = MODEL_ROUTE, .ns = admin_request_scope(rq)};
    const unsigned params =
        ADMIN_REQUEST_BIT(NAMESPACE) | ADMIN_REQUEST_BIT(QUOTA) | ADMIN_REQUEST_BIT(CALLER) |
        ADMIN_REQUEST_BIT(FROM) | ADMIN_REQUEST_BIT(TO) | ADMIN_REQUEST_BIT(BY) |
        ADMIN_REQUEST_BIT(SPLIT) | ADMIN_REQUEST_BIT(FORMAT) | ADMIN_REQUEST_BIT(LIMIT);
    if ((ref.ns.len > 0 && !admin_authz_check(rq, &ref, ROLES_READ)) ||
        !admin_request_allow_params(rq, params))
        return;
    struct admin_usage *u = create(rq);
    const char *problem = read_params(rq, &u->rows);
    if (problem != NULL) {
        admin_response_error(rq, ADMIN_CODE_INVALID_PARAMETER, "%s", problem);
        return;
    }
    u->ns = ref.ns;
    u->quota = admin_request_param(rq, ADMIN_REQUEST_QUOTA);
    u->caller = admin_request_param(rq, ADMIN_REQUEST_CALLER);
    admin_usage_rows_begin(&u->rows);
    start(rq);
}

void admin_usage_reset(struct admin_request *rq)
{
    json_t *body = admin_request_object(rq);
    if (body == NULL)
        return;
    struct admin_usage *u = create(rq);
    const json_t *ns = json_object_get(body, "namespace");
    u->body = body;
    u->ns = ns != NULL ? json_text_str(ns) : admin_request_ns(rq);
    u->quota = json_text_member(body, "quota");
    u->caller = json_text_member(body, "caller");
    if (u->quota.len == 0 || u->caller.len == 0 || json_object_size(body) != (ns != NULL ? 3 : 2)) {
        admin_response_error(rq, ADMIN_CODE_INVALID_BODY,
                             "the body must have the strings quota and caller, and may have "
                             "namespace");
    } else if (u->ns.len == 0) {
        admin_response_error(rq, ADMIN_CODE_NAMESPACE_REQUIRED, "namespace is required");
    } else if (admin_authz_check(rq, &(struct model_ref){.kind = MODEL_ROUTE, .ns = u->ns},
                                 ROLES_WRITE)) {
        start(rq);
    }
}
