/* The body is buffered within two limits: body_max per request, and the quotas of admin_quota.h. If
 * the client disconnects before its change is submitted, the request ends. After that, the change
 * continues and its response is dropped. */
#include "control/admin/admin_request.h"

#include <assert.h>
#include <stdlib.h>

#include "config/model/suggestion.h"
#include "control/admin/admin_memory.h"
#include "control/admin/admin_query.h"
#include "control/admin/admin_response.h"
#include "core/base/mem.h"
#include "core/base/utf8.h"
#include "core/codec/json/json.h"
#include "core/codec/text_encoding.h"
#include "state/store/store.h"

enum {
    CREDIT = 64 * 1024,
    LIMIT_DEFAULT = 100,
    UNKNOWN_MAX = 8,
    UNKNOWN_SHOWN = 100,
    PARAM_NAMES_SIZE = 200,
};

static void on_data(struct exchange *x, struct str data);
static void on_end(struct exchange *x, const struct http_headers *trailers);
static void on_reset(struct exchange *x, const struct exchange_reset *why);
static void on_writable(struct exchange *x);
static void on_done(struct exchange *x);

static const struct exchange_events events = {
    .on_data = on_data,
    .on_end = on_end,
    .on_reset = on_reset,
    .on_writable = on_writable,
    .on_done = on_done,
};

struct admin_request *admin_request_create(struct admin *a, struct exchange *x)
{
    struct admin_request *rq = mem_alloc(sizeof(*rq));
    rq->admin = a;
    rq->x = x;
    buf_init(&rq->body, a->options.body_max);
    ilist_push(&a->requests, &rq->node);
    x->events = &events;
    x->user = rq;
    return rq;
}

static void drop_body(struct admin_request *rq)
{
    admin_quota_drop_body(rq);
    buf_finish(&rq->body);
}

static void clear_unknown(struct admin_request *rq)
{
    for (size_t i = 0; i < rq->unknown.n; i++)
        free(rq->unknown.v[i]);
    vec_finish(&rq->unknown);
}

static void release(struct admin_request *rq)
{
    assert(rq->x == NULL && !rq->changing);
    drop_body(rq);
    admin_quota_leave(rq);
    buf_finish(&rq->query);
    clear_unknown(rq);
    json_decref(rq->patch);
    json_decref(rq->warnings);
    json_decref(rq->local_result);
    json_decref(rq->roles);
    str_free(rq->author);
    free(rq->fingerprint);
    free(rq->secret);
    ilist_remove(&rq->node);
    free(rq);
}

void admin_request_orphan(struct admin_request *rq)
{
    assert(rq->x == NULL && rq->changing);
    drop_body(rq);
    admin_quota_leave(rq);
    ilist_remove(&rq->node);
    rq->admin = NULL;
}

static void reply_too_large(struct admin_request *rq)
{
    admin_response_error(rq, ADMIN_CODE_TOO_LARGE, "the body has more than %zu bytes",
                         rq->body.max);
}

void admin_request_raise_body_limit(struct admin_request *rq, size_t body_max)
{
    assert(rq->body.len == 0);
    buf_init(&rq->body, body_max);
    rq->has_large_body = true;
}

void admin_request_lower_body_limit(struct admin_request *rq, size_t body_max)
{
    assert(rq->body.len == 0);
    if (body_max < rq->body.max)
        buf_init(&rq->body, body_max);
}

void admin_request_shed(struct admin_request *rq, const char *why)
{
    struct err e = {0};
    (void)err_set_reason(&e, ERR_REASON_BUSY, "%s", why);
    rq->run = NULL;
    drop_body(rq);
    admin_response_err(rq, &e);
}

void admin_request_start(struct admin_request *rq, admin_request_fn run, bool with_body)
{
    const struct http_head *head = rq->x->request;
    if (!with_body || rq->x->end_received) {
        run(rq);
    } else if (head->content_length > 0 && (uint64_t)head->content_length > rq->body.max) {
        reply_too_large(rq);
    } else {
        rq->run = run;
        exchange_grant(rq->x, CREDIT);
    }
}

static void on_data(struct exchange *x, struct str data)
{
    struct admin_request *rq = x->user;
    if (rq->run == NULL)
        return;
    if (!buf_add(&rq->body, data)) {
        rq->run = NULL;
        drop_body(rq);
        reply_too_large(rq);
    } else if (!admin_quota_add_bytes(rq, data.len)) {
        admin_request_shed(rq, "too many large requests at once");
    } else {
        exchange_grant(x, data.len);
    }
}

static void on_end(struct exchange *x, const struct http_headers *trailers)
{
    struct admin_request *rq = x->user;
    admin_request_fn run = rq->run;
    (void)trailers;
    rq->run = NULL;
    if (run != NULL && (rq->reauthenticate == NULL || rq->reauthenticate(rq)))
        run(rq);
}

