#include "control/admin/ops/admin_cluster.h"

#include <stdlib.h>

#include "control/admin/admin_nodes.h"
#include "control/admin/admin_request.h"
#include "control/admin/admin_response.h"
#include "control/admin/auth/admin_csrf.h"
#include "control/admin/status/admin_node_logs.h"
#include "core/base/mem.h"
#include "core/codec/ip_address.h"
#include "core/codec/json/json_access.h"

enum { QUICK_PING_MS = 1000, PINGS_MAX = 64 };
enum { COMPARE_MS = 15000 }; /* time for a node to read its whole store */

static const char join_path[] = "/api/v1/cluster/join";

bool admin_cluster_is_join(const struct admin_request *rq)
{
    const struct http_head *head = rq->x->request;
    return str_eq(head->method, STR("POST")) && str_eq(head->target, str_of(join_path));
}

static const struct admin_cluster_host *host_of(const struct admin_request *rq)
{
    return &rq->admin->options.cluster;
}

static bool has_cluster(struct admin_request *rq)
{
    if (host_of(rq)->admit_node != NULL)
        return true;
    admin_response_error(rq, ADMIN_CODE_CLUSTER_DISABLED,
                         "clustering is disabled: cluster.enabled is not set");
    return false;
}

bool admin_cluster_may_join(struct admin_request *rq)
{
    return has_cluster(rq);
}

/* A node with a problem is not shown as up anyway, and may not respond. */
static bool needs_ping(const json_t *status, const json_t *member)
{
    return json_get_bool(member, "alive") && json_object_get(member, "problem") == NULL &&
           !json_equal(json_object_get(member, "id"), json_object_get(status, "node_id"));
}

/* A lease outlives its node by seconds, so only a response shows that a node is up. responses is
 * NULL if the query failed. A node that misses a quick ping may only be slow. */
static void correct_liveness(json_t *status, const json_t *responses, bool is_quick)
{
    const json_t *members = json_object_get(status, "members");
    for (size_t i = 0; i < json_array_size(members); i++) {
        json_t *m = json_array_get(members, i);
        const json_t *response = json_object_get(responses, json_get_string(m, "id"));
        const bool is_silent = json_object_get(response, "error") != NULL;
        if (needs_ping(status, m) && (responses == NULL || is_silent))
            json_put(m, "alive", responses == NULL || is_quick ? json_null() : json_false());
    }
}

static void respond(struct admin_request *rq, json_t *status, bool only_members)
{
    json_t *data = json_incref(only_members ? json_object_get(status, "members") : status);
    json_decref(status);
    admin_response_data(rq, 200, data != NULL ? data : json_array());
}

struct ping {
    struct admin_request *rq;
    bool only_members;
    bool is_quick;
};

static void on_pinged(void *user, json_t *responses, const struct err *e)
{
    const struct ping p = *(struct ping *)user;
    (void)e;
    free(user);
    if (p.rq->admin != NULL)
        p.rq->admin->node_calls--;
    if (!admin_request_end_change(p.rq))
        return;
    json_t *status = host_of(p.rq)->status(host_of(p.rq)->user);
    correct_liveness(status, responses, p.is_quick);
    respond(p.rq, status, p.only_members);
}

static bool has_other_live_node(const json_t *status)
{
    const json_t *members = json_object_get(status, "members");
    for (size_t i = 0; i < json_array_size(members); i++) {
        if (needs_ping(status, json_array_get(members, i)))
            return true;
    }
    return false;
}

static void show_status(struct admin_request *rq, bool only_members)
{
    const struct admin_cluster_host *h = host_of(rq);
    const bool is_quick = admin_request_param(rq, ADMIN_REQUEST_NODES).len == 0;
    bool is_local = false;
    if ((!is_quick && !admin_request_allow_params(rq, ADMIN_REQUEST_BIT(NODES))) ||
        !admin_node_logs_read_scope(rq, &is_local))
        return;
    json_t *status = h->status(h->user);
    const bool verifies = !is_local && has_other_live_node(status);
    if (verifies && json_get_bool(status, "can_write") && rq->admin->node_calls < PINGS_MAX) {
        struct ping *p = mem_alloc(sizeof(*p));
        *p = (struct ping){rq, only_members, is_quick};
        json_decref(status);
        rq->admin->node_calls++;
        admin_request_begin_change(rq);
        h->query(h->user,
                 json_pack("{s:s, s:i}", "for", "ping", "limit_ms", is_quick ? QUICK_PING_MS : 0),
                 0, on_pinged, p);
        return;
    }
    if (verifies)
        correct_liveness(status, NULL, is_quick);
    respond(rq, status, only_members);
}

void admin_cluster_status(struct admin_request *rq)
{
    show_status(rq, false);
}

void admin_cluster_members(struct admin_request *rq)
{
    show_status(rq, true);
}

/* Returns true for a direct loopback connection of root or the server's user. A request through a
 * proxy could come from anywhere, and one for another host name from a web page. */
