#include "control/admin/status/admin_info.h"

#include <inttypes.h>
#include <stdio.h>

#include "config/model/operations/hidden_fields.h"
#include "config/model/operations/pem_fields.h"
#include "control/admin/admin_authz.h"
#include "control/admin/admin_query.h"
#include "control/admin/admin_request.h"
#include "control/admin/admin_response.h"
#include "control/admin/status/admin_metrics.h"
#include "core/base/container.h"
#include "core/base/log.h"
#include "core/codec/json/json_access.h"
#include "core/codec/json/json_scan.h"
#include "core/codec/url.h"
#include "state/change/change_entry.h"
#include "state/change/change_log.h"
#include "state/store/store.h"

enum {
    NUMBER_SIZE = 24,
    ID_TEXT_SIZE = 128,
    METRICS_MAX = 4 * 1024 * 1024,
    LOG_PAGE_MEMORY_MAX = 128 * 1024 * 1024
};

/* A page of the change log, newest first. */
struct log_page {
    json_t *entries;
    size_t skip;
    size_t left;
    size_t memory; /* of the parsed entries */
};

static bool add_entry(void *user, struct str key, struct str value)
{
    struct log_page *page = user;
    struct err e = {0};
    if (page->skip > 0) {
        page->skip--;
        return true;
    }
    if (page->left == 0)
        return false;
    json_t *entry = json_text_parse(value, &e);
    if (entry == NULL) {
        log_error("admin", "cannot decode change log entry %" PRIu64 ": %s", store_u64_of(key),
                  e.msg);
    } else {
        pem_fields_remove_logged_keys(entry);
        hidden_fields_hide_logged(entry);
        json_push(page->entries, entry);
    }
    page->left--;
    page->memory += json_scan_measure(value).memory;
    return page->left > 0 && page->memory <= LOG_PAGE_MEMORY_MAX;
}

/* Returns a new array of at most limit entries, skipping the newest offset entries. */
static json_t *log_entries(struct store_read *read, size_t offset, size_t limit)
{
    struct log_page page = {.entries = json_array(), .skip = offset, .left = limit};
    store_each_reverse(read, STORE_LOG, add_entry, &page);
    return page.entries;
}

/* Returns the id of the last change log entry as a new string. */
static json_t *latest_id(struct store_read *read)
{
    json_t *entry = change_entry_head_at(read, change_log_last(read));
    json_t *id = json_text_string(json_text_member(entry, "id"));
    json_decref(entry);
    return id;
}

/* The stored hash covers the values of secrets, so it could confirm a guess. Callers other than
 * global admins get a hash of the revision and the last change's id, which is also equal on all
 * nodes. */
static uint64_t change_hash(const struct admin_request *rq, struct store_read *read)
{
    char text[ID_TEXT_SIZE];
    if (roles_everywhere(rq->roles) == ROLES_ADMIN)
        return store_get_number(read, STR("hash"));
    json_t *id = latest_id(read);
    (void)snprintf(text, sizeof(text), "%" PRIu64 " %s", store_revision(read),
                   json_string_value(id));
    json_decref(id);
    return str_hash(str_of(text));
}

/* Returns the Raft state as DGate 1 reported it in response headers; empty on a single server. */
static struct str cluster_state(const json_t *status)
{
    static const char *const names[][2] = {{"leader", "Leader"},
                                           {"follower", "Follower"},
                                           {"candidate", "Candidate"},
                                           {"removed", "Shutdown"}};
    for (size_t i = 0; i < ARRAY_LEN(names); i++) {
        if (str_eq(json_text_member(status, "state"), str_of(names[i][0])))
            return str_of(names[i][1]);
    }
    return STR("");
}

/* Returns a new object, or NULL. */
static json_t *cluster_status(const struct admin_request *rq)
{
    const struct admin_cluster_host *h = &rq->admin->options.cluster;
    return h->status != NULL ? h->status(h->user) : NULL;
}

void admin_info_root(struct admin_request *rq)
{
    char hash[NUMBER_SIZE];
    struct store_read *read = admin_request_snapshot(rq);
    if (read == NULL)
        return;
    (void)snprintf(hash, sizeof(hash), "%" PRIu64, change_hash(rq, read));
    if (store_read_end(read, NULL) != ERR_OK) {
        admin_response_err(rq, &rq->read_error);
        return;
    }
    json_t *status = cluster_status(rq);
    struct http_header v[] = {
        {STR("X-DGate-Version"), str_of(rq->admin->version), HTTP_HEADER_OTHER},
        {STR("X-DGate-ChangeHash"), str_of(hash), HTTP_HEADER_OTHER},
        {STR("X-DGate-WatchOnly"), rq->admin->options.read_only ? STR("true") : STR("false"),
         HTTP_HEADER_OTHER},
        {STR("X-DGate-Raft-State"), cluster_state(status), HTTP_HEADER_OTHER},
    };
    struct http_headers extra = {.v = v, .n = v[3].value.len > 0 ? 4 : 3, .cap = 4};
    exchange_respond(rq->x, 200, &extra, STR("text/plain; charset=utf-8"), STR("DGate Admin API"));
    json_decref(status);
}