static void on_reset(struct exchange *x, const struct exchange_reset *why)
{
    struct admin_request *rq = x->user;
    (void)why;
    rq->run = NULL;
    if (rq->hooks != NULL && rq->hooks->on_reset != NULL)
        rq->hooks->on_reset(rq);
}

static void on_writable(struct exchange *x)
{
    struct admin_request *rq = x->user;
    if (rq->hooks != NULL && rq->hooks->on_writable != NULL)
        rq->hooks->on_writable(rq);
}

static void on_done(struct exchange *x)
{
    struct admin_request *rq = x->user;
    rq->x = NULL;
    if (rq->hooks != NULL && rq->hooks->cleanup != NULL)
        rq->hooks->cleanup(rq);
    if (!rq->changing)
        release(rq);
}

static const char *const param_names[ADMIN_REQUEST_PARAMS] = {
    [ADMIN_REQUEST_NAMESPACE] = "namespace",
    [ADMIN_REQUEST_COLLECTION] = "collection",
    [ADMIN_REQUEST_NAME] = "name",
    [ADMIN_REQUEST_ID] = "id",
    [ADMIN_REQUEST_LIMIT] = "limit",
    [ADMIN_REQUEST_OFFSET] = "offset",
    [ADMIN_REQUEST_CONSISTENCY] = "consistency",
    [ADMIN_REQUEST_AUTHOR] = "author",
    [ADMIN_REQUEST_RESOURCE] = "resource",
    [ADMIN_REQUEST_SET] = "set",
    [ADMIN_REQUEST_MODULE] = "module",
    [ADMIN_REQUEST_ROUTE] = "route",
    [ADMIN_REQUEST_LEVEL] = "level",
    [ADMIN_REQUEST_REQUEST] = "request",
    [ADMIN_REQUEST_SINCE] = "since",
    [ADMIN_REQUEST_GREP] = "grep",
    [ADMIN_REQUEST_TOPICS] = "topics",
    [ADMIN_REQUEST_QUOTA] = "quota",
    [ADMIN_REQUEST_CALLER] = "caller",
    [ADMIN_REQUEST_FROM] = "from",
    [ADMIN_REQUEST_TO] = "to",
    [ADMIN_REQUEST_BY] = "by",
    [ADMIN_REQUEST_SPLIT] = "split",
    [ADMIN_REQUEST_FORMAT] = "format",
    [ADMIN_REQUEST_SORT] = "sort",
    [ADMIN_REQUEST_SECONDS] = "seconds",
    [ADMIN_REQUEST_MINUTES] = "minutes",
    [ADMIN_REQUEST_NODES] = "nodes",
    [ADMIN_REQUEST_STATUS] = "status",
    [ADMIN_REQUEST_UNMATCHED] = "unmatched",
    [ADMIN_REQUEST_CONNECT] = "connect",
    [ADMIN_REQUEST_ACME] = "acme",
};

/* Rejects NUL because it separates the parts of store keys. */
static bool check_param(struct admin_request *rq, enum admin_request_param id,
                        enum admin_query_result found)
{
    const char *name = param_names[id];
    struct str text = admin_request_param(rq, id);
    bool is_name = id == ADMIN_REQUEST_NAME || id == ADMIN_REQUEST_ID;
    if (str_index(text, '\0', 0) < text.len) {
        admin_response_error(rq, ADMIN_CODE_INVALID_PARAMETER, "%s in the query contains a NUL",
                             name);
    } else if (!utf8_is_valid(text)) {
        admin_response_error(rq, ADMIN_CODE_INVALID_PARAMETER, "%s in the query is not UTF-8",
                             name);
    } else if (found == ADMIN_QUERY_AMBIGUOUS && id != ADMIN_REQUEST_MODULE) {
        admin_response_error(rq, ADMIN_CODE_INVALID_PARAMETER,
                             "%s is in the query twice, with different values", name);
    } else if (is_name && found == ADMIN_QUERY_FOUND && text.len == 0) {
        admin_response_error(rq, ADMIN_CODE_INVALID_PARAMETER, "%s in the query is empty", name);
    } else {
        return true;
    }
    return false;
}

/* Returns ADMIN_REQUEST_PARAMS for an unknown name. */
static enum admin_request_param find_param(struct str name)
{
    enum admin_request_param id = 0;
    while (id < ADMIN_REQUEST_PARAMS && !str_eq(name, str_of(param_names[id])))
        id++;
    return id;
}

static bool is_known_param(const struct admin_request *rq, struct str name)
{
    return find_param(name) < ADMIN_REQUEST_SHARED ||
           rq->admin->is_key_param(rq->admin->auth, name);
}