static bool is_local(const struct admin_request *rq)
{
    static const char *const proxies[] = {"forwarded", "x-forwarded-for", "via"};
    struct ip_address address;
    for (size_t i = 0; i < sizeof(proxies) / sizeof(proxies[0]); i++) {
        if (http_head_find_name(&rq->x->request->headers, str_of(proxies[i])) != NULL)
            return false;
    }
    return rq->x->peer.user == EXCHANGE_USER_OWN && admin_csrf_knows_host(rq) &&
           ip_address_parse(str_of(rq->x->peer.address), &address) &&
           ip_address_is_loopback(&address);
}

void admin_cluster_join(struct admin_request *rq)
{
    const struct admin_cluster_host *h = host_of(rq);
    struct err e = {0};
    json_t *query = admin_request_object(rq);
    if (query == NULL)
        return;
    json_t *response = h->admit_node(h->user, query, is_local(rq), &e);
    json_decref(query);
    if (response != NULL)
        admin_response_data(rq, 200, response);
    else
        admin_response_err(rq, &e);
}

static void on_done(void *user, const struct err *e)
{
    struct admin_request *rq = user;
    if (!admin_request_end_change(rq))
        return;
    if (e->code == ERR_OK)
        admin_response_data(rq, 200, json_null());
    else
        admin_response_err(rq, e);
}

static void order(struct admin_request *rq, enum admin_cluster_operation operation, struct str name)
{
    char *text = mem_dup(name.p, name.len);
    admin_request_begin_change(rq);
    host_of(rq)->run_operation(host_of(rq)->user, operation, text, on_done, rq);
    free(text);
}

void admin_cluster_remove(struct admin_request *rq)
{
    if (has_cluster(rq))
        order(rq, ADMIN_CLUSTER_REMOVE, rq->parts[0]);
}

void admin_cluster_rotate(struct admin_request *rq)
{
    if (has_cluster(rq))
        order(rq, ADMIN_CLUSTER_ROTATE, STR(""));
}

static void run_from_body(struct admin_request *rq, enum admin_cluster_operation operation,
                          const char *field, const char *meaning)
{
    json_t *body = has_cluster(rq) ? admin_request_object(rq) : NULL;
    if (body == NULL)
        return;
    const struct str name = json_text_member(body, field);
    if (name.len == 0)
        admin_response_error(rq, ADMIN_CODE_INVALID_BODY, "%s is required: %s", field, meaning);
    else
        order(rq, operation, name);
    json_decref(body);
}

void admin_cluster_transfer(struct admin_request *rq)
{
    run_from_body(rq, ADMIN_CLUSTER_TRANSFER, "node_id", "the member to transfer leadership to");
}

void admin_cluster_recover(struct admin_request *rq)
{
    run_from_body(rq, ADMIN_CLUSTER_RECOVER, "node_id",
                  "the name of this node, which continues as the only member");
}

void admin_cluster_join_other(struct admin_request *rq)
{
    run_from_body(rq, ADMIN_CLUSTER_JOIN, "address",
                  "the admin API of a member, such as 10.0.0.1:9080");
}

/* --- queries to all nodes --- */

static void on_promoted(void *user, json_t *responses, const struct err *e)
{
    struct admin_request *rq = user;
    if (!admin_nodes_end_query(rq, e))
        return;
    const struct str node = rq->parts[0];
    const json_t *response = json_object_getn(responses, node.p, node.len);
    const char *why = json_get_string(response, "error");
    if (response == NULL) {
        admin_response_error(
            rq, ADMIN_CODE_NOT_FOUND,
            "the cluster has no node \"%.*s\": to add a server, set its cluster.join",
            STR_ARG(node));
    } else if (why != NULL) {
        admin_response_error(rq, ADMIN_CODE_NODE_CANNOT_VOTE, "%.*s cannot vote: %s", STR_ARG(node),
                             why);
    } else {
        admin_response_data(rq, 200, json_pack("{s:o}", "id", json_text_string(node)));
    }
}

void admin_cluster_promote(struct admin_request *rq)
{
    if (!has_cluster(rq))
        return;
    json_t *query = json_pack("{s:s, s:o}", "for", "vote", "node", json_text_string(rq->parts[0]));
    admin_nodes_query(rq, query, 0, on_promoted);
}

static void on_compared(void *user, json_t *responses, const struct err *e)
{
    struct admin_request *rq = user;
    bool equal = true;
    if (!admin_nodes_end_query(rq, e))
        return;
    const json_t *first = json_object_iter_value(json_object_iter(responses));
    json_t *nodes = json_array();
    json_each_member (node, response, responses) {
        json_t *row = json_pack("{s:s}", "id", node);
        equal = equal && json_object_get(response, "error") == NULL && json_equal(first, response);
        (void)json_object_update(row, response);
        json_push(nodes, row);
    }
    admin_response_data(rq, 200, json_pack("{s:b, s:o}", "equal", (int)equal, "nodes", nodes));
}

void admin_cluster_compare(struct admin_request *rq)
{
    if (has_cluster(rq))
        admin_nodes_query(rq, json_pack("{s:s}", "for", "digest"), COMPARE_MS, on_compared);
}

const char *admin_cluster_reject_reason(const struct admin_request *rq)
{
    const struct admin_cluster_host *h = host_of(rq);
    return h->reject_reason != NULL ? h->reject_reason(h->user) : NULL;
}
