#include "control/admin/status/admin_logs.h"

#include "config/model/modules/builtin_modules.h"
#include "control/admin/admin_authz.h"
#include "control/admin/admin_response.h"
#include "control/admin/module_labels.h"
#include "control/admin/status/admin_log_filter.h"
#include "control/admin/status/admin_node_logs.h"
#include "control/module_logs/journal.h"
#include "control/module_logs/journal_json.h"
#include "core/codec/json/json_access.h"
#include "core/codec/json/json_scan.h"
#include "state/change/stored_resource.h"
#include "state/store/store.h"

enum { VALUES_MEMORY_MAX = 64 * 1024 * 1024 };

struct listing {
    json_t *lines;
    size_t memory; /* of their parsed values */
};

/* Past the memory limit, lines keep their text but lose their structured values. */
static void add_line(void *user, const struct node_logs_line *line)
{
    struct listing *l = user;
    struct node_logs_line shown = *line;
    l->memory += json_scan_measure(line->values).memory;
    if (l->memory > VALUES_MEMORY_MAX)
        shown.values = STR("");
    json_push(l->lines, journal_json(&shown));
}

/* A search for a stored module by name. */
struct search {
    const struct admin_request *rq;
    struct str ns; /* "": any namespace */
    struct str name;
    bool found;
};

static bool on_module(void *user, struct str key, struct str value)
{
    struct search *s = user;
    struct model_ref ref;
    (void)value;
    s->found = model_key_parse(key, &ref) && str_eq(ref.name, s->name) &&
               (s->ns.len == 0 || str_eq(ref.ns, s->ns)) && admin_authz_can_list(s->rq, key);
    return !s->found;
}

static bool has_logged_elsewhere(const struct admin_node_call_result *others, const char *module)
{
    json_each_member (node, one, others->results) {
        if (json_object_get(json_object_get(one, "known"), module) != NULL)
            return true;
    }
    return false;
}

/* Returns the requested modules that neither exist nor have logged: they may be misspelled. */
static json_t *find_unknown(const struct admin_request *rq, const struct journal_filter *f,
                            const struct admin_node_call_result *others)
{
    struct store_read *read = NULL;
    struct err e = {0};
    json_t *unknown = json_array();
    if (f->modules.n == 0 || store_read_begin(rq->admin->options.store, &read, &e) != ERR_OK)
        return unknown;
    for (size_t i = 0; i < f->modules.n; i++) {
        struct search s = {.rq = rq, .ns = str_of(f->ns), .name = str_of(f->modules.v[i])};
        stored_resource_each_of_kind(read, MODEL_MODULE, on_module, &s);
        if (!s.found && builtin_modules_find(s.name) == NULL &&
            !admin_node_logs_has_logged(rq->admin->options.journal, f, i) &&
            !has_logged_elsewhere(others, f->modules.v[i]))
            json_push(unknown, json_text_string(s.name));
    }
    store_read_close(read);
    return unknown;
}

/* Adds the other nodes' lines to a response, and keeps the newest limit. */
static void add_others(json_t *body, size_t limit, const struct admin_node_call_result *others)
{
    json_t *lines = json_object_get(body, "data");
    json_t *dropped = json_object_get(body, "dropped");
    const uint64_t omitted = admin_node_logs_merge(lines, others);
    while (json_array_size(lines) > limit)
        (void)json_array_remove(lines, 0);
    (void)json_integer_set(json_object_get(body, "count"), (json_int_t)json_array_size(lines));
    json_each_member (node, one, others->results) {
        (void)json_integer_set(dropped, json_integer_value(dropped) + json_get_int(one, "dropped"));
    }
    if (omitted > 0) {
        json_put(
            body, "warnings",
            json_pack("[o]", json_sprintf("%llu older lines of other nodes are omitted: narrow the "
                                          "search, or query each node with nodes=local",
                                          (unsigned long long)omitted)));
    }
    admin_node_call_report(body, others, "module logs are missing from");
}

static void reply(struct admin_request *rq, struct journal_filter *f, size_t limit,
                  const struct admin_node_call_result *others)
{
    struct journal *j = rq->admin->options.journal;
    json_t *lines = json_array();
    journal_read(j);
    if (!journal_find(j, f, limit, add_line, &(struct listing){.lines = lines})) {
        json_decref(lines);
        admin_response_error(
            rq, ADMIN_CODE_FILTER_TOO_EXPENSIVE,
            "grep takes too long: simplify the pattern, or narrow the search with module or since");
        return;
    }
    json_t *body = json_pack("{s:o, s:I, s:I, s:i, s:b}", "data", lines, "count",
                             (json_int_t)json_array_size(lines), "dropped",
                             (json_int_t)journal_lost(j), "status_code", 200, "success", 1);
    add_others(body, limit, others);
    module_labels_add_all(rq->admin->options.store, lines);
    json_t *unknown = find_unknown(rq, f, others);
    if (json_array_size(unknown) > 0)
        json_put_shared(body, "unknown", unknown);
    json_decref(unknown);
    admin_response_json(rq, 200, NULL, body);
}

/* Responds, or calls the other nodes first if others is NULL. */
static void with_filter(struct admin_request *rq, const struct admin_node_call_result *others);

static void call_others(struct admin_request *rq, const struct journal_filter *f, size_t limit)
{
    const struct admin_node_call_spec spec = {
        .name = "logs", .args = admin_node_logs_args(rq, f, limit), .is_optional = true};
    admin_node_call_for(rq, &spec, with_filter);
}

static void with_filter(struct admin_request *rq, const struct admin_node_call_result *others)
{
    struct journal_filter f = {0};
    struct admin_request_page page;
    const bool ok = admin_request_page(rq, &page) && admin_log_filter_read(rq, &f);
    if (ok && others == NULL)
        call_others(rq, &f, (size_t)page.limit);
    else if (ok)
        reply(rq, &f, (size_t)page.limit, others);
    journal_filter_finish(&f);
}

void admin_logs_list(struct admin_request *rq)
{
    bool is_local = false;
    if (admin_request_allow_params(rq, ADMIN_LOG_FILTER_PARAMS | ADMIN_REQUEST_BIT(LIMIT) |
                                           ADMIN_REQUEST_BIT(NODES)) &&
        admin_node_logs_read_scope(rq, &is_local))
        with_filter(rq, is_local ? &(struct admin_node_call_result){0} : NULL);
}