static void collect_unknown(struct admin_request *rq, struct str query)
{
    struct buf name;
    buf_init(&name, query.len + 1);
    while (rq->unknown.n < UNKNOWN_MAX && admin_query_next_name(&query, &name)) {
        const struct str shown = utf8_cut(buf_str(&name), UNKNOWN_SHOWN);
        if (!is_known_param(rq, buf_str(&name)))
            vec_push(&rq->unknown, mem_dup(shown.p, shown.len));
        buf_clear(&name);
    }
    buf_finish(&name);
}

const char *admin_request_nearest_param(struct str name)
{
    struct suggestion n;
    suggestion_init(&n, name);
    for (size_t i = 0; i < ADMIN_REQUEST_SHARED; i++)
        suggestion_offer(&n, param_names[i]);
    return n.best;
}

bool admin_request_parse_query(struct admin_request *rq, struct str query)
{
    collect_unknown(rq, query);
    buf_init(&rq->query, query.len); /* decoding never lengthens a value */
    for (enum admin_request_param id = 0; id < ADMIN_REQUEST_PARAMS; id++) {
        enum admin_query_result found = admin_query_get(query, str_of(param_names[id]), &rq->query);
        rq->param_end[id] = rq->query.len;
        if (!check_param(rq, id, found))
            return false;
    }
    return true;
}

bool admin_request_reject_misspelled(struct admin_request *rq)
{
    struct model_problems problems = {0};
    for (size_t i = 0; i < rq->unknown.n; i++) {
        const char *suggested = admin_request_nearest_param(str_of(rq->unknown.v[i]));
        if (suggested != NULL)
            model_problems_add_as(&problems, MODEL_PROBLEM_UNKNOWN_PARAMETER, rq->unknown.v[i],
                                  "unknown query parameter; did you mean %s?", suggested);
    }
    const bool any = problems.n > 0;
    if (any) {
        clear_unknown(rq);
        admin_response_problems(rq, &problems);
    }
    model_problems_finish(&problems);
    return any;
}

/* Returns the name of a given parameter that is not in params, or NULL. */
static const char *find_unsupported(const struct admin_request *rq, unsigned params)
{
    for (size_t i = 0; i < rq->unknown.n; i++) {
        const enum admin_request_param id = find_param(str_of(rq->unknown.v[i]));
        if (id == ADMIN_REQUEST_PARAMS || (params & 1U << id) == 0)
            return rq->unknown.v[i];
    }
    for (enum admin_request_param i = 0; i < ADMIN_REQUEST_PARAMS; i++) {
        if ((params & 1U << i) == 0 && admin_request_param(rq, i).len > 0)
            return param_names[i];
    }
    return NULL;
}

bool admin_request_check_loaded(struct admin_request *rq)
{
    const struct admin_options *o = &rq->admin->options;
    struct err e = {0};
    if (o->check_loaded == NULL || o->check_loaded(o->store, &e) == ERR_OK)
        return true;
    admin_response_error(rq, ADMIN_CODE_UNAVAILABLE, "%s", e.msg);
    return false;
}

bool admin_request_allow_params(struct admin_request *rq, unsigned params)
{
    const bool reading = !str_eq(rq->x->request->method, STR("POST"));
    const char *other =
        find_unsupported(rq, params | (reading ? ADMIN_REQUEST_BIT(CONSISTENCY) : 0));
    struct buf names;
    if (other == NULL) {
        clear_unknown(rq);
        return true;
    }
    buf_init(&names, PARAM_NAMES_SIZE);
    for (enum admin_request_param i = 0; i < ADMIN_REQUEST_PARAMS; i++) {
        if ((params & 1U << i) != 0)
            (void)!buf_addf(&names, "%s%s", names.len > 0 ? ", " : "", param_names[i]);
    }
    admin_response_error(rq, ADMIN_CODE_UNKNOWN_PARAMETER,
                         "query parameter %s is not supported here; supported: %s", other,
                         names.len > 0 ? buf_cstr(&names) : "none");
    buf_finish(&names);
    return false;
}

bool admin_request_flag(struct admin_request *rq, enum admin_request_param id, bool *ret)
{
    const struct str text = admin_request_param(rq, id);
    *ret = str_eq(text, STR("true"));
    if (*ret || text.len == 0 || str_eq(text, STR("false")))
        return true;
    admin_response_error(rq, ADMIN_CODE_INVALID_PARAMETER, "%s must be true or false",
                         param_names[id]);
    return false;
}

struct str admin_request_param(const struct admin_request *rq, enum admin_request_param id)
{
    size_t from = id == 0 ? 0 : rq->param_end[id - 1];
    return str_slice(buf_str(&rq->query), from, rq->param_end[id]);
}