void admin_info_healthz(struct admin_request *rq)
{
    admin_response_json(rq, 200, NULL,
                        json_pack("{s:s, s:s}", "status", "ok", "version", rq->admin->version));
}

void admin_info_health(struct admin_request *rq)
{
    admin_response_json(rq, 200, NULL, json_pack("{s:s}", "status", "healthy"));
}

/* Applies the parameter "state" to *ready. Returns false after responding. */
static bool check_shared_state(struct admin_request *rq, bool *ready)
{
    const struct admin_options *o = &rq->admin->options;
    struct str path = {0};
    struct str query = {0};
    bool has_query = false;
    struct buf value;
    if (o->shared.is_ready == NULL)
        return true;
    url_split_target(rq->x->request->target, &path, &query, &has_query);
    buf_init(&value, query.len);
    const bool is_absent = admin_query_get(query, STR("state"), &value) == ADMIN_QUERY_ABSENT;
    const bool is_required = str_eq(buf_str(&value), STR("required"));
    const bool is_known = is_required || str_eq(buf_str(&value), STR("preferred"));
    buf_finish(&value);
    if (is_known)
        *ready = *ready && o->shared.is_ready(o->user, is_required);
    else if (!is_absent)
        admin_response_error(rq, ADMIN_CODE_INVALID_PARAMETER,
                             "state must be preferred or required");
    return is_known || is_absent;
}

void admin_info_readyz(struct admin_request *rq)
{
    const struct admin_options *o = &rq->admin->options;
    const bool is_damaged = o->store != NULL && store_is_damaged(o->store, NULL);
    bool ready = o->ready(o->user) && !is_damaged;
    if (!check_shared_state(rq, &ready))
        return;
    json_t *status = cluster_status(rq);
    struct http_header state = {STR("X-Raft-State"), cluster_state(status), HTTP_HEADER_OTHER};
    struct http_headers extra = {.v = &state, .n = state.value.len > 0 ? 1 : 0, .cap = 1};
    json_t *response = json_pack("{s:s, s:b, s:s}", "status", ready ? "ok" : "not ready", "ready",
                                 (int)ready, "version", rq->admin->version);
    if (is_damaged)
        json_put(response, "problem", json_string("the store is damaged"));
    if (state.value.len > 0)
        json_put_shared(response, "can_write", json_object_get(status, "can_write"));
    admin_response_json(rq, ready ? 200 : 503, &extra, response);
    json_decref(status);
}

void admin_info_proxy(struct admin_request *rq)
{
    const struct admin_options *o = &rq->admin->options;
    const int port = o->proxy_port;
    const int tls_port = o->proxy_tls_port;
    if (!admin_request_allow_params(rq, 0))
        return;
    admin_response_data(rq, 200, json_pack("{s:i, s:i}", "port", port, "tlsPort", tls_port));
}

void admin_info_metrics(struct admin_request *rq)
{
    const struct admin_options *o = &rq->admin->options;
    if (o->metrics == NULL) {
        admin_response_error(rq, ADMIN_CODE_METRICS_DISABLED,
                             "metrics are disabled: disable_metrics is set");
        return;
    }
    struct buf text;
    buf_init(&text, METRICS_MAX);
    if (o->metrics(o->user, &text))
        admin_metrics_reply(rq, buf_str(&text));
    else
        admin_response_error(rq, ADMIN_CODE_RESPONSE_TOO_LARGE, "the metrics exceed %d bytes",
                             METRICS_MAX);
    buf_finish(&text);
}

/* Formats n in base 36, as DGate 1 did. */
static void to_base36(uint64_t n, char out[NUMBER_SIZE])
{
    char digits[NUMBER_SIZE];
    size_t len = 0;
    do {
        digits[len++] = "0123456789abcdefghijklmnopqrstuvwxyz"[n % 36];
        n /= 36;
    } while (n > 0);
    for (size_t i = 0; i < len; i++)
        out[i] = digits[len - 1 - i];
    out[len] = '\0';
}

void admin_info_changelog(struct admin_request *rq)
{
    char hash[NUMBER_SIZE];
    struct store_read *read = admin_request_snapshot(rq);
    if (read == NULL)
        return;
    uint64_t revision = store_revision(read);
    to_base36(change_hash(rq, read), hash);
    json_t *latest = latest_id(read);
    store_read_close(read);
    admin_response_json(rq, 200, NULL,
                        json_pack("{s:I, s:s, s:o}", "count", (json_int_t)revision, "hash", hash,
                                  "latest", latest));
}

void admin_info_changelog_list(struct admin_request *rq)
{
    struct admin_request_page page;
    if (!admin_authz_check_everywhere(rq, ROLES_ADMIN, "read the whole change log"))
        return;
    struct store_read *read = admin_request_list_snapshot(rq, &page);
    if (read == NULL)
        return;
    size_t count = store_count(read, STORE_LOG, STR(""));
    json_t *entries = log_entries(read, page.offset, page.limit);
    store_read_close(read);
    admin_response_list(rq, entries, count);
}