struct str admin_request_name(const struct admin_request *rq)
{
    struct str name = admin_request_param(rq, ADMIN_REQUEST_NAME);
    return name.len > 0 ? name : admin_request_param(rq, ADMIN_REQUEST_ID);
}

struct str admin_request_default_ns(const struct admin_request *rq)
{
    return rq->admin->options.default_namespace ? STR("default") : (struct str){0};
}

struct str admin_request_ns(const struct admin_request *rq)
{
    struct str ns = admin_request_param(rq, ADMIN_REQUEST_NAMESPACE);
    return ns.len > 0 ? ns : admin_request_default_ns(rq);
}

struct str admin_request_scope(const struct admin_request *rq)
{
    const struct str ns = admin_request_param(rq, ADMIN_REQUEST_NAMESPACE);
    return str_eq(ns, STR("*")) ? STR("") : ns;
}

static bool get_number(const struct admin_request *rq, enum admin_request_param id, uint64_t max,
                       uint64_t *ret)
{
    struct str text = admin_request_param(rq, id);
    return text.len == 0 || str_to_u64(text, max, ret);
}

bool admin_request_page(struct admin_request *rq, struct admin_request_page *ret)
{
    struct admin_request_page page = {.limit = LIMIT_DEFAULT};
    if (!get_number(rq, ADMIN_REQUEST_LIMIT, ADMIN_REQUEST_LIMIT_MAX, &page.limit) ||
        page.limit == 0) {
        admin_response_error(rq, ADMIN_CODE_INVALID_PARAMETER,
                             "limit must be an integer from 1 to %d", ADMIN_REQUEST_LIMIT_MAX);
        return false;
    }
    if (!get_number(rq, ADMIN_REQUEST_OFFSET, INT64_MAX, &page.offset)) {
        admin_response_error(rq, ADMIN_CODE_INVALID_PARAMETER,
                             "offset must be a non-negative integer");
        return false;
    }
    *ret = page;
    return true;
}

bool admin_request_is_page(const struct admin_request *rq)
{
    return admin_request_param(rq, ADMIN_REQUEST_LIMIT).len > 0 ||
           admin_request_param(rq, ADMIN_REQUEST_OFFSET).len > 0;
}

struct store_read *admin_request_snapshot_of(struct admin_request *rq, struct store *store)
{
    struct store_read *read = NULL;
    struct err e = {0};
    if (store_read_begin(store, &read, &e) == ERR_OK)
        store_read_set_sink(read, &rq->read_error);
    else
        admin_response_err(rq, &e);
    return read;
}

struct store_read *admin_request_snapshot(struct admin_request *rq)
{
    return admin_request_snapshot_of(rq, rq->admin->options.store);
}

struct store_read *admin_request_list_snapshot(struct admin_request *rq,
                                               struct admin_request_page *ret)
{
    return admin_request_page(rq, ret) ? admin_request_snapshot(rq) : NULL;
}

static json_t *parse(struct str body, struct err *e)
{
    struct err json_error = {0};
    json_t *json = json_text_parse(body, &json_error);
    if (json != NULL)
        return json;
    struct err encoding = {0};
    const bool is_utf8 = text_encoding_check(body, &encoding) == ERR_OK;
    (void)err_set(e, ERR_INVALID, "the body is not JSON: %s",
                  is_utf8 ? json_error.msg : encoding.msg);
    return NULL;
}

json_t *admin_request_json(struct admin_request *rq)
{
    struct err e = {0};
    if (!admin_memory_admit_json(rq))
        return NULL;
    json_t *json = parse(buf_str(&rq->body), &e);
    if (json == NULL)
        admin_response_error(rq, ADMIN_CODE_INVALID_BODY, "%s", e.msg);
    return json;
}

json_t *admin_request_parse_object(struct str body, struct err *e)
{
    json_t *json = body.len > 0 ? parse(body, e) : json_object();
    if (json == NULL || json_is_object(json))
        return json;
    json_decref(json);
    (void)err_set(e, ERR_INVALID, "the body must be a JSON object");
    return NULL;
}

json_t *admin_request_object(struct admin_request *rq)
{
    struct err e = {0};
    if (!admin_memory_admit_json(rq))
        return NULL;
    json_t *json = admin_request_parse_object(buf_str(&rq->body), &e);
    if (json == NULL)
        admin_response_error(rq, ADMIN_CODE_INVALID_BODY, "%s", e.msg);
    return json;
}

void admin_request_take_body(struct admin_request *rq, struct buf *ret)
{
    admin_quota_drop_body(rq);
    *ret = rq->body;
    buf_init(&rq->body, 0);
}

void admin_request_begin_change(struct admin_request *rq)
{
    drop_body(rq);
    rq->changing = true;
}

bool admin_request_end_change(struct admin_request *rq)
{
    rq->changing = false;
    if (rq->x != NULL)
        return true;
    release(rq);
    return false;
}
